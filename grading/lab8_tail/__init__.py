"""Lab 8: Tail latency and overload. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab8_tail import caching, hedging, measuring, overload, partitions, queues

LAB = Lab(
    number=8,
    name="lab8_tail",
    title="Tail latency and overload",
    parts=(measuring.PART, hedging.PART, queues.PART, overload.PART, partitions.PART, caching.PART),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(kept=KeptCluster(), serves_http=True, modules=("playground",)),
)
