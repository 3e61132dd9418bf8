"""Computes a streaming job's output as a batch, in the calling process and without any code of the lab.

Each step is a generator of rows. Values are copied wherever the runtime sends them to another process, so that a job
which modifies its values or its state has the same results in both.
"""

from __future__ import annotations

import copy
import heapq
import pickle
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from operator import itemgetter
from typing import Any, NamedTuple

from distlab.jobs import JobFailed, failure_in_job, key_text, shown
from distlab.jobs.text import Blocks
from distlab.streams.encoding import json_line, late_line, pickled, several, within_limit
from distlab.streams.events import FIRST, event_of
from distlab.streams.lines import START, Lines
from distlab.streams.plain_windows import FixedWindows, Member, Sessions
from distlab.streams.plan import Source, State, Transform, WindowResult
from distlab.streams.records import BadLine, records_in
from distlab.streams.times import as_datetime


class _Row(NamedTuple):
    key: Any
    value: Any
    time: int
    closed: int
    """The windows that end by this time had closed when the record was read."""


class PlainRun:
    """The lines of a job's three output files, once :meth:`run` has returned."""

    def __init__(self, source: Source, steps: Sequence[Transform]) -> None:
        self._source = source
        self._steps = steps
        self.results: list[bytes] = []
        self.late: list[bytes] = []
        self.bad: list[BadLine] = []
        self.has_fixed_order = True
        """Whether a cluster gives every window and ``process`` its values in the same order in each run."""

    def run(self, names: Iterable[str], open_file: Callable[[str], Blocks]) -> None:
        rows = self._merged([self._read(name, open_file(name)) for name in names])
        has_state = is_shuffled_again = False
        for step in self._steps:
            if step.kind in ("window", "process"):
                has_state = True
                self.has_fixed_order = not is_shuffled_again
                rows = (
                    self._windowed(step, rows, is_shuffled_again)
                    if step.windows
                    else _processed(step, rows)
                )
            else:
                is_shuffled_again |= has_state and step.kind == "key_by"
                rows = _transformed(step, rows)
        for row in rows:
            with _users_code(self._steps[-1] if self._steps else None, row.value):
                self.results.append(within_limit(json_line(row.value)))

    def _read(self, name: str, file: Blocks) -> list[tuple[int, Any]]:
        with closing(file):
            lines = Lines(name, file, self._source.encoding, follow=False)
            records = records_in(lines, self._source, START)
            return [event_of(each, lines, self._source) for each in records if each is not None]

    def _merged(self, files: list[list[tuple[int, Any]]]) -> Iterator[_Row]:
        latest = FIRST
        for time, record in heapq.merge(*files, key=itemgetter(0)):
            if isinstance(record, BadLine):
                self.bad.append(record)
            else:
                latest = max(latest, time)
                yield _Row(None, record, time, latest - self._source.max_delay)

    def _windowed(self, step: Transform, rows: Iterable[_Row], is_strict: bool) -> Iterator[_Row]:
        assert step.windows is not None
        kind = Sessions if step.windows.kind == "session" else FixedWindows
        by_key: dict[str, Sessions | FixedWindows] = {}
        for arrival, row in enumerate(rows):
            with _users_code(step, row.value):
                text = key_text(row.key)
                value = step.select(row.value) if step.select else row.value
                member = Member(row.time, arrival, within_limit(pickled((row.key, value))))
            if text not in by_key:
                by_key[text] = kind(step.windows)
            if (is_strict and row.time < row.closed) or not by_key[text].add(member, row.closed):
                self.late.append(late_line(row.key, as_datetime(row.time), row.value))
        filled = [window for windows in by_key.values() for window in windows.filled()]
        for start, end, members in sorted(filled, key=itemgetter(1)):
            key, _ = pickle.loads(min(members, key=lambda each: each.arrival).pickled)
            values = [pickle.loads(each.pickled)[1] for each in members]
            with _users_code(step, values):
                result = WindowResult(
                    key, as_datetime(start), as_datetime(end), step.function(values)
                )
            yield _Row(key, result, end - 1, FIRST)


def _transformed(step: Transform, rows: Iterable[_Row]) -> Iterator[_Row]:
    for row in rows:
        with _users_code(step, row.value):
            result = step.function(row.value)
            if step.kind == "map":
                yield row._replace(value=result)
            elif step.kind == "key_by":
                yield row._replace(key=result)
            elif step.kind == "flat_map":
                yield from (row._replace(value=each) for each in several(result))
            elif result:
                yield row


def _processed(step: Transform, rows: Iterable[_Row]) -> Iterator[_Row]:
    states: dict[str, State[Any, Any]] = {}
    for row in rows:
        with _users_code(step, row.value):
            state = states.setdefault(key_text(row.key), State(row.key, None))
            if state.value is None:
                state.value = copy.deepcopy(step.initial)
            for result in several(
                step.function(pickle.loads(within_limit(pickled(row.value))), state)
            ):
                yield row._replace(value=result)
    for state in states.values():
        with _users_code(step, state.value):
            pickled(state.value)  # a checkpoint would


@contextmanager
def _users_code(step: Transform | None, value: Any) -> Iterator[None]:
    try:
        yield
    except JobFailed:
        raise
    except (Exception, SystemExit) as error:
        place = step.place if step else None
        raise failure_in_job(error, place, [f"record: {shown(value)}"]) from error
