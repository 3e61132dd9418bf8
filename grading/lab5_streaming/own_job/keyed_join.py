"""Runs an interval join on the ``Join`` of part 5C2. Only jobs that have one import this module.

That class matches IDs, so this operator holds the values. It gets coarse times, called *ticks*: a correct solution
may take time for each unit of its interval, and needs fewer timers. The pairs are then tested with the exact times.

A solution may also compare a value with all that it holds for the key. Its keys are therefore *buckets*: a key of the
job together with a span of ticks. A left value goes to its own bucket, and a right one to each that may match it.
"""

from __future__ import annotations

import pickle
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import msgspec

from distlab.jobs import JobFailed
from distlab.jobs.output import LATE
from distlab.streams.encoding import late_line, pickled
from distlab.streams.event_time import as_datetime
from grading.lab5_streaming.own_job.keyed import Cache, KeyedOperator, as_bytes, as_text
from grading.lab5_streaming.own_job.rounds import Round, Row
from labs.lab5_streaming.eventtime import MIN_TIME, Due
from labs.lab5_streaming.joins import Join
from labs.lab5_streaming.operators import Context
from labs.lab5_streaming.process import Function, Group, Here, Saved, plain
from labs.lab5_streaming.stream import Key, Records, key_group
from labs.lab5_streaming.timers import Timers

_TICKS = 16
"""The number of ticks in the join's interval."""
_BUCKET = 4 * _TICKS
_OURS = "job values"
"""The name of this operator's own state and timers, next to those of the solution."""


class _Held(NamedTuple):
    id: int
    expiry: int
    """The last tick that can match."""
    time: int
    blob: bytes


@dataclass
class _JoinContext:
    """The context of the solution's join, whose timers and watermark are in ticks."""

    subtask: int
    now: Any
    watermark: int = MIN_TIME
    timers: Timers = field(default_factory=Timers)
    alarms: Timers = field(default_factory=Timers)
    pairs: list[tuple[int, int]] = field(default_factory=list)

    def emit(self, records: Records, tag: str = "") -> None:
        self.pairs += [(value[1], value[2]) for value in records.values if value[0] == "paid"]


@dataclass
class JobJoin(KeyedOperator, Function):
    def open(self, context: Context) -> None:
        super().open(context)
        lower, upper = self.step.bounds
        # Part 5C2's interval contains 0. One side's times are raised until that holds, which makes none late.
        self._shifts = max(lower, 0), max(-upper, 0)
        moved = self._shifts[1] - self._shifts[0]
        self._tick = max(1, (upper - lower) // _TICKS)
        before, after = -((lower + moved) // self._tick), -(-(upper + moved) // self._tick)
        self._inner = _JoinContext(context.subtask, context.now)
        self._join = Join(before=before, after=after)
        self._join.open(self._inner)
        self.store = self._join.store
        self._held = Cache(self._load, self._save)
        self._next_id = 0

    def take(self, context: Context, header: Round, rows: list[Row]) -> None:
        for watermark, number, path, text, key, time, blob in rows:
            self.advance(context, watermark)
            self.chain.watermark, self.chain.number, self.chain.path = watermark, number, path
            _, value = pickle.loads(blob)
            if time <= watermark:
                self.chain.write(LATE, late_line(key, as_datetime(time), value))
            else:
                self._emit_pairs(key, self._add(text, int(value[0] == "right"), time, blob))
        self._held.limit()

    def _add(self, text: str, side: int, time: int, blob: bytes) -> list[tuple[_Held, _Held]]:
        """Pass a value to the solution, and return the pairs that it finds, in the order of their arrival."""
        join, tick = self._join, (time + self._shifts[side]) // self._tick
        first, last = (tick - join.after, tick + join.before) if side else (tick, tick)
        self._next_id += 1
        new = _Held(self._next_id, tick + (join.before if side else join.after), time, blob)
        pairs = []
        for span in range(first // _BUCKET, last // _BUCKET + 1):
            bucket = f"{span} {text}"
            held = self._held[bucket]
            held[new.id] = new
            self.store.set_timer(Due(new.expiry, bucket, _OURS))
            join.on_element(Here(self._inner, self.store, bucket, tick, side), new.id)
            for left, right in self._inner.pairs:
                if left not in held or right not in held:
                    raise JobFailed("the join of part 5C2 has emitted a pair that does not match")
                pairs.append((held[left], held[right]))
            self._inner.pairs.clear()
        return sorted(pairs)

    def _emit_pairs(self, key: Any, pairs: list[tuple[_Held, _Held]]) -> None:
        lower, upper = self.step.bounds
        for left, right in pairs:
            if lower <= right.time - left.time <= upper:
                self.chain.time = max(left.time, right.time)
                self.push(key, (_value_in(left), _value_in(right)))

    def advance(self, context: Context, watermark: int) -> None:
        inner = self._inner
        tick = (watermark + 1) // self._tick - 1
        if tick <= inner.watermark:
            return
        inner.watermark = tick
        while (due := inner.timers.due(tick)) is not None:
            if due.namespace != _OURS:
                self._join.on_timer(inner, due)
                continue
            self.store.fired(due)
            held = self._held[due.key]
            self._held[due.key] = {n: each for n, each in held.items() if each.expiry > due.time}

    def snapshot(self, context: Context) -> Any:
        self._held.write_back()
        self.store.items(_OURS, True)[:] = [self._next_id]
        # After a change of parallelism, a bucket must be where the job's key is.
        return _regrouped(super().snapshot(context), lambda bucket: str(bucket).partition(" ")[2])

    def restore(self, context: Context, kept: Any) -> None:
        self._join.restore(self._inner, _regrouped(kept, lambda bucket: bucket))
        self._next_id = max(self.store.items(_OURS, True))

    def _load(self, bucket: Key) -> dict[int, _Held]:
        stored = self.store.read(_OURS, bucket)
        entries = [] if stored is None else pickle.loads(as_bytes(stored))
        return {fields[0]: _Held(*fields) for fields in entries}

    def _save(self, bucket: Key, held: dict[int, _Held]) -> None:
        entries = list(map(tuple, held.values()))
        self.store.write(_OURS, bucket, as_text(pickled(entries)) if held else None)


def _regrouped(snapshot: Any, key_of: Callable[[Key], Key]) -> Any:
    """Move each bucket's state and timers to the key group of another key."""
    saved = msgspec.convert(snapshot, Saved)
    cells = defaultdict[int, dict[str, dict[Key, Any]]](dict)
    timers = defaultdict[int, list[Due]](list)
    for group in saved.groups.values():
        for name, values in group.cells.items():
            for bucket, value in values.items():
                cells[key_group(key_of(bucket))].setdefault(name, {})[bucket] = value
        for due in group.timers:
            timers[key_group(key_of(due.key))].append(due)
    groups = {n: Group(cells[n], tuple(timers[n])) for n in sorted({*cells, *timers})}
    return plain(msgspec.structs.replace(saved, groups=groups))


def _value_in(held: _Held) -> Any:
    _, (_, value) = pickle.loads(held.blob)
    return value
