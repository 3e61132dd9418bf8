"""Correct implementations of part 5B that behave differently from the reference solution. The grader must accept
them.
"""

from __future__ import annotations

from bisect import insort
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from distlab.core import MS, Timer
from distlab.grade.mutants import Variants
from labs.lab5_streaming.eventtime import MAX_TIME, MIN_TIME, TICK, Due, Tick, Window
from labs.lab5_streaming.stream import (
    Channel,
    Credit,
    Element,
    Key,
    Records,
    Status,
    Watermark,
    records_of,
)
from labs.lab5_streaming.timed import TimedTask
from labs.lab5_streaming.timers import Timers
from labs.lab5_streaming.watermarks import SourceClock, Valve
from labs.lab5_streaming.windows import WindowOperator

watermarks, windows = Variants("B1"), Variants("B2")


@watermarks()
class LooksAtTheLastFirst(SourceClock):
    """A source clock that checks its partitions for idleness in reverse order."""

    def tick(self, now: int) -> list[Watermark | Status]:
        said: list[Watermark | Status] = []
        for partition in reversed(range(self.partitions)):
            silent = now - self.last_event_at[partition] >= self.idle_after
            if silent and partition not in self.idle_partitions:
                self.idle_partitions.add(partition)
                said += self.valve.status(partition, True)
        return said


class Flush(Timer, frozen=True):
    """The timer that sends the buffered output."""


@watermarks()
class CollectsItsOutput(TimedTask):
    """A task that buffers its output for as long as ST-L2 allows: 50 ms, or at a source 10 ms after the 10 ms tick."""

    collected: list[tuple[Channel, Any]]

    def on_start(self) -> None:
        self.collected = []
        super().on_start()

    def transmit(self, channel: Channel, element: Any) -> None:
        if isinstance(element, Credit):
            super().transmit(channel, element)
            return
        if not self.collected:
            self.set_timer(Flush(), (50 if self.inputs else 10) * MS)
        self.collected.append((channel, element))

    def on_flush(self, timer: Flush) -> None:
        for channel, element in self.collected:
            super().transmit(channel, element)
        self.collected = []


@windows()
class SearchesItsTimers(Timers):
    """A timer queue that finds the earliest timer by linear search."""

    def first(self) -> Due | None:
        return min(self.pending, key=lambda due: due.time, default=None)


@windows(replaces="windows:merged")
def merges_from_the_right(windows: list[Window]) -> list[Window]:
    """Merge overlapping windows, starting with the latest one."""
    result: list[Window] = []
    for window in sorted(windows, reverse=True):
        while result and result[-1].start < window.end:
            last = result.pop()
            window = Window(window.start, max(window.end, last.end))
        result.append(window)
    return result[::-1]


@watermarks()
class NotIdleBesideAnEnd(Valve):
    """A valve that stays active when some inputs have ended and all others are idle."""

    def is_idle(self) -> bool:
        return len(self.ended) < self.inputs == len(self.idle)


@watermarks()
class OneWatermarkATick(SourceClock):
    """A source clock that returns only the highest of the watermarks that one tick produces."""

    def tick(self, now: int) -> list[Watermark | Status]:
        said = super().tick(now)
        marks = [one for one in said if isinstance(one, Watermark)]
        return [one for one in said if one not in marks[:-1]]


@watermarks()
class SaysThatItIsActive(SourceClock):
    """A source clock that always reports itself as active before the final watermark, even if it was not idle."""

    def end(self) -> list[Watermark | Status]:
        return [Status(False), Watermark(MAX_TIME)]


@watermarks()
class LooksAfterEachBatch(TimedTask):
    """A source task that checks for idle partitions after each batch, in addition to each tick."""

    def seen(self, partition: int, times: tuple[int, ...]) -> None:
        super().seen(partition, times)
        assert self.clock is not None
        self.apply_time_updates(self.clock.tick(self.monotonic()))


@watermarks()
class EndsPartitionByPartition(SourceClock):
    """A source clock that ends its partitions one by one, and returns the valve's intermediate output too."""

    def end(self) -> list[Watermark | Status]:
        said: list[Watermark | Status] = []
        for partition in reversed(range(self.partitions)):
            said += self.valve.status(partition, False) + self.valve.watermark(partition, MAX_TIME)
        return said


@watermarks()
class RemindsThatItIsIdle(TimedTask):
    """A source task that repeats its idle status at every tick. A valve must tolerate such duplicates."""

    def on_tick(self, timer: Tick) -> None:
        if (
            self.clock
            and not self.is_over
            and len(self.clock.idle_partitions) == self.clock.partitions
        ):
            self.broadcast(Status(True))
        super().on_tick(timer)


@watermarks()
@dataclass
class PeriodicWatermarks(SourceClock):
    """A source clock whose valve learns of events only at a tick, one partition at a time."""

    unreported: dict[int, int] = field(default_factory=dict)
    """The watermark of each partition that has had events since the last tick."""

    def seen(self, partition: int, times: tuple[int, ...], now: int) -> list[Watermark | Status]:
        self.last_event_at[partition] = now
        self.unreported[partition] = self.disorder[partition].seen(times)
        return []

    def tick(self, now: int) -> list[Watermark | Status]:
        updates: list[Watermark | Status] = []
        for partition, watermark in sorted(self.unreported.items()):
            self.idle_partitions.discard(partition)
            updates += self.valve.status(partition, False)
            updates += self.valve.watermark(partition, watermark)
        self.unreported.clear()
        return updates + super().tick(now)


