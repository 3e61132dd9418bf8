"""Correct implementations of part 2A whose observable behavior differs from the reference solution's."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from distlab.core import MS, Address, Disk, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log import cleaner, commitlog
from labs.lab2_log.batches import Corrupt, Record, head_at
from labs.lab2_log.brokers import ALL, NONE, Fetch, LogConfig, Produce, Produced
from labs.lab2_log.commitlog import CommitLog
from labs.lab2_log.segment import Segment
from labs.lab2_log.storage import Storage, Tend

variant = Variants("A")

_open_log = commitlog.open_log


@variant()
class SyncsEachBatch(CommitLog):
    """Syncs after every batch, even if the producer did not ask for durability."""

    def _store(self, disk: Disk, blob: bytes) -> None:
        super()._store(disk, blob)
        self.flush(disk)


@variant()
class ReadsOneBatchAtATime(CommitLog):
    """Returns only one batch per read, even if more would fit into ``max_bytes``."""

    def read(self, disk: Disk, offset: int, max_bytes: int) -> bytes:
        return super().read(disk, offset, 1)


@variant()
class ReadsAcrossSegments(CommitLog):
    """Continues a read in the next segment if more batches fit into ``max_bytes``."""

    def read(self, disk: Disk, offset: int, max_bytes: int) -> bytes:
        data, at = super().read(disk, offset, max_bytes), 0
        while (head := head_at(data, at)) is not None:
            at += head.size
            if at == len(data) < max_bytes and self._is_last_of_segment(head.next_offset):
                more = super().read(disk, head.next_offset, max_bytes - at)
                data += more if at + len(more) <= max_bytes else b""
        return data

    def _is_last_of_segment(self, next_offset: int) -> bool:
        return any(segment.base == next_offset for segment in self.segments)


@variant(replaces="commitlog:open_log")
def new_segment_at_each_start(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """Start a new segment at each restart, so that the broker never appends to a file from before a crash."""
    log = _open_log(disk, folder, config)
    if log.active.size:
        log._roll(disk)
        disk.append(log.active.path, b"")  # The file's name records the log end offset.
        disk.sync(log.active.path, f"{folder}/")
    return log


@variant()
class IndexesTwiceAsOften(Segment):
    """Writes twice as many index entries, which shortens scans but enlarges the index."""

    def track_batch(self, disk: Disk, head: Any, interval: int) -> None:
        super().track_batch(disk, head, interval // 2)


class Serve(Timer, frozen=True):
    """A timer for serving a delayed fetch request."""

    request: Fetch
    sender: str


@variant()
class ReadsLater(Storage):
    """Delays each read by 5 ms, to give writes priority."""

    def on_fetch(self, request: Fetch, sender: Address) -> None:
        self.set_timer(Serve(request, sender), 5 * MS)

    def on_serve(self, timer: Serve) -> None:
        super().on_fetch(timer.request, Address(timer.sender))


class Commit(Timer, frozen=True):
    """A timer for syncing all batches that are waiting to be acknowledged."""


@variant()
class SyncsForSeveral(Storage):
    """Uses group commit: batches with ``acks=ALL`` wait up to 4 ms, share one sync, and are then acknowledged."""

    unanswered: list[tuple[Address, Produced]]

    def on_start(self) -> None:
        self.unanswered = []
        super().on_start()

    def on_produce(self, request: Produce, sender: Address) -> None:
        if request.acks != ALL:
            super().on_produce(request, sender)
            return
        try:
            base = self.partition.append(self.disk, request.records, 0)
        except Corrupt:
            super().on_produce(request, sender)  # The base class rejects the corrupt batch.
            return
        if not self.unanswered:
            self.set_timer(Commit(), 4 * MS)
        self.unanswered.append((sender, Produced(request.id, request.partition, NONE, base)))

    def on_commit(self, _: Commit) -> None:
        self.partition.flush(self.disk)
        for sender, answer in self.unanswered:
            self.send(sender, answer)
        self.unanswered = []


@variant(replaces="cleaner:is_kept")
def keeps_tombstones(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """Keep each tombstone until its key is written again. Removing an expired tombstone is optional."""
    return record.key is None or newest[record.key] == record.offset


@variant(replaces="cleaner:clean")
def cleans_one_segment_a_round(
    disk: Disk, segments: Sequence[Segment], horizon: int, interval: int
) -> None:
    """Compact only one segment per pass: the oldest segment that has records to remove."""
    try:
        newest = cleaner.newest_offsets(disk, segments)
        for segment in segments:
            size = segment.size
            cleaner.rewrite(disk, segment, newest, horizon, interval)
            if segment.size < size:
                return
    except Corrupt:
        return


@variant()
class TendsAsRarelyAsAllowed(Storage):
    """Applies retention only every 200 ms, which is the limit of LOG-S5."""

    def set_timer(self, timer: Timer, after: int) -> None:
        super().set_timer(timer, 200 * MS if isinstance(timer, Tend) else after)
