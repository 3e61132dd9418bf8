"""Bugs of part 2A: checksums, recovery, and what is on disk when it is promised."""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from typing import cast

from distlab.core import Address, Disk
from distlab.grade.mutants import Mutants
from labs.lab2_log import batch, cleaner, commitlog, segment
from labs.lab2_log.batches import (
    CHECKED_FROM,
    HEADER,
    Batch,
    Corrupt,
    Head,
    head_at,
    unpack_records,
)
from labs.lab2_log.brokers import ALL, CORRUPT_MESSAGE, NONE, LogConfig, Produce, Produced
from labs.lab2_log.checksum import crc32c
from labs.lab2_log.commitlog import CommitLog
from labs.lab2_log.segment import Segment
from labs.lab2_log.storage import Storage

mutant = Mutants("A")

_open_log = commitlog.open_log
_recover = segment.recover
_load = segment.load
_entries = segment._entries
_clean = cleaner.clean
_checked_head = batch.checked_head
_seal = batch.seal


def with_other_crc(blob: bytes, crc: int) -> bytes:
    return blob[: CHECKED_FROM - 4] + crc.to_bytes(4, "big") + blob[CHECKED_FROM:]


@mutant("LOG-S8", replaces="batch:seal", code="2A-m3")
def seals_with_zlib(sealed: Batch) -> bytes:
    """Seals with zlib.crc32: a good checksum, with another polynomial than everybody else's."""
    blob = _seal(sealed)
    return with_other_crc(blob, zlib.crc32(blob[CHECKED_FROM:]))


@mutant("LOG-S8", replaces="batch:seal")
def crc_covers_the_epoch(sealed: Batch) -> bytes:
    """The CRC covers the epoch as well; a leader that stamps its own breaks it."""
    blob = _seal(sealed)
    return with_other_crc(blob, crc32c(blob[12:17] + blob[CHECKED_FROM:]))


@mutant("LOG-S8", code="2A-m2")
class Launders(CommitLog):
    """The broker computes the CRC anew when a batch arrives: what was damaged on the way is sound from now on."""

    def append(self, disk: Disk, blob: bytes, epoch: int) -> int:
        if head_at(blob) is None:
            raise Corrupt("no batch")
        return super().append(disk, with_other_crc(blob, crc32c(blob[CHECKED_FROM:])), epoch)


def launders_when_cleaning(blob: bytes) -> Batch:
    """Takes batches apart without a look at their CRC; the cleaner seals what it found."""
    head = head_at(blob)
    if head is None:
        raise Corrupt("no batch")
    base, _, epoch, _, _, attributes, last, first, latest, pid, pepoch, sequence, count = (
        HEADER.unpack_from(blob)
    )
    try:
        records = unpack_records(blob[HEADER.size : head.size], count, base, first)
    except Corrupt:
        records = ()
    return Batch(
        base_offset=base,
        epoch=epoch,
        attributes=attributes,
        last_delta=last,
        base_timestamp=first,
        max_timestamp=latest,
        producer_id=pid,
        producer_epoch=pepoch,
        base_sequence=sequence,
        records=records,
    )


@mutant("LOG-S8", replaces="cleaner:clean")
def cleans_unchecked(disk: Disk, segments: Sequence[Segment], horizon: int, interval: int) -> None:
    """The cleaner takes batches apart without a look at their CRC, and seals what it found: damage made sound."""
    checked, cleaner.unseal = cleaner.unseal, launders_when_cleaning  # type: ignore[attr-defined]
    try:
        _clean(disk, segments, horizon, interval)
    finally:
        cleaner.unseal = checked  # type: ignore[attr-defined]


# -- recovery ---------------------------------------------------------------------------------------------------------


@mutant("LOG-S3", replaces="segment:recover", code="2A-m1")
def length_is_enough(disk: Disk, folder: str, base: int, safe: int, interval: int) -> Segment:
    """A torn tail of the right length is accepted: recovery looks at lengths, and not at the CRC."""

    def whole(data: bytes, at: int = 0) -> Head:
        head = head_at(data, at)
        if head is None:
            raise Corrupt("short")
        return head

    segment.checked_head = whole  # type: ignore[attr-defined]
    try:
        return _recover(disk, folder, base, safe, interval)
    finally:
        segment.checked_head = _checked_head  # type: ignore[attr-defined]


class NoSync:
    """A disk that does not sync what ``is_skipped`` says."""

    def __init__(self, disk: Disk, is_skipped) -> None:
        self._disk = disk
        self._is_skipped = is_skipped

    def __getattr__(self, name: str):
        return getattr(self._disk, name)

    def sync(self, *paths: str) -> None:
        left = [path for path in paths if not self._is_skipped(path)]
        if left:
            self._disk.sync(*left)


