"""The accounts service and the loyalty service: the nodes of parts 4C and 4E1, behind this lab's messages.

Importing this module loads lab 4's solution, so import it only to build a cluster.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from hashlib import blake2b

from distlab.core import Address, Disk, Message, Timer
from distlab.core.cluster import Member
from distlab.core.effects import Sent
from distlab.core.solo import Solo
from distlab.grade.runs.earlier_labs import CHOSEN, play
from grading.lab11_payments.ledger.model import (
    AccountsConfig,
    AccountsView,
    JournalEntry,
    LoyaltyView,
    Step,
    is_balanced,
)
from labs.lab11_payments import transfers as t
from labs.lab11_payments.protocol import Award, Awarded

play("lab4_transactions")

from labs.lab4_transactions import outbox, tcc  # noqa: E402
from labs.lab4_transactions.database import Committed, Database, Row, open_database  # noqa: E402
from labs.lab4_transactions.outbox_consumer import Consumer  # noqa: E402
from labs.lab4_transactions.tcc_bank import Bank  # noqa: E402

Command = t.Reserve | t.Confirm | t.Cancel
STEPS: dict[type, Step] = {
    t.Reserve: Step.RESERVED,
    t.Confirm: Step.CONFIRMED,
    t.Cancel: Step.CANCELLED,
}


class JournalRow(Row, frozen=True):
    number: int
    entry: JournalEntry

    @property
    def key(self) -> int:
        return self.number


@dataclass
class Batch(Database):
    """Joins the local transactions of all legs into one, which :meth:`flush` commits or :meth:`undo` discards."""

    changes: list[tuple[Row, Row | None]] = field(default_factory=list)
    """Each written row, with the row that it replaced."""

    def commit(self, disk: Disk, *put: Row, gone: tuple[Row, ...] = ()) -> None:
        self.changes += [(row, self.get(type(row), row.key)) for row in put]
        self.apply(Committed(put, gone))

    def flush(self, disk: Disk, *more: Row) -> None:
        super().commit(disk, *(row for row, _ in self.changes), *more)
        self.changes = []

    def undo(self) -> None:
        while self.changes:
            new, old = self.changes.pop()
            self.apply(Committed((), (new,)) if old is None else Committed((old,)))


def branches(step: Step, transfer: t.Transfer) -> Sequence[tcc.Try | tcc.Confirm | tcc.Cancel]:
    """Return the request to lab 4's bank for each leg."""
    xid = int.from_bytes(blake2b(transfer.key.encode(), digest_size=7).digest())
    if step == Step.RESERVED:
        return [tcc.Try(xid, n, leg.account, leg.amount) for n, leg in enumerate(transfer.legs)]
    request = tcc.Confirm if step == Step.CONFIRMED else tcc.Cancel
    return [request(xid, n) for n in range(len(transfer.legs))]


class WriteTimer(Timer, frozen=True):
    pass


