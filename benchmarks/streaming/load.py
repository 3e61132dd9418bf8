"""The two ends of the streaming benchmark's jobs: a source that replays events, and a sink that adds up."""

from __future__ import annotations

from dataclasses import dataclass
from operator import mul
from typing import Any

import msgspec
from msgspec import Struct

from benchmarks.streaming.events import Streams, batches
from distlab.core import SECOND, Message, Ok, Operation, Ticket
from labs.lab5_streaming.hosting import Console
from labs.lab5_streaming.operators import Operator
from labs.lab5_streaming.stream import Records


class Began(Message, frozen=True):
    """A source emits its first event, in this life."""


class Total(Message, frozen=True):
    """What a sink has heard, at its end."""

    rows: int
    print: int
    """Its fingerprint: the sum of time x value."""


@dataclass
class Replay(Operator):
    """A source that reads its events, which are in the store, as fast as they are taken. It can seek."""

    load: str = ""
    count: int = 0
    size: int = 0
    at: int = 0
    rest: Any = None

    def open(self, context: Any) -> None:
        context.watch(1, 0, 600 * SECOND)

    def poll(self, context: Any) -> int | None:
        if self.rest is None:
            blob = context.task.store.get(f"{self.load}/{context.subtask}")
            streams = msgspec.msgpack.decode(blob, type=Streams)
            self.rest = batches(streams, self.count, self.size, self.at)
            context.tell(Began())
        batch = next(self.rest, None)
        if batch is None:
            return None
        for name, columns in batch.items():
            context.emit(Records(*columns), name)
        context.seen(0, (max(times[-1] for _, times, _ in batch.values()),))
        self.at += self.size
        return self.pace

    def snapshot(self, context: Any) -> int:
        return self.at

    def restore(self, context: Any, kept: int) -> None:
        self.at = kept


@dataclass
class Sum(Operator):
    """A sink that adds up: enough to see that nothing is lost, and nothing counted twice."""

    rows: int = 0
    print: int = 0

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        self.rows += len(records)
        self.print += sum(map(mul, records.times, records.values))

    def on_end(self, context: Any) -> None:
        context.tell(Total(self.rows, self.print))

    def snapshot(self, context: Any) -> list[int]:
        return [self.rows, self.print]

    def restore(self, context: Any, kept: list[int]) -> None:
        self.rows, self.print = kept


class Times(Struct, frozen=True):
    """When sources began, in all their lives, and when the sink was done; microseconds."""

    began: tuple[int, ...]
    ended: int
    total: Total


class Finish(Operation, frozen=True):
    """Wait for the end. Ok(Times)."""


class Stopwatch(Console):
    """The world outside."""

    began: list[int]
    found: Times | None
    asked: Ticket | None

    def on_start(self) -> None:
        self.began, self.found, self.asked = [], None, None

    def on_began(self, began: Began) -> None:
        self.began.append(self.now())

    def on_total(self, total: Total) -> None:
        self.found = Times(tuple(self.began), self.now(), total)
        self.answer()

    def on_finish(self, finish: Finish, ticket: Ticket) -> None:
        self.asked = ticket
        self.answer()

    def answer(self) -> None:
        if self.asked is not None and self.found is not None:
            self.finish(self.asked, Ok(self.found))
            self.asked = None

    def probe(self) -> int:
        """How many sources have begun."""
        return len(self.began)
