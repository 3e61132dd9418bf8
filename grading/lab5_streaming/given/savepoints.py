"""Stopping a job with a savepoint, and restarting it with any parallelism (part 5C). This file is provided.

An *incarnation* of a job lasts from a start to the next stop. To stop the job, the sources send ``EndOfInput``. A
task whose inputs have all ended has processed every record of this incarnation, and saves its state. The saved
states of all tasks form a *savepoint*. (Part 5D takes such snapshots without stopping the job.)

The next incarnation has its own tasks, and their number may differ. Each one waits until the savepoint is
complete, restores its share of its operator's state, and starts processing.

A task that has saved its state does nothing more, even if one of its timers becomes due.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import msgspec

from distlab.core import MS, Address, Timer
from labs.lab5_streaming.eventtime import MAX_TIME, Alarm
from labs.lab5_streaming.hosting import Hosted, TaskBase
from labs.lab5_streaming.operators import CannotRestore, Operator
from labs.lab5_streaming.process import Function, redistributed
from labs.lab5_streaming.stream import EndOfInput, Status, TaskConfig, Watermark, records_of
from labs.lab5_streaming.window_recovery import recoverable

POLL_INTERVAL = 10 * MS
"""The time between a new task's checks for a complete savepoint, in microseconds."""


class LifeConfig(TaskConfig, frozen=True):
    """The configuration of one subtask in one incarnation of a job."""

    is_last: bool = True
    """Whether the input ends in this incarnation, in which case all remaining event-time timers fire."""
    before: tuple[Address, ...] = ()
    """All tasks of the previous incarnation. The tuple is empty in the first incarnation."""
    same: tuple[Address, ...] = ()
    """The tasks of the previous incarnation that ran this operator, in subtask order."""


class Look(Timer, frozen=True):
    """Fires when a task should check again whether the savepoint is complete."""


def saved_as(task: Address) -> str:
    """Return the store key under which ``task`` saves its state."""
    return f"savepoint/{task}"


def _had_timers(task: Address) -> str:
    """Return the store key of a marker, which shows that the task's operator had timers outside a ``StateStore``."""
    return f"timers-at-savepoint/{task}"


def _has_own_timers(context: Any) -> bool:
    if isinstance(context.task.operator, Function):
        return False
    return context.timers.first() is not None or context.alarms.first() is not None


class SavepointTask(TaskBase):
    """Restores a task's state when it starts, and saves it when it stops. ``StatefulTask`` inherits from this class."""

    config: LifeConfig  # pyright: ignore[reportIncompatibleVariableOverride]
    peers_before_start: list[Address]
    """The tasks that opened a session before this task had started."""
    has_begun: bool
    has_saved: bool

    def on_start(self) -> None:
        self.peers_before_start, self.has_begun, self.has_saved = [], False, False
        self.start_if_savepoint_complete()

    def create_task_operator(self) -> Operator:
        return recoverable(self.config.operator, self.config.arguments)

    def on_look(self, timer: Look) -> None:
        self.start_if_savepoint_complete()

    def start_if_savepoint_complete(self) -> None:
        if not all(self.store.exists(saved_as(task)) for task in self.config.before):
            self.set_timer(Look(), POLL_INTERVAL)
            return
        self.has_begun = True
        super().on_start()
        if not self.config.is_source:  # a source reads all of its input before a savepoint
            self.operator.watch_for_unsaved_fields()
        if self.config.same:
            kept = [msgspec.msgpack.decode(self.store.get(saved_as(t))) for t in self.config.same]
            share = redistributed(kept, self.config.parallelism)[self.config.subtask]
            self.operator.restore(self.context(self.address), share)
            self.refuse_if_timers_are_lost(share)
            self.set_timer(
                Alarm(), 0
            )  # processing-time timers may have become due while the job was stopped
        for peer in self.peers_before_start:
            super().on_connect(peer)

    def refuse_if_timers_are_lost(self, share: Any) -> None:
        """Unlike a checkpoint, a savepoint has only the timers that ``restore`` sets again."""
        earlier = self.config.same
        if len(earlier) == self.config.parallelism:
            earlier = (earlier[self.config.subtask],)
        elif share is not None:
            return  # this subtask's keys may have no timers
        had_timers = any(self.store.exists(_had_timers(task)) for task in earlier)
        if had_timers and not _has_own_timers(self.context(self.address)):
            raise CannotRestore(
                f"{type(self.operator).__name__} had timers at the savepoint, which its restore does not set "
                "again. Use a Function, or checkpoints."
            )

    def on_connect(self, peer: Address) -> None:
        if self.has_begun:
            super().on_connect(peer)
        else:
            self.peers_before_start.append(peer)

    def on_disconnect(self, peer: Address) -> None:
        if self.has_begun:
            super().on_disconnect(peer)
        elif peer in self.peers_before_start:
            self.peers_before_start.remove(peer)

    def finish_up(self, context: Hosted) -> None:
        if self.config.is_last:
            if isinstance(self.operator, Script) and self.operator.is_idle:
                for last in (
                    Status(False),
                    Watermark(MAX_TIME),
                ):  # MAX_TIME from an idle source would be ignored
                    self.broadcast(last)
            super().finish_up(context)
        self.has_saved = self.is_over = True
        state = msgspec.msgpack.encode(self.operator.snapshot(context))
        if _has_own_timers(context):
            self.store.put_if_absent(_had_timers(self.address), b"")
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
    """A source that replays a script. ``shares[i]`` holds the rows (at, key, timestamp, value) of subtask i.

    A row is emitted ``at`` microseconds after the task starts. A row whose key is None is a watermark.
    """

    ends_event_time = True
    shares: Any = ()
    is_idle: bool = False
    """Whether the source declares itself idle from the start, because its records have no event time."""
    until: int = 0
    """The earliest time at which the source stops, in microseconds after its start. All rows are emitted first."""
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
