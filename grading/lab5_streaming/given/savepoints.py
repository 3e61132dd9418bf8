"""Part 5C: a job with several lives, a savepoint between each two, and any number of subtasks in each. Given.

Theory. When the sources of a job stop, the last element of each channel is its end. A task that has seen the end of all
its inputs has handled everything that belongs to this life, and saves its state: all those states together are a
*savepoint*. (Part 5D does it while the job runs.) The next life has tasks of its own, perhaps more of them, perhaps
fewer. Each waits until the savepoint is whole, takes its share of what the subtasks of its operator had saved, and
goes on.

Whoever saved must do nothing more: not even when one of its timers is due.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import msgspec

from distlab.core import MS, Address, Timer
from labs.lab5_streaming.eventtime import MAX_TIME, Alarm
from labs.lab5_streaming.hosting import Hosted, TaskBase
from labs.lab5_streaming.operators import Operator
from labs.lab5_streaming.process import redistributed
from labs.lab5_streaming.stream import EndOfInput, Status, TaskConfig, Watermark, records_of

LOOK = 10 * MS
"""How often a task of the next life looks whether the savepoint is whole."""


class LifeConfig(TaskConfig, frozen=True):
    """One subtask, in one of the lives of its job."""

    is_last: bool = True
    """The input ends with this life: everything that still waits for event time happens."""
    before: tuple[Address, ...] = ()
    """All tasks of the life before; none, if this is the first."""
    same: tuple[Address, ...] = ()
    """Those of them that hosted this operator, subtask 0 first."""


class Look(Timer, frozen=True):
    """Is the savepoint whole?"""


def saved_as(task: Address) -> str:
    """Where a task saves its state in the shared store."""
    return f"savepoint/{task}"


class Life(TaskBase):
    """What a task does at the beginning and at the end of a life. ``StatefulTask`` joins it with yours."""

    config: LifeConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    callers: list[Address]
    """Who had opened a session before this task began."""
    has_begun: bool
    has_saved: bool

    def on_start(self) -> None:
        self.callers, self.has_begun, self.has_saved = [], False, False
        self.begin_if_whole()

    def on_look(self, timer: Look) -> None:
        self.begin_if_whole()

    def begin_if_whole(self) -> None:
        if not all(self.store.exists(saved_as(task)) for task in self.config.before):
            self.set_timer(Look(), LOOK)
            return
        self.has_begun = True
        super().on_start()
        if self.config.same:
            kept = [msgspec.msgpack.decode(self.store.get(saved_as(t))) for t in self.config.same]
            share = redistributed(kept, self.config.parallelism)[self.config.subtask]
            self.operator.restore(self.context(self.address), share)
            self.set_timer(Alarm(), 0)  # what goes by the clock may be due already
        for peer in self.callers:
            super().on_connect(peer)

    def on_connect(self, peer: Address) -> None:
        if self.has_begun:
            super().on_connect(peer)
        else:
            self.callers.append(peer)

    def on_disconnect(self, peer: Address) -> None:
        if self.has_begun:
            super().on_disconnect(peer)
        elif peer in self.callers:
            self.callers.remove(peer)

    def finish_up(self, context: Hosted) -> None:
        if self.config.is_last:
            if isinstance(self.operator, Script) and self.operator.is_idle:
                for last in (Status(False), Watermark(MAX_TIME)):  # who is idle has not ended
                    self.broadcast(last)
            super().finish_up(context)
        self.has_saved = self.is_over = True
        state = msgspec.msgpack.encode(self.operator.snapshot(context))
        self.store.put_if_absent(saved_as(self.address), state)
        if not self.config.is_last:
            self.broadcast(EndOfInput())

    def on_alarm(self, timer: Alarm) -> None:
        if not self.has_saved:
            super().on_alarm(timer)  # type: ignore[misc]

    def probe(self) -> Any:
        return super().probe() if self.has_begun else None


@dataclass
class Script(Operator):
    """A source that plays what is written down: ``shares[i]`` are the rows (at, key, time, value) of subtask i.

    A row is there ``at`` so many microseconds after the life began. A row without a key is a watermark.
    """

    shares: Any = ()
    is_idle: bool = False
    """It has no event time, and says so."""
    until: int = 0
    """It stops so long after the beginning, or behind its last row."""
    start: int = 0
    played: int = 0

    def open(self, context: Any) -> None:
        self.start = context.monotonic()
        if self.is_idle:
            context.task.broadcast(Status(True))

    def poll(self, context: Any) -> int | None:
        now, rows = context.monotonic() - self.start, self.shares[context.subtask]
        while self.played < len(rows) and rows[self.played][0] <= now:
            _, key, time, value = rows[self.played]
            self.played += 1
            if key is None:
                context.task.broadcast(Watermark(time))
            else:
                context.emit(records_of([(key, time, value)]))
        if self.played < len(rows):
            return int(max(1, rows[self.played][0] - now))
        return int(self.until - now) if now < self.until else None
