"""Detects hidden state: memory that nodes share without the network, or that survives a crash without the disk.

All nodes of a sandboxed program run in one process, so a global variable could do either. Some runs are therefore
repeated with a separate process for each incarnation of each node. The repeated run must be identical to the
original.
"""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Final

from distlab.faults import Crash, Twin
from distlab.grade.lab import Part
from distlab.grade.runs.perform import Performance, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.reports.sources import Source

COMPARED: Final = (1, 4, 4)
"""The numbers of runs to repeat: runs without a crash, schedules with a crash, and random runs with a crash."""

_LIMIT: Final = 60.0
"""The CPU time limit for a repeated run, in seconds. It is high because the run starts many processes."""

SHARED_MEMORY: Final = "shared memory"
"""``Problem.kind`` of a program that fails this check."""

DIFFERENT: Final = (
    "The same scenario ran differently when every node got a fresh process at each start. Either nodes "
    "share memory (a global variable, for example), or a node keeps in-memory state across a crash."
)
DIFFERENT_SCRIPT: Final = (
    "The same scenario ran differently when the script got a fresh interpreter at each start. It keeps data "
    "outside its own variables and files, where another process or a restart finds it."
)


class HiddenStateCheck:
    """Keeps a random sample of a part's runs (:data:`COMPARED`), and repeats them with a process per incarnation."""

    def __init__(self, draws: Random) -> None:
        self._draws = draws
        self._kept: list[list[tuple[str, Scenario, Performance]]] = [[] for _ in COMPARED]
        self._met = [0 for _ in COMPARED]

    def offer(
        self, found: str, scenario: Scenario, performance: Performance, source: Source | None = None
    ) -> None:
        """Add a run to those that the sample is drawn from."""
        crashed = any(isinstance(fault.do, (Crash, Twin)) for fault in performance.applied)
        kind = 0 if not crashed else 1 if source is Source.SCHEDULE else 2
        kept, most = self._kept[kind], COMPARED[kind]
        self._met[kind] += 1
        place = self._draws.randrange(self._met[kind])
        if len(kept) < most:
            kept.append((found, scenario, performance))
        elif place < most:
            kept[place] = found, scenario, performance

    def differing(self, part: Part, solution: Solution) -> Iterator[tuple[str, Scenario]]:
        """Repeat the sampled runs; yields those that differ."""
        for found, scenario, before in [run for kept in self._kept for run in kept]:
            with solution.lives_apart():
                apart = perform(part, solution, scenario, limit=_LIMIT)
            if apart.digest != before.digest or _probes(apart) != _probes(before):
                yield found, scenario


def _probes(performance: Performance) -> object:
    return None if performance.run is None else performance.run.probes
