"""Mutants of part 5B1 that are correct only for small timestamps, few partitions or short timeouts."""

from __future__ import annotations

from distlab.core import SECOND
from distlab.grade.mutants import Mutants
from labs.lab5_streaming.stream import Status, Watermark
from labs.lab5_streaming.watermarks import BoundedDisorder, SourceClock

mutant = Mutants("B1")


@mutant("ST-S4")
class StartsAtMinusABillion(BoundedDisorder):
    """The watermark generator starts from an arbitrary negative timestamp instead of MIN_TIME."""

    def seen(self, times: tuple[int, ...]) -> int:
        return super().seen((*times, -(10**9)))


@mutant("ST-L2")
class WatchesFourPartitions(SourceClock):
    """The source checks only its first four partitions for silence, so a later one holds the watermark back."""

    def tick(self, now: int) -> list[Watermark | Status]:
        self.last_event_at[4:] = [now for _ in self.last_event_at[4:]]
        return super().tick(now)


@mutant("ST-S4")
class IdleAfterASecond(SourceClock):
    """The source marks a partition as idle after a second, even if idle_after is longer."""

    def tick(self, now: int) -> list[Watermark | Status]:
        self.idle_after = min(self.idle_after, SECOND)
        return super().tick(now)
