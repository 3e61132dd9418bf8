"""The steps with state, as :mod:`distlab.streams.plain` runs them: one object holds all keys of a step."""

from __future__ import annotations

import heapq
import pickle
from bisect import bisect_left, insort
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import count
from typing import Any, Protocol

from distlab.streams.encoding import late_line, pickled, within_limit
from distlab.streams.event_time import BEGINNING, END, NO_TIME, NO_TIME_ADVICE, as_datetime
from distlab.streams.graph import Push, failure
from distlab.streams.plain_windows import FixedWindows, Member, Sessions
from distlab.streams.plan import State, Transform, WindowResult
from distlab.streams.process import Process


@dataclass
class Timeline:
    """What all steps of a run share."""

    time: int = NO_TIME
    """The event time of the value that is being pushed."""
    watermark: int = BEGINNING
    last_watermark: int = END
    late: list[bytes] = field(default_factory=list)
    wakeups: list[tuple[int, int, str]] = field(default_factory=list)
    """A heap with the time, the step's index and the key's text. It may have duplicates and canceled timers."""


class Stateful(Protocol):
    def add(self, text: str, key: Any, value: Any) -> None: ...
    def wake(self, text: str, time: int) -> None: ...


@dataclass
class _Step:
    step: Transform
    index: int
    timeline: Timeline
    push: Push

    def wake_at(self, time: int, text: str) -> None:
        heapq.heappush(self.timeline.wakeups, (time, self.index, text))

    def emit(self, key: Any, time: int, value: Any) -> None:
        earlier, self.timeline.time = self.timeline.time, time
        self.push(key, value)
        self.timeline.time = earlier

    def required_time(self) -> int:
        if self.timeline.time == NO_TIME:
            raise ValueError(NO_TIME_ADVICE)
        return self.timeline.time

    def set_aside(self, key: Any, value: Any) -> None:
        self.timeline.late.append(late_line(key, as_datetime(self.timeline.time), value))


@dataclass
class _Windows(_Step):
    by_key: dict[str, Sessions | FixedWindows] = field(default_factory=dict)
    pending: set[tuple[str, int]] = field(default_factory=set)
    arrivals: count[int] = field(default_factory=count)

    def add(self, text: str, key: Any, value: Any) -> None:
        step = self.step
        assert step.windows is not None
        held = step.select(value) if step.select else value
        member = Member(self.required_time(), next(self.arrivals), _frozen((key, held)))
        if text not in self.by_key:
            kind = Sessions if step.windows.kind == "session" else FixedWindows
            self.by_key[text] = kind(step.windows)
        ends = self.by_key[text].add(member, self.timeline.watermark + 1)
        if not ends:
            self.set_aside(key, value)
        for end in ends:
            if (text, end) not in self.pending:
                self.pending.add((text, end))
                self.wake_at(end - 1, text)

    def wake(self, text: str, time: int) -> None:
        self.pending.remove((text, time + 1))
        if (filled := self.by_key[text].close(time + 1)) is None:
            return
        start, members = filled
        key, _ = pickle.loads(min(members, key=lambda each: each.arrival).pickled)
        values = [pickle.loads(each.pickled)[1] for each in members]
        try:
            result = self.step.function(values)
        except (Exception, SystemExit) as error:
            raise failure(error, self.step, key, (values,)) from error
        self.emit(key, time, WindowResult(key, as_datetime(start), as_datetime(time + 1), result))


@dataclass
class _Function(_Step):
    states: dict[str, State[Any, Any]] = field(default_factory=dict)
    current: str = ""

    def __post_init__(self) -> None:
        self._process = Process(self.step, self.emit, self._schedule, failure)

    def add(self, text: str, key: Any, value: Any) -> None:
        if text not in self.states:
            self.states[text] = self._process.new_state(key)
            self.wake_at(END, text)
        state = self._select(text)
        state.key = key
        self._process.clock.watermark = self.timeline.watermark
        self._process.on_value(state, self.timeline.time, pickle.loads(_frozen(value)))

    def wake(self, text: str, time: int) -> None:
        state = self._select(text)
        if time in state.timers:
            self._process.on_timer(state, time)
        elif time == END:
            self._process.on_end(state)
            try:
                pickled(state.value)  # a checkpoint would
            except TypeError as error:
                raise failure(error, self.step, state.key, (state.value,)) from error

    def _select(self, text: str) -> State[Any, Any]:
        self.current = text
        self._process.clock.last_watermark = self.timeline.last_watermark
        return self.states[text]

    def _schedule(self, state: State[Any, Any], time: int, is_set: bool) -> None:
        if is_set:
            self.wake_at(time, self.current)


@dataclass
class _IntervalJoin(_Step):
    seen: dict[tuple[str, str], list[Member]] = field(default_factory=dict)
    """All values so far, by key and side, in the order of time."""
    arrivals: count[int] = field(default_factory=count)

    def add(self, text: str, key: Any, value: Any) -> None:
        time = self.required_time()
        if time <= self.timeline.watermark:
            self.set_aside(key, value)
            return
        side, own = value
        member = Member(time, next(self.arrivals), _frozen(own))
        insort(self.seen.setdefault((text, side), []), member)
        lower, upper = self.step.bounds
        if side == "right":
            lower, upper = -upper, -lower
        others = self.seen.get((text, "left" if side == "right" else "right"), [])
        matches = others[
            bisect_left(others, (time + lower,)) : bisect_left(others, (time + upper + 1,))
        ]
        for other in sorted(matches, key=lambda each: each.arrival):
            left, right = (member, other) if side == "left" else (other, member)
            pair = pickle.loads(left.pickled), pickle.loads(right.pickled)
            self.emit(key, max(time, other.time), pair)

    def wake(self, text: str, time: int) -> None:
        raise AssertionError("an interval join sets no timers")


def _frozen(value: Any) -> bytes:
    """Copy a value wherever a cluster sends it to another process, so that modifying it has the same effect."""
    return within_limit(pickled(value))


STATEFUL: dict[str, Callable[[Transform, int, Timeline, Push], Stateful]] = {
    "window": _Windows,
    "process": _Function,
    "interval_join": _IntervalJoin,
}
