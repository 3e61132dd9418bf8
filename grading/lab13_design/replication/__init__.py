"""The promises, points and required situations of part 13A, a linearizable key-value store."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of, only_if
from distlab.grade.situations import MESSAGE_LOST
from distlab.grade.stability import is_fault_free
from distlab.trace import Kind
from grading.lab13_design import failure_models
from grading.lab13_design.replication import judges
from grading.lab13_design.replication.cluster import cluster
from grading.lab13_design.replication.generate import TARGET, generate
from grading.lab13_design.replication.schedules import SCHEDULES
from grading.lab13_design.replication.steps import STEPS

PART = Part(
    code="A",
    title="A linearizable store",
    page="labs/lab13.md",
    modules=("kv",),
    adaptable_from=("2D1", "2D2", "2D3", "2D4", "10F", "13C"),
    cluster=cluster,
    failure_model=failure_models.REPLICATION,
    generate=generate,
    schedules=SCHEDULES,
    steps=STEPS,
    faults=frozenset((FaultKind.REDELIVERY,)),
    runs=20,
    adversary=TARGET,
    has_free_design=True,
    accepts_script=True,
    record=frozenset((Kind.SEND, Kind.STORE)),
    promises=(
        Promise(
            "DP-S1",
            "Operations must be linearizable, even if all servers lose power.",
            30,
            "linearizability",
            judge=all_of(judges.avoids_the_store, judges.is_linearizable),
            needs=(MESSAGE_LOST,),
        ),
        Promise(
            "DP-L1",
            "Every operation must finish within 5 seconds of the last fault and the last new request.",
            10,
            "progress-after-faults",
            judge=all_of(judges.avoids_the_store, judges.finishes_after_faults),
            needs=(MESSAGE_LOST,),
        ),
        Promise(
            "DP-L2",
            "A majority of the servers must finish operations while the others are down or isolated.",
            15,
            "progress-without-a-minority",
            judge=only_if(
                judges.may_have_a_long_outage,
                all_of(judges.avoids_the_store, judges.finishes_without_a_minority),
            ),
            needs=(judges.MINORITY_OUT,),
        ),
        Promise(
            "DP-C1",
            "Without faults, the servers must stay within the message limit.",
            5,
            "message-limit",
            judge=only_if(
                is_fault_free, all_of(judges.avoids_the_store, judges.sends_few_messages)
            ),
        ),
    ),
)
