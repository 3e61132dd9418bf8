"""The lines of one file, in UTF-8, whatever its compression, encoding and line endings.

A position is a line number and a checksum of all lines up to it. Returning to a position means reading those lines
again, which is many times faster than processing them. It works in compressed files, and it notices every change.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from typing import Protocol
from zlib import crc32

from distlab.jobs import UnusableJob
from distlab.jobs.text import Blocks, Text

MAX_LINE = 4 << 20
Position = tuple[int, int]
START: Position = (0, 0)


class LineReader(Protocol):
    """What the parsers need. Iterating yields each remaining line, or None while a followed input has no more."""

    name: str
    number: int
    checksum: int
    text: bytes

    def __iter__(self) -> Iterator[bytes | None]: ...
    def skip_to(self, position: Position) -> None: ...


class Lines:
    """Iterating yields each remaining line, without its ending. A followed file yields None while it has no more."""

    def __init__(self, name: str, file: Blocks, encoding: str, follow: bool) -> None:
        self.name = name
        self.file = file
        self.number, self.checksum = START
        self.text = b""
        """The last line. A parser may replace it with all lines of its record."""
        self.ahead: deque[bytes] = deque()
        """The lines that have been read from the file, but not yielded."""
        # The checksums in stored positions include a UTF-8 byte-order mark, so the parsers remove it.
        self._blocks = Text(name, file, encoding, MAX_LINE).blocks(follows=follow, keeps_mark=True)
        self._lines = self._read()

    def __iter__(self) -> Iterator[bytes | None]:
        return self._lines

    def skip_to(self, position: Position) -> None:
        number, checksum = position
        while self.number < number and next(self._lines, None) is not None:
            pass
        if number and (self.number, self.checksum) != (number, checksum):
            raise UnusableJob(
                f"{self.name} has changed within the {number:,} lines that the job has processed. "
                "Restore the file, or start again with a new output directory"
            )

    def skip_ahead(self) -> Sequence[Position]:
        """Pass all lines of :attr:`ahead`, and return the position after each."""
        checksum = self.checksum
        checksums = [checksum := crc32(line, checksum ^ len(line)) for line in self.ahead]
        positions = list(enumerate(checksums, self.number + 1))
        self.number += len(positions)
        self.checksum = checksum
        self.ahead.clear()
        return positions

    def upcoming(self) -> Iterator[bytes | None]:
        """Yield what iterating would, without moving on."""
        seen = 0
        while True:
            if seen < len(self.ahead):
                yield self.ahead[seen]
                seen += 1
            elif (block := next(self._blocks, None)) is None:
                return
            elif block:
                self.ahead.extend(block.splitlines())
            else:
                yield None

    def _read(self) -> Iterator[bytes | None]:
        ahead = self.ahead
        while True:
            while ahead:
                line = self.text = ahead.popleft()
                self.number += 1
                self.checksum = crc32(line, self.checksum ^ len(line))
                yield line
            if (block := next(self._blocks, None)) is None:
                return
            ahead.extend(block.splitlines())
            if not block:
                yield None
