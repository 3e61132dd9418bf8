"""Executes the operations with which a streaming job reads and writes a topic.

A job's processes have no solution of lab 2, so batches are encoded and decoded here. The Kafka gateway hosts these
operations because it has the transaction indexes. They keep no state, and the job retries them.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from distlab.core import Fail, Ok
from distlab.core.errors import headline
from grading.lab2_log.shared import requests
from grading.lab2_log.shared.client import batches_in
from grading.lab2_log.shared.compression import UnreadableBatch, records_of
from grading.lab2_log.shared.kafka.backend import PATIENCE, Backend, Refused
from grading.lab2_log.shared.kafka.records import NoTransactions, Records
from grading.lab2_log.shared.topic_configs import LARGEST_BATCH
from grading.lab2_log.shared.topics import (
    INVALID_TOPIC,
    UNKNOWN_TOPIC,
    Metadata,
    name_of,
    topic_of,
)
from labs.lab2_log.batch import seal
from labs.lab2_log.batches import CONTROL, HEADER, TRANSACTIONAL, Batch, Corrupt, Record
from labs.lab2_log.brokers import (
    ALL,
    CORRUPT_MESSAGE,
    NOT_LEADER,
    OFFSET_OUT_OF_RANGE,
    Fetch,
    Fetched,
)
from labs.lab2_log.producing import InitProducerId

FETCH_BYTES = 256 << 10
LARGEST_VALUE = 4 << 20
"""The maximum size of a value, and the size at which a reply ends. Only decompression can exceed it."""


class _ProduceSettings(Struct, frozen=True):
    acks: int = ALL
    timeout: int = 2000
    """In milliseconds, as in Kafka's requests."""


async def outcome_of(work: Awaitable[Any]) -> Ok | Fail:
    """Return the operation's outcome. A failed append may still have taken effect, as its error code indicates."""
    try:
        return Ok(await work)
    except (Refused, UnreadableBatch) as error:
        return Fail(str(error))
    except Corrupt:
        return Fail(CORRUPT_MESSAGE)
    except (
        Exception
    ) as error:  # The solution's code may raise anything, and the job must get a reply.
        return Fail(f"{requests.CODE_FAILED}: {headline(error)}")


