"""A helper for the unit tests of part A. It is here because it must run in the same process as your histogram."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import SECOND


def fill(histogram: Any, samples: int, duration: int | None) -> None:
    """Record random samples. For a ``SlidingHistogram``, they are spread evenly over ``duration``."""
    random = Random(5)
    for number in range(samples):
        now = [] if duration is None else [number * duration // samples]
        histogram.record(*now, random.randrange(1 * SECOND, 2 * SECOND))
