"""Right programs for parts 5E1 and 5E2 that differ from ours in what one can see."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from distlab.grade.mutants import Variants
from labs.lab5_streaming.sinks import TransactionalSink
from labs.lab5_streaming.sources import HybridSource
from labs.lab5_streaming.stream import Records

sinks, sources = Variants("E1"), Variants("E2")


@sinks()
class WritesOneByOne(TransactionalSink):
    """Writes each record by itself."""

    def on_records(self, context: Any, records: Records, edge: int) -> None:
        for value in records.values:
            self.outside.write(self.current, [value])


@sinks()
class CommitsTwice(TransactionalSink):
    """Commits what a checkpoint has decided twice."""

    def on_complete(self, context: Any, checkpoint: int) -> None:
        for number, name in self.prepared:
            if number <= checkpoint:
                self.outside.commit(name)
        super().on_complete(context, checkpoint)


@sinks()
@dataclass
class WritesAtTheBarrier(TransactionalSink):
    """Keeps records in memory; begins, writes and prepares a transaction at the barrier, if there are any."""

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


@sources()
class SmallBites(HybridSource):
    """Hands on half as many records at a time as it may."""

    def poll(self, context: Any) -> int | None:
        whole, self.size = self.size, max(1, self.size // 2)
        try:
            return super().poll(context)
        finally:
            self.size = whole


@sources()
class OneForEachPoll(HybridSource):
    """Hands on one record of a partition at a time, and says before each that it is active."""

    def open(self, context: Any) -> None:
        super().open(context)
        self.size = 1

    def hand_on(self, context: Any, partition: int, rows: list[tuple[int, int]]) -> None:
        self.say_idle(context, False)
        super().hand_on(context, partition, rows)


@sources()
class LastPartitionFirst(HybridSource):
    """Reads the partitions from the last one on."""

    def discover(self, context: Any) -> None:
        super().discover(context)
        self.places = dict(sorted(self.places.items(), reverse=True))
