"""The promises, points and required situations of part 10C, quorums."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.situations import MESSAGE_LOST
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.network.judges import resends
from grading.lab10_leaderless.quorums import judges, unit_tests
from grading.lab10_leaderless.quorums.cluster import cluster
from grading.lab10_leaderless.quorums.generate import generate
from grading.lab10_leaderless.quorums.schedules import SCHEDULES

PART = Part(
    code="C",
    title="Quorums",
    page="labs/lab10-quorums.md",
    modules=("quorums",),
    cluster=cluster,
    failure_model=failure_models.QUORUMS,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=70,
    stress_runs=20,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S4",
            "An acknowledged write must be durable on W replicas, and if W + R > N, a later read must "
            "return it or a newer one.",
            10,
            "overlapping-quorums",
            judge=all_of(
                judges.returns_written_values, judges.reads_overlap, judges.waits_for_quorum
            ),
            needs=(judges.READ_AFTER_WRITE, judges.REPLICA_RESTARTED),
        ),
        Promise(
            "LL-S5",
            "With majority quorums, each key must be linearizable, and a write that may still take "
            "effect must not be reported as failed.",
            9,
            "linearizable-registers",
            judge=all_of(judges.failed_writes_stay_invisible, judges.is_linearizable),
            needs=(judges.READ_AFTER_WRITE,),
            unit_tests=unit_tests.MAJORITIES,
        ),
        Promise(
            "LL-L3",
            "An operation must succeed if its coordinator can reach its quorums, and must otherwise "
            "finish at the timeout.",
            6,
            "availability",
            judge=all_of(judges.is_available, resends),
            needs=(MESSAGE_LOST,),
        ),
    ),
)
