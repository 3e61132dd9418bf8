"""Runs a ``process`` step, with its state in the store of part 5C1 and its timers in the queue of part 5B2."""

from __future__ import annotations

import pickle
from dataclasses import dataclass
from typing import Any

from distlab.jobs import key_text, shown
from distlab.streams import State
from distlab.streams.encoding import pickled
from distlab.streams.event_time import BEGINNING, END
from distlab.streams.process import Process
from grading.lab5_streaming.own_job.context import job_context
from grading.lab5_streaming.own_job.keyed import Cache, KeyedOperator, as_bytes, as_text
from grading.lab5_streaming.own_job.rounds import Round, Row
from labs.lab5_streaming.eventtime import Due
from labs.lab5_streaming.operators import Context
from labs.lab5_streaming.process import Function
from labs.lab5_streaming.stream import Key

_VALUE, _KEY = "state", "key"
"""The names in the store. The second has the key itself and its timers, for the calls that no record causes."""


@dataclass
class JobFunction(KeyedOperator, Function):
    def open(self, context: Context) -> None:
        super().open(context)
        self._timers = job_context(context).timers
        self._states = Cache(self._load, self._save)
        self._process = Process(self.step, self._emit, self._schedule, self.chain.failure)
        self._fired_until = BEGINNING

    def take(self, context: Context, header: Round, rows: list[Row]) -> None:
        chain, process, states = self.chain, self._process, self._states
        has_timers = self.step.on_timer is not None
        if header.is_last:
            process.clock.last_watermark = header.watermark
        for watermark, number, path, text, key, time, value in rows:
            if has_timers and watermark > self._fired_until:
                self.advance(context, watermark)
            state = states[text]
            state.key = key
            chain.watermark = process.clock.watermark = watermark
            chain.number = number
            chain.path = path
            process.on_value(state, time, pickle.loads(value) if type(value) is bytes else value)
        states.limit()

    def advance(self, context: Context, watermark: int) -> None:
        self._fired_until = watermark
        while (due := self._timers.due(watermark)) is not None:
            self.on_timer(context, due)
        if watermark == END and self.step.on_end:
            self._states.write_back()
            groups = self.store.snapshot().groups.values()
            for text in sorted(text for group in groups for text in group.cells.get(_VALUE, ())):
                self.chain.stamp_timer(END, text)
                self._process.on_end(self._states[text])
                self._states.limit()

    def on_timer(self, context: Context, due: Due) -> None:
        self.store.fired(due)
        self.chain.stamp_timer(due.time, str(due.key))
        self._process.on_timer(self._states[due.key], due.time)

    def snapshot(self, context: Context) -> Any:
        self._states.write_back()
        return super().snapshot(context)

    def _emit(self, key: Any, time: int, value: Any) -> None:
        self.chain.time = time
        self.push(key, value)

    def _schedule(self, state: State[Any, Any], time: int, is_set: bool) -> None:
        change = self.store.set_timer if is_set else self.store.delete_timer
        change(Due(time, key_text(state.key)))

    def _load(self, text: Key) -> State[Any, Any]:
        state = self._process.new_state(None)
        if (stored := self.store.read(_VALUE, text)) is not None:
            state.value = pickle.loads(as_bytes(stored))
        if (stored := self.store.read(_KEY, text)) is not None:
            state.key, state.timers = pickle.loads(as_bytes(stored))
        return state

    def _save(self, text: Key, state: State[Any, Any]) -> None:
        has_value = state.value is not None
        try:
            self.store.write(_VALUE, text, as_text(pickled(state.value)) if has_value else None)
        except (TypeError, RecursionError) as error:
            facts = f"state: {shown(state.value)}"
            raise self.chain.failure(error, self.step, state.key, (), facts) from None
        if self.step.on_timer or self.step.on_end:
            is_alive = has_value or state.timers
            stored = as_text(pickled((state.key, state.timers))) if is_alive else None
            self.store.write(_KEY, text, stored)
