"""Reads a file that a job has followed. It is a *log*, which continues across its rotations.

A position does not name its file. After a rotation, the reader finds the renamed file by its content, finishes it,
and goes on with the newer ones. That also works if the job was stopped at the time.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from itertools import islice
from pathlib import Path
from zlib import crc32

from msgspec import Struct

from distlab.jobs import InputFile, UnusableJob
from distlab.jobs.inputs import ReplacedInput
from distlab.jobs.rotation import rotated_files, series_of
from distlab.streams.events import Event
from distlab.streams.lines import START, Lines, Position
from distlab.streams.plan import Source
from grading.lab5_streaming.own_job.reading.files import FileSplit

_COMPARED_LINES = 1000


class LogMemory(Struct, array_like=True):
    """What a checkpoint holds about a log, for the cases that its position does not decide."""

    first: Position = START
    """The position after the first event of the file that is being read."""
    older: list[int] | None = None
    """The fingerprints of the rotated files that precede the log's current file."""


class LogSplit(FileSplit):
    def __init__(self, source: Source, name: str, follow: bool, memory: LogMemory) -> None:
        self._path = Path(name)
        super().__init__(source, name, lambda name: InputFile(Path(name)), _size_of(self._path))
        self.memory = memory
        self.note = ""
        """What the job's summary must say about a rotation."""
        self._follow = follow

    def runs(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        position = after
        while True:
            with suppress(ReplacedInput):
                for run in self._runs_until_rotation(position, index):
                    position = run[-1][2] if run else position
                    yield run
                return
            if self._follow:
                yield ()

    def _runs_until_rotation(self, after: Position, index: int) -> Iterator[Sequence[Event]]:
        """Raises ``ReplacedInput`` once the names of the log's files may have changed their meaning."""
        listing = self._listing()
        paths = self._paths_from(after)
        if len(paths) > 1 and not _size_of(self._path):
            paths.pop()  # the log's writer may still have the renamed file open
        for path in paths:
            is_current = path == self._path
            follows = self._follow and path == paths[-1]
            if self._listing() != listing or (follows and not path.exists()):
                raise ReplacedInput
            if is_current and (after == START or self.memory.older is None):
                self.memory.older = list(map(self._fingerprint, listing))
            self.name = str(path)
            for run in self._runs_of(self.name, after, index, follows):
                if run and after == START:
                    self.memory.first = after = run[0][2]
                if not run and not is_current and _size_of(self._path):
                    raise ReplacedInput
                yield run
            after = START

    def _listing(self) -> dict[Path, int]:
        try:
            return {file: file.stat().st_ino for file in rotated_files(self._path)}
        except FileNotFoundError:
            raise ReplacedInput from None

    def _paths_from(self, position: Position) -> list[Path]:
        """Return the file that has the position, followed by the newer files of its log."""
        path, first = self._path, self.memory.first
        if holder := self._rotated_holder(position):
            self.note = f"{path} was rotated; the job reads the rest of {holder.name}, and then the newer files"
            series = series_of(path, holder)
            return [*series[series.index(holder) :], path]
        is_edited = first == START or self._has(path, first)
        if is_edited or self._has(path, position):
            return [path]  # reading an edited file raises the error that says so
        lost = f"{path} was rotated or rewritten, and no file next to it has the {position[0]:,} processed lines"
        if self._follow:
            raise UnusableJob(
                f"{lost}. Put the old file back as {path.name}.1, or remove FOLLOW to close the windows and end the job"
            )
        self.note = f"warning: {lost}. The job has ended there, without reading any later line"
        return []

    def _rotated_holder(self, position: Position) -> Path | None:
        """Return the rotated file that has the position, unless the log's current file is still the same."""
        files, older = rotated_files(self._path), self.memory.older
        if position == START or self._has(self._path, position):
            # A new file may begin like the old one, but then the old one has appeared among the rotated files.
            files = [
                file for file in files if older is not None and self._fingerprint(file) not in older
            ]
        else:
            files.reverse()
        for file in files:
            if self._has(file, position) and not self._is_backup(file, position):
                return file
        return None

    def _is_backup(self, file: Path, position: Position) -> bool:
        """Return whether the file is a copy of the current one, which may have been edited since."""
        if position == START or self._has(self._path, position):
            lines = self._first_lines(file)
            return self._first_lines(self._path)[: len(lines)] == lines
        # Without its first event, a checkpoint of an earlier release does not say where the titles end.
        titles = self.memory.first[0] - 1 if self.memory.first[0] else 1
        records = Counter(self._first_lines(file)[titles:])
        shared = records & Counter(self._first_lines(self._path)[titles:])
        return 2 * shared.total() > records.total()

    def _has(self, path: Path, position: Position) -> bool:
        try:
            with self._lines(path) as lines:
                lines.skip_to(position)
        except ReplacedInput:
            raise
        except UnusableJob:
            return False
        return True

    def _fingerprint(self, path: Path) -> int:
        return crc32(b"\n".join(self._first_lines(path)))

    def _first_lines(self, path: Path) -> list[bytes]:
        with suppress(UnusableJob), self._lines(path) as lines:
            return [line for line in islice(lines, _COMPARED_LINES) if line is not None]
        return []

    @contextmanager
    def _lines(self, path: Path) -> Iterator[Lines]:
        with closing(InputFile(path)) as file:
            yield Lines(str(path), file, self._source.encoding, follow=False)


def _size_of(path: Path) -> int:
    try:
        return path.stat().st_size
    except FileNotFoundError:
        return 0
