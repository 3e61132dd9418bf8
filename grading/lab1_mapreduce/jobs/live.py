"""Runs lab 1's jobs as real processes without faults or leases, so that they need nothing of part 1C.

Start it with ``make live LAB=1 PART=b INPUT=directory``.
"""

from __future__ import annotations

from pathlib import Path

from msgspec import structs

from distlab.grade.live import LiveStage, patient
from distlab.grade.solution import Solution
from grading.lab1_mapreduce import live


def stage(solution: Solution, folder: Path | None, workspace: Path) -> LiveStage:
    """Set up the jobs of the whole lab's run, with the configuration of part 1B."""
    whole = live.stage(solution, folder, workspace)
    return structs.replace(
        whole,
        cluster=patient(whole.cluster, lease=None, heartbeat=None, fetch_patience=None),
        faults=(),
        dangers=["no worker will be killed, because recovery is part 1C"],
    )
