"""The oracle of part 2A: a model of one broker's log, against which the broker's replies are checked.

The oracle observes only the broker's requests, replies and crashes. It assigns consecutive offsets to the batches
that arrive. After a crash, the log may be any prefix that includes all durable batches, and the broker's next
reply reveals which one. When a reply contradicts the model, the oracle raises :class:`Wrong` with the violated
promise's code.
"""

from __future__ import annotations

from distlab.grade.unit_tests import Wrong
from grading.lab2_log.storage.facts.records import FRAME as FRAME
from grading.lab2_log.storage.facts.records import Kept, Question
from grading.lab2_log.storage.fakes import codec
from labs.lab2_log.batches import Record
from labs.lab2_log.brokers import (
    ALL,
    CORRUPT_MESSAGE,
    NONE,
    OFFSET_OUT_OF_RANGE,
    STORAGE_ERROR,
    Fetch,
    Fetched,
    ListedOffset,
    ListOffsets,
    LogConfig,
    Produce,
    Produced,
)


class LogOracle:
    """A model of the batches that the broker's log must contain."""

    def __init__(self, config: LogConfig) -> None:
        self.config = config
        self.batches: list[Kept] = []
        self.least_end = 0
        """A lower bound on the log end offset: all earlier records were acknowledged or returned by a read."""
        self.safe = 0
        """The offset below which all records are durable and must survive any crash."""
        self.start = 0
        self.is_ill = False
        """Whether a disk fault (a full disk, or a failed read or sync) has been injected."""
        self.rotten = False
        """Whether a bit has been flipped in a file on disk."""
        self.now = 0
        self._asked: dict[tuple[str, int], Question] = {}
        self._places: dict[tuple[str, int], list[Kept]] = {}
        """Maps (sender, request ID) to the request's batches, one for each time that the request was delivered."""
        self.is_settled = True
        """Whether a reply has revealed the log end offset since the last crash."""
        self.is_blind = False
        """Whether the oracle has lost track of the log and stopped checking replies. This happens after a storage
        error, or when a second crash occurs before a reply has revealed what the first one lost.
        """
        self.crashes = 0
        self.lost = 0
        """The number of batches that crashes are known to have lost."""
        self._lost_bytes = 0
        """The size of those lost since the last reported log start. Retention may have counted them."""
        self.reads = 0

    @property
    def end(self) -> int:
        """Return the log end offset, assuming that no undetected loss has occurred."""
        return self.batches[-1].next if self.batches else 0

    # -- events --------------------------------------------------------------------------------------------------------

    def crash(self) -> None:
        """Record a power failure, which may lose any batch that is not durable."""
        if not self.is_settled and self._places:
            self.is_blind = True
        self.is_settled = False
        self.crashes += 1
        self.least_end = self.safe
        self._asked.clear()
        self._places.clear()

    def kill(self) -> None:
        """Record that the broker's process was killed, which loses no batch that it had acknowledged or returned."""
        certain = self.least_end
        self.crash()
        self.least_end = certain

    def asked(self, sender: str, request: Produce | Fetch | ListOffsets, now: int) -> None:
        """Record that a request reached the broker."""
        self.now = now
        question = Question(request, self.start, self.least_end, len(self.batches))
        # The reply may belong to the first copy of a duplicated request.
        self._asked.setdefault((sender, request.id), question)
        if isinstance(request, Produce) and codec.is_sound(request.records):
            count = len(codec.opened(request.records).records)
            base = self.end
            blob = codec.place(request.records, base, 0)
            batch = Kept(base, base + count, blob, codec.opened(blob).records, self.crashes)
            # After a crash, this offset is a guess, which the broker's reply may correct.
            self.batches.append(batch)
            self._places.setdefault((sender, request.id), []).append(batch)

    def answered(self, to: str, answer: Produced | Fetched | ListedOffset, now: int) -> None:
        """Check a reply from the broker, and raise :class:`Wrong` if it contradicts the model."""
        self.now = now
        question = None if self.is_blind else self._asked.get((to, answer.id))
        if question is None:
            return
        match answer, question.request:
            case Produced(), Produce() as request:
                copies = self._places.get((to, answer.id), [None])
                there = (copy for copy in copies if copy and copy.base == answer.base_offset)
                self._produced(answer, request, next(there, copies[0]))
            case Fetched(), Fetch() as request:
                self._fetched(answer, request, question)
            case ListedOffset(), ListOffsets() as request:
                self._listed(answer, request, question)

    # -- replies -------------------------------------------------------------------------------------------------------

    def _produced(self, answer: Produced, request: Produce, batch: Kept | None) -> None:
        if not codec.is_sound(request.records):
            if answer.error != CORRUPT_MESSAGE:
                raise Wrong(
                    "The broker did not reject a producer's batch as corrupt, although its CRC checksum does not "
                    "match its bytes.",
                    f"the error {CORRUPT_MESSAGE}",
                    f"the error {answer.error}"
                    if answer.error
                    else f"a successful reply with offset {answer.base_offset}",
                    code="LOG-S8",
                )
            return
        if batch is None:
            return
        if answer.error == STORAGE_ERROR and self.is_ill:
            self.is_blind = True
            return
        if answer.error != NONE:
            raise Wrong(
                "The broker rejected a producer's batch, although the batch was intact and the disk had "
                "not failed.",
                "a successful reply with the batch's offset",
                f"the error {answer.error}",
                code="LOG-S8",
            )
        self._settle(batch, answer.base_offset, "was appended")
        self.least_end = max(self.least_end, batch.next)
        if request.acks == ALL:
            self.safe = max(self.safe, batch.next)

    def _settle(self, batch: Kept, base: int, what: str) -> None:
        """Record that the broker stored ``batch`` at offset ``base``. Only a crash can justify an unexpected offset."""
        self.is_settled = True
        if base == batch.base:
            return
        if not self.crashes or batch.base < self.least_end or base > batch.base:
            raise Wrong(
                f"A batch {what} at offset {base}, but the next free offset in the log was {batch.base}.",
                f"offset {batch.base}",
                f"offset {base}",
                code="LOG-S1",
            )
        if base < self.safe:
            raise Wrong(
                "A crash lost records that the broker had acknowledged as durable (acks=all). After the "
                f"crash, a new batch {what} at offset {base}, which belonged to one of those records.",
                f"the new batch at offset {self.safe} or higher",
                f"the new batch at offset {base}",
                code="LOG-S3",
            )
        mine = next(n for n, kept in enumerate(self.batches) if kept.life == self.crashes)
        since = self.batches.index(batch)
        left = base - sum(kept.next - kept.base for kept in self.batches[mine:since])
        before = [kept for kept in self.batches[:mine] if kept.next <= left]
        if left != (before[-1].next if before else 0):
            raise Wrong(
                f"After a crash, a new batch {what} at offset {base}, so recovery must have kept only "
                "part of an earlier batch. Recovery must keep or drop each batch as a whole.",
                code="LOG-S3",
            )
        self._cut(len(before), mine)

    def _cut(self, first: int, last: int) -> None:
        """Remove ``batches[first:last]``, which a crash lost, and lower the offsets of the later batches
        accordingly.
        """
        self.lost += last - first
        self._lost_bytes += sum(len(kept.blob) + FRAME for kept in self.batches[first:last])
        del self.batches[first:last]
        end = self.batches[first - 1].next if first else 0
        for kept in self.batches[first:]:
            count = kept.next - kept.base
            kept.base, kept.next = end, end + count
            kept.blob = codec.place(kept.blob, end, 0)
            kept.records = codec.opened(kept.blob).records
            end = kept.next

    def _fetched(self, answer: Fetched, request: Fetch, question: Question) -> None:
        self.reads += 1
        offset = request.offset
        self._starts_at(answer.log_start, question.start)
        if answer.error == OFFSET_OUT_OF_RANGE:
            if answer.log_start <= offset <= question.least_end:
                raise Wrong(
                    f"The broker rejected a read at offset {offset} as out of range. It must accept a "
                    f"read at any offset from {answer.log_start} to {question.least_end}, including the "
                    "end of the log.",
                    "a successful reply",
                    f"the error {answer.error}",
                    code="LOG-S3" if self.crashes and offset <= self.safe else "LOG-S7",
                )
            return
        if answer.error == CORRUPT_MESSAGE and self.rotten:
            return
        if answer.error != NONE:
            raise Wrong(
                f"The broker replied to a read at offset {offset} with an unexpected error. A read may "
                "fail only with the error OFFSET_OUT_OF_RANGE, when its offset is outside the log.",
                "records, or the error OFFSET_OUT_OF_RANGE",
                f"the error {answer.error}",
                code="LOG-S7",
            )
        if offset < answer.log_start or offset > self.end:
            raise Wrong(
                f"The broker accepted a read at offset {offset}, which is outside the log. The log starts "
                f"at offset {answer.log_start}, and its next free offset is {self.end}.",
                f"the error {OFFSET_OUT_OF_RANGE}",
                "a successful reply",
                code="LOG-S7",
            )
        self._read(answer, request, question)

    def _starts_at(self, start: int, before: int) -> None:
        """Check that retention was allowed to move the log start offset to ``start``. It was ``before`` when the
        request arrived.
        """
        if start < before:
            raise Wrong(
                f"The first offset of the log moved back from {before} to {start}. Records that retention "
                "had deleted have reappeared.",
                code="LOG-S5",
            )
        lost, self._lost_bytes = self._lost_bytes, 0
        if start <= self.start:
            return
        is_spare, is_old = self._may_delete(start, lost)
        if 0 < self.end <= start and not (is_old and self._may_have_rolled()):
            raise Wrong(
                f"Retention deleted the entire log (every record below offset {start}). It must keep the "
                "newest segment, to which the broker is still appending.",
                code="LOG-S5",
            )
        if not is_spare and not is_old:
            raise Wrong(
                f"Retention deleted the records below offset {start} too early. Neither the age limit "
                "(retention_time) nor the size limit (retention_bytes) allowed deleting all of them.",
                f"a log that starts at offset {self.start}",
                f"a log that starts at offset {start}",
                code="LOG-S5",
            )
        self.start = start

    def _may_delete(self, start: int, lost: int) -> tuple[bool, bool]:
        """Return whether the size limit, and whether the age limit, allows deleting the batches below ``start``."""
        gone = (record for kept in self.batches if kept.next <= start for record in kept.records)
        left = sum(len(kept.blob) + FRAME for kept in self.batches if kept.next > start)
        size, time = self.config.retention_bytes, self.config.retention_time
        is_old = time is not None and all(record.timestamp < self.now - time for record in gone)
        return size is not None and lost + left >= size, is_old

    def _may_have_rolled(self) -> bool:
        """Return whether the active segment may be empty, because a broker may roll the log at a restart or after
        ``segment_age``.
        """
        oldest = min(record.timestamp for kept in self.batches for record in kept.records)
        is_aged = oldest < self.now - self.config.segment_age
        return self.batches[-1].life < self.crashes or is_aged

    def _read(self, answer: Fetched, request: Fetch, question: Question) -> None:
        offset, max_bytes = request.offset, request.max_bytes
        blobs = list(codec.split(answer.records))
        if len(blobs) > 1 and len(answer.records) > max_bytes:
            raise Wrong(
                f"A read with a size limit (max_bytes) of {max_bytes} bytes returned {len(blobs)} batches "
                "that together exceed the limit. Only a reply with a single batch may be larger.",
                f"at most {max_bytes} bytes",
                f"{len(answer.records)} bytes",
                code="LOG-S4",
            )
        at = offset
        for blob in blobs:
            if not codec.is_sound(blob):
                if self.rotten:
                    return
                code = "LOG-S3" if self.crashes else "LOG-S8"
                raise Wrong(
                    f"A read at offset {at} returned a corrupt batch: its CRC checksum does not match its "
                    "bytes.",
                    code=code,
                )
            at = self._batch(blob, at, offset)
        if not blobs and not self._may_be_missing(offset, question.least_end):
            if offset < self.safe and self.crashes:
                raise Wrong(
                    f"After a crash, a read at offset {offset} returned no records. Before the crash, the "
                    "broker had acknowledged that offset as durable.",
                    code="LOG-S3",
                )
            raise Wrong(
                f"A read at offset {offset} returned no records, although the log has records from that "
                f"offset on. The log's next free offset is {self.end}.",
                f"the records from offset {offset} on",
                "an empty reply",
                code="LOG-S4",
            )
        self.least_end = max(self.least_end, at)
        if not blobs and self._is_still_so(question):
            self._ends_at(offset)  # An empty reply reveals the log end offset.

    def _is_still_so(self, question: Question) -> bool:
        """Return whether no batch has arrived since the request did, so that the reply describes the current log."""
        return question.batches == len(self.batches)

    def _ends_at(self, end: int) -> None:
        """Record that the log ends at ``end``, and infer which batches from before the last crash were lost."""
        if self.config.compact or self.is_settled:
            return
        lives = [kept.life for kept in self.batches]
        mine = lives.index(self.crashes) if self.crashes in lives else len(lives)
        left = end - sum(kept.next - kept.base for kept in self.batches[mine:])
        before = [kept for kept in self.batches[:mine] if kept.next <= left]
        if left == (before[-1].next if before else 0):
            self.is_settled = True
            self._cut(len(before), mine)

    def _batch(self, blob: bytes, at: int, offset: int) -> int:
        """Check one batch of a fetch reply, which should contain offset ``at``, and return the offset after the
        batch.
        """
        batch = codec.opened(blob)
        if not self.is_settled:
            of_this_life = (k for k in self.batches if k.life == self.crashes)
            mine = next((k for k in of_this_life if k.blob[21:] == blob[21:]), None)
            if mine is not None:
                self._settle(mine, batch.base_offset, "was found")
        kept = next((k for k in self.batches if k.base <= batch.base_offset < k.next), None)
        if kept is None or batch.base_offset != kept.base or batch.next_offset != kept.next:
            raise Wrong(
                f"A read returned a batch that spans offsets {batch.base_offset} to {batch.last_offset}, "
                "but no batch was appended with that first and last offset. A batch must be returned as "
                "it was appended.",
                code="LOG-S3" if self.crashes else "LOG-S2",
            )
        if kept.next <= at:
            raise Wrong(
                f"A read at offset {offset} returned the batch that starts at offset {kept.base}. That "
                + (
                    "batch ends before the requested offset."
                    if kept.next <= offset
                    else "batch is repeated or out of order in the reply."
                ),
                code="LOG-S4",
            )
        if kept.base > at and not self._may_be_missing(at, kept.base):
            raise Wrong(
                f"A read that started at offset {offset} skipped the record at offset {at}, which must "
                "still be in the log.",
                f"a batch that contains offset {at}",
                f"a batch that starts at offset {kept.base}",
                code="LOG-S4" if not self.config.compact else "LOG-S6",
            )
        if blob != kept.blob:
            if not self.config.compact:
                code = "LOG-S3" if self.crashes and kept.next > self.safe else "LOG-S2"
                raise Wrong(
                    f"The bytes of the batch read at offset {kept.base} differ from those of the batch "
                    "that was appended there.",
                    code=code,
                )
            self._compacted(batch.records, kept)
        return kept.next

    def _compacted(self, records: tuple[Record, ...], kept: Kept) -> None:
        if not set(records) <= set(kept.records):
            code = "LOG-S8" if self.rotten else "LOG-S6"
            raise Wrong(
                f"Compaction changed the contents of a record in the batch at offset {kept.base}. "
                "Compaction may remove outdated records, but must leave the others unchanged.",
                code=code,
            )
        if list(records) != sorted(records, key=lambda record: record.offset):
            raise Wrong(
                f"Compaction reordered the records in the batch at offset {kept.base}. The remaining "
                "records must stay in offset order.",
                code="LOG-S6",
            )
        for record in kept.records:
            if record not in records:
                self._must_be_outdated(record)

    def _may_be_missing(self, first: int, last: int) -> bool:
        """Return whether all records from offset ``first`` up to, but not including, ``last`` may be absent from the
        log.
        """
        if not self.config.compact:
            return first >= last
        for kept in self.batches:
            for record in kept.records:
                if first <= record.offset < last:
                    self._must_be_outdated(record)
        return True

    def _must_be_outdated(self, gone: Record) -> None:
        """Raise :class:`Wrong` unless the missing record has a newer record with the same key or is an expired
        tombstone.
        """
        if gone.key is not None:
            for kept in self.batches:
                for record in kept.records:
                    if record.key == gone.key and record.offset > gone.offset:
                        return
            if gone.value is None and gone.timestamp < self.now - self.config.delete_retention:
                return
        key = "no key" if gone.key is None else f"key {gone.key.decode()!r}"
        raise Wrong(
            f"The record at offset {gone.offset} ({key}) is missing from the compacted log, although no "
            "newer record replaces it. Compaction may remove only replaced records and expired deletion "
            "markers (tombstones).",
            f"the record at offset {gone.offset}",
            "no record at that offset",
            code="LOG-S6",
        )

    def _listed(self, answer: ListedOffset, request: ListOffsets, question: Question) -> None:
        if self.config.compact:
            return
        # Consider only records that were certainly in the log. Retention may have deleted them since the request.
        certain = {
            record.offset: kept.next
            for kept in self.batches
            for record in kept.records
            if question.start <= record.offset < question.least_end
            and record.timestamp >= request.timestamp
        }
        first, end = min(certain, default=-1), max(certain.values(), default=0)
        must_stay = 0 < self.end <= end and not self._may_have_rolled()
        if answer.offset == -1 and not must_stay and any(self._may_delete(end, self._lost_bytes)):
            return
        is_gone = answer.offset > first and (
            self.config.retention_bytes is not None or self.config.retention_time is not None
        )
        if first >= 0 and answer.offset != first and not is_gone:
            raise Wrong(
                "The broker replied with the wrong offset to a request (ListOffsets) for the first record "
                f"with a timestamp of {request.timestamp} or later.",
                f"offset {first}",
                f"offset {answer.offset}",
                code="LOG-S4",
            )
