"""Mutants of part 2A with bugs in retention and compaction."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import cast

from msgspec import structs

from distlab.core import SECOND, Disk
from distlab.grade.mutants import Mutants
from grading.lab2_log.storage.mutants.recovering import NoSync
from labs.lab2_log import batch, cleaner
from labs.lab2_log.batches import Batch, Corrupt, Head, Record
from labs.lab2_log.commitlog import CommitLog
from labs.lab2_log.segment import NO_TIMESTAMP, Segment

mutant = Mutants("A")

_rewrite = cleaner.rewrite
_is_kept = cleaner.is_kept
_seal = batch.seal
_unseal = batch.unseal


@mutant("LOG-S5")
class AgeOfTheFirst(CommitLog):
    """Retention computes a segment's age from its first record, so it deletes recent records along with old ones."""

    def _is_expired(self, oldest: Segment, now: int) -> bool:
        if self.config.retention_time is None or oldest.first_timestamp is None:
            return super()._is_expired(oldest, now)
        return oldest.first_timestamp < now - self.config.retention_time


@mutant("LOG-S5", code="2A-m7")
class AgeOfTheFile(CommitLog):
    """Retention computes a segment's age from its file instead of its records' timestamps, so a rebuilt replica
    keeps expired records.
    """

    def _is_expired(self, oldest: Segment, now: int) -> bool:
        if self.config.retention_time is None:
            return super()._is_expired(oldest, now)
        written = self.__dict__.setdefault("written", {})
        return written.setdefault(oldest.base, now) < now - self.config.retention_time


@mutant("LOG-S5")
class ForBothReasons(CommitLog):
    """Retention deletes a segment only if it exceeds both retention_time and retention_bytes, although either limit
    is enough.
    """

    def _is_expired(self, oldest: Segment, now: int) -> bool:
        config = self.config
        if config.retention_bytes is None or config.retention_time is None:
            return super()._is_expired(oldest, now)
        rest = sum(segment.size for segment in self.segments[1:])
        is_old = oldest.max_timestamp < now - config.retention_time
        return is_old and rest >= config.retention_bytes


@mutant("LOG-S5")
class CleansOrDeletes(CommitLog):
    """The broker skips retention in a compacted log."""

    def apply_retention(self, disk: Disk, now: int) -> None:
        if not self.config.compact:
            super().apply_retention(disk, now)


@mutant("LOG-S5", fails_with="NoSuchFile")
class RollsWhatIsEmpty(CommitLog):
    """The log rolls an empty active segment for an oversized batch. Two segments then share one file, which
    retention deletes with the first, so reading the second crashes.
    """

    def _should_roll(self, head: Head) -> bool:
        return self.active.size + head.size > self.config.segment_bytes or super()._should_roll(
            head
        )


@mutant("LOG-S3", fails_with="DamagedFile")
class RecoveryPointStays(CommitLog):
    """Truncation does not lower the recovery point, so recovery treats unsynced batches appended later as durable,
    and raises DamagedFile for a torn one.
    """

    def truncate(self, disk: Disk, end: int) -> None:
        while len(self.segments) > 1 and self.active.base >= end:
            self._delete_files(disk, self.segments.pop())
        self.active.truncate_to(disk, end, self.config.index_interval)
        disk.sync(f"{self.folder}/")


@mutant("LOG-S3")
class CutsTooMuch(Segment):
    """Truncation removes one batch too many."""

    def truncate_to(self, disk: Disk, end: int, interval: int) -> None:
        super().truncate_to(disk, max(self.base, end - 1), interval)


@mutant("LOG-S5")
class TakesTheActive(CommitLog):
    """Retention also deletes the active segment when it is old."""

    def apply_retention(self, disk: Disk, now: int) -> None:
        super().apply_retention(disk, now)
        time = self.config.retention_time
        if time is not None and self.active.size and self.active.max_timestamp < now - time:
            self.restart_at(disk, self.end)


@mutant("LOG-S5")
class TakesFromTheMiddle(CommitLog):
    """Retention deletes an old segment even if a more recent one precedes it, which leaves a gap in the log."""

    def apply_retention(self, disk: Disk, now: int) -> None:
        time = self.config.retention_time
        super().apply_retention(disk, now)
        for segment in self.segments[:-1]:
            if time is not None and segment.max_timestamp < now - time:
                self.segments.remove(segment)
                self._delete_files(disk, segment)


@mutant("LOG-S5")
class OneTooMany(CommitLog):
    """Retention counts the segment that it is about to delete toward retention_bytes, so it keeps too little."""

    def _is_expired(self, oldest: Segment, now: int) -> bool:
        size = self.config.retention_bytes
        if size is None:
            return super()._is_expired(oldest, now)
        return sum(segment.size for segment in self.segments) >= size


@mutant("LOG-S5")
class ComesBack(CommitLog):
    """Retention does not sync the directory after deleting segments, so they reappear after a crash."""

    def apply_retention(self, disk: Disk, now: int) -> None:
        super().apply_retention(NoSync(disk, lambda path: True), now)


