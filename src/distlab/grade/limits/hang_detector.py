"""Detects that a child process hangs, from its CPU time and scheduler state rather than from a timeout.

The detector samples the process and all its descendants. They hang if they have used far more CPU time than any
task needs. They also hang if, for :data:`STILL_LOOKS` consecutive samples, they used no CPU time and none was
runnable or waiting for a disk. A busy or suspended machine therefore does not make a process look hung.
"""

from __future__ import annotations

from distlab.grade.limits.machine_speed import slowness
from distlab.live.system.process_table import below, processes

LOOK_EVERY = 1.0
"""Seconds between two samples."""

STILL_LOOKS = 60
"""The number of consecutive samples without activity after which a process counts as hung."""

MOST_BURNT = 600.0
"""The CPU seconds without a reply after which a process counts as hung. This is five times the longest task limit."""


class HangDetector:
    """Monitors a process and its descendants. Create a new detector after each reply from the process."""

    def __init__(self, process: int, most: float = MOST_BURNT) -> None:
        self._process = process
        self._most = most
        """The limit on their total CPU time, in seconds."""
        self._burnt: float | None = None
        self._first = 0.0
        self._still = 0

    def hangs(self) -> bool:
        """Take a sample, and return whether the process hangs."""
        table = processes()
        found = [each for each in table if each.pid == self._process] + below(self._process, table)
        burnt = sum(process.cpu_seconds for process in found)
        if self._burnt is None:
            self._first = burnt
        waits = all(process.state in "SIZX" for process in found)
        self._still = self._still + 1 if waits and burnt == self._burnt else 0
        self._burnt = burnt
        return self._still >= STILL_LOOKS or burnt - self._first > self._most * slowness()
