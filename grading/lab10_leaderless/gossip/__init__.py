"""The promises, points and required situations of part 10A, gossip."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.situations import MESSAGE_REPEATED
from distlab.grade.unit_tests import unit_test
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.gossip import judges, unit_tests
from grading.lab10_leaderless.gossip.cluster import cluster
from grading.lab10_leaderless.gossip.generate import generate
from grading.lab10_leaderless.gossip.schedules import SCHEDULES
from grading.lab10_leaderless.network.judges import PARTITIONED, answers_locally

PART = Part(
    code="A",
    title="Gossip",
    page="labs/lab10.md",
    modules=("gossip",),
    cluster=cluster,
    failure_model=failure_models.GOSSIP,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=50,
    stress_runs=8,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S1",
            "A read must return only values that were broadcast, each once, and must include all "
            "that its node has acknowledged or returned before.",
            4,
            "valid-reads",
            judge=all_of(judges.invents_nothing, judges.forgets_nothing),
            needs=(MESSAGE_REPEATED,),
        ),
        Promise(
            "LL-L1",
            "Every node must accept broadcasts during faults, and after the faults end, every "
            "acknowledged value must reach every node.",
            6,
            "reliable-broadcast",
            judge=all_of(answers_locally, judges.reaches_every_node),
            needs=(PARTITIONED,),
        ),
        Promise(
            "LL-C1",
            "With 25 nodes and a delay of 100 ms, an operation must cost fewer than 20 messages, "
            "and latency must stay below 1 s in the median and 2 s at most.",
            5,
            "efficient-broadcast",
            unit_tests=(unit_test("25 nodes at 100 operations a second", unit_tests.is_efficient),),
        ),
    ),
)