@mutant("LOG-S5", kind="liveness")
class NothingGoes(CommitLog):
    """Retention never deletes a segment, so the disk fills up."""

    def _is_expired(self, oldest: Segment, now: int) -> bool:
        return False


@mutant("LOG-S6", replaces="cleaner:is_kept", code="2A-m11")
def forgets_at_once(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """The cleaner removes a tombstone without waiting for delete_retention, so a lagging consumer misses the
    deletion.
    """
    return _is_kept(record, newest, horizon) and not (
        record.key is not None and record.value is None
    )


@mutant("LOG-S6", replaces="cleaner:clean")
def cleans_backwards(disk: Disk, segments: Sequence[Segment], horizon: int, interval: int) -> None:
    """The cleaner compacts the newest segment first. A crash after it removes a tombstone, but before it removes
    the old value, brings the key back.
    """
    with suppress(Corrupt):
        newest = cleaner.newest_offsets(disk, segments)
        for segment in reversed(segments):
            _rewrite(disk, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:newest_offsets")
def keeps_the_oldest(disk: Disk, segments: Sequence[Segment]) -> dict[bytes, int]:
    """The cleaner records each key's oldest offset instead of its newest."""
    newest: dict[bytes, int] = {}
    for part in segments:
        for at, head in part.heads(disk, 0, part.size):
            for record in _unseal(disk.read(part.path, at, head.size)).records:
                if record.key is not None:
                    newest.setdefault(record.key, record.offset)
    return newest


@mutant("LOG-S6")
class LooksIntoTheActive(CommitLog):
    """The cleaner removes values that are replaced only by unsynced records in the active segment, so a crash loses
    both values.
    """

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            newest = cleaner.newest_offsets(disk, self.segments)
            for segment in self.segments[:-1]:
                _rewrite(disk, segment, newest, now - self.config.delete_retention, 200)
            self.apply_retention(disk, now)
        else:
            super().tend(disk, now)


@mutant("LOG-S6")
class LooksAndSyncs(CommitLog):
    """The cleaner relies on records in the active segment and syncs them only afterward. A crash in between loses
    both the old and the new value.
    """

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            horizon = now - self.config.delete_retention
            newest = cleaner.newest_offsets(disk, self.segments)
            for segment in self.segments[:-1]:
                _rewrite(disk, segment, newest, horizon, self.config.index_interval)
        self.apply_retention(disk, now)
        self.checkpoint(disk)


@mutant("LOG-S3")
class CleansTheActive(CommitLog):
    """The cleaner also compacts the active segment. If it removes the last record, a tombstone, that offset is
    reused after a restart.
    """

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            horizon = now - self.config.delete_retention
            cleaner.clean(disk, self.segments, horizon, self.config.index_interval)
        self.apply_retention(disk, now)
        self.checkpoint(disk)


@mutant("LOG-S5", kind="liveness")
class NeverOldEnough(CommitLog):
    """The log rolls a segment only when it is full and ignores segment_age, so retention never deletes anything
    from a quiet log.
    """

    def _should_roll(self, head: Head) -> bool:
        return (
            self.active.first_timestamp is not None
            and self.active.size + head.size > self.config.segment_bytes
        )


@mutant("LOG-S5")
class YoungAgain(Segment):
    """The broker resets the active segment's age at each restart, so frequent restarts prevent it from being
    rolled.
    """

    def rewind(self, disk: Disk, position: int) -> None:
        super().rewind(disk, position)
        self.first_timestamp = None


@mutant("LOG-S5")
class OldAgain(Segment):
    """Recovery computes a segment's newest timestamp only from the batches after its last index entry, so retention
    can delete recent records.
    """

    def rewind(self, disk: Disk, position: int) -> None:
        super().rewind(disk, position)
        self.max_timestamp = NO_TIMESTAMP


@mutant("LOG-S6", replaces="cleaner:is_kept")
def empty_keys_are_none(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """The cleaner treats an empty key as no key, so it never removes that key's old values."""
    return not record.key or _is_kept(record, newest, horizon)


@mutant("LOG-S6", replaces="cleaner:is_kept")
def empty_values_go(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """The cleaner treats an empty value as a tombstone, because it tests ``if value`` instead of ``if value is not
    None``.
    """
    if record.key is None:
        return True
    is_newest = newest.get(record.key) == record.offset
    return is_newest and (bool(record.value) or record.timestamp >= horizon)


@mutant("LOG-S5", kind="cost")
class OneBatchMore(CommitLog):
    """The log rolls a segment only after it has exceeded segment_bytes, so segments are too large and retention
    keeps too much.
    """

    def _should_roll(self, head: Head) -> bool:
        first = self.active.first_timestamp
        is_old = first is not None and head.max_timestamp - first > self.config.segment_age
        return self.active.size > self.config.segment_bytes or is_old


@mutant("LOG-S6", replaces="cleaner:is_kept")
def only_with_a_key(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """The cleaner removes records that have no key."""
    return record.key is not None and _is_kept(record, newest, horizon)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def cleans_in_place(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner rewrites a segment in place, so a crash during the rewrite loses records that should have been
    kept.
    """
    kept, changed = [], False
    for at, head in segment.heads(disk, 0, segment.size):
        found = _unseal(disk.read(segment.path, at, head.size))
        records = tuple(r for r in found.records if _is_kept(r, newest, horizon))
        changed = changed or len(records) < len(found.records)
        if records:
            kept.append(_seal(structs.replace(found, records=records)))
    if changed:
        end, latest = segment.next, segment.max_timestamp
        disk.truncate(segment.path, 0)
        disk.append(segment.path, b"".join(kept))
        disk.delete(segment.index_path)
        disk.sync(segment.path)
        segment.index = []
        segment.rebuild(disk, sum(map(len, kept)), interval)
        segment.next, segment.max_timestamp = end, latest


@mutant("LOG-S6", replaces="cleaner:rewrite")
def renames_unsynced(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner renames the compacted file over the old segment before syncing it."""
    bare = NoSync(disk, lambda path: path.endswith(".cleaned"))
    _rewrite(bare, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def closes_the_gaps(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner renumbers records to close the gaps, so a consumer's committed offset refers to a different
    record.
    """

    def packed(found: Batch) -> bytes:
        moved = tuple(
            structs.replace(record, offset=found.base_offset + n)
            for n, record in enumerate(found.records)
        )
        return _seal(structs.replace(found, records=moved))

    cleaner.seal = packed  # type: ignore[assignment, attr-defined]
    try:
        _rewrite(disk, segment, newest, horizon, interval)
    finally:
        cleaner.seal = _seal  # type: ignore[attr-defined]


class _Untidy(NoSync):
    """A disk that deletes no file of the cleaner's."""

    def delete(self, path: str) -> None:
        if not path.endswith(".cleaned"):
            self._disk.delete(path)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def writes_behind_what_is_left(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner appends to a temporary file left over from a crash, instead of starting with an empty file."""
    untidy = _Untidy(disk, lambda path: False)
    _rewrite(untidy, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:clean", kind="liveness", source="KAFKA-3894")
def never_cleans(disk: Disk, segments: Sequence[Segment], horizon: int, interval: int) -> None:
    """The cleaner never runs, so the log keeps growing (KAFKA-3894 had this effect)."""


@mutant("LOG-C1", replaces="cleaner:rewrite")
def rewrites_what_is_clean(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner rewrites every segment on every pass, even if there is nothing to remove."""
    _rewrite(disk, segment, newest, horizon, interval)
    fresh = f"{segment.path}.again"
    disk.append(fresh, disk.read(segment.path))
    disk.sync(fresh)
    disk.replace(fresh, segment.path)
    disk.sync(f"{segment.folder}/")


@mutant("LOG-S5", replaces="cleaner:rewrite")
def counts_what_is_cleaned(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner does not update a compacted segment's size, so retention deletes from a log that is within its
    limit.
    """
    size = segment.size
    _rewrite(disk, segment, newest, horizon, interval)
    segment.size = size


@mutant("LOG-S3", fails_with="NoSuchFile")
class OldThoughEmpty(Segment):
    """A segment truncated to zero length keeps its age and is rolled. Two segments then share one file, which
    retention deletes, so the log crashes on the missing file.
    """

    def truncate_to(self, disk: Disk, end: int, interval: int) -> None:
        first = self.first_timestamp
        super().truncate_to(disk, end, interval)
        self.first_timestamp = first


@mutant("LOG-S6", replaces="cleaner:rewrite")
def new_index_unsynced(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner syncs a compacted segment but not its index. After a crash, a torn index entry makes reads skip
    records.
    """
    _rewrite(cast(Disk, NoSync(disk, lambda p: ".index" in p)), segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def old_index_stays(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """The cleaner renames the new segment before deleting the old index. After a crash, the stale index makes reads
    skip records.
    """
    bare = NoSync(disk, lambda path: False)
    vars(bare)["delete"] = lambda path: path == segment.index_path or disk.delete(path)  # type: ignore[func-returns-value]
    _rewrite(cast(Disk, bare), segment, newest, horizon, interval)


@mutant("LOG-S6")
class DefaultDeleteRetention(CommitLog):
    """Compaction keeps tombstones for the default of 1 s instead of the configured delete_retention."""

    def tend(self, disk: Disk, now: int) -> None:
        self.config = structs.replace(self.config, delete_retention=1 * SECOND)
        super().tend(disk, now)


@mutant("LOG-S5")
class AgesInWholeSeconds(CommitLog):
    """Retention rounds the time down to whole seconds, so it deletes an expired segment up to 1 s late."""

    def apply_retention(self, disk: Disk, now: int) -> None:
        super().apply_retention(disk, now - now % SECOND)
