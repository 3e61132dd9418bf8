"""Lab 12: An exactly-once pipeline. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab12_pipeline import audit, deployment, job, sinks

LAB = Lab(
    number=12,
    name="lab12_pipeline",
    title="An exactly-once pipeline",
    parts=(job.PART, sinks.PART, deployment.PART, audit.PART),
    needs=(2, 4),
    mutants=mutants_in(__name__),
    system=System(kept=KeptCluster(), modules=("playground",)),
)
