"""Bugs of part 2A: retention and cleaning."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import cast

from msgspec import structs

from distlab.core import Disk
from distlab.grade.mutants import Mutants
from grading.lab2_log.storage.mutants.recovering import NoSync
from labs.lab2_log import batch, cleaner
from labs.lab2_log.batches import Batch, Corrupt, Head, Record
from labs.lab2_log.commitlog import CommitLog
from labs.lab2_log.segment import NEVER, Segment

mutant = Mutants("A")

_rewrite = cleaner.rewrite
_is_kept = cleaner.is_kept
_seal = batch.seal
_unseal = batch.unseal


@mutant("LOG-S5")
class AgeOfTheFirst(CommitLog):
    """A segment's age is that of its first record: the young ones go with it."""

    def _is_outdated(self, oldest: Segment, now: int) -> bool:
        if self.config.retention_time is None or oldest.first_timestamp is None:
            return super()._is_outdated(oldest, now)
        return oldest.first_timestamp < now - self.config.retention_time


@mutant("LOG-S5", code="2A-m7")
class AgeOfTheFile(CommitLog):
    """A segment is as old as its file. A replica that is made anew has new files of old records, and keeps them all."""

    def _is_outdated(self, oldest: Segment, now: int) -> bool:
        if self.config.retention_time is None:
            return super()._is_outdated(oldest, now)
        written = self.__dict__.setdefault("written", {})
        return written.setdefault(oldest.base, now) < now - self.config.retention_time


@mutant("LOG-S5")
class ForBothReasons(CommitLog):
    """A segment goes when it is old and one too many: one of the two is enough."""

    def _is_outdated(self, oldest: Segment, now: int) -> bool:
        config = self.config
        if config.retention_bytes is None or config.retention_time is None:
            return super()._is_outdated(oldest, now)
        rest = sum(segment.size for segment in self.segments[1:])
        is_old = oldest.max_timestamp < now - config.retention_time
        return is_old and rest >= config.retention_bytes


@mutant("LOG-S5")
class CleansOrDeletes(CommitLog):
    """A log that is cleaned keeps everything else for ever, whatever its retention says."""

    def retain(self, disk: Disk, now: int) -> None:
        if not self.config.compact:
            super().retain(disk, now)


@mutant("LOG-S5")
class RollsWhatIsEmpty(CommitLog):
    """Begins another segment for a batch that is too large for one, though the last is empty: both have one file, and
    the first takes it with it when it goes."""

    def _is_full(self, head: Head) -> bool:
        return self.active.size + head.size > self.config.segment_bytes or super()._is_full(head)


@mutant("LOG-S3")
class RecoveryPointStays(CommitLog):
    """Cuts the log and leaves the recovery point where it was: what is appended next is taken for safe, and is not."""

    def truncate(self, disk: Disk, end: int) -> None:
        while len(self.segments) > 1 and self.active.base >= end:
            self._drop(disk, self.segments.pop())
        self.active.cut(disk, end, self.config.index_interval)
        disk.sync(f"{self.folder}/")


@mutant("LOG-S3")
class CutsTooMuch(Segment):
    """Cuts the batch before the end, too."""

    def cut(self, disk: Disk, end: int, interval: int) -> None:
        super().cut(disk, max(self.base, end - 1), interval)


@mutant("LOG-S5")
class TakesTheActive(CommitLog):
    """Retention takes all segments that are old, the one that is being written too."""

    def retain(self, disk: Disk, now: int) -> None:
        super().retain(disk, now)
        time = self.config.retention_time
        if time is not None and self.active.size and self.active.max_timestamp < now - time:
            self.restart_at(disk, self.end)


@mutant("LOG-S5")
class TakesFromTheMiddle(CommitLog):
    """Deletes each segment that is old, also behind one that is young: the log has a hole."""

    def retain(self, disk: Disk, now: int) -> None:
        time = self.config.retention_time
        super().retain(disk, now)
        for segment in self.segments[:-1]:
            if time is not None and segment.max_timestamp < now - time:
                self.segments.remove(segment)
                self._drop(disk, segment)


