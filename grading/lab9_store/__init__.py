"""Lab 9: A sharded store. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab9_store import checking, committing, merging, operations, sharding, tables

LAB = Lab(
    number=9,
    name="lab9_store",
    title="A sharded store",
    parts=(
        tables.PART,
        merging.PART,
        sharding.PART,
        committing.PART,
        checking.PART,
        *operations.PARTS,
    ),
    needs=(2,),
    live={"AMBASSADOR": "playground.ambassador"},
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(
        kept=KeptCluster(arguments=("data", "folder", "is_remote")),
        runs_on_hosts=True,
        modules=("playground",),
    ),
)
