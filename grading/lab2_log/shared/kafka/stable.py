"""Computes a partition's last stable offset by feeding its committed batches to the transaction index of part 4F1."""

from __future__ import annotations

import asyncio
import struct

from msgspec.structs import asdict

from grading.lab2_log.shared.client import batches_in
from grading.lab2_log.shared.kafka.backend import Answer, Backend, Refused
from grading.lab2_log.shared.topic_configs import LARGEST_BATCH
from labs.lab2_log.batch import seal, unseal
from labs.lab2_log.batches import CONTROL, HEADER, TRANSACTIONAL, Batch, Record, head_at
from labs.lab2_log.brokers import NOT_LEADER, Fetch, Fetched
from labs.lab4_transactions import logtx as tx
from labs.lab4_transactions.txn_index import TransactionIndex

_KEY = struct.Struct(">hh")
"""The key of a control record: a version (always 0) and a type (1 for a commit, 0 for an abort)."""


def control_batch(producer_id: int, is_commit: bool, now_ms: int) -> bytes:
    """Return a transaction marker in the format that Kafka's consumers expect. It has no sequence number for brokers
    to check.
    """
    marker = Batch(
        attributes=TRANSACTIONAL | CONTROL,
        last_delta=0,
        base_timestamp=now_ms,
        max_timestamp=now_ms,
        producer_id=producer_id,
        producer_epoch=0,
        records=(Record(0, now_ms, _KEY.pack(0, is_commit), bytes(6)),),
    )
    return seal(marker)


class PartitionIndex:
    def __init__(self, backend: Backend, partition: str) -> None:
        self._backend, self._partition = backend, partition
        self._reading = asyncio.Lock()
        self._reset(0)

    def _reset(self, start: int) -> None:
        self._topic_id = self._backend.topic(self._partition).id
        self._index = TransactionIndex()
        self._start = self._end = start
        """The offsets from which and up to which the log has been added to the index."""
        self._counts: dict[int, tuple[int, int]] = {}
        """Maps a producer ID to (its markers so far, its batches since the last marker), which part 4F uses as epoch
        and sequence.
        """

    async def decided(self, fetched: Fetched) -> tuple[int, list[Answer]]:
        """Return the last stable offset, and the aborted transactions among the fetched batches. May raise
        ``Refused``.
        """
        async with self._reading:
            # Retention may have deleted markers that the index has not seen, and a new leader's log may begin
            # earlier. Starting again once half of the indexed log is gone also bounds the index's size.
            is_current = self._start <= fetched.log_start <= (self._start + self._end) // 2
            if not is_current or self._topic_id != self._backend.topic(self._partition).id:
                self._reset(fetched.log_start)
            if (first := head_at(fetched.records)) is not None and first.base_offset <= self._end:
                self._learn(fetched.records)
            while (before := self._end) < fetched.high_watermark:
                question = Fetch(self._backend.next_id(), self._partition, before, LARGEST_BATCH)
                leader = self._backend.leader(self._partition)
                more = await self._backend.answer(leader, question)
                if more is not None and more.leader_epoch == fetched.leader_epoch:
                    self._learn(more.records)
                # The leader or its log has changed. Its error would be false for the consumer's own offset.
                if self._end == before:
                    raise Refused(NOT_LEADER)
        heads = [head for head, _ in batches_in(fetched.records)]
        aborted = self._index.aborted(heads[0].base_offset, heads[-1].next_offset) if heads else ()
        stable = self._index.last_stable_offset(fetched.high_watermark)
        return max(stable, min(fetched.log_start, fetched.high_watermark)), [*map(asdict, aborted)]

    def open_producers(self) -> list[int]:
        """Return the IDs of the producers that have a batch after their last marker."""
        return [producer for producer, (_, batches) in self._counts.items() if batches]

    def _learn(self, records: bytes) -> None:
        for head, batch in batches_in(records):
            if head.base_offset >= self._end:  # Compaction leaves gaps.
                self._apply(batch)
                self._end = head.next_offset

    def _apply(self, batch: bytes) -> None:
        offset, *_, attributes, _, _, _, producer, _, _, count = HEADER.unpack_from(batch)
        epoch, sequence = self._counts.get(producer, (0, 0))
        if attributes & CONTROL:
            control = tx.COMMIT if unseal(batch).records[0].key == _KEY.pack(0, 1) else tx.ABORT
            self._index.apply(
                tx.Batch(offset, (), tx.Identity(producer, epoch + 1), control=control)
            )
            self._counts[producer] = epoch + 1, 0
        elif attributes & TRANSACTIONAL:
            self._index.apply(
                tx.Batch(offset, ("",) * count, tx.Identity(producer, epoch), sequence)
            )
            self._counts[producer] = epoch, sequence + 1
