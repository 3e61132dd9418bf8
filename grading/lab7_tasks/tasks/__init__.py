"""The promises, points and required situations of part 7A, the scheduler of one node."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.runs.growth import warns_of_growth
from distlab.grade.unit_tests import unit_test
from grading.lab7_tasks import failure_models
from grading.lab7_tasks.runtime import judges as shared
from grading.lab7_tasks.runtime.cluster import cluster
from grading.lab7_tasks.runtime.generate import SMALLER
from grading.lab7_tasks.tasks import judges
from grading.lab7_tasks.tasks import unit_tests as tests
from grading.lab7_tasks.tasks.generate import generate
from grading.lab7_tasks.tasks.schedules import SCHEDULES

PART = Part(
    code="A",
    title="One node",
    page="labs/lab7.md",
    modules=("local", "assembly"),
    cluster=cluster,
    failure_model=failure_models.NO_CRASHES,
    generate=generate,
    schedules=SCHEDULES,
    runs=90,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "RY-S1",
            "A get must return what a sequential run would compute, and a task's exception must reach "
            "every task that depends on it.",
            3,
            "results",
            judge=all_of(
                judges.outcomes_are_reported,
                judges.requests_get_their_objects,
                judges.reads_are_protected,
                shared.values_are_correct,
                shared.nothing_is_lost,
            ),
            needs=(judges.TASK_FAILED,),
            unit_tests=(
                unit_test(
                    "an argument's error is passed on unchanged",
                    tests.errors_are_unchanged,
                    "local",
                ),
                unit_test("object_ready is called twice", tests.repeated_arrival, "local"),
                unit_test("a wait is released before its timeout", tests.released_wait, "local"),
            ),
        ),
        Promise(
            "RY-S2",
            "A task must start only when all of its arguments are on its node, and must not wait for "
            "references that are nested inside an argument.",
            3,
            "arguments",
            judge=all_of(judges.arguments_are_ready, judges.prompt("nested")),
        ),
        Promise(
            "RY-S3",
            "A task must start only when the resources that it needs, such as CPUs, are free.",
            3,
            "resources",
            judge=judges.resources_are_free,
            needs=(judges.TASK_BLOCKED,),
        ),
        Promise(
            "RY-S4",
            "A wait must return when num_returns objects are ready or its timeout passes, and must list "
            "the ready and the remaining objects in their original order.",
            3,
            "wait",
            judge=all_of(judges.waits_are_correct, judges.prompt("wait")),
            needs=(judges.WAIT_RETURNED,),
        ),
        Promise(
            "RY-S5",
            "A canceled task must not start, and every task must be reported as finished exactly once, "
            "after its worker has stopped.",
            3,
            "cancellation",
            judge=judges.cancellations_hold,
            needs=(judges.TASK_CANCELED,),
            unit_tests=(
                unit_test("a canceled task succeeds", tests.success_despite_cancellation, "local"),
            ),
        ),
        Promise(
            "RY-L1",
            "A task must start as soon as it can, and a task that waits for other tasks must lend them "
            "its CPUs, so that deep recursion finishes.",
            3,
            "progress",
            judge=all_of(judges.prompt("task"), shared.operations_return),
            needs=(judges.TASK_BLOCKED,),
            unit_tests=(
                unit_test("fractions of a CPU add up", tests.fractions_add_up, "local"),
                unit_test("a task needs no CPU", tests.nothing_always_fits, "local"),
                warns_of_growth(
                    "queued tasks",
                    tests.many_tasks,
                    "Avoid looking at every task or object after each event.",
                ),
            ),
        ),
        Promise(
            "RY-C6",
            "The scheduler must unpin every object that it has pinned, so that the object can be deleted.",
            2,
            "unpinning",
            judge=shared.nothing_is_left,
            needs=(shared.DROPPED_EVERYTHING,),
        ),
    ),
)
