"""Reads one file of a job from a stored position."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from distlab.jobs.text import Blocks
from distlab.streams.events import Event, event_runs
from distlab.streams.lines import Lines, Position
from distlab.streams.plan import Source


class FileSplit:
    def __init__(
        self, source: Source, name: str, open_file: Callable[[str], Blocks], size: int = 0
    ) -> None:
        self.name = name
        self.has_times = source.time is not None
        self._source = source
        self._open_file = open_file
        self._size = size
        self._file: Blocks | None = None
        self._bytes_read = 0

    def runs(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        return self._runs_of(self.name, after, index, follow=False)

    def progress(self) -> tuple[int, int]:
        return self._file.tell() if self._file else self._bytes_read, self._size

    def close(self) -> None:
        if self._file:
            self._file.close()
            self._file = None

    def _runs_of(
        self, name: str, after: Position, index: int, follow: bool
    ) -> Iterator[Sequence[Event]]:
        self.close()
        self._file = self._open_file(name)
        lines = Lines(name, self._file, self._source.encoding, follow)
        yield from event_runs(lines, self._source, after, index)
        self._bytes_read = self._size
        self.close()
