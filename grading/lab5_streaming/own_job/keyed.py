"""The operators that run a job's windows on part 5B2, and its process functions on part 5C1."""

from __future__ import annotations

import copy
import pickle
import traceback
from dataclasses import dataclass
from operator import itemgetter
from typing import Any

import msgspec

from distlab.jobs import failure_in_job, shown
from distlab.jobs.output import LATE
from distlab.streams import State, WindowResult
from distlab.streams.encoding import late_line, pickled, several
from distlab.streams.times import as_datetime
from grading.lab5_streaming.own_job.chain import chain_for
from labs.lab5_streaming.process import Function, Saved
from labs.lab5_streaming.stream import Key, Records, key_group, records_of
from labs.lab5_streaming.window_recovery import Held, RecoverableWindows, WrongWindows

_CACHED_KEYS = 10_000
_GROUP_WATERMARKS = "group watermarks"


@dataclass
class JobWindows(RecoverableWindows):
    def open(self, context: Any) -> None:
        super().open(context)
        self._stage = context.task.job_stage
        self._chain = chain_for(context)

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        rows: list[Held] = []
        for key, time, (blob, watermark) in zip(
            records.keys, records.times, records.values, strict=True
        ):
            if watermark is not None:
                if not self._stage.has_input_order:
                    # Whether its window is still open would depend on the speed of other tasks.
                    self.emit_late(context, (key, time, blob))
                    continue
                if watermark > self.inner_context.watermark:
                    self.add(records_of(rows))
                    rows.clear()
                    self.move_to(watermark)
            rows.append((key, time, blob))
        self.add(records_of(rows))
        if any(watermark is not None for _, watermark in records.values):
            # An operator may hold late records until a watermark, and a replay would lose them.
            self.move_to(self.inner_context.watermark)
        self.pass_on(context)

    def pass_on(self, context: Any) -> None:
        super().pass_on(context)
        self._chain.flush()

    def on_end(self, context: Any) -> None:
        super().on_end(context)
        if self.held:
            raise WrongWindows(
                f"the input has ended, but no window has emitted {len(self.held):,} records"
            )

    def snapshot(self, context: Any) -> Any:
        saved = super().snapshot(context)
        watermark = self.inner_context.watermark
        saved.union[_GROUP_WATERMARKS] = [[number, watermark] for number in saved.groups]
        return saved

    def restore(self, context: Any, kept: Any) -> None:
        """Continue at the highest watermark of the old subtasks, and fire the windows that the others had not reached.

        They differ if the source's watermarks are periodic, because one that travels with a record reaches only that
        record's subtask. It holds for all of them, since the job has a single source.
        """
        saved = msgspec.convert(kept or {}, Saved)
        # Snapshots of earlier releases lack the groups' watermarks.
        if _GROUP_WATERMARKS not in saved.union or len(set(saved.union["watermarks"])) == 1:
            super().restore(context, kept)
            return
        fired_until = dict(saved.union[_GROUP_WATERMARKS])
        for group in saved.groups.values():
            for held in group.cells.get("records", {}).values():
                self.add(records_of(held))
        self.move_to(max(saved.union["watermarks"]))
        replayed = self.inner_context.emitted
        self.inner_context.emitted = []
        for results, tag in replayed:
            rows = zip(results.keys, results.times, results.values, strict=True)
            new = [
                (key, time, ids) for key, time, ids in rows if time > fired_until[key_group(key)]
            ]
            self.inner_context.emit(records_of(new), tag)
        self.pass_on(context)

    def emit_window(self, context: Any, start: int, end: int, records: list[Held]) -> None:
        step = self._stage.head
        key = pickle.loads(records[0][2])[0]
        bounds = as_datetime(start), as_datetime(end)
        if step.function is len:
            result = len(records)
        else:
            records.sort(key=itemgetter(1))
            values = [pickle.loads(blob)[1] for _, _, blob in records]
            try:
                result = step.function(values)
            except (Exception, SystemExit) as error:
                where = f"window: {bounds[0]} to {bounds[1]}"
                raise self._chain.failure(
                    error, step, key, _culprit(error, values), where
                ) from None
        self._chain.time = end - 1
        self._chain.push(key, WindowResult(key, *bounds, result))

    def emit_late(self, context: Any, record: Held) -> None:
        _, time, blob = record
        key, *_, value = pickle.loads(blob)
        self._chain.write(LATE, late_line(key, as_datetime(time), value))


def _culprit(error: BaseException, values: list[Any]) -> Any:
    """Return the last of a window's values that the failed function had in a variable, or else all of them."""
    variables: set[int] = set()
    for frame, _ in list(traceback.walk_tb(error.__traceback__))[1:]:
        variables.update(map(id, frame.f_locals.values()))
    return next((value for value in reversed(values) if id(value) in variables), values)


@dataclass
class JobFunction(Function):
    """Keeps each key's state in the solution's store, as text.

    The states in use are cached as objects until the next snapshot. Encoding a growing set for each record would
    take quadratic time.
    """

    def open(self, context: Any) -> None:
        super().open(context)
        self._step = context.task.job_stage.head
        self._chain = chain_for(context)
        self._cache: dict[Key, State[Any, Any]] = {}

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        chain, step = self._chain, self._step
        for text, time, (blob, watermark) in zip(
            records.keys, records.times, records.values, strict=True
        ):
            key, value = pickle.loads(blob)
            state = self._cache.get(text) or self._load(text, key)
            chain.time = time
            chain.watermark = watermark
            try:
                if state.value is None:
                    state.value = copy.deepcopy(step.initial)
                for result in several(step.function(value, state)):
                    chain.push(key, result)
            except (Exception, SystemExit) as error:
                raise chain.failure(
                    error, step, key, value, f"state: {shown(state.value)}"
                ) from None
        chain.flush()
        if len(self._cache) > _CACHED_KEYS:
            self._write_back()

    def snapshot(self, context: Any) -> Any:
        self._write_back()
        return super().snapshot(context)

    def _load(self, text: Key, key: Any) -> State[Any, Any]:
        stored = self.store.read("state", text)
        value = None if stored is None else pickle.loads(stored.encode("latin-1"))
        self._cache[text] = State(key, value)
        return self._cache[text]

    def _write_back(self) -> None:
        for text, state in self._cache.items():
            try:
                stored = None if state.value is None else pickled(state.value).decode("latin-1")
            except Exception as error:
                facts = [f"key: {shown(state.key)}", f"state: {shown(state.value)}"]
                raise failure_in_job(error, self._step.place, facts) from None
            self.store.write("state", text, stored)
        self._cache.clear()
