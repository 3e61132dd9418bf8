"""Known bugs of part 8A."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Any

from distlab.grade.mutants import Mutants
from labs.lab8_tail.histogram import GROWTH, ZERO, Histogram, SlidingHistogram

mutant = Mutants("A")


@mutant("TL-S1")
@dataclass
class AveragesPercentiles(Histogram):
    """A merged histogram reports the weighted average of its parts' percentiles."""

    parts: list[Histogram] = field(default_factory=list)

    def merge(self, other):
        self.parts += [type(self)(dict(part.buckets)) for part in (other, *other.parts)]

    def count(self):
        return super().count() + sum(part.count() for part in self.parts)

    def percentile(self, percent):
        if not self.parts:
            return super().percentile(percent)
        parts = [type(self)(self.buckets), *self.parts]
        total = sum(part.count() * (part.percentile(percent) or 0) for part in parts)
        return total / self.count() if self.count() else None


@mutant("TL-S1")
class MergeOverwritesCounts(Histogram):
    """Merging replaces the count of a bucket that both histograms have, instead of adding the two counts."""

    def merge(self, other):
        self.buckets.update(other.buckets)


@mutant("TL-S1")
class RankIsOffByOne(Histogram):
    """The rank is rounded down and used as an index, so the median of two samples is the larger one."""

    def percentile(self, percent):
        if not (count := self.count()):
            return None
        index = min(count - 1, int(percent * count / 100))
        return super().percentile(100 * (index + 0.5) / count)


@mutant("TL-S1")
class BucketsAreTooWide(Histogram):
    """Each bucket is about 6% wider than the previous one, so its middle can be 3% away from a sample."""

    def record(self, value):
        bucket = math.floor(math.log(value, GROWTH) / 3) * 3 + 1 if value else ZERO
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1


@mutant("TL-S1")
class ExpiresOnlyOnRecord(SlidingHistogram):
    """Old samples expire only when a new one is recorded, so they still count after a quiet period."""

    def snapshot(self, now):
        return super().snapshot(max(self.slices, default=now))


@mutant("TL-S1")
class ResetsWholeWindow(SlidingHistogram):
    """All samples are discarded at the start of each window, including the most recent ones."""

    def _expire(self, now):
        self.slices = {s: h for s, h in self.slices.items() if s >= now - now % self.window}


@mutant("TL-C1")
class OneBucketPerValue(Histogram):
    """Every distinct value gets its own bucket, so the percentiles are exact but the memory grows."""

    def record(self, value):
        bucket: Any = math.log(value, GROWTH) - 0.5 if value else ZERO
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1


@mutant("TL-C1")
class ExpiresOnlyOnSnapshot(SlidingHistogram):
    """Old slices are deleted only by a snapshot, so a histogram that is never read grows forever."""

    def record(self, now, value):
        self.slices.setdefault(now - now % (self.window // 5), Histogram()).record(value)


@mutant("TL-C1")
class OneSlicePerSample(SlidingHistogram):
    """The window stores each sample with its own time, so its memory grows with the request rate."""

    def record(self, now, value):
        while self.slices and now - (oldest := next(iter(self.slices))) > self.window:
            del self.slices[oldest]
        self.slices.setdefault(now, Histogram()).record(value)
