"""The promises, points and required situations of part 8C, queues and tied requests."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab8_tail import failure_models
from grading.lab8_tail.queues import judges
from grading.lab8_tail.queues import unit_tests as tests
from grading.lab8_tail.queues.cluster import cluster
from grading.lab8_tail.queues.generate import SMALLER, generate
from grading.lab8_tail.queues.schedules import SCHEDULES

PART = Part(
    code="C",
    title="Queues and tied requests",
    page="labs/lab8.md",
    modules=("leaf",),
    cluster=cluster,
    failure_model=failure_models.QUEUES,
    generate=generate,
    schedules=SCHEDULES,
    runs=60,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TL-L2",
            "The device must never be idle while work waits, and batch work must receive its "
            "guaranteed share but no more.",
            7,
            "priorities",
            judge=judges.schedules_fairly,
            needs=(judges.CONTENDED,),
        ),
        Promise(
            "TL-S5",
            "A leaf must notify its twin when it starts a query, and must not start canceled work, "
            "even if the cancellation arrives first.",
            7,
            "tied-requests",
            judge=judges.obeys_cancellations,
            needs=(judges.OVERTAKEN,),
            unit_tests=(
                unit_test("a larger max_reordering", tests.long_reordering, "leaf"),
                unit_test("many early cancellations", tests.many_cancellations, "leaf"),
            ),
        ),
        Promise(
            "TL-L3",
            "Every query that is not canceled must finish, so twins must never cancel each other and "
            "retries must be served.",
            6,
            "queries-finish",
            judge=judges.finishes_queries,
            needs=(judges.BOTH_STARTED,),
        ),
    ),
)
