"""Resource limits of a process (``setrlimit``): lowers them for jobs, raises that of open files for runs.

An rlimit holds for one process. It can limit neither the number of processors that its threads use, nor what several
processes use together: both need cgroups, and the right to make them.
"""

from __future__ import annotations

import contextlib
import resource

from distlab.core.job import Allowance

MANY_FILES = 4096
FEWEST_FILES = 256
"""Open files that a live run needs at least: each process has a few for each other one."""


def keep_to(allowance: Allowance) -> None:
    """Limit this process to ``allowance``, for good."""
    if allowance.memory is not None:
        # Counts private writable memory, also what was forked from the parent; not code and shared pages.
        lower(resource.RLIMIT_DATA, allowance.memory)
    if allowance.processor is not None:
        lower(resource.RLIMIT_CORE, 0)  # SIGXCPU would dump core
        lower(resource.RLIMIT_CPU, allowance.processor, 1)


def lower(kind: int, limit: int, grace: int = 0) -> None:
    """Lower an rlimit for good; one that is lower already stays.

    ``grace`` is the hard limit minus the soft one: what a program may still use after the signal that it can catch.
    """
    _, most = resource.getrlimit(kind)
    if most != resource.RLIM_INFINITY:
        limit = min(limit, most)
        grace = min(grace, most - limit)
    with contextlib.suppress(ValueError, OSError):  # macOS has no such limit of memory
        resource.setrlimit(kind, (limit, limit + grace))


def allow_many_files() -> int:
    """Raise the limit of open files of this process and its children; returns the limit."""
    soft, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = MANY_FILES if most == resource.RLIM_INFINITY else min(MANY_FILES, most)
    if soft == resource.RLIM_INFINITY:
        return MANY_FILES
    if soft >= wanted:
        return soft
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, most))
    return resource.getrlimit(resource.RLIMIT_NOFILE)[0]
