"""Windows, timers and the operator context for event time (part 5B). This file is provided.

In a ``TimedTask``, an operator's context has these additional members:

* ``context.watermark`` is the task's watermark. It starts at ``MIN_TIME`` and ends at ``MAX_TIME``.
* ``context.timers`` holds the event-time timers, which fire when the watermark reaches them.
* ``context.alarms`` holds the processing-time timers, which fire when the clock reaches them.
* ``context.watch(partitions, bound, idle_after)`` configures the watermarks of a source.
* ``context.seen(p, times)`` reports the timestamps that a source has just emitted from partition ``p``.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from msgspec import Struct

from distlab.core import MS, Message, Timer
from labs.lab5_streaming.hosting import END_OF_TIME, Hosted
from labs.lab5_streaming.operators import Operator, Stamp
from labs.lab5_streaming.stream import Key, Read, Records, records_of

MIN_TIME = -(2**62)
MAX_TIME = END_OF_TIME
TICK = 10 * MS
"""The time between a source's checks for idle partitions, in microseconds."""


class Window(Struct, frozen=True, order=True):
    """The half-open interval [``start``, ``end``) of event time."""

    start: int
    end: int

    @property
    def last(self) -> int:
        """The last timestamp in the window. The window is complete when the watermark reaches it."""
        return self.end - 1


class Due(Struct, frozen=True, order=True):
    """A timer of an operator. Equal values denote the same timer."""

    time: int
    key: Key = ""
    namespace: str = ""
    """The timer's purpose, which distinguishes timers that have the same key and time."""


class Tick(Timer, frozen=True):
    """Fires when a source should check for idle partitions."""


class Alarm(Timer, frozen=True):
    """Wakes the task to fire any processing-time timers that are due."""


class TimeView(Struct, frozen=True):
    """The state that a task's ``probe`` exposes: its watermark, and its numbers of timers and windows."""

    watermark: int
    timers: int
    windows: int


@dataclass
class TimedContext(Hosted):
    """An operator context that adds watermarks and timers."""

    @property
    def watermark(self) -> int:
        return int(self.task.watermark)

    @property
    def timers(self) -> Any:
        return self.task.timers

    @property
    def alarms(self) -> Any:
        return self.task.alarms

    def watch(self, partitions: int, bound: int, idle_after: int) -> None:
        self.task.operator.ends_event_time = True
        self.task.watch(partitions, bound, idle_after)

    def seen(self, partition: int, times: tuple[int, ...]) -> None:
        self.task.seen(partition, times)

    def monotonic(self) -> int:
        return int(self.task.monotonic())


@dataclass
class Feed(Operator):
    """A source with several partitions. ``shares[i][p]`` holds the rows of subtask i's partition p.

    A row (at, key, timestamp, ID) becomes available ``at`` microseconds after the source starts. Each poll emits
    one batch per partition with the available rows, whose values are (ID, partition) pairs.
    """

    shares: Any = ()
    bound: int = 0
    """The maximum amount by which an event is older than an earlier event of the same partition."""
    idle_after: int = 100 * MS
    """The time without events after which a partition becomes idle, in microseconds."""
    until: int = 0
    """The earliest time at which the input ends, in microseconds after the start. All rows are emitted first."""
    start: int = 0
    read: list[int] = field(default_factory=list)
    """The number of rows emitted from each partition."""

    def open(self, context: Any) -> None:
        self.start = context.monotonic()
        self.read = [0 for _ in self.shares[context.subtask]]
        context.watch(len(self.read), self.bound, self.idle_after)

    def poll(self, context: Any) -> int | None:
        now, next_times = context.monotonic() - self.start, []
        for number, rows in enumerate(self.shares[context.subtask]):
            first = self.read[number]
            available = [row for row in rows[first:] if row[0] <= now]
            self.read[number] += len(available)
            if available:
                batch = records_of(
                    [(key, time, (name, number)) for _, key, time, name in available]
                )
                context.tell(Read(batch))
                context.emit(batch)
                context.seen(number, batch.times)
            next_times += [row[0] for row in rows[self.read[number] :][:1]]
        if not next_times and now >= self.until:
            return None
        return max(1, min([*next_times, self.until] if now < self.until else next_times) - now)


class Reached(Message, frozen=True):
    """Reports to the console that an operator has received the watermark ``time``."""

    time: int


@dataclass
class Relay(Stamp):
    """Forwards records like ``Stamp``, and reports each watermark to the console."""

    def on_watermark(self, context: Any, time: int) -> None:
        context.tell(Reached(time))


class Struck(Message, frozen=True):
    """Reports that a timer of ``Bells`` has fired, along with the watermark at that moment."""

    time: int
    name: str
    watermark: int


@dataclass
class Bells(Relay):
    """Tests timers. It sets two for each record, and the first one's callback cancels the second and sets a third."""

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        for key, time in zip(records.keys, records.times, strict=True):
            context.timers.set(Due(time, key, "first"))
            context.timers.set(Due(time + 2, key, "taken back"))
        super().on_records(context, records, edge)

    def on_timer(self, context: Any, due: Due) -> None:
        context.tell(Struck(due.time, due.namespace, context.watermark))
        if due.namespace == "first":
            context.timers.set(Due(due.time + 1, due.key, "another"))
            context.timers.delete(Due(due.time + 2, due.key, "taken back"))


@dataclass
class WindowBase(Operator):
    """Base class of the window operator. A window holds the IDs (``value[0]``) of its records, in any order."""

    kind: str = "tumbling"
    """The kind of window: ``tumbling``, ``sliding`` or ``session``."""
    size: int = 10
    """The length of a window in event time. For sessions, it is the gap that ends a session."""
    slide: int = 5
    offset: int = 0
    lateness: int = 0
    """The allowed lateness. A window expires when the watermark reaches its last timestamp plus this value."""

    def __post_init__(self) -> None:
        if self.size < 1 or self.slide < 1:
            raise ValueError(
                f"no record fits a window: size {self.size}, slide {self.slide}; both are at least 1"
            )

    def result(self, key: Key, window: Window, ids: Iterable[Any]) -> Records:
        """Return the record that a window emits when it fires. ``ids`` includes IDs from earlier firings."""
        return records_of([(key, window.last, (window.start, window.end, *ids))])

    def late_record(self, key: Key, time: int, value: Any) -> Records:
        """Return a late record in the form in which the operator emits it on the side output "late"."""
        return records_of([(key, time, value)])

    def windows(self) -> int:
        """Return the number of windows for which the operator holds state, over all keys."""
        raise NotImplementedError