@watermarks()
@dataclass
class WatermarkEverySecondTick(SourceClock):
    """A source clock that also detects idle partitions in ``seen``, and holds the resulting watermarks for up to the
    allowed 20 ms. It returns only the latest of them.
    """

    held: list[Watermark | Status] = field(default_factory=list)
    ticks: int = 0

    def seen(self, partition: int, times: tuple[int, ...], now: int) -> list[Watermark | Status]:
        updates = super().seen(partition, times, now) + super().tick(now)
        self.held += [one for one in updates if isinstance(one, Watermark)]
        return [one for one in updates if isinstance(one, Status)]

    def tick(self, now: int) -> list[Watermark | Status]:
        self.ticks += 1
        updates = super().tick(now)
        if updates or self.ticks % 2 == 0:
            updates = self.held[-1:] + updates
            self.held = []
        return updates


@watermarks()
class ForwardsWatermarksAtTicks(TimedTask):
    """A task that fires its timers immediately, but forwards only its latest watermark at each ``Tick``, even if it
    is not a source.
    """

    unsent: Watermark | None = None

    def broadcast(self, element: Element) -> None:
        if isinstance(element, Watermark):
            if self.unsent is None and self.clock is None:
                self.set_timer(Tick(), TICK)
            self.unsent = element
            return
        self.forward_watermark()
        super().broadcast(element)

    def on_tick(self, timer: Tick) -> None:
        super().on_tick(timer)
        self.forward_watermark()

    def forward_watermark(self) -> None:
        if self.unsent is not None:
            super().broadcast(self.unsent)
            self.unsent = None


@windows()
@dataclass
class SortedTimers(Timers):
    """A timer queue that is a sorted list, from which canceled timers are removed immediately.

    Among timers with equal times, those that fire a window precede those that delete one; otherwise the newest is
    first.
    """

    line: list[Due] = field(default_factory=list)
    """The pending timers, with the earliest at the end."""

    def set(self, due: Due) -> None:
        if due not in self.pending:
            self.pending[due] = 0
            insort(self.line, due, key=lambda one: (-one.time, one.namespace.startswith("fire")))

    def delete(self, due: Due) -> None:
        if self.pending.pop(due, None) is not None:
            self.line.remove(due)

    def first(self) -> Due | None:
        return self.line[-1] if self.line else None

    def due(self, now: int) -> Due | None:
        first = super().due(now)
        return self.line.pop() if first else None


@windows()
class FiresAgainWithTheWatermark(WindowOperator):
    """A window operator that fires a complete window again with the next watermark, instead of once per new element."""

    def fire(self, context: Any, key: Key, window: Window) -> None:
        context.timers.set(Due(window.last, key, f"fire {window.start}"))

    def on_timer(self, context: Any, due: Due) -> None:
        what, start = due.namespace.split()
        if what == "fire":
            super().fire(context, due.key, Window(int(start), due.time + 1))
        else:
            super().on_timer(context, due)


@windows()
@dataclass
class NeedsNoTimers(WindowOperator):
    """A window operator without timers, which scans all windows in the order of their ends at each watermark."""

    reached: int = MIN_TIME

    def on_record(self, context: Any, key: Key, time: int, value: Any) -> None:
        aside = SimpleNamespace(watermark=context.watermark, emit=context.emit, timers=Timers())
        super().on_record(aside, key, time, value)

    def on_watermark(self, context: Any, time: int) -> None:
        every = [(key, window) for key, its in self.contents.items() for window in its]
        for key, window in sorted(every, key=lambda one: one[1].end):
            if self.reached < window.last <= time:
                self.fire(context, key, window)
            if window.last + self.lateness <= time:
                del self.contents[key][window]
        self.contents, self.reached = {key: its for key, its in self.contents.items() if its}, time


@windows()
@dataclass
class OneBatchOfResults(WindowOperator):
    """A window operator that emits all results of one watermark or one input batch as a single batch."""

    results: list[tuple[Key, int, Any]] = field(default_factory=list)

    def fire(self, context: Any, key: Key, window: Window) -> None:
        one = self.result(key, window, self.contents[key][window])
        self.results += zip(one.keys, one.times, one.values, strict=True)

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        super().on_records(context, records, edge)
        self.on_watermark(context, context.watermark)

    def on_watermark(self, context: Any, time: int) -> None:
        context.emit(records_of(self.results))
        self.results = []


@windows()
class SortsEachBatch(WindowOperator):
    """A window operator that processes each batch in key order, and lists a window's elements in reverse."""

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        places = sorted(range(len(records)), key=lambda place: str(records.keys[place]))
        super().on_records(context, records.pick(places), edge)

    def fire(self, context: Any, key: Key, window: Window) -> None:
        context.emit(self.result(key, window, reversed(self.contents[key][window])))


@windows()
@dataclass
class PutsAsideInBulk(WindowOperator):
    """A window operator that buffers late elements, and sends them to the side output before the next watermark."""

    late: list[tuple[Key, int, Any]] = field(default_factory=list)

    def late_record(self, key: Key, time: int, value: Any) -> Records:
        self.late.append((key, time, value))
        return Records()

    def on_watermark(self, context: Any, time: int) -> None:
        context.emit(records_of(self.late), "late")
        self.late = []

    def on_end(self, context: Any) -> None:
        self.on_watermark(context, MAX_TIME)
