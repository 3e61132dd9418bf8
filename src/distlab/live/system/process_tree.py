"""Finds and ends the processes that a user's command has started.

A process group covers most of them, on every system. Programs such as ``timeout``, ``setsid`` and daemons leave
their group, so on Linux we also follow the tree of parents, in which a *subreaper* adopts all orphans below it.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from distlab.live.system.process_table import below, has_proc, processes

_PR_SET_CHILD_SUBREAPER = 36
_prctl = ctypes.CDLL(None).prctl if sys.platform == "linux" else None


def start_group_leader() -> subprocess.Popen[bytes]:
    """Start a process that kills its group when its input closes, which happens even if this process is killed."""
    return subprocess.Popen(
        "trap '' HUP INT TERM; read _; kill -s KILL 0",
        shell=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        process_group=0,
    )


def adopt_orphans() -> None:
    if _prctl:
        _prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def descendants() -> list[int]:
    """Return the processes below this one, parents first."""
    return [process.pid for process in below(os.getpid(), processes())]


def survivors(group: int) -> set[int]:
    """Return the running processes that are in the group or below this one. Only Linux keeps orphans below it."""
    table = processes()
    members = [process for process in table if process.group == group]
    return {each.pid for each in (*members, *below(os.getpid(), table)) if each.state != "Z"}


def terminate_descendants(group: int) -> None:
    """Send SIGTERM once to each process that is in the group or below this one."""
    others = descendants()
    with contextlib.suppress(OSError):
        os.killpg(group, signal.SIGTERM)
        os.killpg(group, signal.SIGCONT)
    for pid in others:
        with contextlib.suppress(OSError):
            if os.getpgid(pid) != group:
                os.kill(pid, signal.SIGTERM)


def kill_descendants() -> None:
    """Kill and reap all processes below this one, except those of another user, such as after ``sudo``."""
    with contextlib.suppress(ChildProcessError):  # no child is left
        while True:
            if os.waitpid(-1, os.WNOHANG)[0]:
                continue
            has_killed = False
            for pid in descendants():
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.SIGKILL)
                    has_killed = True
            if not has_killed:
                return
            time.sleep(0.002)


def memory_of_descendants() -> int:
    """Return their memory in MiB. Pages that they share count once, and mapped files do not count.

    Without ``/proc``, the result is 0.
    """
    kibibytes = 0
    for pid in descendants() if has_proc() else ():
        with contextlib.suppress(OSError):
            text = Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="utf-8")
            kibibytes += sum(map(int, re.findall(r"Pss_(?:Anon|Shmem): +(\d+)", text)))
    return kibibytes // 1024
