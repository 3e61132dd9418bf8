"""Defines part 4E1 (the outbox): its promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.situations import died
from distlab.trace import Kind
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.outbox import judges
from grading.lab4_transactions.outbox.cluster import cluster
from grading.lab4_transactions.outbox.generate import generate
from grading.lab4_transactions.outbox.schedules import SCHEDULES, load
from grading.lab4_transactions.twophase import TICKS

LATE = Situation(
    "a row with a smaller ID committed after a row with a larger ID", judges.late_committer
)
TWICE = Situation("an event was delivered twice", judges.came_twice)
GAP = Situation("a transaction was rolled back", judges.rolled_back)
DIED = Situation("the shop crashed", died("shop"))

PART_E1 = Part(
    code="E1",
    title="Outbox",
    page="labs/lab4-patterns.md",
    modules=("outbox_relay", "outbox_consumer"),
    cluster=cluster,
    failure_model=failure_models.OUTBOX,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=150,
    stress_runs=50,
    record=RECORD_MESSAGES | {Kind.WRITE},
    promises=(
        Promise(
            "TX2-S7",
            "Each event that is committed to the sender's database must be applied by the consumer "
            "exactly once, in commit order.",
            6,
            "published",
            judge=judges.published_is_committed,
            needs=(LATE, TWICE, DIED),
        ),
        Promise(
            "TX2-L5",
            "An event must reach the consumer within 1 s after it is committed to the database, even "
            "while other database transactions are unfinished.",
            3,
            "arrives",
            judge=judges.arrives_in_time,
            needs=(LATE, GAP),
        ),
        Promise(
            "TX2-C5",
            "The sender's table of unsent events must not grow without bound, and neither must the data "
            "that the consumer keeps to detect duplicates.",
            1,
            "received",
            judge=judges.costs_little,
            needs=(TWICE,),
            unit_tests=(under_load("E1", cluster, load, free=TICKS),),
        ),
    ),
)

PARTS = (PART_E1,)
