"""Lab 13: Design your own protocol. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from distlab.grade.rules.own_invariants import with_own_invariants
from grading.lab13_design import causality, compaction, replication, sharding
from grading.lab13_design.replication.rules import invariants

LAB = Lab(
    number=13,
    name="lab13_design",
    title="Design your own protocol",
    parts=(
        with_own_invariants(replication.PART, "DP-I1", provided=invariants.provided),
        with_own_invariants(causality.PART, "DP-I2", "replica"),
        with_own_invariants(compaction.PART, "DP-I3"),
        with_own_invariants(sharding.PART, "DP-I4"),
    ),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(
        kept=KeptCluster(arguments=("data",), part="A"), runs_on_hosts=True, modules=("playground",)
    ),
)
