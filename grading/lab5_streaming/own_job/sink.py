"""Writes a job's output through the transactional sink of part 5E1.

Each ID that this sink gets stands for a *chunk*: a piece of an output file, with its offset. The offsets let
``publisher`` repeat its work after a crash, and show when a faulty sink has lost a chunk.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple, cast

from distlab.core import Store
from distlab.jobs import JobFailed
from distlab.jobs.output import BAD, LATE, RESULTS
from labs.lab5_streaming.operators import Operator, build
from labs.lab5_streaming.outside import WORD, Transactions
from labs.lab5_streaming.stream import Records, records_of

FILES = (RESULTS, LATE, BAD)
COMMITTED, PUBLISHED = "tx/committed/", "tx/published/"
_HEADER = struct.Struct(">BQI")


class Chunk(NamedTuple):
    file: str
    offset: int
    size: int
    key: str
    start: int
    """The place of the chunk's bytes in the store's object ``key``."""


def committed_chunks(store: Store, keys: Iterable[str]) -> list[Chunk]:
    """Return the chunks of these transactions, in the order of their files."""
    chunks = []
    for key in keys:
        start = 2 * WORD  # a transaction begins with its time and its timeout
        while header := store.get(key, start, _HEADER.size):
            file, offset, size = _HEADER.unpack(header)
            start += _HEADER.size
            chunks.append(Chunk(FILES[file], offset, size, key, start))
            start += size
    return sorted(chunks)


class ChunkTransactions(Transactions):
    """A transaction still counts as committed after the publisher has replaced it with an empty marker."""

    def __init__(self, store: Store, now: Any, unwritten: dict[int, bytes]) -> None:
        super().__init__(store, now)
        self._unwritten = unwritten

    def begin(self, name: str, timeout: int) -> bool:
        # The publisher creates the marker before it deletes the transaction, so this order misses neither.
        if self._store.exists(COMMITTED + name) or self._store.exists(PUBLISHED + name):
            return False
        return super().begin(name, timeout)

    def write(self, name: str, ids: Iterable[int]) -> bool:
        if not self._store.exists(f"tx/open/{name}"):
            return False
        for number in ids:
            if number not in self._unwritten:
                raise JobFailed(
                    f"the sink of part 5E1 wrote the ID {number!r} twice, or never received it"
                )
            self._store.append(f"tx/open/{name}", self._unwritten.pop(number))
        return True

    def commit(self, name: str) -> bool:
        return super().commit(name) or self._store.exists(PUBLISHED + name)


@dataclass
class FileSink(Operator):
    sizes: dict[str, int] = field(default_factory=lambda: dict.fromkeys(FILES, 0))
    lines: dict[str, int] = field(default_factory=lambda: dict.fromkeys(FILES, 0))
    unwritten: dict[int, bytes] = field(default_factory=dict)
    """The chunks whose IDs the sink has not written to a transaction yet."""
    last_checkpoint: int | None = None
    """The first checkpoint that this process took after the end of its input."""
    is_done: bool = False

    def open(self, context: Any) -> None:
        self._inner = cast(Any, build("sinks:TransactionalSink", {}))
        self._inner.open(context)
        self._inner.outside = ChunkTransactions(context.store, context.now, self.unwritten)

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        for file, text in zip(map(str, records.keys), records.values, strict=True):
            chunk = _HEADER.pack(FILES.index(file), self.sizes[file], len(text)) + text
            self.sizes[file] += len(text)
            self.lines[file] += text.count(b"\n")
            number = sum(self.lines.values())
            self.unwritten[number] = chunk
            self._inner.on_records(context, records_of([(0, records.times[0], number)]), 0)

    def on_end(self, context: Any) -> None:
        self._inner.on_end(context)

    def snapshot(self, context: Any) -> Any:
        # Not earlier: records from the other channels still belong before the first barrier's checkpoint.
        context.task.job_checkpoint = context.task.job_last_barrier
        if context.task.is_over and self.last_checkpoint is None:
            self.last_checkpoint = context.checkpoint
        return [self.sizes, self.lines, self._inner.snapshot(context), self.unwritten]

    def restore(self, context: Any, kept: Any) -> None:
        if kept is not None:
            self.sizes, self.lines, kept, unwritten = kept
            self.unwritten.update(unwritten)
        self._inner.restore(context, kept)

    def on_complete(self, context: Any, checkpoint: int) -> None:
        self._inner.on_complete(context, checkpoint)
        if self.last_checkpoint is not None and checkpoint >= self.last_checkpoint:
            self.is_done = True
