"""Reads one file of a job. A file that was followed is a log, which continues across its rotations.

A position does not name its file. After a rotation, the reader finds the renamed file by its content, finishes it,
and goes on with the newer ones. That also works if the job was stopped at the time.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from itertools import islice
from pathlib import Path

from distlab.jobs import InputFile, UnusableJob
from distlab.jobs.inputs import ReplacedInput
from distlab.jobs.rotation import rotated_after, rotated_files
from distlab.jobs.text import Blocks
from distlab.streams.events import Event, event_runs
from distlab.streams.lines import START, Lines, Position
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


class LogSplit(FileSplit):
    def __init__(self, source: Source, name: str, follow: bool, first: Position) -> None:
        self._path = Path(name)
        super().__init__(source, name, lambda name: InputFile(Path(name)), _size_of(self._path))
        self.first = first
        """The position after the current file's first event. It tells an edited file from a new one."""
        self.note = ""
        """What the job's summary must say about a rotation."""
        self._follow = follow

    def runs(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        position = after
        while True:
            try:
                for run in self._runs_until_rotation(position, index):
                    position = run[-1][2] if run else position
                    yield run
                if not self._follow:
                    return
            except ReplacedInput:
                yield ()

    def _runs_until_rotation(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        paths = self._paths_from(after)
        if len(paths) > 1 and not _size_of(self._path):
            paths.pop()  # the log's writer may still have the renamed file open
        for path in paths:
            follows = self._follow and path == paths[-1]
            if follows and not path.exists():
                yield ()
                return
            self.name = str(path)
            for run in self._runs_of(self.name, after, index, follows):
                if run and after == START:
                    self.first = after = run[0][2]
                if not run and path != self._path and _size_of(self._path):
                    return
                yield run
            after = START

    def _paths_from(self, position: Position) -> list[Path]:
        """Return the file that has the position, followed by the newer files of its log."""
        path = self._path
        if position == START or self._has(path, position):
            return [path]
        for rotated in rotated_files(path):
            if self._has(rotated, position):
                if self._start_of(rotated) == self._start_of(path):
                    return [path]  # it was edited after it was copied, and is refused
                self.note = f"{path} was rotated; the job reads the rest of {rotated.name}, and then the newer files"
                return [rotated, *rotated_after(path, rotated), path]
        if self.first != START and self._has(path, self.first):
            return [path]
        lost = f"{path} was rotated or rewritten, and no file next to it has the {position[0]:,} processed lines"
        if self._follow:
            raise UnusableJob(
                f"{lost}. Put the old file back as {path.name}.1, or remove FOLLOW to close the windows and end the job"
            )
        self.note = f"warning: {lost}. The job has ended there, without reading any later line"
        return []

    def _has(self, path: Path, position: Position) -> bool:
        try:
            with closing(InputFile(path)) as file:
                Lines(str(path), file, self._source.encoding, follow=False).skip_to(position)
        except ReplacedInput:
            raise
        except UnusableJob:
            return False
        return True

    def _start_of(self, path: Path) -> list[bytes | None]:
        if not path.exists():
            return []
        with closing(InputFile(path)) as file:
            return list(islice(Lines(str(path), file, self._source.encoding, follow=False), 2))


def _size_of(path: Path) -> int:
    try:
        return path.stat().st_size
    except FileNotFoundError:
        return 0
