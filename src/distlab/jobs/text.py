"""Decodes a user's file, so that its encoding, byte-order mark and line ends make no difference to any kind of job.

The result is UTF-8. A byte that the encoding lacks makes only its own line invalid, which a job may then skip.
"""

from __future__ import annotations

import codecs
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Protocol

from distlab.jobs.errors import UnusableJob
from distlab.jobs.inputs import InputFile

MAX_LINE = 128 << 20
_MARKS = {
    # UTF-32 is first, because one of its marks starts like one of UTF-16.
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


def text_of(path: Path, encoding: str = "utf-8") -> Iterator[bytes]:
    """Yield a file's blocks of whole lines, without its byte-order mark."""
    with closing(InputFile(path)) as file:
        yield from Text(str(path), file, encoding, MAX_LINE).blocks()


class Text:
    """Reads blocks of whole lines, each ended by LF. As in Hadoop, CR and CRLF also end a line."""

    def __init__(self, name: str, file: Blocks, encoding: str, max_line: int) -> None:
        self._name = name
        self._file = file
        self._encoding = encoding
        self._max_line = max_line
        self._number = 1
        """The number of the next line."""

    def blocks(self, *, follows: bool = False, keeps_mark: bool = False) -> Iterator[bytes]:
        """A followed file never ends, and yields an empty block while it has nothing new."""
        rest = bytearray()
        ended_with_cr = False
        for block in self._decoded(follows, keeps_mark):
            if not block:
                yield b""
                continue
            text = block.removeprefix(b"\n") if ended_with_cr else block
            ended_with_cr = block.endswith(b"\r")
            if b"\r" in text:
                text = text.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
            if end := text.rfind(b"\n") + 1:
                yield bytes(rest) + text[:end]
                self._number += text.count(b"\n")
                rest.clear()
            rest += text[end:]
            if len(rest) > self._max_line:
                raise UnusableJob(
                    f"{self._name}, line {self._number}: it is longer than {self._max_line >> 20} MiB; "
                    "put each record on its own line"
                )
        if rest:
            yield bytes(rest) + b"\n"

    def _decoded(self, follows: bool, keeps_mark: bool) -> Iterator[bytes]:
        while not (block := self._file.read()) and follows:
            yield b""
        self._encoding = self._encoding_of(block)
        errors = "strict" if self._encoding.startswith(("utf-16", "utf-32")) else "surrogateescape"
        decoder = codecs.getincrementaldecoder(self._encoding)(errors)
        mark = b"" if keeps_mark else codecs.BOM_UTF8
        while block or follows:
            if not block:
                yield b""
            elif text := self._as_utf8(decoder, block).removeprefix(mark):
                yield text
            mark = b""
            block = self._file.read()
        if text := self._as_utf8(decoder, b""):
            yield text

    def _as_utf8(self, decoder: codecs.IncrementalDecoder, block: bytes) -> bytes:
        if self._encoding == "utf-8":
            return block
        try:
            return decoder.decode(block, final=not block).encode(errors="surrogatepass")
        except UnicodeError as error:
            number = self._number + block[: getattr(error, "start", 0)].count(b"\n")
            raise UnusableJob(
                f"{self._name}, line {number}: it is not in the encoding {self._encoding}; save the file as UTF-8"
            ) from None

    def _encoding_of(self, start: bytes) -> str:
        """A mark is better evidence than the job's setting, which may be meant for its other files."""
        for mark, encoding in _MARKS.items():
            if start.startswith(mark):
                return encoding
        named = codecs.lookup(self._encoding).name
        wide = _wide_encoding(start)
        if wide and (wide.startswith(named) or start[:4].count(0) >= 2):
            return wide
        if wide and named == "utf-8":
            raise UnusableJob(
                f"{self._name}, line 1: it looks like {wide} without a byte-order mark: save it as UTF-8"
            )
        if (
            not wide
            and named.startswith(("utf-16", "utf-32"))
            and b"\n" in start
            and b"\0" not in start
        ):
            raise UnusableJob(
                f"{self._name}, line 1: it is not in the encoding {named}: correct the job's encoding"
            )
        return named


def _wide_encoding(start: bytes) -> str:
    """Return the encoding in which this text's zero bytes belong to ordinary characters, or ""."""
    if b"\0" not in start:
        return ""
    for encoding in ("utf-32-le", "utf-32-be", "utf-16-le", "utf-16-be"):
        text = start.decode(encoding, errors="replace")
        has_its_lines = 2 * text.count("\n") > start.count(b"\n")
        is_latin = len(text) > 1 and max(text[:4]) <= "\xff"
        if "\0" not in text and (has_its_lines or is_latin):
            return encoding
    return ""
