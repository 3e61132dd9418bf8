"""The tutorial's only part, and its two promises."""

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from grading.tutorial import failure_models
from grading.tutorial.deposits import judges
from grading.tutorial.deposits.cluster import cluster
from grading.tutorial.deposits.schedules import SCHEDULES

PARTS = (
    Part(
        code="T",
        title="Tutorial",
        modules=("atm", "bank"),
        page="tutorial.md",
        cluster=cluster,
        failure_model=failure_models.DEPOSITS,
        faults=frozenset(),  # the tutorial's reports show only its four schedules
        schedules=SCHEDULES,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "TUT-L1",
                "Every deposit must finish with Ok within 5 s.",
                1,
                "retry",
                judge=judges.every_deposit_finishes,
            ),
            Promise(
                "TUT-S1",
                "Each deposit must be applied exactly once.",
                1,
                "deduplicate",
                judge=judges.balance_matches_deposits,
            ),
        ),
    ),
)
