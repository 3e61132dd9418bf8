"""Defines part 4E2 (transactional messages): its promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.situations import died
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.messages import judges, unit_tests
from grading.lab4_transactions.messages.cluster import cluster
from grading.lab4_transactions.messages.generate import generate
from grading.lab4_transactions.messages.schedules import SCHEDULES
from grading.lab4_transactions.messages.unit_tests import config as config_tests

ASKED = Situation("the broker learned of a commit after sending a Check", judges.decided_by_check)
RUNNING = Situation(
    "the broker sent a Check for a sale that was still running", judges.asked_while_running
)
SELLER = Situation("the seller crashed", died("seller"))
BROKER = Situation("the broker crashed", died("broker"))

PART_E2 = Part(
    code="E2",
    title="Transactional messages",
    page="labs/lab4-patterns.md",
    modules=("txmsg_seller", "txmsg_broker"),
    cluster=cluster,
    failure_model=failure_models.MESSAGES,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=150,
    stress_runs=50,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX2-S11",
            "The message broker must deliver the message about a sale if and only if the seller committed "
            "that sale in its own database.",
            5,
            "delivered",
            judge=judges.delivered_is_committed,
            needs=(ASKED, RUNNING, SELLER, BROKER),
        ),
        Promise(
            "TX2-L6",
            "Once crashes and network faults have stopped, the message broker must deliver or discard "
            "every message within 2 s.",
            3,
            "decided",
            judge=judges.settled_in_time,
            needs=(ASKED, SELLER, BROKER),
            unit_tests=(
                unit_test(
                    "a shorter config.patience", config_tests.half_message_timeout, "txmsg_seller"
                ),
                unit_test("the wall clock jumps back", unit_tests.sale_timeout, "txmsg_seller"),
            ),
        ),
    ),
)

PARTS = (PART_E2,)
