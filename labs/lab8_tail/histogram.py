"""Latency histograms (part A).

Percentiles cannot be averaged, and storing every sample takes too much memory. A histogram solves both problems: it
counts the samples in each of a limited number of buckets, and two histograms are merged by adding their counts. If
each bucket is a fixed percentage wider than the previous one, every percentile has the same relative error.

Both classes are dataclasses, so that a node can keep them in its state. Give each field that you add a default.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field

# TODO 8A: add any constants that you need


@dataclass
class Histogram:
    """The distribution of a set of samples, which are integers from 0 to 10**12."""

    # TODO 8A: declare your fields

    def record(self, value: int) -> None:
        """Add one sample."""
        raise NotImplementedError("8A: count the sample in its bucket")

    def merge(self, other: Histogram) -> None:
        """Add all samples of ``other`` to this histogram, without changing ``other``."""
        raise NotImplementedError("8A: combine the two distributions")

    def count(self) -> int:
        """Return the exact number of samples."""
        raise NotImplementedError("8A: count the samples")

    def percentile(self, percent: float) -> float | None:
        """Return a percentile to within 2%, or None if there are no samples. ``percent`` is from 0 to 100.

        The exact percentile of n samples is the k-th smallest, where k = max(1, ceil(percent * n / 100)).
        """
        raise NotImplementedError("8A: find the bucket of the k-th smallest sample")


@dataclass
class SlidingHistogram:
    """The distribution of recent samples. Times are in microseconds, and ``now`` never decreases."""

    window: int
    """A sample that is older than this must not count. One that is at most 3/4 as old must count."""
    # TODO 8A: declare your fields

    def record(self, now: int, value: int) -> None:
        """Add a sample that was taken at time ``now``."""
        raise NotImplementedError("8A: record the sample so that it can expire later")

    def snapshot(self, now: int) -> Histogram:
        """Return a new histogram of the samples that count at time ``now``."""
        raise NotImplementedError("8A: combine the samples that have not expired")

    # TODO 8A: add any helper methods that you need
