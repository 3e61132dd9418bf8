"""Calls the functions of a ``process`` step. Every runtime uses these rules, and keeps the states and the timers."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

from distlab.jobs import shown
from distlab.streams.encoding import several
from distlab.streams.event_time import END, NO_TIME, as_datetime
from distlab.streams.graph import Fail
from distlab.streams.plan import Transform
from distlab.streams.state import Clock, State


class Process:
    """The runtime must set the clock's watermark, and fire the timers up to it, before it passes a value."""

    def __init__(
        self,
        step: Transform,
        emit: Callable[[Any, int, Any], None],
        schedule: Callable[[State[Any, Any], int, bool], None],
        fail: Fail,
    ) -> None:
        """``emit`` gets a key, a time and a value. ``schedule`` queues a timer or, with False, removes it."""
        self.clock = Clock()
        self._step = step
        self._emit = emit
        self._schedule = schedule
        self._fail = fail

    def new_state(self, key: Any, value: Any = None) -> State[Any, Any]:
        state = State(key, value)
        state.clock = self.clock
        return state

    def on_value(self, state: State[Any, Any], time: int, value: Any) -> None:
        self._call(self._step.function, state, time, value)
        if self.clock.changes:
            self._update_timers(state)

    def on_timer(self, state: State[Any, Any], time: int) -> None:
        self.clock.watermark = time
        self._fire(state, time)
        self._update_timers(state)

    def on_end(self, state: State[Any, Any]) -> None:
        if self._step.on_end and state.value is not None:
            self.clock.watermark = END
            self._call(self._step.on_end, state, NO_TIME)
            self._update_timers(state)

    def _fire(self, state: State[Any, Any], time: int) -> None:
        assert self._step.on_timer is not None
        self.clock.depth = state.timers.pop(time) + 1
        self._call(self._step.on_timer, state, time, as_datetime(time))
        self.clock.depth = 0

    def _call(
        self, function: Callable[..., Any], state: State[Any, Any], time: int, *value: Any
    ) -> None:
        self.clock.time = time
        try:
            if state.value is None and self._step.initial is not None:
                state.value = copy.deepcopy(self._step.initial)
            for result in several(function(*value, state)):
                self._emit(state.key, time, result)
            if self.clock.changes and state.timers and self._step.on_timer is None:
                raise TypeError("this function sets a timer, so process needs on_timer=")
        except (Exception, SystemExit) as error:
            facts = [f"state: {shown(state.value)}"]
            if self.clock.depth:
                facts.append(f"timer: {value[0]}")
                value = ()
            raise self._fail(error, self._step, state.key, value, *facts) from None

    def _update_timers(self, state: State[Any, Any]) -> None:
        """Queue the future timers, and fire the others. Their results then follow those of the call that set them."""
        clock = self.clock
        overdue: set[int] = set()
        while True:
            for time in clock.changes:
                if time > clock.watermark:
                    self._schedule(state, time, time in state.timers)
                else:
                    overdue.add(time)
            clock.changes.clear()
            overdue = {time for time in overdue if time in state.timers}
            if not overdue:
                return
            self._fire(state, min(overdue))
