"""Correct commit protocols that differ from the reference."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Variants
from labs.lab9_store.entries import Decide, Phase
from labs.lab9_store.protocol import Inquiry, Resolve, Vote
from labs.lab9_store.rows import LATEST
from labs.lab9_store.transactions import Transactions

variant = Variants("D")


@variant()
class WaitsForLocks(Transactions):
    """Does not vote while a key is locked. The primary's timeout ends a deadlock."""

    def apply_prepare(self, prepare):
        is_new = prepare.txn not in self.partitions[prepare.partition].metadata.prepared
        if not (is_new and any(self.is_locked(prepare.partition, row.key) for row in prepare.rows)):
            super().apply_prepare(prepare)


@variant()
class SendsOutcomesOnlyOnRequest(Transactions):
    """The coordinator does not announce an outcome, so each of the other partitions must ask for it."""

    def send_to_partition(self, partition, message):
        if not isinstance(message, Resolve):
            super().send_to_partition(partition, message)


@variant()
class PreparesConcurrently(Transactions):
    """Prepares in all partitions concurrently. An inquiry aborts a transaction that the primary does not know."""

    def _send_prepares(self, coordination):
        for number in sorted(coordination.missing_votes):
            self.send_to_partition(number, coordination.prepares[number])

    def on_inquiry(self, inquiry: Inquiry, sender: Address):
        super().on_inquiry(inquiry, sender)
        txn, primary = inquiry.txn, inquiry.primary
        is_known = txn in self.coordinations or txn in self.partitions[primary].metadata.prepared
        if not is_known and self._result_of(txn, primary) is None:
            self.propose(Decide(txn, primary, 0))


@variant()
class CarriesPreparedTransactions(Transactions):
    """A leaving partition takes its prepared transactions along, and only the new owner decides or resolves them."""

    def may_hand_over(self, partition):
        return True

    def apply_decide(self, decide):
        if self.partitions[decide.partition].phase is Phase.SERVING:
            super().apply_decide(decide)

    def apply_resolve(self, resolve):
        if self.partitions[resolve.partition].phase is Phase.SERVING:
            super().apply_resolve(resolve)


@variant()
class PreparesOneAtATime(Transactions):
    """Asks each partition only after the previous one has voted."""

    def _send_prepares(self, coordination):
        for number in [n for n in coordination.prepares if n in coordination.missing_votes][:1]:
            self.send_to_partition(number, coordination.prepares[number])

    def on_vote(self, vote: Vote):
        coordination = self.coordinations.get(vote.txn)
        is_new = coordination is not None and vote.partition in coordination.missing_votes
        super().on_vote(vote)
        if coordination and is_new and vote.is_yes and vote.partition != coordination.primary:
            self._send_prepares(coordination)


@variant()
class ReadsPastNewerLocks(Transactions):
    """A snapshot read ignores the locks of transactions with a later snapshot, which must commit above its own."""

    snapshot: int = LATEST

    def apply_read_at(self, read):
        self.snapshot = read.row.version
        super().apply_read_at(read)
        self.snapshot = LATEST

    def is_locked(self, partition, key):
        prepared = self.partitions[partition].metadata.prepared.values()
        return any(row.key == key for p in prepared if p.txn <= self.snapshot for row in p.rows)


@variant()
class RepeatsPreparesOnTicks(Transactions):
    """The coordinator asks again for the missing votes on every tick, without waiting for the client's retry."""

    def leader_tick(self):
        super().leader_tick()
        for coordination in self.coordinations.values():
            self._send_prepares(coordination)


@variant()
class FollowersAnswerInquiries(Transactions):
    """Every replica that has applied a decision reports it."""

    def on_inquiry(self, inquiry: Inquiry, sender: Address):
        if (result := self._result_of(inquiry.txn, inquiry.primary)) is not None:
            self.send(sender, Resolve(inquiry.txn, inquiry.partition, result.version))


@variant()
class InquiresOnEveryTick(Transactions):
    """A participant asks for the outcome already on the first tick at which it is prepared."""

    def leader_tick(self):
        for number, partition in enumerate(self.partitions):
            for txn in partition.metadata.prepared:
                self.prepared_since.setdefault((txn, number), self.monotonic() - 1)
        super().leader_tick()
