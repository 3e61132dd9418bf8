"""A helper for the unit tests of part A. It is here because it must run in the same process as your histogram."""

from __future__ import annotations

from typing import Any

from distlab.core import SECOND


def fill(histogram: Any, samples: int, duration: int | None) -> None:
    """Record samples from 1 s to 2 s. For a ``SlidingHistogram``, they are spread evenly over ``duration``."""
    for number in range(samples):
        now = [] if duration is None else [number * duration // samples]
        histogram.record(*now, SECOND + number * 618_033 % SECOND)
