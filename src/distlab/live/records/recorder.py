"""Event files: each process writes its events as JSON lines, and :func:`merged` makes one trace of them.

A line is one :class:`~distlab.trace.Event`, in a single write, so that a ``kill -9`` costs the last line at most. All
processes use the machine's monotonic clock. Of two events in the same microsecond, the cause comes before its effect.
"""

from __future__ import annotations

import os
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator
from heapq import heappop, heappush
from pathlib import Path
from typing import Any

import msgspec

from distlab.live.records.portable import blob_to_plain, from_plain, to_plain
from distlab.trace import Event, Kind, Trace

_PROCESS_BITS = 32

LARGE = 64 * 1024
"""Bytes above which a message appears in the trace as :class:`Elided`."""


class Elided(msgspec.Struct, frozen=True):
    """Replaces a message that is too large for the trace."""

    message: str
    """The name of its class."""
    size: int
    """Its size in bytes, encoded."""


def message_to_plain(path: str, blob: bytes | memoryview) -> Any:
    """Return the JSON-compatible form of an encoded message. ``path`` names its class, or is empty."""
    if len(blob) > LARGE:
        return to_plain(Elided(path.rpartition(":")[2], len(blob)))
    return blob_to_plain(path, blob) if path else to_plain(blob)


class Line(msgspec.Struct, array_like=True):
    """An event as it is stored. ``what`` has the form that :func:`~distlab.live.records.portable.to_plain` returns."""

    id: int
    time: int
    node: str
    incarnation: int
    kind: str
    cause: int
    peer: str
    what: Any


_encode = msgspec.json.Encoder().encode
_decoder = msgspec.json.Decoder(Line)


class Recorder:
    """Writes the events of one process. ``process`` is its number, unique in the run."""

    def __init__(
        self,
        path: Path,
        process: int,
        node: str,
        incarnation: int,
        record: Iterable[str],
        epoch: int,
    ) -> None:
        self.record = frozenset(record)
        self.epoch = epoch
        """The run's beginning, in nanoseconds of the monotonic clock."""
        self._node = node
        self._incarnation = incarnation
        self._id = process << _PROCESS_BITS
        self._path = path.absolute()
        self._file: int | None = None
        """Opened at the first event. A kept cluster runs thousands of jobs that record none."""

    def close(self) -> None:
        """Close the file."""
        if self._file is not None:
            os.close(self._file)

    def now(self) -> int:
        """Return the microseconds since the run began."""
        return (time.monotonic_ns() - self.epoch) // 1000

    def next_id(self) -> int:
        """Allocate an ID for an event, whether or not it is recorded."""
        self._id += 1
        return self._id

    def note(self, kind: str, what: Any = None, cause: int = 0, peer: str = "") -> int:
        """Write an event, if its kind is recorded; returns its id."""
        self._id = event = self._id + 1
        if kind in self.record:
            self._write(event, kind, to_plain(what), cause, peer)
        return event

    def note_message(
        self, kind: str, path: str, blob: bytes | memoryview, cause: int, peer: str
    ) -> int:
        """Like :meth:`note`, for an encoded message; ``path`` names its class."""
        self._id = event = self._id + 1
        if kind in self.record:
            self._write(event, kind, message_to_plain(path, blob), cause, peer)
        return event

    def note_plain(
        self, kind: str, what: Any, cause: int, peer: str, node: str, incarnation: int
    ) -> None:
        """Write an event on behalf of ``node``. ``what`` must already be JSON-compatible."""
        self._id += 1
        if kind in self.record:
            self._line(Line(self._id, self.now(), node, incarnation, kind, cause, peer, what))

    def note_drop(
        self, path: str, blob: bytes | memoryview, why: str, cause: int, sender: str, receiver: str
    ) -> None:
        """Record that a message was dropped. As in the simulator, the event belongs to the receiver."""
        if Kind.DROP in self.record:
            what = {"$tuple": [message_to_plain(path, blob), why]}
            self.note_plain(Kind.DROP, what, cause, sender, receiver, 0)

    def _write(self, event: int, kind: str, what: Any, cause: int, peer: str) -> None:
        self._line(Line(event, self.now(), self._node, self._incarnation, kind, cause, peer, what))

    def _line(self, line: Line) -> None:
        if self._file is None:
            self._file = os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        os.write(self._file, _encode(line) + b"\n")


def process_number(process: int, job: int = 0) -> int:
    """Return the recorder's process number for a node, or for the node's job number ``job`` (from 1)."""
    return process << 16 | job % (1 << 16)


def merged(folder: Path) -> Trace:
    """Merge all event files in ``folder`` into one trace, ordered by time with causes first and renumbered from 1."""
    streams = [list(_lines(path)) for path in sorted(folder.glob("*.jsonl"))]
    known = {line.id for stream in streams for line in stream}
    numbers: dict[int, int] = {}
    trace = Trace()
    for line in _in_order(streams, known):
        numbers[line.id] = number = len(numbers) + 1
        cause = numbers.get(line.cause, 0)
        trace.append(
            Event(number, line.time, line.node, line.incarnation, line.kind, cause, line.peer, from_plain(line.what))
        )  # fmt: skip
    return trace


def _lines(path: Path) -> Iterator[Line]:
    for text in path.read_bytes().splitlines():
        try:
            yield _decoder.decode(text)
        except msgspec.DecodeError:  # cut off by a kill
            return


def _in_order(streams: list[list[Line]], known: set[int]) -> Iterator[Line]:
    """Merge by time; a stream waits while the cause of its next event has not been emitted."""
    ready: list[tuple[int, int, int]] = []
    waiting: dict[int, list[tuple[int, int]]] = defaultdict(list)
    """The stream and index of the events that wait for each cause, by the cause's ID."""
    done: set[int] = set()

    def offer(stream: int, index: int) -> None:
        if index == len(streams[stream]):
            return
        line = streams[stream][index]
        if line.cause in known and line.cause not in done:
            waiting[line.cause].append((stream, index))
        else:
            heappush(ready, (line.time, stream, index))

    for stream in range(len(streams)):
        offer(stream, 0)
    while ready:
        _, stream, index = heappop(ready)
        line = streams[stream][index]
        yield line
        done.add(line.id)
        for waiter in waiting.pop(line.id, ()):
            offer(*waiter)
        offer(stream, index + 1)
