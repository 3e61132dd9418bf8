"""Divides files as Hadoop Streaming does, for a mapper that can tell where its input begins and ends.

A *piece* is what one run of a mapper reads, which Hadoop calls a split. The rules are those of ``FileInputFormat`` and
``LineRecordReader`` in ``org.apache.hadoop.mapred``. :mod:`.splits` packs the pieces into tasks.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from distlab.jobs.inputs import InputFile
from distlab.jobs.text import text_of

BLOCK_SIZE, HADOOPS_MAPS = 128 << 20, 2
"""The defaults of ``dfs.blocksize`` and ``mapreduce.job.maps``."""
MOST_MAPS = 1000
"""A request for more mappers counts as this many, because each one starts a program."""
_SLACK = 1.1
"""The last piece of a file may be this much larger than the others."""


class Piece(NamedTuple):
    file: str
    blocks: Iterable[bytes]
    """Its text, in blocks of whole lines."""
    length: int | None = None
    """Its size in the file, if that may differ from the size of the text."""
    is_whole: bool = False
    """Whether it must not be divided further."""
    start: int = 0
    first: int = 1
    """The number of its first line."""


def piece_size(total: int, maps: int, smallest: int, block: int = BLOCK_SIZE) -> int:
    """Return the size of the pieces of files that have ``total`` bytes together."""
    return max(1, smallest, min(total // min(max(maps, 1), MOST_MAPS), block))


def pieces_of(path: Path, encoding: str, size: int | None) -> Iterator[Piece]:
    """Keep a compressed file whole. Without a ``size``, leave the division of another one to the caller."""
    length, text = path.stat().st_size, text_of(path, encoding)
    with closing(InputFile(path)) as file:
        if file.is_compressed or size is None:
            yield Piece(str(path), text, length, is_whole=file.is_compressed)
        else:
            yield from divided(Piece(str(path), text, length), iter(file.read, b""), size)


def divided(whole: Piece, raw: Iterable[bytes], size: int) -> Iterator[Piece]:
    """Yield the pieces of a file, whose bytes are ``raw``. Read each piece before you ask for the next one."""
    length, starts = whole.length or 0, [0]
    while (length - starts[-1]) / size > _SLACK:
        starts.append(starts[-1] + size)
    # A piece also reads the line that begins exactly at its end.
    lasts = [ended + 1 for ended in _lines_ended(raw, starts[1:])]
    lines, first = _Lines(whole.blocks), 1
    for start, last in zip(starts, lasts, strict=False):
        yield Piece(whole.file, lines.take(last - first + 1), size, True, start, first)
        first = last + 1
    yield Piece(whole.file, lines.take(None), length - starts[-1], True, starts[-1], first)


def _lines_ended(raw: Iterable[bytes], offsets: Sequence[int]) -> Iterator[int]:
    """Yield the number of lines that have ended before each offset. LF, CRLF and CR end a line."""
    blocks, held = iter(raw), b""
    position = ended = 0
    for offset in offsets:
        while position < offset:
            if len(held) < 2:  # a CR needs the byte after it
                held += next(blocks, b"\0")
                continue
            count = min(offset - position, len(held) - 1)
            ended += held.count(b"\n", 0, count) + held.count(b"\r", 0, count)
            ended -= held.count(b"\r\n", 0, count + 1)
            held, position = held[count:], position + count
        yield ended


class _Lines:
    def __init__(self, blocks: Iterable[bytes]) -> None:
        self._blocks, self._rest = iter(blocks), b""

    def take(self, count: int | None) -> Iterator[bytes]:
        """Yield blocks with the next ``count`` lines, or with all remaining ones."""
        while count != 0 and (block := self._rest or next(self._blocks, b"")):
            self._rest = b""
            if count is not None and block.count(b"\n") > count:
                self._rest = block.split(b"\n", count)[-1]
                block = block[: -len(self._rest)]
            count = None if count is None else count - block.count(b"\n")
            yield block