class Jobs:
    def __init__(self, backend: Backend, transactions: NoTransactions, records: Records) -> None:
        self._backend, self._transactions, self._records = backend, transactions, records

    async def list_partitions(self, op: requests.ListPartitions) -> list[str]:
        await self._refresh()
        count = sum(topic_of(name) == op.topic for name in self._backend.states)
        if not count:
            raise Refused(UNKNOWN_TOPIC)
        return [name_of(op.topic, number) for number in range(count)]

    async def describe(self, op: requests.DescribePartition) -> list[Any]:
        topic_id = await self._topic_id(op.partition)
        ends = await self._current_ends(op.partition)
        stable, _ = await self._transactions.decided(ends)
        await self._require_topic(op.partition, topic_id)
        limit = self._backend.topic(op.partition).configs.get("max.message.bytes", LARGEST_BATCH)
        return [topic_id, ends.log_start, stable, ends.high_watermark, int(limit)]

    async def read(self, op: requests.ReadCommitted) -> list[Any]:
        await self._require_topic(op.partition, op.topic_id)
        offset = op.offset
        fetched = await self._fetch(op.partition, offset, FETCH_BYTES)
        if offset < fetched.log_start and not self._has_retention(op.partition):
            offset = fetched.log_start  # Compaction has removed whole segments.
            fetched = await self._fetch(op.partition, offset, FETCH_BYTES)
        await self._require_topic(op.partition, op.topic_id)
        if fetched.error:
            raise Refused(fetched.error)
        if not fetched.records and offset < fetched.high_watermark:
            raise Refused(CORRUPT_MESSAGE)  # The leader cannot find a committed record.
        stable, _ = await self._transactions.decided(fetched)
        visible, end = [], offset
        for head, batch in batches_in(fetched.records):
            if head.next_offset > stable:
                break
            if await self._is_visible(fetched, batch):
                visible.append(batch)
            end = max(end, head.next_offset)
        return [stable, *await asyncio.to_thread(values_in, visible, offset, end)]

    async def new_producer_id(self) -> int:
        request = InitProducerId(self._backend.next_id())
        return (await self._backend.ask(self._backend.config.controllers, request)).producer_id

    async def append(self, op: requests.AppendBatch) -> int:
        if requests.is_internal(op.partition):
            raise Refused(INVALID_TOPIC)
        if not op.values or op.producer_id < 0 or op.sequence < 0:
            raise Refused("INVALID_RECORD")
        batch = await asyncio.to_thread(_encode, op, time.time_ns() // 1_000_000)
        if len(batch) > LARGEST_BATCH:
            raise Refused(requests.TOO_LARGE)
        # Another cluster may have given this producer ID to another client.
        await self._require_topic(op.partition, op.topic_id)
        leader = self._backend.leader(op.partition)
        return await self._records.append(leader, op.partition, _ProduceSettings(), batch)

    async def _refresh(self) -> None:
        """Unlike ``Backend.refresh``, raise ``Refused`` if no controller replies."""
        backend = self._backend
        backend.learn(await backend.ask(backend.config.controllers, Metadata(backend.next_id())))

    async def _topic_id(self, partition: str) -> str:
        if partition not in self._backend.states:
            await self._refresh()
        if partition not in self._backend.states:
            raise Refused(UNKNOWN_TOPIC)
        topic = self._backend.topic(partition)
        # Every cluster counts its topics from 1, but the ID of the creating request is random or a timestamp.
        return f"{topic.id}-{topic.wish}"

    async def _require_topic(self, partition: str, topic_id: str) -> None:
        if await self._topic_id(partition) != topic_id:
            raise Refused(requests.TOPIC_REPLACED)

    def _has_retention(self, partition: str) -> bool:
        return "delete" in self._backend.topic(partition).configs.get("cleanup.policy", "delete")

    async def _fetch(self, partition: str, offset: int, max_bytes: int = 1) -> Fetched:
        """Return the current leader's reply, whose only possible error is ``OFFSET_OUT_OF_RANGE``."""
        backend = self._backend
        request = Fetch(backend.next_id(), partition, offset, max_bytes)
        fetched = await backend.answer(backend.leader(partition), request, PATIENCE / 2)
        state = backend.states.get(partition)
        # In another epoch, the reply may be from a deposed leader, or about another topic of this name.
        if fetched is None or state is None or 0 <= fetched.leader_epoch != state.leader_epoch:
            raise Refused(NOT_LEADER)
        if fetched.error not in ("", OFFSET_OUT_OF_RANGE):
            raise Refused(fetched.error)
        return fetched

    async def _current_ends(self, partition: str) -> Fetched:
        """Return a reply whose high watermark is up to date.

        A new leader's may be too low (KIP-207), until it has advanced once or equals the log end offset.
        """
        first = await self._fetch(partition, -1)  # The error reply contains the log's offsets.
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            later = await self._fetch(partition, first.high_watermark + 1)
            if later.leader_epoch != first.leader_epoch:
                break
            if later.error or later.high_watermark > first.high_watermark:
                return later
            await asyncio.sleep(0.01)
        raise Refused(requests.NO_LEADER)

    async def _is_visible(self, fetched: Fetched, batch: bytes) -> bool:
        """Return whether a batch below the last stable offset has records for the application."""
        *_, attributes, _, _, _, producer_id, _, _, _ = HEADER.unpack_from(batch)
        if attributes & CONTROL or not attributes & TRANSACTIONAL:
            return not attributes & CONTROL
        if type(self._transactions) is NoTransactions:
            raise Refused(requests.NO_TRANSACTIONS)
        _, overlapping = await self._transactions.decided(replace(fetched, records=batch))
        return all(aborted["producer_id"] != producer_id for aborted in overlapping)


def values_in(batches: list[bytes], start: int, end: int) -> tuple[int, list[int], list[bytes]]:
    """Return the next offset to read, which is at most ``end``, and the offsets and values from ``start`` on.

    Raise ``UnreadableBatch`` only if no value precedes the unreadable one.
    """
    offsets: list[int] = []
    values: list[bytes] = []
    size = 0
    try:
        for batch in batches:
            for record in records_of(batch)[1]:
                if record.value is None or record.offset < start:
                    continue
                size += len(record.value) + 16  # An offset takes space in the reply too.
                if size > LARGEST_VALUE and values:
                    return record.offset, offsets, values
                if len(record.value) > LARGEST_VALUE:
                    raise UnreadableBatch("RECORD_LIST_TOO_LARGE")
                offsets.append(record.offset)
                values.append(record.value)
    except UnreadableBatch:
        if not values:
            raise
        end = offsets[-1] + 1
    return end, offsets, values


def _encode(op: requests.AppendBatch, now_ms: int) -> bytes:
    batch = Batch(
        last_delta=len(op.values) - 1,
        base_timestamp=now_ms,
        max_timestamp=now_ms,
        producer_id=op.producer_id,
        producer_epoch=0,
        base_sequence=op.sequence,
        records=tuple(Record(n, now_ms, None, value) for n, value in enumerate(op.values)),
    )
    return seal(batch)
