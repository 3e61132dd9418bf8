"""Keeps the outside and its insides on one processor while a run lasts.

They work strictly in turn, so a second processor gains nothing. But the kernel wakes each on an idle one, and that
costs several times as much as the turn itself. Between runs the outside is free again, so that the kernel can still
spread several gradings over the machine. This changes the cost only: where it is not allowed, nothing happens.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
from collections.abc import Iterator

from distlab.grade.sandbox.confine import hindrance

_libc = ctypes.CDLL(None)


@contextlib.contextmanager
def on_this_processor() -> Iterator[None]:
    """Context manager: this thread stays on the processor that runs it now."""
    if hindrance():
        yield
        return
    allowed = os.sched_getaffinity(0)
    _confine(0, {_libc.sched_getcpu()} & allowed)
    try:
        yield
    finally:
        _confine(0, allowed)


def draw_near(process: int) -> None:
    """Let the process run where this thread may."""
    _confine(process, os.sched_getaffinity(0))


def _confine(process: int, processors: set[int]) -> None:
    with contextlib.suppress(OSError):
        os.sched_setaffinity(process, processors)
