"""The promises, points and required situations of part 13B, an always-available causal store."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise, all_of
from distlab.trace import Kind
from grading.lab13_design import failure_models
from grading.lab13_design.causality import judges
from grading.lab13_design.causality.cluster import cluster
from grading.lab13_design.causality.generate import generate
from grading.lab13_design.causality.schedules import SCHEDULES
from grading.lab13_design.replication.judges import avoids_the_store

PART = Part(
    code="B",
    title="An always-available causal store",
    page="labs/lab13-causal.md",
    modules=("causal",),
    cluster=cluster,
    failure_model=failure_models.CAUSALITY,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.REDELIVERY,)),
    runs=50,
    stress_runs=30,
    has_free_design=True,
    record=frozenset((Kind.STORE,)),
    promises=(
        Promise(
            "DP-S2",
            "Operations must be causally consistent, even across crashes.",
            20,
            "causal-consistency",
            judge=all_of(avoids_the_store, judges.is_causal),
            needs=(judges.REMOTE_READ,),
        ),
        Promise(
            "DP-L3",
            "Every operation on a running replica must succeed within 500 ms, even in a partition.",
            8,
            "availability",
            judge=all_of(avoids_the_store, judges.is_available),
            needs=(judges.REMOTE_READ,),
        ),
        Promise(
            "DP-L4",
            "The replicas must converge within 5 seconds after the faults and the puts end.",
            12,
            "convergence",
            judge=all_of(avoids_the_store, judges.converges),
            needs=(judges.REMOTE_READ,),
        ),
    ),
)
