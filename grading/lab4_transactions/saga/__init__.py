"""Defines part 4D (sagas): its promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.saga import judges, unit_tests
from grading.lab4_transactions.saga.cluster import cluster
from grading.lab4_transactions.saga.generate import SMALLER, generate
from grading.lab4_transactions.saga.schedules import SCHEDULES

SEVERAL = Situation("a step after the first one was compensated", judges.several_undone)
UNKNOWN = Situation("a step timed out, so its outcome was unknown", judges.outcome_unknown)
DIED = Situation("the orchestrator crashed after it started compensating", judges.died_going_back)
WAITED = Situation("two concurrent sagas had the same subject", judges.waited_for_subject)
DOUBT = Situation("the outcome of a pivot step was unknown", judges.pivot_in_doubt)
MOOD = Situation("a service replied NotNow to an Undo", judges.refused_to_undo)

PART_D = Part(
    code="D",
    title="Saga",
    page="labs/lab4-patterns.md",
    modules=("saga_orchestrator",),
    cluster=cluster,
    failure_model=failure_models.SAGA,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=130,
    stress_runs=30,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX2-S8",
            "When a saga (a sequence of steps that each commit on their own) fails, every step that may "
            "have been executed must be undone, in reverse order.",
            8,
            "undone",
            judge=judges.compensates_exactly,
            needs=(SEVERAL, UNKNOWN, DIED),
            unit_tests=(
                unit_test("a reused saga name", unit_tests.reused_name, "saga_orchestrator"),
            ),
        ),
        Promise(
            "TX2-S9",
            "Two sagas (multi-step transactions) that work on the same object, such as one order, must "
            "not run at the same time.",
            3,
            "semantic-lock",
            judge=judges.one_saga_per_subject,
            needs=(WAITED,),
        ),
        Promise(
            "TX2-S10",
            "A saga (a multi-step transaction) can have a pivot: a step that cannot be undone. Once the "
            "pivot may have been executed, no step may be undone.",
            4,
            "pivot",
            judge=judges.no_way_back,
            needs=(DOUBT,),
        ),
        Promise(
            "TX2-L8",
            "Once crashes and network faults have stopped, every saga (a multi-step transaction) must "
            "finish within 6 s.",
            5,
            "every-saga-ends",
            judge=judges.ends_in_time,
            needs=(DIED, MOOD),
        ),
    ),
)

PARTS = (PART_D,)
