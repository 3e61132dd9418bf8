"""The promises, points and required situations of part 10F, Paxos."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.rules import with_rules
from distlab.grade.situations import MESSAGE_LOST
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.paxos import judges, one_node
from grading.lab10_leaderless.paxos.cluster import cluster
from grading.lab10_leaderless.paxos.generate import TARGET, generate
from grading.lab10_leaderless.paxos.rules import ReplicaRules
from grading.lab10_leaderless.paxos.schedules import SCHEDULES
from grading.lab10_leaderless.quorums.judges import REPLICA_RESTARTED

_PART = Part(
    code="F",
    title="Paxos",
    page="labs/lab10-paxos.md",
    modules=("paxos",),
    adaptable_from=("13A", "13C"),
    cluster=cluster,
    failure_model=failure_models.PAXOS,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE)),
    runs=60,
    stress_runs=15,
    adversary=TARGET,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S8",
            "Reads, writes and compare-and-set operations must be linearizable across crashes.",
            14,
            "linearizable-compare-and-set",
            judge=all_of(judges.returns_written_values, judges.is_linearizable),
            needs=(judges.VALUE_FOUND, REPLICA_RESTARTED),
        ),
        Promise(
            "LL-L6",
            "A lone proposer that can reach a majority must succeed, and every operation must finish "
            "by the timeout.",
            6,
            "progress",
            judge=all_of(judges.lone_proposer_succeeds, judges.finishes_in_time),
            needs=(MESSAGE_LOST,),
        ),
    ),
)
PART = with_rules(_PART, ReplicaRules, one_node=one_node.REPLICA)
