"""Lab 11: Payments at peak. This module assembles the lab from the parts that its subpackages define."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import KeptCluster, System
from grading.lab11_payments import bank, escrow, peak, reconciling

LAB = Lab(
    number=11,
    name="lab11_payments",
    title="Payments at peak",
    parts=(escrow.PART, bank.PART, peak.PART, reconciling.PART),
    live={"CELLS": "playground.cells.live"},
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(kept=KeptCluster(), serves_http=True, modules=("playground",)),
)