@mutant("LOG-S3", replaces="commitlog:open_log")
def cut_not_synced(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """What recovery cuts off is not synced: after the next crash it is there again, behind newer batches."""
    unsynced = NoSync(disk, lambda path: True)
    return _open_log(unsynced, folder, config)


@mutant("LOG-S3", code="2A-m10")
class FileWithoutName(CommitLog):
    """Syncs the new segment, and not the folder that has its name: a crash takes the whole file (T. Pillai et al.,
    OSDI 2014)."""

    def flush(self, disk: Disk) -> None:
        super().flush(NoSync(disk, lambda path: path.endswith("/")))

    def _write_recovery_point(self, disk: Disk) -> None:
        super()._write_recovery_point(NoSync(disk, lambda path: path.endswith("/")))


@mutant("LOG-S3")
class RollsUnsynced(CommitLog):
    """A full segment is left behind unsynced; from then on only the new one is ever synced."""

    def _roll(self, disk: Disk) -> None:
        self.segments.append(Segment(self.folder, self.end, self.end))


@mutant("LOG-S3")
class VouchesWhenItCuts(CommitLog):
    """Writes the recovery point down when it cuts, though that raises it: the index before it was never synced."""

    def _vouch_for_less(self, disk: Disk, end: int) -> None:
        if end < self.recovery_point:
            self.recovery_point = end
            self._write_recovery_point(disk)


@mutant("LOG-S3")
class VouchesForAGap(CommitLog):
    """Cuts in a gap that cleaning has left, and vouches for what comes there next: a torn batch is taken for rot."""

    def _vouch_for_less(self, disk: Disk, end: int) -> None:
        if end < self.end:
            super()._vouch_for_less(disk, end)


@mutant("LOG-S3")
class PointsAhead(CommitLog):
    """The recovery point is written down without a sync of what it vouches for."""

    def checkpoint(self, disk: Disk) -> None:
        self.recovery_point = self.end
        self._write_recovery_point(disk)


@mutant("LOG-S3")
class PointFirst(CommitLog):
    """The recovery point is on disk before what it vouches for. The power fails in between: a torn tail is taken for
    rot, and the broker refuses to start."""

    def checkpoint(self, disk: Disk) -> None:
        self.recovery_point = self.end
        self._write_recovery_point(disk)
        super().checkpoint(disk)


@mutant("LOG-S3", replaces="commitlog:open_log")
def cut_in_memory(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """All is synced at a start but the segments: the tail that was cut off is on disk again after the next crash, and
    what was appended over it is not."""
    unsynced = NoSync(disk, lambda path: path.endswith(".log"))
    return _open_log(unsynced, folder, config)


@mutant("LOG-S3", replaces="segment:recover")
def cuts_rot(disk: Disk, folder: str, base: int, safe: int, interval: int) -> Segment:
    """A bad batch is cut off with all that follows it, also where it lies before the recovery point: it is rot there,
    and what follows it was promised, and stands."""
    return _recover(disk, folder, base, 0, interval)


@mutant("LOG-S3", replaces="commitlog:open_log")
def one_bit_takes_all(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """Checks the whole log at each start, and throws away what follows a bad batch, wherever it is: one bit of rot
    in an
    old segment takes everything that was ever written since."""
    disk.delete(f"{folder}/recovery-point")
    return _open_log(disk, folder, config)


@mutant("LOG-C1", replaces="commitlog:open_log")
def checks_everything(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """Reads the whole log at each start, although nearly all of it is known to be on disk."""
    log = _open_log(disk, folder, config)
    for _ in log.batches(disk):
        pass
    return log


@mutant("LOG-S3", replaces="segment:recover", kind="liveness")
def starts_never_again(disk: Disk, folder: str, base: int, safe: int, interval: int) -> Segment:
    """A torn tail is an error: the broker refuses to start, until somebody repairs the file by hand."""
    before = disk.size(f"{folder}/{base:020}.log")
    found = _recover(disk, folder, base, safe, interval)
    if found.size < before:
        raise Corrupt("torn")
    return found


@mutant(
    "LOG-S3",
    code="2A-m13",
    source="A. Rebello et al., USENIX ATC 2020; PostgreSQL's fsyncgate, 2018",
)
class SyncsAgain(Storage):
    """A sync that failed is tried again, and the second one succeeds: the kernel has marked the pages clean
    (fsyncgate)."""

    def on_sync_failed(self, path: str, error: str) -> None:
        self.partition.flush(self.disk)


@mutant("LOG-S3")
class AnswersFirst(Storage):
    """Answers, and then syncs."""

    def on_produce(self, request: Produce, sender: Address) -> None:
        try:
            base, error = self.partition.append(self.disk, request.records, 0), NONE
        except Corrupt:
            base, error = -1, CORRUPT_MESSAGE
        if request.acks:
            self.send(sender, Produced(request.id, request.partition, error, base))
        if request.acks == ALL:
            self.partition.flush(self.disk)


@mutant("LOG-S1")
class DamageTakesAnOffset(CommitLog):
    """A damaged batch takes an offset all the same, and leaves a hole."""

    def append(self, disk: Disk, blob: bytes, epoch: int) -> int:
        try:
            return super().append(disk, blob, epoch)
        except Corrupt:
            self.active.next += 1
            raise


@mutant("LOG-S1")
class OneOffsetPerBatch(Segment):
    """The next offset is one more than that of the batch, however many records it has."""

    def note(self, disk: Disk, head: Head, interval: int) -> None:
        super().note(disk, head, interval)
        self.next = head.base_offset + 1


@mutant("LOG-S2")
class TakesEveryCopy(CommitLog):
    """A follower appends whatever copy comes: what comes twice is there twice."""

    def append_copy(self, disk: Disk, blob: bytes) -> None:
        _checked_head(blob)
        self._store(disk, blob)


@mutant("LOG-S8")
class TrustsItsLeader(CommitLog):
    """Checks what producers send, and not what it copies: damage on the way to a follower is stored."""

    def append_copy(self, disk: Disk, blob: bytes) -> None:
        head = head_at(blob)
        if head is None or head.base_offset < self.end:
            raise Corrupt("this is not the next batch")
        self._store(disk, blob)


@mutant("LOG-S3")
class ForgetsToFlush(CommitLog):
    """Calls safe what it has in memory: the power fails, and what was acknowledged is gone."""

    def flush(self, disk: Disk) -> None:
        self.recovery_point = self.end


@mutant("LOG-S3", replaces="segment:load")
def ends_with_its_file(
    disk: Disk, folder: str, base: int, next_offset: int, interval: int
) -> Segment:
    """Takes a gap that cleaning has left at a segment's end for a torn tail, and drops the segment behind it."""
    found = _load(disk, folder, base, next_offset, interval)
    found.rebuild(disk, found.size, interval)
    return found


@mutant("LOG-S3")
class BeginsAnewAndVouches(CommitLog):
    """Keeps its recovery point when it begins anew at a lower offset: a torn batch is taken for rot."""

    def restart_at(self, disk: Disk, offset: int) -> None:
        point = self.recovery_point
        super().restart_at(disk, offset)
        self.recovery_point = point
        self._write_recovery_point(disk)


@mutant("LOG-S3", replaces="segment:recover")
def trusts_the_entry_at_the_point(
    disk: Disk, folder: str, base: int, safe: int, interval: int
) -> Segment:
    """Begins at the index entry of the first batch behind the recovery point. It was never synced, and may be torn."""
    found = Segment(folder, base, base)
    for offset, position, _ in _entries(disk, found, disk.size(found.path)):
        if offset == safe and head_at(disk.read(found.path, position)) is None:
            disk.truncate(found.path, position)  # takes what stands there for a torn tail
            return _recover(disk, folder, base, 0, interval)
    return _recover(disk, folder, base, safe, interval)


@mutant("LOG-C1", replaces="segment:recover")
def checks_the_active_segment(
    disk: Disk, folder: str, base: int, safe: int, interval: int
) -> Segment:
    """Checks the last segment from its first byte on, wherever the recovery point is."""
    disk.delete(Segment(folder, base, base).index_path)
    return _recover(disk, folder, base, safe, interval)


@mutant("LOG-S5", replaces="commitlog:open_log")
def trusts_the_names_it_finds(disk: Disk, folder: str, config: LogConfig) -> CommitLog:
    """Does not sync the folder at a start: segments that the last process deleted come back with the next crash."""
    return _open_log(cast(Disk, NoSync(disk, lambda path: path.endswith("/"))), folder, config)


@mutant("LOG-S3")
class TruncatesBeforeRecoveryPoint(CommitLog):
    """Lowers the recovery point only after it has truncated the data. A crash in between leaves a hole before
    the recovery point."""

    def truncate(self, disk: Disk, end: int) -> None:
        if end < self.end:
            while len(self.segments) > 1 and self.active.base >= end:
                self._drop(disk, self.segments.pop())
            self.active.cut(disk, end, self.config.index_interval)
            disk.sync(f"{self.folder}/")
            self._vouch_for_less(disk, self.end)
