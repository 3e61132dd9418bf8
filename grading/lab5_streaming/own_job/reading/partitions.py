"""Reads one partition of a topic in lab 2's kept cluster. Each message is a line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from distlab.streams.events import Event, event_runs
from distlab.streams.lines import Position
from distlab.streams.plan import Source
from grading.lab5_streaming.own_job.topics.reader import PartitionLines


class PartitionSplit:
    def __init__(self, source: Source, partition: str, follow: bool) -> None:
        self.name = f"topic:{partition}"
        self.has_times = source.time is not None
        self._source = source
        self._partition = partition
        self._follow = follow
        self._lines: PartitionLines | None = None

    def runs(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        self._lines = PartitionLines(self._partition, self._follow, encoding=self._source.encoding)
        return event_runs(self._lines, self._source, after, index)

    def progress(self) -> tuple[int, int]:
        return self._lines.share_read() if self._lines else (0, 0)

    def close(self) -> None:
        if self._lines:
            self._lines.close()
