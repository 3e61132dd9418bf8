"""The grader of lab 3, the cluster scheduler. This module collects the parts from its subpackages."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import Jobs, KeptCluster, System
from grading.lab3_scheduler.containers import PART_A, PART_E1
from grading.lab3_scheduler.fair_shares import PART_B
from grading.lab3_scheduler.gangs import PART_D
from grading.lab3_scheduler.master_restart import PART_E2
from grading.lab3_scheduler.offers import PART_F
from grading.lab3_scheduler.preemption import PART_C

LAB = Lab(
    number=3,
    name="lab3_scheduler",
    title="Cluster scheduler",
    parts=(PART_A, PART_B, PART_C, PART_D, PART_E1, PART_E2, PART_F),
    needs=(1,),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    live={"A": "containers.live"},
    system=System(
        kept=KeptCluster(
            arguments=("data", "folder"),
            settings="Settings",
            # Part 3E1 shares the files of 3A.
            optional_parts=("E1",),
        ),
        jobs=Jobs(
            options=("args", "maps", "reduces", "skip", "check", "queue"),
            solution_of="lab1_mapreduce",
        ),
        modules=("playground", "own_job"),
    ),
)
