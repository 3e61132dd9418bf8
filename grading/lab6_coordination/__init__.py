"""Lab 6: Coordination. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab6_coordination import patterns, recipes, service, tree

LAB = Lab(
    number=6,
    name="lab6_coordination",
    title="Coordination",
    parts=(*tree.PARTS, *service.PARTS, *recipes.PARTS, *patterns.PARTS),
    needs=(2,),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={"E2": "patterns.live"},
    system=System(
        kept=KeptCluster(arguments=("data",)), runs_on_hosts=True, modules=("playground",)
    ),
)
