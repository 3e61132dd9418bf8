"""The lines of one file, in UTF-8, whatever its compression, encoding and line endings.

A position is a line number and a checksum of all lines up to it. Returning to a position means reading those lines
again, which is many times faster than processing them. It works in compressed files, and it notices every change.
"""

from __future__ import annotations

from collections.abc import Iterator
from zlib import crc32

from distlab.jobs import UnusableJob
from distlab.jobs.text import Blocks, Text

MAX_LINE = 4 << 20
Position = tuple[int, int]
START: Position = (0, 0)


class Lines:
    """Iterating yields each remaining line, without its ending. A followed file yields None while it has no more."""

    def __init__(self, name: str, file: Blocks, encoding: str, follow: bool) -> None:
        self.name = name
        self.file = file
        self.number, self.checksum = START
        self.text = b""
        """The last line. A parser may replace it with all lines of its record."""
        self._encoding = encoding
        self._follow = follow
        self._lines = self._read()

    def __iter__(self) -> Iterator[bytes | None]:
        return self._lines

    def skip_to(self, position: Position) -> None:
        number, checksum = position
        while self.number < number and next(self._lines, None) is not None:
            pass
        if number and (self.number, self.checksum) != (number, checksum):
            raise self.rewritten(number)

    def rewritten(self, lines: int) -> UnusableJob:
        return UnusableJob(
            f"{self.name} has changed within the {lines:,} lines that the job has processed. "
            "Restore the file, or start again with a new output directory"
        )

    def _read(self) -> Iterator[bytes | None]:
        text = Text(self.name, self.file, self._encoding, MAX_LINE)
        # The checksums in stored positions include a UTF-8 byte-order mark, so the parsers remove it.
        for block in text.blocks(follows=self._follow, keeps_mark=True):
            if not block:
                yield None
            for line in block.splitlines():
                self.number += 1
                self.checksum = crc32(line, self.checksum ^ len(line))
                self.text = line
                yield line