@mutant("LOG-S5")
class OneTooMany(CommitLog):
    """Counts the segment that may go among those that are kept: less is left than was asked for."""

    def _is_outdated(self, oldest: Segment, now: int) -> bool:
        size = self.config.retention_bytes
        if size is None:
            return super()._is_outdated(oldest, now)
        return sum(segment.size for segment in self.segments) >= size


@mutant("LOG-S5")
class ComesBack(CommitLog):
    """Deletes old segments and does not sync the folder: after a crash they are there again."""

    def retain(self, disk: Disk, now: int) -> None:
        super().retain(NoSync(disk, lambda path: True), now)


@mutant("LOG-S5", kind="liveness")
class NothingGoes(CommitLog):
    """The disk fills up: retention never finds a segment that is old enough."""

    def _is_outdated(self, oldest: Segment, now: int) -> bool:
        return False


@mutant("LOG-S6", replaces="cleaner:is_kept", code="2A-m11")
def forgets_at_once(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """A tombstone goes with the values that it ends: a consumer that is a little behind never hears of it."""
    return _is_kept(record, newest, horizon) and not (
        record.key is not None and record.value is None
    )


@mutant("LOG-S6", replaces="cleaner:clean")
def cleans_backwards(disk: Disk, segments: Sequence[Segment], horizon: int, interval: int) -> None:
    """Begins with the newest segment. The power fails when a tombstone is gone and its value is not: that is back."""
    with suppress(Corrupt):
        newest = cleaner.newest_offsets(disk, segments)
        for segment in reversed(segments):
            _rewrite(disk, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:newest_offsets")
def keeps_the_oldest(disk: Disk, segments: Sequence[Segment]) -> dict[bytes, int]:
    """The map is filled from the wrong end."""
    newest: dict[bytes, int] = {}
    for part in segments:
        for at, head in part.heads(disk, 0, part.size):
            for record in _unseal(disk.read(part.path, at, head.size)).records:
                if record.key is not None:
                    newest.setdefault(record.key, record.offset)
    return newest


@mutant("LOG-S6")
class LooksIntoTheActive(CommitLog):
    """The cleaner's map looks into the active segment too: a crash takes the newer value, and the older one is gone."""

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            newest = cleaner.newest_offsets(disk, self.segments)
            for segment in self.segments[:-1]:
                _rewrite(disk, segment, newest, now - self.config.delete_retention, 200)
            self.retain(disk, now)
        else:
            super().tend(disk, now)


@mutant("LOG-S6")
class LooksAndSyncs(CommitLog):
    """The map looks into the active segment, which is synced a moment later. The power fails in that moment."""

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            horizon = now - self.config.delete_retention
            newest = cleaner.newest_offsets(disk, self.segments)
            for segment in self.segments[:-1]:
                _rewrite(disk, segment, newest, horizon, self.config.index_interval)
        self.retain(disk, now)
        self.checkpoint(disk)


@mutant("LOG-S3")
class CleansTheActive(CommitLog):
    """The cleaner takes the active segment too. Its last record goes, a tombstone; after a restart nothing says that
    its offset was ever used."""

    def tend(self, disk: Disk, now: int) -> None:
        if self.config.compact:
            horizon = now - self.config.delete_retention
            cleaner.clean(disk, self.segments, horizon, self.config.index_interval)
        self.retain(disk, now)
        self.checkpoint(disk)


@mutant("LOG-S5", kind="liveness")
class NeverOldEnough(CommitLog):
    """A segment is rolled when it is full, however long that takes: where little is written, nothing ever goes."""

    def _is_full(self, head: Head) -> bool:
        return (
            self.active.first_timestamp is not None
            and self.active.size + head.size > self.config.segment_bytes
        )


@mutant("LOG-S5")
class YoungAgain(Segment):
    """Takes the first batch after a restart for the first of its segment: who restarts often ends none."""

    def rewind(self, disk: Disk, position: int) -> None:
        super().rewind(disk, position)
        self.first_timestamp = None


@mutant("LOG-S5")
class OldAgain(Segment):
    """Learns at a start how young a segment is from what follows its last index entry: younger records go with it."""

    def rewind(self, disk: Disk, position: int) -> None:
        super().rewind(disk, position)
        self.max_timestamp = NEVER


@mutant("LOG-S6", replaces="cleaner:is_kept")
def empty_keys_are_none(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """Takes an empty key for none: none of its values is ever old."""
    return not record.key or _is_kept(record, newest, horizon)


@mutant("LOG-S6", replaces="cleaner:is_kept")
def empty_values_go(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """Takes an empty value for none: ``if value`` is not ``if value is not None``."""
    if record.key is None:
        return True
    is_newest = newest.get(record.key) == record.offset
    return is_newest and (bool(record.value) or record.timestamp >= horizon)


@mutant("LOG-S5", kind="cost")
class OneBatchMore(CommitLog):
    """A segment is rolled when it is too large already: each is larger than it may be, and more is kept."""

    def _is_full(self, head: Head) -> bool:
        first = self.active.first_timestamp
        is_old = first is not None and head.max_timestamp - first > self.config.segment_age
        return self.active.size > self.config.segment_bytes or is_old


@mutant("LOG-S6", replaces="cleaner:is_kept")
def only_with_a_key(record: Record, newest: dict[bytes, int], horizon: int) -> bool:
    """What has no key is nobody's newest value, and goes."""
    return record.key is not None and _is_kept(record, newest, horizon)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def cleans_in_place(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """Empties the segment and writes it anew under the same name: a crash in between takes what was kept, too."""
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
    """The cleaned file takes the old one's name before its bytes are on disk."""
    bare = NoSync(disk, lambda path: path.endswith(".cleaned"))
    _rewrite(bare, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def closes_the_gaps(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """Cleaning moves records up into the gaps: an offset that a consumer has committed names another record now."""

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
    """Writes the cleaned segment behind the remains of one that the power cut short."""
    untidy = _Untidy(disk, lambda path: False)
    _rewrite(untidy, segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:clean", kind="liveness", source="KAFKA-3894")
def never_cleans(disk: Disk, segments: Sequence[Segment], horizon: int, interval: int) -> None:
    """The cleaner has died, and nobody looks whether it runs: the log grows (KAFKA-3894 is one way to get there)."""


@mutant("LOG-C1", replaces="cleaner:rewrite")
def rewrites_what_is_clean(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """Writes each segment anew whenever it looks, also where nothing is to be cleaned."""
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
    """A cleaned segment keeps its old size in the books: retention deletes from a log that is small enough."""
    size = segment.size
    _rewrite(disk, segment, newest, horizon, interval)
    segment.size = size


@mutant("LOG-S3")
class OldThoughEmpty(Segment):
    """Cut to nothing, it keeps its age, and is rolled: two segments have one file, and retention deletes it."""

    def cut(self, disk: Disk, end: int, interval: int) -> None:
        first = self.first_timestamp
        super().cut(disk, end, interval)
        self.first_timestamp = first


@mutant("LOG-S6", replaces="cleaner:rewrite")
def new_index_unsynced(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """Syncs a cleaned segment, and not its index: a torn entry points into a batch, and reads pass over records."""
    _rewrite(cast(Disk, NoSync(disk, lambda p: ".index" in p)), segment, newest, horizon, interval)


@mutant("LOG-S6", replaces="cleaner:rewrite")
def old_index_stays(
    disk: Disk, segment: Segment, newest: dict[bytes, int], horizon: int, interval: int
) -> None:
    """Renames the new segment while the old index is there. A crash keeps both, and reads pass over records."""
    bare = NoSync(disk, lambda path: False)
    vars(bare)["delete"] = lambda path: path == segment.index_path or disk.delete(path)  # type: ignore[func-returns-value]
    _rewrite(cast(Disk, bare), segment, newest, horizon, interval)
