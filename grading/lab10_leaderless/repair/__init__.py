"""The promises, points and required situations of part 10E, anti-entropy."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.network.judges import PARTITIONED, answers_locally
from grading.lab10_leaderless.repair import judges, unit_tests
from grading.lab10_leaderless.repair.cluster import cluster
from grading.lab10_leaderless.repair.generate import generate
from grading.lab10_leaderless.repair.schedules import SCHEDULES

PART = Part(
    code="E",
    title="Anti-entropy",
    page="labs/lab10-dynamo.md",
    modules=("repair",),
    cluster=cluster,
    failure_model=failure_models.REPAIR,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=50,
    stress_runs=15,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S7",
            "A deleted row must never return, however long a replica or a hint was away.",
            6,
            "no-resurrection",
            judge=all_of(judges.shows_inserted_values, judges.deleted_rows_stay_deleted),
            needs=(judges.LATE_INSERT,),
        ),
        Promise(
            "LL-L5",
            "Replicas must converge without reads, and must then remove their tombstones.",
            5,
            "repair",
            judge=all_of(answers_locally, judges.keeps_inserted_rows, judges.replicas_converge),
            needs=(PARTITIONED,),
            unit_tests=(unit_test("disk space after many deletions", unit_tests.frees_disk_space),),
        ),
        Promise(
            "LL-C3",
            "Repair traffic must grow with the difference between replicas, and only slowly with "
            "their data.",
            4,
            "repair-traffic",
            unit_tests=(unit_test("a small difference in a large table", unit_tests.sends_little),),
        ),
    ),
)
