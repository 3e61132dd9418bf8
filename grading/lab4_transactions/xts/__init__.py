"""Defines part 4E3 (asynchronous phase 2, as in XTS): its promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.xts import judges, unit_tests
from grading.lab4_transactions.xts.cluster import cluster
from grading.lab4_transactions.xts.generate import generate
from grading.lab4_transactions.xts.schedules import SCHEDULES
from grading.lab4_transactions.xts.unit_tests import config as config_tests
from grading.lab4_transactions.xts.unit_tests import ids

BACKLOG = Situation("five payments succeeded during a peak", judges.backlog)
DIED = Situation("the initiator crashed after replying to a request", judges.died_with_backlog)
CANCELLED = Situation("a payment was canceled", judges.some_cancelled)

PART_E3 = Part(
    code="E3",
    title="XTS: phase 2 later",
    page="labs/lab4-patterns.md",
    modules=("xts_initiator",),
    cluster=cluster,
    failure_model=failure_models.XTS,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=160,
    stress_runs=40,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX2-S12",
            "A committed payment must eventually be applied at every bank involved, and an aborted "
            "payment must change no balance.",
            3,
            "local-decision",
            judge=judges.all_or_nothing,
            needs=(DIED, CANCELLED),
            unit_tests=(unit_test("a reused payment ID", ids.reused_id, "xts_initiator"),),
        ),
        Promise(
            "TX2-L2",
            "During peak load, the coordinator must postpone telling the banks to commit or abort a "
            "payment. It must tell them after the peak.",
            4,
            "peak",
            judge=judges.peak_is_spared,
            needs=(BACKLOG, DIED),
            unit_tests=(
                unit_test(
                    "a lower rate limit for phase 2", config_tests.phase_two_rate, "xts_initiator"
                ),
                unit_test("a longer config.patience", unit_tests.payment_timeout, "xts_initiator"),
            ),
        ),
    ),
)

PARTS = (PART_E3,)
