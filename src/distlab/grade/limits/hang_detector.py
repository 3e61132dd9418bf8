"""Detects a silent process that hangs, by its processor time and state, never by a clock.

Theory of operation. Samples are taken of the process and all its descendants. They hang if they have used far more
processor time than any task takes; or if in :data:`STILL_LOOKS` samples in a row they have used none, and none of them
was runnable or waiting for a disk. So neither a busy machine nor a suspended one makes a process look hung.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from distlab.grade.limits.machine_speed import slowness

LOOK_EVERY = 1.0
"""Seconds between two samples."""

STILL_LOOKS = 60
"""Samples in a row without any activity after which a process hangs."""

MOST_BURNT = 600.0
"""Processor seconds without an answer after which a process hangs: five times the longest limit of a task."""

_TICKS = os.sysconf("SC_CLK_TCK")
"""Clock ticks per second, the unit of processor time in /proc."""


class HangDetector:
    """Watches a process and its descendants, since its last answer."""

    def __init__(self, process: int, most: float = MOST_BURNT) -> None:
        self._process = process
        self._most = most
        """Limit of their processor seconds."""
        self._burnt: float | None = None
        self._first = 0.0
        self._still = 0

    def hangs(self) -> bool:
        """Take a sample; returns whether the process hangs."""
        found = _below(self._process, list(_processes()))
        burnt = sum(process.burnt for process in found)
        if self._burnt is None:
            self._first = burnt
        waits = all(process.state in "SIZX" for process in found)
        self._still = self._still + 1 if waits and burnt == self._burnt else 0
        self._burnt = burnt
        return self._still >= STILL_LOOKS or burnt - self._first > self._most * slowness()


class _Process(NamedTuple):
    number: int
    parent: int
    state: str
    burnt: float
    """Processor seconds, including children that have ended."""


def _below(number: int, processes: Sequence[_Process]) -> list[_Process]:
    """The process with this id, and all its descendants."""
    found = [process for process in processes if process.number == number]
    for parent in found:  # the list grows during the loop
        found += [process for process in processes if process.parent == parent.number]
    return found


def _processes() -> Iterator[_Process]:
    """All processes of the machine."""
    if Path("/proc/self/stat").exists():
        for file in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):  # the process has ended
                fields = file.read_text().rpartition(")")[2].split()
                burnt = sum(map(int, fields[11:15])) / _TICKS
                yield _Process(int(file.parent.name), int(fields[1]), fields[0], burnt)
        return
    columns = ["ps", "-A", "-o", "pid=,ppid=,stat=,time="]
    for line in subprocess.run(columns, capture_output=True, text=True).stdout.splitlines():  # noqa: PLW1510
        number, parent, state, time = line.split()
        yield _Process(int(number), int(parent), state[0], _seconds(time))


def _seconds(time: str) -> float:
    """Parse the time that ``ps`` prints: ``1-02:03:04`` or ``3:04.56``."""
    days, _, clock = time.rpartition("-")
    total = 0.0
    for part in clock.split(":"):
        total = 60 * total + float(part)
    return total + 86_400 * int(days or 0)
