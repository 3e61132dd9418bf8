"""Packs a job's input into one object per map task, so that small files share a task and large ones are divided.

An object's first line is its :class:`Header`, which tells the task where each of the other lines came from.

A piece that must stay whole may be too large for memory. It is then kept in a file, the *spool*, and gets a task of
its own. The solution writes its buffered output to disk only between two batches of input, so that task's object has
filler lines of the same total size, and the task hands over one share of its output for each.
"""

from __future__ import annotations

import itertools
import json
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, repeat, starmap, zip_longest
from pathlib import Path
from typing import NamedTuple

from distlab.core import Store
from distlab.jobs.mapreduce.pieces import Piece

SMALLEST = 256 << 10
LARGEST = 8 << 20
SHARE = 2 << 20
"""The bytes of a spool that one filler line stands for."""
_FILE_COST = 1024
"""The bytes that count for each file, so that many tiny files also reach several workers."""


class Spool:
    """Lines that are in a file instead of in memory."""

    def __init__(self, path: str, lines: int) -> None:
        self.path, self._lines = Path(path), lines
        self.shares = -(-self.path.stat().st_size // SHARE)

    def __len__(self) -> int:
        return self._lines

    def __iter__(self) -> Iterator[bytes]:
        return chain.from_iterable(self.chunks())

    def chunks(self) -> Iterator[list[bytes]]:
        """Yield the lines in at most ``shares`` lists."""
        with self.path.open("rb") as file:
            while block := file.read(SHARE) + file.readline():
                yield block.split(b"\n")[:-1]


class Place(NamedTuple):
    """Where a segment is in its file, in bytes, and its number among the step's segments."""

    start: int = 0
    length: int = 0
    number: int = 0


class Segment(NamedTuple):
    """Consecutive lines of one file. ``first`` is the number of the first, counted from 1."""

    file: str
    first: int
    lines: list[bytes] | Spool


class _PlacedSegment(Segment):
    """The place is no field, because programs unpack a segment into three names."""

    place: Place


def _placed(file: str, first: int, lines: list[bytes] | Spool, place: Place) -> Segment:
    segment = _PlacedSegment(file, first, lines)
    segment.place = place
    return segment


def place_of(segment: Segment) -> Place:
    return segment.place if isinstance(segment, _PlacedSegment) else Place()


class Header(NamedTuple):
    task: int
    ranges: list[tuple[str, int, int]]
    """The file, the first line's number and the number of lines of each segment."""
    places: Sequence[Place] = ()
    spool: str = ""
    """The file that has the lines of the only segment, if the object does not."""

    @classmethod
    def of(cls, split: bytes) -> Header:
        return cls(*json.loads(split.partition(b"\n")[0]))

    @property
    def lines(self) -> int:
        """The number of lines that follow the header."""
        return Spool(self.spool, 0).shares if self.spool else self.records

    @property
    def records(self) -> int:
        return sum(size for _, _, size in self.ranges)

    def filler(self) -> Iterator[bytes]:
        return repeat(b"." * SHARE + b"\n", self.lines) if self.spool else iter(())

    def segments(self, lines: list[bytes]) -> Iterator[Segment]:
        start = 0
        for (file, first, size), place in zip_longest(self.ranges, self.places):
            own = Spool(self.spool, size) if self.spool else lines[start : start + size]
            yield _placed(file, first, own, Place(*place or ()))
            start += size


class _Packer:
    """Collects segments, and turns them into the objects of consecutive tasks."""

    def __init__(self) -> None:
        self.tasks = 0
        self.used = 0
        self._numbers = itertools.count()
        self._ranges: list[tuple[str, int, int]] = []
        self._places: list[Place] = []
        self._blocks: list[bytes] = []

    def add(
        self, piece: Piece, blocks: list[bytes], length: int, lines: int | None = None
    ) -> Piece:
        """Add the beginning of a piece, and return what describes the rest."""
        lines = sum(block.count(b"\n") for block in blocks) if lines is None else lines
        self._ranges.append((piece.file, piece.first, lines))
        self._places.append(Place(piece.start, length, next(self._numbers)))
        self._blocks += blocks
        self.used += sum(map(len, blocks)) + _FILE_COST
        rest = None if piece.length is None else max(0, piece.length - length)
        return piece._replace(first=piece.first + lines, start=piece.start + length, length=rest)

    def finish(self, spool: str = "") -> bytes:
        header = json.dumps(Header(self.tasks, self._ranges, self._places, spool)).encode()
        split = b"".join([header, b"\n", *self._blocks])
        self.tasks += 1
        self._ranges, self._places, self._blocks, self.used = [], [], [], 0
        return split


def splits_of(
    files: Iterable[Piece | tuple[str, Iterable[bytes]]], size: int, spools: Path = Path()
) -> Iterator[bytes]:
    """Yield at least one object, without its filler, given pieces or each file's name and its blocks of whole lines.

    While it writes a spool into the directory ``spools``, it yields empty bytes, so that the caller can show progress.
    """
    packer, total = _Packer(), 0
    for piece in starmap(Piece, files):
        blocks, held, used = iter(piece.blocks), list[bytes](), 0
        for block in blocks:
            # Splits grow with the total, because the size of compressed input is not known in advance.
            is_full = packer.used + used >= min(LARGEST, max(SMALLEST, size, total // 8))
            if is_full and held and not piece.is_whole:
                piece, held, used = packer.add(piece, held, used), [], 0
            if is_full and packer.used:
                yield packer.finish()
            held.append(block)
            used += len(block)
            total += len(block)
            if piece.is_whole and used > LARGEST:
                yield from _spooled(packer, piece, chain(held, blocks), spools)
                break
        else:
            packer.add(piece, held, used if piece.length is None else piece.length)
    if packer.used or not packer.tasks:
        yield packer.finish()


def _spooled(
    packer: _Packer, piece: Piece, blocks: Iterable[bytes], spools: Path
) -> Iterator[bytes]:
    if packer.used:
        yield packer.finish()
    path, lines = spools.absolute() / f"spool-{packer.tasks}", 0
    with path.open("wb") as file:
        for block in blocks:
            file.write(block)
            lines += block.count(b"\n")
            yield b""
    packer.add(piece, [], piece.length or 0, lines)
    yield packer.finish(str(path))


def spread(splits: list[bytes], count: int, *, divides_files: bool) -> list[bytes]:
    """Return the same lines in about ``count`` objects, so that a slow mapper can use all workers on a small input."""
    segments = [segment for split in splits for segment in segments_in(split)]
    share = max(1, -(-sum(len(each.lines) for each in segments) // count))
    if not divides_files and len(segments) <= count:
        share = 1
    packer, objects, used = _Packer(), [], 0
    for segment in segments:
        (file, first, lines), place = segment, place_of(segment)
        piece = Piece(file, (), place.length, start=place.start, first=first)
        rest = [line + b"\n" for line in lines]
        while True:
            if used >= share and rest:
                objects.append(packer.finish())
                used = 0
            end = share - used if divides_files else len(rest)
            own, rest = rest[:end], rest[end:]
            piece = packer.add(piece, own, sum(map(len, own)) if rest else piece.length or 0)
            used += len(own)
            if not rest:
                break
    return [*objects, packer.finish()]


def segments_in(split: bytes) -> list[Segment]:
    return list(Header.of(split).segments(split.split(b"\n")[1:-1]))


def joined(splits: Iterable[list[Segment]]) -> list[Segment]:
    """Return one segment for each file."""
    lines: dict[str, list[bytes]] = {}
    lengths: dict[str, int] = {}
    for segment in chain.from_iterable(splits):
        lines.setdefault(segment.file, []).extend(segment.lines)
        lengths[segment.file] = lengths.get(segment.file, 0) + place_of(segment).length
    return [_placed(f, 1, lines[f], Place(0, lengths[f], number)) for number, f in enumerate(lines)]


class WithoutHeaders:
    """The splits as ``App.prepare`` reads them."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._starts: dict[str, int] = {}

    def get(self, key: str, start: int = 0, length: int | None = None) -> bytes:
        return self._store.get(key, self._start(key) + start, length)

    def size(self, key: str) -> int:
        return self._store.size(key) - self._start(key)

    def _start(self, key: str) -> int:
        if key not in self._starts:
            self._starts[key] = self._store.get(key).index(b"\n") + 1
        return self._starts[key]
