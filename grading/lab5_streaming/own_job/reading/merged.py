"""Merges the input files by event time, so that no file makes the records of another one late.

The next event is always the earliest of the files' next events. That rule has no memory, so the files' positions
are all that a checkpoint needs to repeat the same order.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from distlab.jobs import UnusableJob, failure_in_job, shown
from distlab.streams.plan import Source
from grading.lab5_streaming.own_job.reading.lines import Blocks, Lines, Position
from grading.lab5_streaming.own_job.reading.records import (
    BadLine,
    Parsed,
    convert_fields,
    records_in,
)
from grading.lab5_streaming.own_job.reading.times import parse_time

_MAX_IDLE_FILES = 32
"""With more files, each is closed after a look at its first event, until that event's turn comes."""
_FIRST = -(2**63)

Event = tuple[int, int, Position, dict[str, Any] | BadLine]
"""The time, the index of the file, the position after the event, and the record."""


class MergedInput:
    def __init__(
        self,
        source: Source,
        names: Sequence[str],
        open_file: Callable[[str], Blocks],
        positions: Sequence[Position],
        follow: bool = False,
    ) -> None:
        self.positions = list(positions)
        """For each file, the position after the last event that was returned."""
        self.has_ended = False
        self._source = source
        self._names = names
        self._open_file = open_file
        self._follow = follow
        self._open: dict[int, tuple[Lines, Iterator[Parsed]]] = {}
        self._bytes_of_ended_files = 0
        self._heads: list[Event] = []
        self._without_head: int | None = None
        """The file from which the last event came."""
        for index in range(len(names)):
            if head := self._read(index):
                heapq.heappush(self._heads, head)
                if len(names) > _MAX_IDLE_FILES:
                    self._open.pop(index)[0].file.close()
            elif follow:
                self._without_head = index

    def next_event(self) -> Event | None:
        """Return the next event, or None if there is none now. Raises ``UnusableJob`` for a bad line."""
        index = self._without_head
        if index is not None and (head := self._read(index)):
            event = heapq.heappushpop(self._heads, head)
        elif self._heads:
            event = heapq.heappop(self._heads)
        else:
            self.has_ended = not self._follow
            return None
        _, index, position, _ = event
        self.positions[index] = position
        self._without_head = index
        return event

    def bytes_read(self) -> int:
        return self._bytes_of_ended_files + sum(
            lines.file.tell() for lines, _ in self._open.values()
        )

    def close(self) -> None:
        for lines, _ in self._open.values():
            lines.file.close()

    def _read(self, index: int) -> Event | None:
        if index not in self._open:
            name = self._names[index]
            lines = Lines(name, self._open_file(name), self._source.encoding, self._follow)
            self._open[index] = lines, records_in(lines, self._source, self.positions[index])
        lines, records = self._open[index]
        record = next(records, None)
        if record is None:
            self._reach_end(index, lines)
            return None
        position = lines.number, lines.checksum
        if isinstance(record, dict):
            try:
                if self._source.types:
                    convert_fields(record, self._source, lines.text)
                return self._time_of(record, lines), index, position, record
            except ValueError as error:
                record = BadLine(lines.name, lines.number, str(error), lines.text.decode())
        if not self._source.skip_bad_lines:
            raise UnusableJob(
                f"{record.file}, line {record.line}: {record.reason}\n  {shown(record.text)}\n"
                "Correct the line and repeat the command, or start again with skip_bad_lines=True in the source"
            )
        return _FIRST, index, position, record

    def _reach_end(self, index: int, lines: Lines) -> None:
        if lines.number < self.positions[index][0]:
            raise lines.rewritten(self.positions[index][0])
        if not self._follow:
            self._bytes_of_ended_files += lines.file.tell()
            lines.file.close()
            del self._open[index]
            self._without_head = None

    def _time_of(self, record: dict[str, Any], lines: Lines) -> int:
        field = self._source.time
        if field is None:
            return 0
        if isinstance(field, str):
            if field not in record:
                raise ValueError(f"it has no field {field!r} with its time")
            return parse_time(record[field], self._source)
        try:
            value = field(record)
        except Exception as error:
            if self._source.skip_bad_lines and isinstance(error, ValueError | LookupError):
                raise ValueError(f"the function for its time raised {error!r}") from None
            facts = [f"record: {shown(record)}", f"from: {lines.name}, line {lines.number}"]
            raise failure_in_job(error, None, facts) from None
        return parse_time(value, self._source)
