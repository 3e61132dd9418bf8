"""The promises, points and required situations of part 7B, the object store and the reference counts."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.runs.growth import warns_of_growth
from distlab.grade.unit_tests import unit_test
from grading.lab7_tasks import failure_models
from grading.lab7_tasks.objects import judges
from grading.lab7_tasks.objects import unit_tests as tests
from grading.lab7_tasks.objects.generate import generate
from grading.lab7_tasks.objects.schedules import SCHEDULES
from grading.lab7_tasks.runtime import judges as shared
from grading.lab7_tasks.runtime.cluster import cluster
from grading.lab7_tasks.runtime.generate import SMALLER

PART = Part(
    code="B",
    title="Objects",
    page="labs/lab7.md",
    modules=("objects", "assembly"),
    cluster=cluster,
    failure_model=failure_models.NO_CRASHES,
    generate=generate,
    schedules=SCHEDULES,
    runs=90,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "RY-S6",
            "A process must never read an incomplete object, and an object must stay in place while a "
            "process reads it.",
            5,
            "safe-reads",
            judge=all_of(judges.readers_are_safe, shared.values_are_correct),
            needs=(judges.TRANSFERRED,),
        ),
        Promise(
            "RY-S7",
            "Unless a node dies, an object must not be lost while a process, an unfinished task or "
            "another object refers to it.",
            5,
            "references",
            judge=all_of(judges.copies_are_kept, shared.nothing_is_lost),
            needs=(judges.NESTED,),
            unit_tests=(
                unit_test(
                    "a freed object is stored again", tests.stored_again, "objects", tests.KEPT
                ),
            ),
        ),
        Promise(
            "RY-S8",
            "A new object must be placed within the store's memory, and may go to disk only if evicting "
            "unused objects cannot make room.",
            3,
            "capacity",
            judge=judges.memory_is_used_well,
            unit_tests=(
                warns_of_growth(
                    "stored objects",
                    tests.many_objects,
                    "Keep the copies that may be evicted in their own collection.",
                ),
            ),
        ),
        Promise(
            "RY-L2",
            "Every requested object must reach its reader, even if memory is full or a transfer fails.",
            4,
            "fetching",
            judge=shared.operations_return,
            needs=(judges.WRITE_FAILED,),
            unit_tests=(
                unit_test("a reply to locate arrives late", tests.late_replies, "objects"),
                unit_test("a local write fails", tests.failed_writes, "objects"),
                unit_test(
                    "an object with an error has two pins", tests.error_with_two_pins, "objects"
                ),
                unit_test("an object is pinned again", tests.pin_is_silent, "objects"),
            ),
        ),
        Promise(
            "RY-C1",
            "Readers on one node must share one transfer of an object, and objects that nothing refers "
            "to must be deleted.",
            3,
            "no-waste",
            judge=all_of(judges.transfers_are_shared, shared.nothing_is_left),
            needs=(shared.DROPPED_EVERYTHING,),
            unit_tests=(
                unit_test(
                    "an object is located while it is written",
                    tests.reply_during_a_write,
                    "objects",
                ),
                unit_test(
                    "a freed object is stored again and dropped",
                    tests.stored_again,
                    "objects",
                    tests.DELETED,
                ),
                unit_test("deeply nested objects", tests.deep_nesting, "objects"),
            ),
        ),
    ),
)
