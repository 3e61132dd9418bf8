"""Merges the input files by event time, so that no file makes the records of another one late.

The next event is always the earliest of the files' next events. That rule has no memory, so the files' positions
are all that a checkpoint needs to repeat the same order.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from distlab.jobs.text import Blocks
from distlab.streams.events import event_of
from distlab.streams.lines import Lines, Position
from distlab.streams.plan import Source
from distlab.streams.records import (
    BadLine,
    Parsed,
    records_in,
)

_MAX_IDLE_FILES = 32
"""With more files, each is closed after a look at its first event, until that event's turn comes."""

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
        time, record = event_of(record, lines, self._source)
        return time, index, (lines.number, lines.checksum), record

    def _reach_end(self, index: int, lines: Lines) -> None:
        if lines.number < self.positions[index][0]:
            raise lines.rewritten(self.positions[index][0])
        if not self._follow:
            self._bytes_of_ended_files += lines.file.tell()
            lines.file.close()
            del self._open[index]
            self._without_head = None
