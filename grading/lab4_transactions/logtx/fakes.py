"""Fakes of parts 4F2 and 4F3: the log of the transaction coordinators, with the controller that appoints one of them.

The log takes records of the newest epoch only. Another epoch begins when the coordinator falls silent or restarts, and
when the scenario says so.
"""

from __future__ import annotations

from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from labs.lab4_transactions.logtx import TxnRecord
from labs.lab4_transactions.txn_log import Append, Appended, Follows, Lead, Load, Loaded

LOAD_AT_ONCE = 8
"""Records in one Loaded."""


class Elect(Operation, frozen=True):
    """Makes this one the coordinator, in a new epoch. Ok(epoch)."""

    coordinator: str


class KeeperConfig(Config, frozen=True):
    """The coordinators, and the times after which they are told who leads (``tell``) or taken for dead."""

    coordinators: tuple[str, ...]
    tell: int = 50 * MS
    dead_after: int = 220 * MS


class Tell(Timer, frozen=True):
    """Time to tell coordinators which one leads."""


class LogKeeper(Node):
    """The coordinators' log, and the controller that appoints one of them. It never fails."""

    config: KeeperConfig
    epoch: int
    coordinator: str
    entries: list[TxnRecord]
    written_in: list[int]
    """Index -> epoch in which the entry was written."""
    lives: dict[str, int]
    heard: dict[str, int]

    def on_start(self) -> None:
        self.entries, self.written_in = [], []
        self.lives = {}
        self.heard = dict.fromkeys(self.config.coordinators, self.monotonic())
        self.epoch, self.coordinator = 0, self.config.coordinators[0]
        self.on_tell(Tell())

    def on_tell(self, _: Tell) -> None:
        alive = [
            b for b, at in self.heard.items() if self.monotonic() - at <= self.config.dead_after
        ]
        is_silent = self.monotonic() - self.heard[self.coordinator] > self.config.dead_after
        if is_silent and alive:
            self.epoch, self.coordinator = self.epoch + 1, alive[0]
        self.tell()
        self.set_timer(Tell(), self.config.tell)

    def tell(self) -> None:
        for coordinator in self.config.coordinators:
            self.send(Address(coordinator), Lead(self.epoch, self.coordinator))

    def on_elect(self, op: Elect, ticket: Ticket) -> None:
        self.epoch, self.coordinator = self.epoch + 1, op.coordinator
        self.tell()
        self.finish(ticket, Ok(self.epoch))

    def on_follows(self, word: Follows, sender: Address) -> None:
        self.heard[sender] = self.monotonic()
        self.note_incarnation(sender, word.life)

    def note_incarnation(self, sender: Address, life: int) -> None:
        """Start a new epoch if the coordinator has restarted."""
        if self.lives.get(sender, life) != life and sender == self.coordinator:
            self.epoch += 1  # the new life must load the log, in an epoch of its own
            self.tell()
        self.lives[sender] = life

    def on_append(self, ask: Append, sender: Address) -> None:
        if ask.epoch != self.epoch or sender != self.coordinator:
            return
        if ask.at == len(self.entries):
            self.entries += ask.records
            self.written_in += [ask.epoch] * len(ask.records)
        same = self.entries[ask.at : ask.at + len(ask.records)] == list(ask.records)
        if same and self.written_in[ask.at] == ask.epoch:
            self.send(sender, Appended(ask.epoch, ask.at))

    def on_load(self, ask: Load, sender: Address) -> None:
        if ask.epoch == self.epoch and ask.life is not None:
            self.note_incarnation(sender, ask.life)  # its Follows may have been lost
        if ask.epoch == self.epoch and sender == self.coordinator:
            records = tuple(self.entries[ask.at : ask.at + LOAD_AT_ONCE])
            self.send(sender, Loaded(ask.epoch, ask.at, records, len(self.entries), ask.life))

    def probe(self) -> tuple[TxnRecord, ...]:
        return tuple(self.entries)
