"""Lets your window operator (part 5B2) survive checkpoints and savepoints. This file is provided.

You choose that operator's data structures, so provided code cannot save them. It saves the operator's input
instead: each record that may still be in a window. To recover, it passes these records to a new operator, advances
that operator to the saved watermark, and discards the results, because they were emitted before the snapshot.

The operator has its own timer queue, since the replay also sets its timers again.
"""

from __future__ import annotations

import heapq
import importlib
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from labs.lab5_streaming.eventtime import MIN_TIME, Window, WindowBase
from labs.lab5_streaming.operators import CannotRestore, Operator, build
from labs.lab5_streaming.process import Group, Saved
from labs.lab5_streaming.stream import Key, Records, key_group, records_of

WINDOW_OPERATOR = "windows:WindowOperator"
Held = tuple[Key, int, Any]
"""A record's key, timestamp and value."""


class WrongWindows(Exception):
    """The window operator has lost or repeated a record."""


class WindowContext:
    """The context of the wrapped operator, which collects its output."""

    def __init__(self, outer: Any) -> None:
        self.watermark = MIN_TIME
        self.timers = importlib.import_module("labs.lab5_streaming.timers").Timers()
        self.emitted: list[tuple[Records, str]] = []
        self.subtask = outer.subtask
        self.parallelism = outer.parallelism
        self.now = outer.now

    def emit(self, records: Records, tag: str = "") -> None:
        self.emitted.append((records, tag))


@dataclass
class RecoverableWindows(WindowBase):
    """Runs ``WindowOperator`` on the records' sequence numbers, and keeps the records themselves."""

    inner: Any = None
    inner_context: Any = None
    held: dict[int, Held] = field(default_factory=dict)
    next_number: int = 0
    waiting: list[tuple[int, int]] = field(default_factory=list)
    """For sessions: a heap with the timestamp and number of each record that is ahead of the watermark.

    Such a record cannot change the output yet. Passing the records on in order leaves each key with one open
    session, whereas an operator would otherwise compare each record with thousands of them.
    """

    def open(self, context: Any) -> None:
        names = ("kind", "size", "slide", "offset", "lateness")
        self.inner = build(WINDOW_OPERATOR, {name: getattr(self, name) for name in names})
        self.inner_context = WindowContext(context)
        self.inner.open(self.inner_context)

    def windows(self) -> int:
        return int(self.inner.windows())

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        self.add(records)
        if (
            self.lateness
        ):  # an operator may use a timer to fire a window again, and a replay would lose that
            self.move_to(self.inner_context.watermark)
        self.pass_on(context)

    def on_watermark(self, context: Any, time: int) -> None:
        if time > self.inner_context.watermark:
            self.move_to(time)
            self.pass_on(context)

    def on_end(self, context: Any) -> None:
        self.inner.on_end(self.inner_context)
        self.pass_on(context)

    def add(self, records: Records) -> None:
        if not records:
            return
        numbers = range(self.next_number, self.next_number + len(records))
        self.next_number = numbers.stop
        rows = zip(records.keys, records.times, records.values, strict=True)
        self.held.update(zip(numbers, rows, strict=True))
        if self.kind != "session":
            self.pass_in(records.keys, records.times, numbers)
            return
        for key, time, number in zip(records.keys, records.times, numbers, strict=True):
            if time > self.inner_context.watermark:
                heapq.heappush(self.waiting, (time, number))
            else:
                self.pass_in((key,), (time,), (number,))

    def pass_in(
        self, keys: tuple[Key, ...], times: tuple[int, ...], numbers: Iterable[int]
    ) -> None:
        values = tuple([(number, 0) for number in numbers])
        self.inner.on_records(self.inner_context, Records(keys, times, values), 0)

    def move_to(self, watermark: int) -> None:
        while self.waiting and self.waiting[0][0] <= watermark:
            time, number = heapq.heappop(self.waiting)
            if time - 1 > self.inner_context.watermark:
                self.set_watermark(time - 1)
            self.pass_in((self.held[number][0],), (time,), (number,))
        self.set_watermark(watermark)

    def set_watermark(self, watermark: int) -> None:
        private = self.inner_context
        private.watermark = watermark
        for timer in iter(lambda: private.timers.due(watermark), None):
            self.inner.on_timer(private, timer)
        self.inner.on_watermark(private, watermark)

    # -- Output ---------------------------------------------------------------------------------------

    def pass_on(self, context: Any) -> None:
        """Emit what the wrapped operator has emitted, with the records in place of their numbers."""
        emitted = self.inner_context.emitted
        self.inner_context.emitted = []
        finished = []
        for records, tag in emitted:
            for value in records.values:
                if tag:
                    self.emit_late(context, self.look_up(value[:1])[0])
                    finished.append(value[0])
                    continue
                start, end, *numbers = value
                numbers.sort()
                self.emit_window(context, start, end, self.look_up(numbers))
                if self.kind == "sliding":  # the other records are in a later window too
                    numbers = [n for n in numbers if self.held[n][1] < start + self.slide]
                if not self.lateness:
                    finished += numbers
        for number in finished:
            if self.held.pop(number, None) is None:
                raise WrongWindows("WindowOperator emitted a record more often than it has windows")

    def look_up(self, numbers: list[int]) -> list[Held]:
        if not numbers:
            raise WrongWindows("WindowOperator emitted an empty window")
        try:
            return [self.held[number] for number in numbers]
        except KeyError:
            raise WrongWindows(
                "WindowOperator emitted a record whose windows had all fired"
            ) from None

    def emit_window(self, context: Any, start: int, end: int, records: list[Held]) -> None:
        ids = [value[0] for _, _, value in records]
        context.emit(self.result(records[0][0], Window(start, end), ids))

    def emit_late(self, context: Any, record: Held) -> None:
        context.emit(records_of([record]), "late")

    # -- Snapshots ------------------------------------------------------------------------------------

    def snapshot(self, context: Any) -> Any:
        """Return the held records as keyed state, so that they can be redistributed."""
        watermark = self.inner_context.watermark
        if self.lateness:
            expired = watermark - self.size - self.lateness
            self.held = {n: record for n, record in self.held.items() if record[1] > expired}
        by_key: dict[Key, list[Held]] = {}
        for record in self.held.values():
            by_key.setdefault(record[0], []).append(record)
        groups: dict[int, Group] = {}
        for key, records in by_key.items():
            group = groups.setdefault(key_group(key), Group({"records": {}}))
            group.cells["records"][key] = records
        return Saved(groups, union={"watermarks": [watermark]})

    def restore(self, context: Any, kept: Any) -> None:
        if kept is None:
            raise CannotRestore("this snapshot is from a release that did not save windows")
        saved = msgspec.convert(kept, Saved)
        watermarks = set(saved.union["watermarks"])
        if len(watermarks) > 1:
            raise CannotRestore("windows with different watermarks need their old parallelism")
        for group in saved.groups.values():
            for records in group.cells.get("records", {}).values():
                self.add(records_of(records))
        self.move_to(watermarks.pop())
        self.inner_context.emitted.clear()


def recoverable(name: str, arguments: dict[str, Any]) -> Operator:
    """Create the operator for a task that takes snapshots."""
    operator = build(name, arguments)
    is_plain = name.removeprefix("labs.lab5_streaming.") == WINDOW_OPERATOR
    if not is_plain or not operator.has_default_snapshot():
        return operator
    wrapped = RecoverableWindows(**arguments)
    # Only the operator knows whether a session that has fired is still growing, so a restore is refused.
    return operator if wrapped.kind == "session" and wrapped.lateness else wrapped
