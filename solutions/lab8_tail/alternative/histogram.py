"""Latency histograms with linear sub-buckets, as in HdrHistogram (part A).

A sample is rounded down to its six leading bits, which divides each power of two into 32 buckets
of equal width. The middle of a bucket is within 1/64 of every value in it, and values below 64
are exact. Choosing a bucket needs only shifts, so there is no floating-point error at its edges.

The sliding histogram keeps one histogram for each of the last four quarters of a window.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from dataclasses import dataclass, field
from itertools import accumulate

SIGNIFICANT_BITS = 6
SLOTS_PER_WINDOW = 4


def bucket_width(value: int) -> int:
    """Return the width of the bucket that contains ``value``."""
    return 1 << max(0, value.bit_length() - SIGNIFICANT_BITS)


@dataclass
class Histogram:
    """The distribution of a set of samples, which are integers from 0 to 10**12."""

    buckets: dict[int, int] = field(default_factory=dict)
    """The number of samples in each occupied bucket, by the bucket's lowest value."""

    def record(self, value: int) -> None:
        """Add one sample."""
        lowest = value - value % bucket_width(value)
        self.buckets[lowest] = self.buckets.get(lowest, 0) + 1

    def merge(self, other: Histogram) -> None:
        """Add all samples of ``other`` to this histogram, without changing ``other``."""
        for lowest, samples in other.buckets.items():
            self.buckets[lowest] = self.buckets.get(lowest, 0) + samples

    def count(self) -> int:
        """Return the exact number of samples."""
        return sum(self.buckets.values())

    def percentile(self, percent: float) -> float | None:
        """Return a percentile from 0 to 100 to within 2%, or None if there are no samples."""
        if not self.buckets:
            return None
        rank = max(1, math.ceil(percent * self.count() / 100))
        ordered = sorted(self.buckets)
        totals = list(accumulate(self.buckets[lowest] for lowest in ordered))
        lowest = ordered[bisect_left(totals, rank)]
        return lowest + (bucket_width(lowest) - 1) / 2


@dataclass
class SlidingHistogram:
    """The distribution of recent samples. Times are in microseconds and never decrease."""

    window: int
    """A sample that is older than this must not count. One that is at most 3/4 as old must."""
    slots: dict[int, Histogram] = field(default_factory=dict)
    """The samples of each quarter of a window, by the quarter's number since time 0."""

    def record(self, now: int, value: int) -> None:
        """Add a sample that was taken at time ``now``."""
        current = self._advance(now)
        self.slots.setdefault(current, Histogram()).record(value)

    def snapshot(self, now: int) -> Histogram:
        """Return a new histogram of the samples that count at time ``now``."""
        self._advance(now)
        recent = Histogram()
        for histogram in self.slots.values():
            recent.merge(histogram)
        return recent

    def _advance(self, now: int) -> int:
        """Discard the expired slots, and return the number of the current one."""
        current = now * SLOTS_PER_WINDOW // self.window
        for expired in [slot for slot in self.slots if slot <= current - SLOTS_PER_WINDOW]:
            del self.slots[expired]
        return current
