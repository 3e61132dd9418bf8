"""Speed of this machine, by which limits of processor time are scaled.

The limits were chosen on one machine, where the slowest correct solution needs a fifth of its limit. On a machine that
is ten times slower they are ten times as long. Standard library only.
"""

from __future__ import annotations

import time
from functools import lru_cache

_USUAL = 0.002
"""Processor seconds of :func:`_piece_of_work` on the machine where the limits were chosen."""


@lru_cache(maxsize=1)
def slowness() -> float:
    """Factor by which this machine is slower than that one, at least 1. Measured once, in milliseconds."""
    return max(1.0, min(_piece_of_work() for _ in range(5)) / _USUAL)


def _piece_of_work() -> float:
    """Processor seconds of a small benchmark of typical Python code."""
    began, table = time.process_time(), dict[int, int]()
    for number in range(20_000):
        table[number % 97] = table.get(number % 97, 0) + number
    return time.process_time() - began