class Accounts(Bank):
    """Runs each leg of a transfer as a branch at lab 4's bank, and journals each step in the same transaction."""

    config: AccountsConfig  # type: ignore[assignment]
    db: Batch
    journal: list[JournalEntry]
    latest: dict[str, JournalEntry]
    queue: dict[Command, Address]
    free_at: int
    """The time at which the running write ends."""
    answers: list[Message]
    """The replies of lab 4's handlers to the legs of the current message."""

    def on_start(self) -> None:
        rows = tcc.Account | tcc.Fence | tcc.Horizon | JournalRow
        self.db = Batch(open_database(self.disk, rows).tables)
        if not self.db.all(tcc.Account):
            self.db.flush(self.disk, *(tcc.Account(*each) for each in self.config.balances))
        self.journal = [row.entry for row in self.db.all(JournalRow)]
        self.latest = {e.transfer.key: e for e in self.journal if e.step != Step.DECLINED}
        self.queue, self.free_at, self.answers = {}, 0, []

    def on_reserve(self, command: t.Reserve, sender: Address) -> None:
        self.receive(command, sender)

    def on_confirm(self, command: t.Confirm, sender: Address) -> None:  # type: ignore[override]
        self.receive(command, sender)

    def on_cancel(self, command: t.Cancel, sender: Address) -> None:  # type: ignore[override]
        self.receive(command, sender)

    def receive(self, command: Command, sender: Address) -> None:
        latest = self.latest.get(command.transfer.key)
        is_repeat = latest and (isinstance(command, t.Reserve) or latest.step != Step.RESERVED)
        if is_repeat or not self.config.write_time:
            self.execute(command, sender)
            return
        if not self.queue:
            self.free_at = self.monotonic() + self.config.write_time
            self.set_timer(WriteTimer(), self.config.write_time)
        self.queue.setdefault(command, sender)

    def on_write_timer(self, timer: WriteTimer) -> None:
        command = next(iter(self.queue))
        self.execute(command, self.queue.pop(command))
        if self.queue:
            self.free_at += self.config.write_time
            self.set_timer(WriteTimer(), max(0, self.free_at - self.monotonic()))

    def execute(self, command: Command, sender: Address) -> None:
        """Run all legs or none. A message that violates the protocol gets no reply, and the judges report it."""
        transfer, latest = command.transfer, self.latest.get(command.transfer.key)
        if not is_balanced(transfer) or (latest and latest.transfer != transfer):
            return
        self.run_branches(command, sender)
        if any(isinstance(answer, tcc.Refused | tcc.Impossible) for answer in self.answers):
            self.undo()
            if isinstance(command, t.Reserve):
                if latest is None:
                    self.record(Step.DECLINED, transfer)
                super().send(sender, t.Declined(transfer.key, self.refusal(transfer)))
            return
        if latest is None or (latest.step == Step.RESERVED and not isinstance(command, t.Reserve)):
            self.latest[transfer.key] = self.record(STEPS[type(command)], transfer)
        replies = {t.Reserve: t.Reserved, t.Confirm: t.Confirmed, t.Cancel: t.Cancelled}
        super().send(sender, replies[type(command)](transfer.key))

    def record(self, step: Step, transfer: t.Transfer) -> JournalEntry:
        entry = JournalEntry(step, transfer, self.now())
        self.db.flush(self.disk, JournalRow(len(self.journal), entry))
        self.journal.append(entry)
        return entry

    def run_branches(self, command: Command, sender: Address) -> None:
        self.answers = []
        for request in branches(STEPS[type(command)], command.transfer):
            if isinstance(request, tcc.Try):
                self.on_try(request, sender)
            elif isinstance(request, tcc.Confirm):
                super().on_confirm(request, sender)
            else:
                super().on_cancel(request, sender)

    def undo(self) -> None:
        self.db.undo()

    def accounts(self) -> Sequence[tcc.Account]:
        return self.db.all(tcc.Account)

    def send(self, to: Address, message: Message) -> None:
        self.answers.append(message)

    def refusal(self, transfer: t.Transfer) -> str:
        if transfer.key in self.latest:
            return t.CANCELLED
        is_known = all(self.db.get(tcc.Account, leg.account) for leg in transfer.legs)
        return t.INSUFFICIENT_FUNDS if is_known else t.UNKNOWN_ACCOUNT

    def probe(self) -> AccountsView:  # type: ignore[override]
        accounts = self.accounts()
        available = {account.name: account.available for account in accounts}
        frozen = {account.name: account.frozen for account in accounts if account.frozen}
        return AccountsView(tuple(self.journal), available, frozen)


class ReplayingAccounts(Accounts):
    """Runs any correct bank, including one that does not use ``db``, by exchanging only messages with it.

    After a crash or a refused leg, it replays the journal to a new bank. That is too slow for grading.
    """

    hosted_bank: Solo

    def on_start(self) -> None:
        super().on_start()
        self.undo()

    def undo(self) -> None:
        self.hosted_bank = Solo(Bank, tcc.BankConfig(self.config.balances))
        for entry in self.journal:
            if entry.step != Step.DECLINED:
                self.deliver_branches(entry.step, entry.transfer)

    def run_branches(self, command: Command, sender: Address) -> None:
        self.answers = self.deliver_branches(STEPS[type(command)], command.transfer)

    def deliver_branches(self, step: Step, transfer: t.Transfer) -> list[Message]:
        effects = (x for each in branches(step, transfer) for x in self.hosted_bank.deliver(each))
        return [effect.message for effect in effects if isinstance(effect, Sent)]

    def accounts(self) -> Sequence[tcc.Account]:
        statement: tcc.Statement = self.hosted_bank.node.probe()
        return statement.accounts


class Loyalty(Consumer):
    """Passes each award to lab 4's outbox consumer, as the event with that commit number."""

    def on_award(self, award: Award, sender: Address) -> None:
        event = outbox.Publish(award.number, award.number, award.buyer, award.points)
        self.on_publish(event, sender)

    def send(self, to: Address, message: Message) -> None:
        assert isinstance(message, outbox.Received)
        super().send(to, Awarded(message.commit))

    def probe(self) -> LoyaltyView:  # type: ignore[override]
        return LoyaltyView({row.customer: row.total for row in super().probe().points})


def members(config: AccountsConfig) -> dict[str, Member]:
    return {
        "accounts": Member(ReplayingAccounts if CHOSEN else Accounts, config),
        "loyalty": Member(Loyalty, outbox.ConsumerConfig("orders")),
    }
