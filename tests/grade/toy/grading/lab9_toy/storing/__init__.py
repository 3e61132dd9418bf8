"""The part that grades the server, and what it promises."""

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Part, Promise
from grading.lab9_toy.storing import judges
from grading.lab9_toy.storing.cluster import cluster
from grading.lab9_toy.storing.generate import generate
from grading.lab9_toy.storing.schedules import SCHEDULES, load

PARTS = (
    Part(
        code="A",
        title="Keeping",
        modules=("keeper",),
        cluster=cluster,
        generate=generate,
        runs=100,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.DISK,)),
        promises=(
            Promise(
                "TOY-S1",
                "each put is kept exactly once",
                10,
                judge=judges.kept_once,
                needs=(judges.A_CRASH,),
                unit_tests=(under_load("A", cluster, load),),
            ),
        ),
    ),
)
