"""Correct histograms that differ from the reference. The grader must accept them all."""

from __future__ import annotations

import math
from bisect import bisect_left
from dataclasses import dataclass, field
from itertools import accumulate

from distlab.grade.mutants import Variants
from labs.lab8_tail.histogram import GROWTH, ZERO, Histogram, SlidingHistogram

variant = Variants("A")


def _bucket_at(histogram, percent):
    """Return the key of the bucket that holds the percentile."""
    keys, rank = sorted(histogram.buckets), max(1, math.ceil(percent / 100 * histogram.count()))
    return keys[bisect_left(list(accumulate(histogram.buckets[key] for key in keys)), rank)]


@variant()
class HdrBuckets(Histogram):
    """Keeps the seven leading bits of each sample, like HdrHistogram, and reports the bucket's lower bound."""

    def record(self, value):
        shift = max(0, value.bit_length() - 7)
        bucket = value >> shift << shift
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1

    def percentile(self, percent):
        return _bucket_at(self, percent) if self.buckets else None


@variant(replaces="histogram:Histogram")
class ThreeSignificantDigits(HdrBuckets):
    """Rounds each sample to three decimal digits."""

    def record(self, value):
        bucket = round(value, 3 - len(str(value)))
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1


@variant()
class WidestBuckets(Histogram):
    """Uses the widest buckets that a relative error of 2% allows, like DDSketch."""

    def record(self, value):
        bucket = math.ceil(math.log(value, 1.02 / 0.98)) if value else ZERO
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1

    def percentile(self, percent):
        if not self.buckets:
            return None
        bucket = _bucket_at(self, percent)
        return 0 if bucket == ZERO else 0.98 * (1.02 / 0.98) ** bucket


@variant()
@dataclass
class ListOfBuckets(Histogram):
    """Keeps the counts in a list that grows up to the largest bucket, and reports a bucket's upper bound."""

    counts: list[int] = field(default_factory=list)

    def _add(self, index, count):
        self.counts += [0] * (index + 1 - len(self.counts))
        self.counts[index] += count

    def record(self, value):
        self._add(math.ceil(math.log(value, GROWTH)) + 1 if value else 0, 1)

    def merge(self, other):
        for index, count in enumerate(other.counts):
            self._add(index, count)

    def count(self):
        return sum(self.counts)

    def percentile(self, percent):
        if not self.counts:
            return None
        rank = max(1, math.ceil(percent * self.count() / 100))
        index = bisect_left(list(accumulate(self.counts)), rank)
        return GROWTH ** (index - 1) if index else 0


@variant()
@dataclass
class ClampsToExtremes(Histogram):
    """Remembers the smallest and the largest sample, and never reports a value outside them."""

    smallest: float = math.inf
    largest: int = 0

    def record(self, value):
        super().record(value)
        self.smallest, self.largest = min(self.smallest, value), max(self.largest, value)

    def merge(self, other):
        super().merge(other)
        self.smallest = min(self.smallest, other.smallest)
        self.largest = max(self.largest, other.largest)

    def percentile(self, percent):
        value = super().percentile(percent)
        return None if value is None else max(self.smallest, min(value, self.largest))


@variant()
@dataclass
class RingOfFourSlices(SlidingHistogram):
    """Keeps the current quarter of the window and the three previous ones, and reuses their slots."""

    ring: dict[int, tuple[int, Histogram]] = field(default_factory=dict)

    def record(self, now, value):
        number = now // (self.window // 4)
        if self.ring.get(number % 4, (None,))[0] != number:
            self.ring[number % 4] = number, Histogram()
        self.ring[number % 4][1].record(value)

    def snapshot(self, now):
        recent = Histogram()
        for number, histogram in self.ring.values():
            if now // (self.window // 4) - number < 4:
                recent.merge(histogram)
        return recent


@variant()
class SlicesStartAtSamples(SlidingHistogram):
    """Starts a slice at the first sample that does not fit into the previous one, rather than at fixed times."""

    def record(self, now, value):
        if not self.slices or now - max(self.slices) >= self.window // 4:
            self._expire(now)
            self.slices[now] = Histogram()
        self.slices[max(self.slices)].record(value)


@variant()
class TwentySlices(SlidingHistogram):
    """Divides the window into twenty slices, so a sample counts for almost the whole window."""

    def record(self, now, value):
        self._expire(now)
        self.slices.setdefault(now - now % (self.window // 20), Histogram()).record(value)
