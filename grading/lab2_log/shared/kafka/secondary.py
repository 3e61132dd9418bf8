"""Transactions at the gateways of the second and third broker, which exist only in a run on several hosts.

Such a gateway finds the stable offsets in the log. It passes transactional batches to the first gateway, which
also writes the markers: a batch that went straight to the broker could arrive after its transaction's marker.
"""

from __future__ import annotations

from typing import Any

from distlab.core import Message
from grading.lab2_log.shared.kafka.backend import Answer, Backend, Refused
from grading.lab2_log.shared.kafka.node import FIRST_GATEWAY, KafkaGateway
from grading.lab2_log.shared.kafka.records import NoTransactions, Records
from grading.lab2_log.shared.kafka.stable import PartitionIndex
from labs.lab2_log.batches import HEADER, TRANSACTIONAL
from labs.lab2_log.brokers import Fetched


class RelayBatch(Message, frozen=True):
    """Asks the first gateway to verify and append a transactional batch."""

    id: int
    transactional_id: str
    producer_id: int
    partition: str
    acks: int
    timeout: int
    batch: bytes
    after_gap: bool


class BatchRelayed(Message, frozen=True):
    id: int
    offset: int = -1
    error: str = ""


async def append_relayed(
    asked: RelayBatch, backend: Backend, records: Records, transactions: NoTransactions
) -> BatchRelayed:
    """Handle the request at the first gateway."""
    try:
        transactions.verify(asked.transactional_id, asked.producer_id, asked.partition)
        leader = backend.leader(asked.partition)
        offset = await records.append(leader, asked.partition, asked, asked.batch, asked.after_gap)
    except Refused as refused:
        return BatchRelayed(asked.id, error=refused.error)
    return BatchRelayed(asked.id, offset)


class _TransactionsInLog(NoTransactions):
    def __init__(self, backend: Backend) -> None:
        self._backend = backend
        self._indexes: dict[str, PartitionIndex] = {}

    def verify(self, transactional_id: str, producer_id: int, partition: str) -> None:
        """Leave the check to the first gateway."""

    async def decided(self, fetched: Fetched) -> tuple[int, list[Answer]]:
        if fetched.partition not in self._indexes:
            self._indexes[fetched.partition] = PartitionIndex(self._backend, fetched.partition)
        return await self._indexes[fetched.partition].decided(fetched)


class _RelayingRecords(Records):
    async def append(
        self, leader: tuple[str], name: str, request: Any, batch: bytes, after_gap: bool = False
    ) -> int:
        *_, attributes, _, _, _, producer_id, _, _, _ = HEADER.unpack_from(batch)
        if not attributes & TRANSACTIONAL:
            return await super().append(leader, name, request, batch, after_gap)
        owner = request.transactional_id or ""
        fields = owner, producer_id, name, request.acks, request.timeout, batch, after_gap
        question = RelayBatch(self._backend.next_id(), *fields)
        return (await self._backend.ask((FIRST_GATEWAY,), question)).offset


class SecondaryGateway(KafkaGateway):
    def make_transactions(self) -> NoTransactions:
        return _TransactionsInLog(self.backend)

    def make_records(self, transactions: NoTransactions) -> Records:
        return _RelayingRecords(self.backend, transactions)

    def on_batch_relayed(self, answer: BatchRelayed) -> None:
        self.deliver_reply(answer)
