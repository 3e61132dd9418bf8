"""Correct variants of the coordinator and the participant, which the grader must accept."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Message
from distlab.grade.mutants import Variants
from labs.lab4_transactions import twophase as m
from labs.lab4_transactions.coordinator import Coordinator
from labs.lab4_transactions.participant import Branch, Participant

variant = Variants("A")


@variant()
class SkipsNumbers(Coordinator):
    """Skips transaction numbers, which is allowed because IDs only have to be unique."""

    def on_begin(self, begin: m.Begin, client: Address) -> None:
        self.last_number += 6
        super().on_begin(begin, client)


@variant()
class TellsTheClientLast(Coordinator):
    """Sends a commit decision to the participants before it replies to the client."""

    def commit(self, txn: m.Txn) -> None:
        self.is_deciding = True
        super().commit(txn)
        self.is_deciding = False
        if txn in self.committed:
            self.reply_committed(self.client_of, txn)

    is_deciding: bool
    client_of: Address

    def on_start(self) -> None:
        self.is_deciding = False
        super().on_start()

    def reply_committed(self, client: Address, txn: m.Txn) -> None:
        self.client_of = client
        if not self.is_deciding:
            super().reply_committed(client, txn)


@variant()
class RepeatsMoreOften(Coordinator):
    """Resends unanswered requests after half the configured interval."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, retry=self.config.retry // 2)
        super().on_start()


@variant()
class WaitsAsLongAsAllowed(Coordinator):
    """Aborts an undecided transaction after 650 ms, which leaves 50 ms of the handout's 700 for the network."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, patience=self.config.patience * 13 // 8)
        super().on_start()


@variant()
class SaysOutcomesTwice(Coordinator):
    """Sends each Outcome to the client twice, in case one copy is lost."""

    def send(self, to: Address, message: Message) -> None:
        super().send(to, message)
        if isinstance(message, m.Outcome):
            super().send(to, message)


@variant()
class AsksSooner(Participant):
    """Waits only half as long before it requests the decision for an in-doubt transaction."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, ask=self.config.ask // 2)
        super().on_start()


@variant()
class RefusesInFewWords(Participant):
    """Gives the same reason for every refusal."""

    def refuse(self, txn: m.Txn, reason: str) -> None:
        super().refuse(txn, "no")


@variant()
class UnlocksLooksAtItsYes(Participant):
    """Releases its read locks when it votes yes. This is safe because the transaction already holds all of its
    locks.
    """

    def prepare(self, txn: m.Txn, branch: Branch) -> None:
        super().prepare(txn, branch)
        for account in (step.account for step in branch.steps if step.is_look):
            self.locks.accounts_by_txn[txn].remove(account)
            left = [claim for claim in self.locks.queues.pop(account) if claim.txn != txn]
            if left:
                self.locks.queues[account] = left
            for claim in left:
                if claim.txn in self.branches:
                    self.try_work(claim.txn)


@variant()
class WorksInOrder(Coordinator):
    """Sends Work to one participant at a time, in order of name. Locking in a fixed order prevents deadlocks."""

    def send_requests(self, txn: m.Txn) -> None:
        active = self.active[txn]
        missing = active.missing
        if not active.is_voting:
            active.missing = {min(missing)}
        super().send_requests(txn)
        active.missing = missing

    def on_worked(self, worked: m.Worked, participant: Address) -> None:
        active = self.active.get(worked.txn)
        if active is not None and participant not in active.lives:
            super().on_worked(worked, participant)
            if not active.is_voting:
                self.send_requests(worked.txn)


@variant()
class HoldsLocksAsLongAsAllowed(Participant):
    """Waits 950 ms before it aborts idle work or sends an Inquiry, which leaves 50 ms of the handout's 1 s for the
    network.
    """

    def on_start(self) -> None:
        self.config = structs.replace(self.config, idle=950 * MS, ask=950 * MS)
        super().on_start()
