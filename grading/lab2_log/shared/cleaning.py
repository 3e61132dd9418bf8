"""Applies a topic's retention and compaction to one replica, through the maintenance of the solution's log.

That log was written for the lab's own producers, so it is given only the work that is safe for Kafka's:

- It compacts all closed segments, so these must be committed, and hold only batches that it can rewrite.
- It ages a segment by the headers of its batches. Releases before 0.5.0 stored headers without a maximum timestamp.
- It ages a tombstone by its timestamp, which may be old on arrival. Lagging consumers and replicas would miss it.

The broker therefore inspects each batch once, as soon as it is committed. All times are in milliseconds.
"""

from __future__ import annotations

from msgspec import Struct, structs

from distlab.core import Disk
from grading.lab2_log.shared.client import batches_in
from grading.lab2_log.shared.compression import decoded, is_rewritable, is_undated, latest_timestamp
from labs.lab2_log.brokers import LogConfig
from labs.lab2_log.replicas import Partition

CHECK_AT_ONCE = 1 << 20
"""The number of bytes that the broker inspects before it handles requests again."""


class Cleaning(Struct):
    """The retention and compaction state of one replica."""

    config: LogConfig
    opened_end: int
    """The log end offset when the broker opened the log."""
    checked: int = 0
    """The offset below which all batches have been inspected."""
    is_rewritable: bool = True
    """Whether compaction can rewrite all of them without losing information."""
    undated: int | None = None
    """The latest timestamp in the batches whose header lacks it."""
    tombstones: list[tuple[int, int]] = []
    """A few recent periods, each with its end and the lowest timestamp of the tombstones that were inspected in it."""
    files: tuple[str, ...] = ()
    """The log's files after the previous round."""
    closed: int | None = None
    """If compaction is pending, an offset above all closed segments."""

    @property
    def is_needed(self) -> bool:
        limits = self.config.retention_bytes, self.config.retention_time
        return self.config.compact or limits != (None, None)

    @property
    def compacts(self) -> bool:
        return self.config.compact and self.is_rewritable

    def inspect(self, disk: Disk, partition: Partition, now: int) -> bool:
        """Inspect the next committed batches, and return whether no more are waiting."""
        log, budget = partition.log, CHECK_AT_ONCE
        self.checked = min(max(self.checked, log.start), log.end)
        while self.checked < partition.high_watermark:
            if budget <= 0:
                return False
            data = log.read(disk, self.checked, budget)  # a read ends with its segment
            committed = [
                (head, batch)
                for head, batch in batches_in(data)
                if head.next_offset <= partition.high_watermark
            ]
            for _, batch in committed:
                self._note(batch, now)
            # Without a batch, the rest is a gap that compaction has left.
            self.checked = committed[-1][0].next_offset if committed else partition.high_watermark
            budget -= len(data)
        return True

    def _note(self, batch: bytes, now: int) -> None:
        if is_undated(batch):
            latest = latest_timestamp(batch)
            self.undated = max(self.undated or 0, now if latest < 0 else latest)
        if self.compacts and not is_rewritable(batch):
            self.is_rewritable = False
        for record in decoded(batch) if self.compacts else ():
            if record.value is None:
                if not self.tombstones or self.tombstones[-1][0] < now:
                    self.tombstones.append((now + self.config.delete_retention // 10, now))
                end, lowest = self.tombstones[-1]
                self.tombstones[-1] = end, min(lowest, record.timestamp)

    def clean(self, disk: Disk, partition: Partition, now: int) -> bool:
        """Remove what may be removed. Return False if compaction must wait for a commit."""
        log = partition.log
        if self.compacts and not set(disk.files(f"{partition.name}/")) <= set(self.files):
            self.closed = log.end
        is_pending = self.compacts and self.closed is not None
        is_due = is_pending and self.checked >= min(self.closed or 0, log.end)
        log.config = structs.replace(
            self.config,
            compact=is_due,
            delete_retention=self._delete_retention(now),
            retention_time=self._retention_time(partition, now),
        )
        if (
            is_due
            or log.config.retention_bytes is not None
            or log.config.retention_time is not None
        ):
            log.tend(disk, now)
        if is_due:
            self.closed = None
        self.files = tuple(disk.files(f"{partition.name}/")) if self.compacts else ()
        log.config = self.between_rounds()
        return not is_pending or is_due

    def between_rounds(self) -> LogConfig:
        """Return the settings for the solution's own timer, which must remove nothing: it counts microseconds."""
        return structs.replace(
            self.config, retention_bytes=None, retention_time=None, compact=False
        )

    def _delete_retention(self, now: int) -> int:
        """Return an age that no recently inspected tombstone exceeds."""
        limit = self.config.delete_retention
        self.tombstones = [(end, lowest) for end, lowest in self.tombstones if end >= now - limit]
        return max([limit, *(now - lowest for _, lowest in self.tombstones)])

    def _retention_time(self, partition: Partition, now: int) -> int | None:
        """Return None as long as the log could take a recent batch for an old one."""
        limit, unread = self.config.retention_time, min(self.opened_end, partition.log.end)
        if limit is None or self.checked < max(partition.high_watermark, unread):
            return None
        return limit if self.undated is None or self.undated < now - limit else None
