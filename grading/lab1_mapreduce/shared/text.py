"""Reads a user's file as lines, so that its compression, byte-order mark and line ends make no difference."""

from __future__ import annotations

import codecs
from collections.abc import Iterator
from contextlib import closing
from itertools import chain
from pathlib import Path

from distlab.jobs import InputFile, UnusableJob

MAX_LINE = 128 << 20
_MARKS = {  # UTF-32 is first, because one of its marks starts like one of UTF-16
    "utf-32": (codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE),
    "utf-16": (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE),
}


def text_of(path: Path) -> Iterator[bytes]:
    """Yield blocks of whole lines, each ended by LF. As in Hadoop, CR and CRLF also end a line."""
    rest = bytearray()
    ended_with_cr = False
    for block in _without_mark(path):
        text = block.removeprefix(b"\n") if ended_with_cr else block
        ended_with_cr = block.endswith(b"\r")
        if b"\r" in text:
            text = text.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        end = text.rfind(b"\n") + 1
        if end:
            yield bytes(rest) + text[:end]
            rest.clear()
        rest += text[end:]
        if len(rest) > MAX_LINE:
            raise UnusableJob(f"{path} has a line of more than {MAX_LINE >> 20} MiB: divide it")
    if rest:
        yield bytes(rest) + b"\n"


def _without_mark(path: Path) -> Iterator[bytes]:
    with closing(InputFile(path)) as file:
        first = file.read()
        blocks = chain([first.removeprefix(codecs.BOM_UTF8)], iter(file.read, b""))
        for encoding, marks in _MARKS.items():
            if first.startswith(marks):
                try:
                    yield from map(str.encode, codecs.iterdecode(blocks, encoding))
                except UnicodeError:
                    raise UnusableJob(f"{path} is damaged {encoding}: save it as UTF-8") from None
                return
        fewer, more = sorted(first[at:200:2].count(0) for at in (0, 1))
        if not fewer and more > 1 + len(first[:200]) // 3:
            raise UnusableJob(f"{path} is UTF-16 without a byte-order mark: save it as UTF-8")
        yield from blocks
