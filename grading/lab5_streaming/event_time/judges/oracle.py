"""The expected watermarks, timers and window contents, with which part 5B's checks compare a solution."""

from __future__ import annotations

from typing import Any

from distlab.core import Address
from distlab.grade.lab import Run
from distlab.grade.runs.trusted import trusted
from distlab.trace import Event
from labs.lab5_streaming.eventtime import MAX_TIME, MIN_TIME, TICK, Due, Window
from labs.lab5_streaming.stream import Channel, Status, Watermark

SOURCE_DELAY = 2 * TICK
"""The maximum delay between an event or an idle timeout and the source's watermark that results from it (ST-L2)."""


class CorrectValve:
    """The grader's trusted ``Valve``, and the latest watermark and status that it has emitted.

    If some inputs have ended and the others are idle, a correct valve may or may not become idle. Ours does, so
    ``last`` is the highest watermark that a correct valve can have reached. ``least`` is a lower bound.
    """

    def __init__(self, inputs: int) -> None:
        self._valve = trusted("lab5_streaming", "watermarks").Valve(inputs)
        self.last = self.least = MIN_TIME
        self.is_idle = False
        self.has_ended_input = False
        self._had_choice = False

    def watermark(self, number: int, time: int) -> None:
        self.has_ended_input |= time == MAX_TIME
        self._record(self._valve.watermark(number, time))

    def status(self, number: int, is_idle: bool) -> None:
        self._record(self._valve.status(number, is_idle))

    def _record(self, elements: list[Watermark | Status]) -> None:
        for element in elements:
            if isinstance(element, Status):
                self.is_idle = element.is_idle
            else:
                self.last = element.time
        self._had_choice |= self.is_idle and self.has_ended_input
        if not self._had_choice or self.last == MAX_TIME:
            self.least = self.last


def input_numbers(run: Run, node: str) -> dict[Channel, int]:
    ends = run.notes["configs"][Address(node)].inputs
    channels = [Channel(end.edge, sender) for end in ends for sender in end.senders]
    return {channel: number for number, channel in enumerate(channels)}


def update_valve(valve: CorrectValve, numbers: dict[Channel, int], event: Event) -> None:
    what = event.what
    if isinstance(what, Watermark):
        valve.watermark(numbers[Channel(what.edge, Address(event.peer))], what.time)
    elif isinstance(what, Status):
        valve.status(numbers[Channel(what.edge, Address(event.peer))], what.is_idle)


class SourceLimits:
    """The range of a correct source's watermark, whether it is sent after each batch or periodically.

    Call all methods in the order of time.
    """

    def __init__(self, partitions: int, bound: int, idle_after: int, opened_at: int) -> None:
        self._bound = bound
        self._idle_after = idle_after
        self._last_read_at = [opened_at] * partitions
        self._marks = [MIN_TIME] * partitions
        self._history: list[tuple[int, list[int]]] = []
        """The time of each read, with the watermarks of all partitions after it."""
        self._ticks_until_counted = [0] * partitions
        """A periodic source notices only at a later tick that a resumed partition has caught up."""
        self._highest = MIN_TIME
        self.silent_until = -1
        """The time of the latest read that ended a silence of all partitions."""

    def read(self, partition: int, timestamp: int, now: int) -> None:
        self.highest(now)
        if self.all_silent(now):
            self.silent_until = now
        self._last_read_at[partition] = now
        self._marks[partition] = max(self._marks[partition], timestamp - self._bound - 1)
        self._history.append((now, list(self._marks)))
        self.highest(now)

    def tick(self, now: int) -> None:
        self.highest(now)
        self._ticks_until_counted = [max(0, ticks - 1) for ticks in self._ticks_until_counted]

    def all_silent(self, now: int) -> bool:
        return all(now - read_at >= self._idle_after for read_at in self._last_read_at)

    def highest(self, now: int) -> int:
        """Advance to ``now``, and return the highest watermark that has been correct at any time so far."""
        counted = []
        for partition, mark in enumerate(self._marks):
            if now - self._last_read_at[partition] >= self._idle_after or mark < self._highest:
                self._ticks_until_counted[partition] = SOURCE_DELAY // TICK
            elif not self._ticks_until_counted[partition]:
                counted.append(mark)
        self._highest = min(counted, default=max(self._marks, default=MIN_TIME))
        return self._highest

    def lowest(self, now: int) -> int:
        """Return the watermark that the source must have sent before ``now``."""
        due = now - SOURCE_DELAY
        marks = next((marks for at, marks in reversed(self._history) if at < due), None)
        if marks is None:
            return MIN_TIME
        pairs = zip(marks, self._last_read_at, strict=True)
        active = [mark for mark, read_at in pairs if due - read_at <= self._idle_after]
        return min(active, default=max(marks))


class PlainTimers:
    """A model of ``Timers`` that keeps the pending timers in a set."""

    def __init__(self) -> None:
        self.timers: set[Due] = set()

    def due(self, now: int) -> set[Due]:
        """Return the timers that may fire next: those with the earliest time, if that time is at most ``now``."""
        first = min((due.time for due in self.timers), default=now + 1)
        return {due for due in self.timers if due.time == first} if first <= now else set()


class PlainWindows:
    """A model of the window operator, which tracks the expected contents of each key's windows and the late
    elements.
    """

    def __init__(self, shape: dict[str, Any]) -> None:
        self.shape = shape
        self.kept: dict[tuple[Any, Window], list[Any]] = {}
        self.late: list[Any] = []

    def of(self, time: int) -> list[Window]:
        """Return the windows that contain ``time``."""
        kind, size = self.shape["kind"], self.shape["size"]
        if kind == "session":
            return [Window(time, time + size)]
        slide = self.shape["slide"] if kind == "sliding" else size
        sliding = trusted("lab5_streaming", "windows").sliding
        return list(sliding(time, size, slide, self.shape["offset"]))

    def is_expired(self, window: Window, watermark: int) -> bool:
        return window.last + self.shape["lateness"] <= watermark

    def add(self, key: Any, time: int, name: Any, watermark: int) -> None:
        windows = self.of(time)
        if self.shape["kind"] == "session":
            windows = [self._joined(key, windows[0])]
        windows = [window for window in windows if not self.is_expired(window, watermark)]
        for window in windows:
            self.kept.setdefault((key, window), []).append(name)
        if not windows:
            self.late.append(name)

    def _joined(self, key: Any, fresh: Window) -> Window:
        """Merge the session ``fresh`` with all overlapping sessions of the key, and return the merged window."""
        sessions = [window for k, window in self.kept if k == key]
        merged: list[Window] = trusted("lab5_streaming", "windows").merged([*sessions, fresh])
        whole = next(window for window in merged if window.start <= fresh.start < window.end)
        inside = [window for window in sessions if whole.start <= window.start < whole.end]
        ids = [name for window in inside for name in self.kept.pop((key, window))]
        if ids:
            self.kept[(key, whole)] = ids
        return whole

    def forget(self, watermark: int) -> None:
        self.kept = {p: ids for p, ids in self.kept.items() if not self.is_expired(p[1], watermark)}
