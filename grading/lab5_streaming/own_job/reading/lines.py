"""The lines of one file, in UTF-8, whatever its compression, encoding and line endings.

A position is a line number and a checksum of all lines up to it. Returning to a position means reading those lines
again, which is many times faster than processing them. It works in compressed files, and it notices every change.
"""

from __future__ import annotations

import codecs
from collections.abc import Iterator
from typing import Protocol
from zlib import crc32

from distlab.jobs import UnusableJob

MAX_LINE = 4 << 20
Position = tuple[int, int]
START: Position = (0, 0)
_MARKS = {
    codecs.BOM_UTF32_LE: "utf-32",
    codecs.BOM_UTF32_BE: "utf-32",
    codecs.BOM_UTF16_LE: "utf-16",
    codecs.BOM_UTF16_BE: "utf-16",
    codecs.BOM_UTF8: "utf-8",
}


class Blocks(Protocol):
    def read(self) -> bytes: ...
    def tell(self) -> int: ...
    def close(self) -> None: ...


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
        rest = b""
        for block in self._blocks():
            if block is None:
                yield None
                continue
            text = rest + block
            # A carriage return at the end may be the first half of a line ending.
            end = max(text.rfind(b"\n"), text.rfind(b"\r", 0, -1)) + 1
            rest = text[end:]
            for line in text[:end].splitlines():
                self.number += 1
                self.checksum = crc32(line, self.checksum ^ len(line))
                self.text = line
                yield line
            if len(rest) > MAX_LINE:
                raise UnusableJob(
                    f"{self.name}, line {self.number + 1}: it is longer than {MAX_LINE >> 20} MiB; "
                    "put each record on its own line"
                )

    def _blocks(self) -> Iterator[bytes | None]:
        while not (block := self.file.read()) and self._follow:
            yield None
        encoding = _encoding_of(block) or self._encoding
        decoder = codecs.getincrementaldecoder(encoding)()
        last = b"\n"
        while block or self._follow:
            if block and encoding != "utf-8":
                block = self._as_utf8(decoder, block, encoding)
            last = block[-1:] or last
            yield block or None
            block = self.file.read()
        self._as_utf8(decoder, b"", encoding)
        if last != b"\n":
            yield b"\n"

    def _as_utf8(self, decoder: codecs.IncrementalDecoder, block: bytes, encoding: str) -> bytes:
        try:
            return decoder.decode(block, final=not block).encode()
        except UnicodeError as error:
            number = self.number + 1 + block[: getattr(error, "start", 0)].count(b"\n")
            raise UnusableJob(
                f"{self.name}, line {number}: it is not in the encoding {encoding}; save the file as UTF-8"
            ) from None


def _encoding_of(start: bytes) -> str | None:
    for mark, encoding in _MARKS.items():
        if start.startswith(mark):
            return encoding
    if start[:4].count(0) == 2:
        return "utf-16-le" if start[0] else "utf-16-be"
    return None
