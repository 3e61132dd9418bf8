"""Right indexes, coordinators and processors of another build."""

from __future__ import annotations

from itertools import takewhile
from typing import Any

from msgspec import structs

from distlab.core import Address, Message
from distlab.grade.mutants import Variants
from labs.lab4_transactions import logtx as m
from labs.lab4_transactions.txn_coordinator import PREPARED, Coordinator
from labs.lab4_transactions.txn_index import TransactionIndex
from labs.lab4_transactions.txn_processor import Processor
from labs.lab4_transactions.txn_producer import Offsets

index, coordinator, processor = Variants("F1"), Variants("F2"), Variants("F3")


@index()
class KeepsEndedInOrder(TransactionIndex):
    """Keeps ended transactions in the order of their first offsets, and so need not sort the aborted ones."""

    def apply(self, batch: m.Batch) -> None:
        super().apply(batch)
        self.ended.sort(key=lambda ended: ended.first)

    def aborted(self, start: int, end: int) -> tuple[m.Aborted, ...]:
        begun = takewhile(lambda ended: ended.first < end, self.ended)
        return tuple(
            m.Aborted(e.producer_id, e.first) for e in begun if e.is_aborted and e.marker >= start
        )


@coordinator()
class SilentWhenBusy(Coordinator):
    """Says nothing while a question has to wait: it will come again."""

    def send(self, to: Address, message: Message) -> None:
        if getattr(message, "error", "") != m.CONCURRENT_TRANSACTIONS:
            super().send(to, message)


@coordinator()
class AnswersWhenComplete(Coordinator):
    """Answers EndTxn when all markers are written."""

    ending: dict[str, tuple[Address, Message]]

    def forget(self) -> None:
        self.ending = {}
        super().forget()

    def write(self, record: m.TxnRecord, reply: tuple[Address, Message] | None = None) -> None:
        if record.state in PREPARED and reply is not None:
            self.ending[record.transactional_id], reply = reply, None
        elif record.state in (m.COMPLETE_COMMIT, m.COMPLETE_ABORT):
            reply = self.ending.pop(record.transactional_id, None)
        super().write(record, reply)


@coordinator()
class OneMarkerAfterTheOther(Coordinator):
    """Says a marker to the next partition when the one before has answered."""

    def say_markers(self, record: m.TxnRecord) -> None:
        left = self.markers[record.transactional_id]
        self.markers[record.transactional_id] = {min(left)} if left else set()
        super().say_markers(record)
        self.markers[record.transactional_id] = left

    def complete_if_done(self, record: m.TxnRecord) -> None:
        if self.markers[record.transactional_id]:
            self.say_markers(record)
        super().complete_if_done(record)


@coordinator()
class CountsInTens(Coordinator):
    """Leaves producer ids out."""

    def fresh(self) -> m.Identity:
        self.next_id += 9
        return super().fresh()


@processor()
class AsksEachTime(Processor):
    """Asks the group after each transaction how far it has read, and believes nobody else."""

    def transacted(self, outcome: str) -> None:
        self.positions = {}
        super().transacted(outcome)


@processor()
class OneBatchAtATime(Processor):
    """Fetches one batch at a time."""

    def send(self, to: Address, message: Any) -> None:
        if isinstance(message, m.Fetch):
            message = structs.replace(message, max_batches=1)
        super().send(to, message)


@processor()
class BeatsMoreOften(Processor):
    """Says that it is alive twice as often."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, beat=self.config.beat // 2)
        super().on_start()


@processor()
class LooksAgainSooner(Processor):
    """Looks again after half the time where there was nothing to read."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, idle=self.config.idle // 2)
        super().on_start()


@processor()
class AWriteForEachRecord(Processor):
    """Fetches all that there is, and hands the producer each record by itself."""

    def send(self, to: Address, message: Any) -> None:
        if isinstance(message, m.Fetch):
            message = structs.replace(message, max_batches=50)
        super().send(to, message)

    def transact(
        self, writes: tuple[m.Write, ...], offsets: Offsets | None = None, **options: Any
    ) -> None:
        each = tuple(m.Write(w.partition, (value,)) for w in writes for value in w.values)
        super().transact(each, offsets, **options)
