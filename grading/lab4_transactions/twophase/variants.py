"""Correct variants of the coordinator and the participant, which the grader must accept."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Message
from distlab.grade.mutants import Variants
from labs.lab4_transactions import twophase as m
from labs.lab4_transactions.coordinator import Coordinator
from labs.lab4_transactions.participant import (
    FILE,
    Branch,
    Ended,
    Life,
    Participant,
    Prepared,
    Record,
)
from labs.lab4_transactions.wal import scan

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


class _CountsInquiries(Coordinator):
    """Counts an Inquiry as a yes vote, because only a prepared participant sends one."""

    def on_inquiry(self, inquiry: m.Inquiry, participant: Address) -> None:
        super().on_inquiry(inquiry, participant)
        self.on_vote(m.Vote(inquiry.txn, "yes"), participant)


class _RepliesAfterAcks(Coordinator):
    """Reports a commit to the client only when all participants have acknowledged it."""

    clients: dict[m.Txn, Address]

    def on_start(self) -> None:
        self.clients = {}
        super().on_start()

    def reply_committed(self, client: Address, txn: m.Txn) -> None:
        if txn in self.unacked:
            self.clients[txn] = client
        else:
            super().reply_committed(client, txn)

    def on_ack(self, ack: m.Ack, participant: Address) -> None:
        super().on_ack(ack, participant)
        if ack.txn in self.clients:
            self.reply_committed(self.clients.pop(ack.txn), ack.txn)


class _AbortsEarly(Coordinator):
    """Aborts when a participant has restarted, spares a refuser the decision, and rejects IDs of future epochs."""

    def on_execute(self, execute: m.Execute, client: Address) -> None:
        if execute.txn.epoch > self.epoch:
            self.send(client, m.Rejected(execute.txn, "this ID was never issued"))
        else:
            super().on_execute(execute, client)

    def on_worked(self, worked: m.Worked, participant: Address) -> None:
        active = self.active.get(worked.txn)
        if active is not None and active.lives.get(participant, worked.life) != worked.life:
            self.abort(worked.txn, f"{participant} restarted")
        else:
            super().on_worked(worked, participant)

    def on_refused(self, refused: m.Refused, participant: Address) -> None:
        if refused.txn in self.active:
            self.active[refused.txn].participants.remove(participant)
        super().on_refused(refused, participant)


@variant()
class InfersVotes(_CountsInquiries, _RepliesAfterAcks, _AbortsEarly):
    """Infers votes from other messages than Vote, and replies to the client only after phase 2."""


class _PreparedWithReply(Prepared, frozen=True, tag="Prepared"):
    """A prepared record with one more field, which the reference's recovery skips."""

    reply: m.Worked


class _RepeatsWorked(Participant):
    """Repeats the original Worked of a transaction that it has prepared, even after a restart."""

    replies: dict[m.Txn, m.Worked]

    def on_start(self) -> None:
        super().on_start()
        bodies, _ = scan(self.disk.read(FILE))
        records = [m.from_body(body, Life | _PreparedWithReply | Ended) for body in bodies]
        self.replies = {r.txn: r.reply for r in records if isinstance(r, _PreparedWithReply)}

    def force(self, record: Record) -> None:
        if isinstance(record, Prepared):
            reply = self.branches[record.txn].worked
            assert reply is not None
            self.replies[record.txn] = reply
            record = _PreparedWithReply(record.txn, record.changes, reply)
        super().force(record)

    def on_work(self, work: m.Work, coordinator: Address) -> None:
        if work.txn in self.replies:
            self.send(coordinator, self.replies[work.txn])
        else:
            super().on_work(work, coordinator)


class _AcksAborts(Participant):
    """Acknowledges an abort too, for which it forces nothing."""

    def on_decision(self, decision: m.Decision, coordinator: Address) -> None:
        super().on_decision(decision, coordinator)
        if not decision.commit:
            self.send(coordinator, m.Ack(decision.txn))


class _DropsOrphans(Participant):
    """Aborts unprepared work when its coordinator has restarted, and has therefore forgotten it."""

    def on_work(self, work: m.Work, coordinator: Address) -> None:
        for txn, branch in reversed(list(self.branches.items())):
            is_orphan = txn.coordinator == coordinator and txn.epoch < work.txn.epoch
            if is_orphan and branch.prepared is None:
                self.end(txn, "aborted")
        super().on_work(work, coordinator)


class _VotesFreely(Participant):
    """Checks balances only at its vote, repeats a yes after the commit and with each Inquiry, and refuses idle work."""

    def can_pay(self, steps: tuple[m.Step, ...]) -> bool:
        return True

    def on_prepare(self, prepare: m.Prepare, coordinator: Address) -> None:
        branch = self.branches.get(prepare.txn)
        if branch is not None and branch.prepared is None and not super().can_pay(branch.steps):
            self.end(prepare.txn, "aborted")
        if self.finished.get(prepare.txn) == "committed":
            self.send(coordinator, m.Vote(prepare.txn, "yes"))
        else:
            super().on_prepare(prepare, coordinator)

    def on_ask(self, timer: m.Ask) -> None:
        super().on_ask(timer)
        self.send(timer.txn.coordinator, m.Vote(timer.txn, "yes"))

    def on_idle(self, timer: m.Idle) -> None:
        self.refuse(timer.txn, "no Prepare arrived")


@variant()
class RepliesToEverything(_RepeatsWorked, _AcksAborts, _DropsOrphans, _VotesFreely):
    """Replies even where no reply is needed, but silently aborts the work of a coordinator that has restarted."""
