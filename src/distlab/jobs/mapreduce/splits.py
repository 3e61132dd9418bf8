"""Packs a job's input into one object per map task, so that small files share a task and large ones are divided.

An object's first line is its :class:`Header`, which tells the task where each of the other lines came from.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from distlab.core import Store

SMALLEST = 256 << 10
LARGEST = 8 << 20
_FILE_COST = 1024
"""The bytes that count for each file, so that many tiny files also reach several workers."""


class Segment(NamedTuple):
    """Consecutive lines of one file. ``first`` is the number of the first, counted from 1."""

    file: str
    first: int
    lines: list[bytes]


class Header(NamedTuple):
    task: int
    ranges: list[tuple[str, int, int]]
    """The file, the first line's number and the number of lines of each segment."""

    def segments(self, lines: list[bytes]) -> Iterator[Segment]:
        start = 0
        for file, first, count in self.ranges:
            yield Segment(file, first, lines[start : start + count])
            start += count


def splits_of(files: Iterable[tuple[str, Iterable[bytes]]], size: int) -> Iterator[bytes]:
    """Yield at least one object, given each file's name and its blocks of whole lines."""
    header = Header(0, [])
    held: list[bytes] = []
    used = total = 0
    for name, blocks in files:
        first = 1
        count = 0
        for block in blocks:
            # Splits grow with the total, because the size of compressed input is not known in advance.
            if used >= min(LARGEST, max(SMALLEST, size, total // 8)):
                if count:
                    header.ranges.append((name, first, count))
                yield _object(header, held)
                header = Header(header.task + 1, [])
                held = []
                first += count
                used = count = 0
            held.append(block)
            count += block.count(b"\n")
            used += len(block)
            total += len(block)
        header.ranges.append((name, first, count))
        used += _FILE_COST
    yield _object(header, held)


def spread(splits: list[bytes], count: int, *, divides_files: bool) -> list[bytes]:
    """Return the same lines in about ``count`` objects, so that a slow mapper can use all workers on a small input."""
    segments = [segment for split in splits for segment in segments_in(split)]
    share = max(1, -(-sum(len(each.lines) for each in segments) // count))
    tasks: list[list[Segment]] = [[]]
    used = 0
    for file, first, lines in segments:
        start = 0
        while True:
            if used >= share and lines:
                tasks.append([])
                used = 0
            end = start + share - used if divides_files else len(lines)
            tasks[-1].append(Segment(file, first + start, lines[start:end]))
            used += len(tasks[-1][-1].lines)
            start = end
            if start >= len(lines):
                break
    objects = []
    for task, own in enumerate(tasks):
        header = Header(task, [(each.file, each.first, len(each.lines)) for each in own])
        objects.append(_object(header, [line + b"\n" for each in own for line in each.lines]))
    return objects


def _object(header: Header, blocks: list[bytes]) -> bytes:
    return b"".join([json.dumps(header).encode(), b"\n", *blocks])


def segments_in(split: bytes) -> list[Segment]:
    header, *lines, _ = split.split(b"\n")
    return list(Header(*json.loads(header)).segments(lines))


def joined(splits: Iterable[list[Segment]]) -> list[Segment]:
    """Return one segment for each file."""
    lines: dict[str, list[bytes]] = {}
    for segments in splits:
        for segment in segments:
            lines.setdefault(segment.file, []).extend(segment.lines)
    return [Segment(file, 1, lines[file]) for file in lines]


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
