"""Right programs for parts 5B1 and 5B2 that differ from ours in what one can see."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab5_streaming.eventtime import Due, Window
from labs.lab5_streaming.stream import Channel, Credit, Status, Watermark
from labs.lab5_streaming.timed import TimedTask
from labs.lab5_streaming.timers import Timers
from labs.lab5_streaming.watermarks import SourceClock

watermarks, windows = Variants("B1"), Variants("B2")


@watermarks()
class LooksAtTheLastFirst(SourceClock):
    """Looks for silent partitions from the last one on."""

    def tick(self, now: int) -> list[Watermark | Status]:
        said: list[Watermark | Status] = []
        for partition in reversed(range(self.partitions)):
            silent = now - self.heard[partition] >= self.idle_after
            if silent and partition not in self.silent:
                self.silent.add(partition)
                said += self.valve.status(partition, True)
        return said


class Flush(Timer, frozen=True):
    """What was collected leaves now."""


@watermarks()
class CollectsItsOutput(TimedTask):
    """Collects elements for five milliseconds, and sends them then, in their order."""

    collected: list[tuple[Channel, Any]]

    def on_start(self) -> None:
        self.collected = []
        super().on_start()

    def transmit(self, channel: Channel, element: Any) -> None:
        if isinstance(element, Credit):
            super().transmit(channel, element)
            return
        if not self.collected:
            self.set_timer(Flush(), 5 * MS)
        self.collected.append((channel, element))

    def on_flush(self, timer: Flush) -> None:
        for channel, element in self.collected:
            super().transmit(channel, element)
        self.collected = []


@windows()
class SearchesItsTimers(Timers):
    """Looks through all timers for the earliest."""

    def first(self) -> Due | None:
        return min(self.alive, key=lambda due: due.time, default=None)


@windows(replaces="windows:merged")
def merges_from_the_right(windows: list[Window]) -> list[Window]:
    """Merges windows from the last one to the first."""
    result: list[Window] = []
    for window in sorted(windows, reverse=True):
        while result and result[-1].start < window.end:
            last = result.pop()
            window = Window(window.start, max(window.end, last.end))
        result.append(window)
    return result[::-1]
