"""Lab 7: Tasks and actors. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import System
from grading.lab7_tasks import actors, lineage, objects, placement, tasks

LAB = Lab(
    number=7,
    name="lab7_tasks",
    title="Tasks and actors",
    parts=(tasks.PART, objects.PART, placement.PART, lineage.PART, actors.PART),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(),
)
