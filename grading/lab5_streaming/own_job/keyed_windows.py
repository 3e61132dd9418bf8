"""Runs a job's windows on the operator of part 5B2.

For a count or a sum, that operator gets one ID for each *pane*: a key's records between two neighboring bounds of
windows, which all belong to the same windows. A session's panes are as long as its gap. The operator then also
gets *markers*, which hold nothing, at the first and the last time of a pane.
"""

from __future__ import annotations

import heapq
import pickle
import traceback
from dataclasses import dataclass
from operator import itemgetter
from typing import Any

import msgspec

from distlab.jobs.output import LATE
from distlab.streams import WindowResult
from distlab.streams.encoding import late_line, pickled
from distlab.streams.event_time import as_datetime
from distlab.streams.sums import NUMBERS, compacted
from grading.lab5_streaming.own_job.keyed import KeyedOperator
from grading.lab5_streaming.own_job.rounds import Round, Row
from labs.lab5_streaming.operators import Context
from labs.lab5_streaming.process import Saved
from labs.lab5_streaming.stream import key_group, records_of
from labs.lab5_streaming.window_recovery import Held, RecoverableWindows, WrongWindows

_GROUP_WATERMARKS = "group watermarks"
_MAX_TERMS = 200

PaneId = tuple[str, int]
"""The key's text, and the pane's index."""


@dataclass(slots=True)
class _Pane:
    id: PaneId
    key: Any
    terms: list[Any]
    first: int
    last: int
    blob: bytes | None
    """The first record, if it may be late."""

    def stored(self) -> list[bytes]:
        self.terms = compacted(self.terms)
        return [pickled((self.key, self.terms))]


