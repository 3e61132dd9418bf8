"""The promises, points and required situations of part 7D, retries and lineage reconstruction."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab7_tasks import failure_models
from grading.lab7_tasks.lineage import judges
from grading.lab7_tasks.lineage import unit_tests as tests
from grading.lab7_tasks.lineage.generate import generate
from grading.lab7_tasks.lineage.schedules import SCHEDULES
from grading.lab7_tasks.runtime import judges as shared
from grading.lab7_tasks.runtime.cluster import cluster
from grading.lab7_tasks.runtime.generate import SMALLER

PART = Part(
    code="D",
    title="Lineage",
    page="labs/lab7-cluster.md",
    modules=("lineage", "assembly"),
    cluster=cluster,
    failure_model=failure_models.CRASHES,
    generate=generate,
    schedules=SCHEDULES,
    runs=110,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "RY-S10",
            "After a failure, an object must get its original value again. It may get an error only if "
            "it has no copy and its task may not be retried.",
            7,
            "reconstruction",
            judge=all_of(
                judges.errors_are_justified, judges.copies_are_alive, shared.values_are_correct
            ),
            needs=(shared.NODE_DIED,),
            unit_tests=(
                unit_test("a task fails for good", tests.last_error, "lineage"),
                unit_test("objects are lost for good", tests.errors_after_a_death, "lineage"),
            ),
        ),
        Promise(
            "RY-S11",
            "A task must run at most max_retries + 1 times. It must not be retried after a cancellation, "
            "or after an exception unless retry_exceptions is set.",
            6,
            "retry-limits",
            judge=judges.retries_are_limited,
            needs=(judges.RECOMPUTED,),
        ),
        Promise(
            "RY-L4",
            "After the faults end, every get must return a value or an error.",
            7,
            "no-hanging-get",
            judge=shared.operations_return,
            needs=(shared.NODE_DIED,),
            unit_tests=(unit_test("a deep lineage", tests.deep_lineage, "lineage"),),
        ),
        Promise(
            "RY-C4",
            "A task must not be executed again while it is still running, or while all of its results have a copy.",
            5,
            "no-repeated-work",
            judge=judges.work_is_not_repeated,
            needs=(judges.RECOMPUTED,),
        ),
    ),
)
