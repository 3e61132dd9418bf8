"""Latency histograms (part A).

Percentiles cannot be averaged, and storing every sample takes too much memory. A histogram solves both problems: it
counts the samples in each of a limited number of buckets, and two histograms are merged by adding their counts. If
each bucket is a fixed percentage wider than the previous one, every percentile has the same relative error.

Both classes are dataclasses, so that a node can keep them in its state. Give each field that you add a default.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field

# BEGIN SOLUTION 8A: add any constants that you need
GROWTH = 1.02
"""The ratio of a bucket's upper bound to its lower bound. The middle of a bucket is within 1% of all its values."""
ZERO = -1
"""The bucket of the value 0, which has no logarithm."""
SLICES = 5
"""The number of time slices in a window. A whole slice expires when its start leaves the window."""
# END SOLUTION


@dataclass
class Histogram:
    """The distribution of a set of samples, which are integers from 0 to 10**12."""

    # BEGIN SOLUTION 8A: declare your fields
    buckets: dict[int, int] = field(default_factory=dict)
    """Bucket i counts the samples from ``GROWTH**i`` up to ``GROWTH**(i + 1)``."""
    # END SOLUTION

    def record(self, value: int) -> None:
        """Add one sample."""
        # BEGIN SOLUTION 8A: count the sample in its bucket
        bucket = int(math.log(value, GROWTH)) if value else ZERO
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1
        # END SOLUTION

    def merge(self, other: Histogram) -> None:
        """Add all samples of ``other`` to this histogram, without changing ``other``."""
        # BEGIN SOLUTION 8A: combine the two distributions
        for bucket, count in other.buckets.items():
            self.buckets[bucket] = self.buckets.get(bucket, 0) + count
        # END SOLUTION

    def count(self) -> int:
        """Return the exact number of samples."""
        # BEGIN SOLUTION 8A: count the samples
        return sum(self.buckets.values())
        # END SOLUTION

    def percentile(self, percent: float) -> float | None:
        """Return a percentile to within 2%, or None if there are no samples. ``percent`` is from 0 to 100.

        The exact percentile of n samples is the k-th smallest, where k = max(1, ceil(percent * n / 100)).
        """
        # BEGIN SOLUTION 8A: find the bucket of the k-th smallest sample
        remaining = max(1, math.ceil(percent * self.count() / 100))
        for bucket in sorted(self.buckets):
            remaining -= self.buckets[bucket]
            if remaining <= 0:
                return 0 if bucket == ZERO else GROWTH ** (bucket + 0.5)
        return None
        # END SOLUTION


@dataclass
class SlidingHistogram:
    """The distribution of recent samples. Times are in microseconds, and ``now`` never decreases."""

    window: int
    """A sample that is older than this must not count. One that is at most 3/4 as old must count."""
    # BEGIN SOLUTION 8A: declare your fields
    slices: dict[int, Histogram] = field(default_factory=dict)
    """The samples of each time slice, by the slice's start time."""
    # END SOLUTION

    def record(self, now: int, value: int) -> None:
        """Add a sample that was taken at time ``now``."""
        # BEGIN SOLUTION 8A: record the sample so that it can expire later
        start = now - now % max(1, self.window // SLICES)
        if start not in self.slices:
            self._expire(now)
            self.slices[start] = Histogram()
        self.slices[start].record(value)
        # END SOLUTION

    def snapshot(self, now: int) -> Histogram:
        """Return a new histogram of the samples that count at time ``now``."""
        # BEGIN SOLUTION 8A: combine the samples that have not expired
        self._expire(now)
        recent = Histogram()
        for histogram in self.slices.values():
            recent.merge(histogram)
        return recent
        # END SOLUTION

    # BEGIN SOLUTION 8A: add any helper methods that you need
    def _expire(self, now: int) -> None:
        for start in [start for start in self.slices if now - start > self.window]:
            del self.slices[start]

    # END SOLUTION
