"""Correct implementations of part 5E that behave differently from the reference solution. The grader must accept
them.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from distlab.core import MS, SECOND
from distlab.grade.mutants import Variants
from labs.lab5_streaming.chain import completion_key
from labs.lab5_streaming.outside import PartitionedInput
from labs.lab5_streaming.sinks import TransactionalSink
from labs.lab5_streaming.sources import HybridSource
from labs.lab5_streaming.stream import Records

sinks, sources = Variants("E1"), Variants("E2")


@sinks()
class WritesOneByOne(TransactionalSink):
    """A sink that writes each record with a separate call."""

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        for value in records.values:
            self.outside.write(self.current, [value])


@sinks()
class CommitsTwice(TransactionalSink):
    """A sink that commits each transaction of a completed checkpoint twice."""

    def on_complete(self, context: Any, checkpoint: int) -> None:
        for number, name in self.prepared:
            if number <= checkpoint:
                self.outside.commit(name)
        super().on_complete(context, checkpoint)


@sinks()
@dataclass
class WritesAtTheBarrier(TransactionalSink):
    """A sink that buffers records in memory, and writes them in a new transaction only when it takes a snapshot."""

    held: list[int] = field(default_factory=list)

    def begin(self, context: Any) -> None:
        self.held = []

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        self.held += records.values

    def snapshot(self, context: Any) -> Any:
        if not self.held:
            return self.prepared
        super().begin(context)
        self.outside.write(self.current, self.held)
        return super().snapshot(context)


@sinks()
class AsksForAnHour(TransactionalSink):
    """A sink that uses a transaction timeout of one hour, and puts the start time in each transaction's name."""

    def begin(self, context: Any) -> None:
        self.current = f"{context.subtask}-at-{context.now()}-after-{context.checkpoint}"
        self.outside.begin(self.current, 3600 * SECOND)


@sinks()
class ClearsUpFirst(TransactionalSink):
    """A sink that, on restore, first aborts transactions that the snapshot omits, then commits the rest, newest
    first.
    """

    def restore(self, context: Any, kept: Any) -> None:
        decided = [name for _, name in kept or ()]
        for name in self.outside.unfinished(f"{context.subtask}-"):
            if name not in decided:
                self.outside.abort(name)
        for name in reversed(decided):
            self.outside.commit(name)
        self.begin(context)


@sinks()
@dataclass
class AbortsEmptyOnes(TransactionalSink):
    """A sink that aborts an empty transaction at a snapshot instead of preparing it."""

    written: str = ""
    """The name of the last transaction that received records."""

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        self.written = self.current
        super().on_records(context, records, edge)

    def snapshot(self, context: Any) -> Any:
        if self.written == self.current:
            return super().snapshot(context)
        self.outside.abort(self.current)
        self.begin(context)
        return self.prepared


@sinks()
class LooksForTheDecision(TransactionalSink):
    """A sink that checks the store for a completed checkpoint before each write, instead of only waiting for
    Completed.
    """

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        if self.prepared and context.store.exists(completion_key(newest := self.prepared[-1][0])):
            self.on_complete(context, newest)
        super().on_records(context, records, edge)


@sinks()
class KeepsAReadableNote(TransactionalSink):
    """A sink whose snapshot holds a description and one string of transaction names, without checkpoint IDs."""

    def snapshot(self, context: Any) -> Any:
        names = " ".join(name for _, name in super().snapshot(context))
        return {"written by": f"the sink of {context.sender}", "to be committed": names}

    def restore(self, context: Any, kept: Any) -> None:
        names = kept["to be committed"].split() if kept else []
        super().restore(context, [(context.checkpoint, name) for name in names])


@sources()
class SmallBites(HybridSource):
    """A source that emits batches of half the allowed size."""

    def poll(self, context: Any) -> int | None:
        whole, self.size = self.size, max(1, self.size // 2)
        try:
            return super().poll(context)
        finally:
            self.size = whole


@sources()
class OneForEachPoll(HybridSource):
    """A source that emits one record per partition per poll, and reports itself active before each record."""

    def open(self, context: Any) -> None:
        super().open(context)
        self.size = 1

    def emit_rows(self, context: Any, partition: int, rows: list[tuple[int, int]]) -> None:
        self.report_idle(context, False)
        super().emit_rows(context, partition, rows)


@sources()
class LastPartitionFirst(HybridSource):
    """A source that reads its partitions in reverse order."""

    def advance(self, context: Any, partition: int) -> bool:
        order = sorted(self.positions)
        return super().advance(context, order[-1 - order.index(partition)])


class Fetching(PartitionedInput):
    """An input that prefetches 32 records at a time."""

    def __init__(self, store: Any, name: str) -> None:
        super().__init__(store, name)
        self.fetched: dict[int, tuple[int, list[tuple[int, int]]]] = {}

    def read(self, partition: int, offset: int, most: int) -> list[tuple[int, int]]:
        first, rows = self.fetched.get(partition, (0, []))
        if not first <= offset < first + len(rows):
            first, rows = self.fetched[partition] = offset, super().read(partition, offset, 32)
        return rows[offset - first :][:most]


@sources()
class FetchesAhead(HybridSource):
    """A source that prefetches the history, but saves the position of the last record that it emitted."""

    def open(self, context: Any) -> None:
        super().open(context)
        self.history = Fetching(context.store, "history")


@sources()
class SkipsWhatItHasHad(HybridSource):
    """A source that reads the log from its beginning, and skips the records that were in the history."""

    def advance(self, context: Any, partition: int) -> bool:
        place = self.positions[partition]
        if (
            not place[0]
            and self.history.is_closed(partition)
            and not self.history.read(partition, place[1], 1)
        ):
            place[:2] = [True, 0]
        while (
            place[0] and (rows := self.log.read(partition, place[1], 1)) and rows[0][0] <= place[2]
        ):
            place[1] += 1
        return super().advance(context, partition)


@sources()
class AllHistoriesFirst(HybridSource):
    """A source that reads no log until it has finished all histories. Order is required only within a partition."""

    def advance(self, context: Any, partition: int) -> bool:
        if self.positions[partition][0] and not all(place[0] for place in self.positions.values()):
            return False
        return super().advance(context, partition)


@sources()
class SaysItLateAndOften(HybridSource):
    """A source that reports itself idle 40 ms after the timeout, and repeats that at every check. With 10 ms
    between checks, it uses all of the allowed 50 ms.
    """

    def check_idleness(self, context: Any) -> None:
        is_live = all(place[0] for place in self.positions.values())
        if is_live and context.monotonic() - self.last_record_at >= self.idle_after + 40 * MS:
            self.is_idle = True
            self.report_idle(context, True)


@sources()
class NamesItsPlaces(HybridSource):
    """A source that saves its positions with named fields, and omits partitions that it has not started to read."""

    def snapshot(self, context: Any) -> Any:
        return [
            {
                "partition": partition,
                "in the log": is_in_log,
                "next offset": offset,
                "last time": last,
            }
            for partition, (is_in_log, offset, last) in self.positions.items()
            if is_in_log or offset
        ]

    def restore(self, context: Any, kept: Any) -> None:
        places = {
            one["partition"]: [one["in the log"], one["next offset"], one["last time"]]
            for one in kept or ()
        }
        super().restore(context, places)