@dataclass
class JobWindows(KeyedOperator, RecoverableWindows):
    """A held value is a pickled record, a pane, a list with a restored pane, or None for a marker."""

    def open(self, context: Context) -> None:
        super().open(context)
        assert self.step.windows is not None
        self._width = self.step.windows.pane
        self._panes: dict[PaneId, _Pane] = {}
        """The panes that may still grow."""
        self._unmarked: dict[PaneId, _Pane] = {}
        """The sessions' panes whose last time the operator does not know. It matters only when the pane ends."""
        self._mark_at: list[tuple[int, PaneId]] = []
        self._new: list[Held] = []

    def take(self, context: Context, header: Round, rows: list[Row]) -> None:
        panes, offset, width = self._panes, self.offset, self._width
        is_session = self.kind == "session"
        for watermark, _, _, text, key, time, terms in rows:
            if time <= watermark and watermark > self.inner_context.watermark:
                self.advance(context, watermark)  # this decides whether the record is late
            blob = None
            if type(terms) is bytes:
                blob = terms
                terms = [pickle.loads(blob)[1]] if self.step.select else [None]
                if type(terms[0]) not in NUMBERS:
                    self._new.append((text, time, blob))
                    continue
            pane_id = text, (time - offset) // width
            pane = panes.get(pane_id)
            if pane is None:
                panes[pane_id] = pane = _Pane(pane_id, key, terms, time, time, blob)
                self._new.append((text, time, pane))
                if blob is not None:  # no record may join a pane that is late
                    self._settle(context)
                continue
            pane.terms += terms
            if len(pane.terms) > _MAX_TERMS:
                pane.terms = compacted(pane.terms)
            if is_session:
                self._extend(pane, time)
        self._settle(context)

    def _extend(self, pane: _Pane, time: int) -> None:
        if time < pane.first:
            pane.first = time
            self._new.append((pane.id[0], time, None))
        elif time > pane.last:
            pane.last = time
            if pane.id not in self._unmarked:
                self._unmarked[pane.id] = pane
                heapq.heappush(self._mark_at, ((pane.id[1] + 1) * self._width - 1, pane.id))

    def _settle(self, context: Context) -> None:
        """An operator may hold late records until a watermark, and a replay would lose them."""
        self._move(context, self.inner_context.watermark)

    def advance(self, context: Context, watermark: int) -> None:
        if watermark > self.inner_context.watermark:
            self._move(context, watermark)

    def _move(self, context: Context, watermark: int) -> None:
        while self._mark_at and self._mark_at[0][0] <= watermark:
            pane = self._unmarked.pop(heapq.heappop(self._mark_at)[1])
            self._new.append((pane.id[0], pane.last, None))
        self.add(records_of(self._new))
        self._new.clear()
        self.move_to(watermark)
        self.pass_on(context)

    def on_end(self, context: Context) -> None:
        super().on_end(context)
        self.chain.flush_lines()
        if self.held:
            raise WrongWindows(
                f"the input has ended, but no window has emitted {len(self.held):,} records"
            )

    # -- Output ---------------------------------------------------------------------------------------

    def emit_window(self, context: Context, start: int, end: int, records: list[Held]) -> None:
        step = self.step
        keys, terms, singles = [], [], []
        for _, time, value in records:
            if isinstance(value, _Pane):
                self._close(value)
                keys.append(value.key)
                terms += value.terms
            elif isinstance(value, list):
                key, stored = pickle.loads(value[0])
                keys.append(key)
                terms += stored
            elif value is not None:
                key, single, *_ = pickle.loads(value)
                keys.append(key)
                singles.append((time, single))
        if not keys:
            raise WrongWindows("WindowOperator split a session")
        values = [single for _, single in sorted(singles, key=itemgetter(0))]
        bounds = as_datetime(start), as_datetime(end)
        try:
            result = (
                sum(terms) + len(values) if step.function is len else step.function(terms + values)
            )
        except (Exception, SystemExit) as error:
            where = f"window: {bounds[0]} to {bounds[1]}"
            culprit = _culprit(error, terms + values)
            raise self.chain.failure(error, step, keys[0], (culprit,), where) from None
        self.chain.stamp_timer(end - 1, str(records[0][0]))
        self.chain.time = end - 1
        self.push(keys[0], WindowResult(keys[0], *bounds, result))

    def emit_late(self, context: Context, record: Held) -> None:
        _, time, blob = record
        if isinstance(blob, _Pane):
            self._close(blob)
            blob = blob.blob
        if not isinstance(blob, bytes):
            raise WrongWindows("WindowOperator set aside a record whose window is still open")
        key, *_, value = pickle.loads(blob)
        self.chain.write(LATE, late_line(key, as_datetime(time), value))

    def _close(self, pane: _Pane) -> None:
        """A later record of this pane starts another one, so that the operator decides whether it is late."""
        if self._panes.get(pane.id) is pane:
            del self._panes[pane.id]

    # -- Snapshots ------------------------------------------------------------------------------------

    def snapshot(self, context: Context) -> Any:
        saved = super().snapshot(context)
        for group in saved.groups.values():
            for records in group.cells["records"].values():
                for index, (text, time, value) in enumerate(list(records)):
                    if isinstance(value, _Pane):
                        records[index] = text, time, value.stored()
                        if self._unmarked.get(value.id) is value:
                            records.append((text, value.last, None))
        watermark = self.inner_context.watermark
        saved.union[_GROUP_WATERMARKS] = [[number, watermark] for number in saved.groups]
        return saved

    def restore(self, context: Context, kept: Any) -> None:
        """Continue at the highest watermark of the old subtasks, and fire the windows that the others had not reached.

        They differ if the solution's watermarks are periodic, because a record that is behind advances only its own
        subtask. The highest one holds for all of them, since the job has a single source.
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
        self.chain.flush_lines()


def _culprit(error: BaseException, values: list[Any]) -> Any:
    """Return the last of a window's values that the failed function had in a variable, or else all of them."""
    variables: set[int] = set()
    for frame, _ in list(traceback.walk_tb(error.__traceback__))[1:]:
        variables.update(map(id, frame.f_locals.values()))
    return next((value for value in reversed(values) if id(value) in variables), values)
