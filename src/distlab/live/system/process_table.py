"""Lists the machine's processes: from ``/proc`` on Linux, and with ``ps`` elsewhere."""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

_TICKS = os.sysconf("SC_CLK_TCK")
"""The number of clock ticks per second, which is the unit of CPU time in /proc."""


class Process(NamedTuple):
    pid: int
    parent: int
    group: int
    state: str
    """One letter, such as ``R`` for a runnable process, and ``Z`` for one that has ended but is not reaped yet."""
    cpu_seconds: float
    """On Linux, this includes the time of children that have exited."""


def has_proc() -> bool:
    return Path("/proc/self/stat").exists()


def processes() -> list[Process]:
    return list(_from_proc() if has_proc() else _from_ps())


def below(pid: int, table: Iterable[Process]) -> list[Process]:
    """Return the descendants of a process, parents first."""
    children = defaultdict[int, list[Process]](list)
    for process in table:
        children[process.parent].append(process)
    found = children.pop(pid, [])
    for process in found:  # the list grows during the loop
        found += children.pop(process.pid, [])
    return found


def _from_proc() -> Iterator[Process]:
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError):  # it has just ended
            state, parent, group, *rest = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            seconds = sum(map(int, rest[8:12])) / _TICKS
            yield Process(int(folder.name), int(parent), int(group), state.decode(), seconds)


def _from_ps() -> Iterator[Process]:
    command = ["ps", "-A", "-o", "pid=,ppid=,pgid=,stat=,time="]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ps:
        listing, _ = ps.communicate()
    for line in listing.splitlines():
        pid, parent, group, state, time = line.split()
        if int(pid) != ps.pid:
            yield Process(int(pid), int(parent), int(group), state[0], _seconds(time))


def _seconds(time: str) -> float:
    """Parse the time that ``ps`` prints: ``1-02:03:04`` or ``3:04.56``."""
    days, _, clock = time.rpartition("-")
    total = 0.0
    for part in clock.split(":"):
        total = 60 * total + float(part)
    return total + 86_400 * int(days or 0)
