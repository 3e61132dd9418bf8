"""Correct variants of the gateway, the store and the deadlock detector, which the grader must accept."""

from __future__ import annotations

import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from msgspec import structs

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab4_transactions.databases import DatabaseFailed, Report, Victim, Wait, Waits, age
from labs.lab4_transactions.deadlocks import STALE, Detector, victims
from labs.lab4_transactions.gateway import Gateway
from labs.lab4_transactions.sqlite_store import SqliteStore
from labs.lab4_transactions.twophase import Ack, Txn

variant = Variants("B")


@variant()
class TellsMoreOften(Gateway):
    """Reports its lock waits twice as often."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, tell=self.config.tell // 2)
        super().on_start()


@variant()
class AsksLater(Gateway):
    """Waits twice as long before it requests the decision for an in-doubt transaction."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, ask=2 * self.config.ask)
        super().on_start()


class Look(Timer, frozen=True):
    """The timer for checking whether a transaction has been granted its locks."""

    txn: Txn


@variant()
class LooksForItsTurn(Gateway):
    """Polls the lock table for each waiting transaction instead of resuming it when a lock is released."""

    def try_work(self, txn: Txn) -> None:
        self.set_timer(Look(txn), 1 * MS)

    def on_look(self, timer: Look) -> None:
        branch = self.branches.get(timer.txn)
        if branch is not None and branch.worked is None and not branch.is_prepared:
            super().try_work(timer.txn)
            if timer.txn in self.branches and branch.worked is None:
                self.set_timer(timer, 5 * MS)


@variant()
class SaysAcksTwice(Gateway):
    """Sends each Ack and each Report twice, in case one copy is lost."""

    def send(self, to: Address, message: Message) -> None:
        super().send(to, message)
        if isinstance(message, (Ack, Report)):
            super().send(to, message)


@variant()
class ThroughACursor(SqliteStore):
    """Uses a cursor and an explicit ROLLBACK statement, and creates the database file only in ``open``."""

    def open(self, accounts: tuple[tuple[str, int], ...]) -> None:
        if not Path(self.path).exists():
            sqlite3.connect(self.path).close()
        super().open(accounts)

    @contextmanager
    def local(self) -> Iterator[Any]:
        try:
            with closing(sqlite3.connect(f"file:{self.path}?mode=rw", uri=True)) as connection:
                cursor = connection.cursor()
                cursor.execute("BEGIN")
                try:
                    yield cursor
                    cursor.execute("COMMIT")
                except sqlite3.Error as error:
                    cursor.execute("ROLLBACK")
                    raise DatabaseFailed(str(error)) from error
        except sqlite3.Error as error:
            raise DatabaseFailed(str(error)) from error


@variant()
class KeepsItsConnection(SqliteStore):
    """Keeps one connection in WAL mode, and uses it as a context manager to commit or roll back."""

    connection: sqlite3.Connection | None = None

    @contextmanager
    def local(self) -> Iterator[sqlite3.Connection]:
        try:
            if self.connection is None:
                self.connection = sqlite3.connect(self.path)
                self.connection.row_factory = sqlite3.Row
                self.connection.execute("PRAGMA journal_mode = WAL")
            with self.connection:
                self.connection.execute("BEGIN")
                yield self.connection
        except sqlite3.Error as error:
            raise DatabaseFailed(str(error)) from error


class Search(Timer, frozen=True):
    """The timer for searching the wait-for graph for cycles."""


@variant()
class SearchesInTurns(Detector):
    """Collects reports for 10 ms, searches once, and sends each Victim to every gateway that has reported."""

    is_due: bool

    def on_start(self) -> None:
        super().on_start()
        self.is_due = False

    def on_waits(self, waits: Waits, gateway: Address) -> None:
        self.latest_reports[gateway] = (self.monotonic(), waits.waits)
        if not self.is_due:
            self.is_due = True
            self.set_timer(Search(), 10 * MS)

    def on_search(self, timer: Search) -> None:
        self.is_due = False
        fresh = {
            g: told
            for g, (at, told) in self.latest_reports.items()
            if self.monotonic() - at <= STALE
        }
        for victim in victims([wait for told in fresh.values() for wait in told]):
            for gateway in fresh:
                self.send(gateway, Victim(victim))


@variant(replaces="deadlocks:victims")
def waits_for_itself(waits: Iterable[Wait]) -> tuple[Txn, ...]:
    """Chooses each transaction that is the youngest in some cycle, without computing strongly connected components."""
    edges = {(wait.waiter, wait.holder) for wait in waits if wait.waiter != wait.holder}

    def is_victim(txn: Txn) -> bool:
        reached: set[Txn] = set()
        front = {txn}
        while front:
            front = {b for a, b in edges if a in front and age(b) <= age(txn)} - reached
            reached |= front
        return txn in reached

    return tuple(sorted(filter(is_victim, {a for a, _ in edges}), key=age, reverse=True))


@variant()
class KeepsReportsAsLongAsAllowed(Detector):
    """Uses a gateway's last report for 2 s, which is the limit of TX2-L4."""

    def on_waits(self, waits: Waits, gateway: Address) -> None:
        super().on_waits(waits, gateway)
        # The base class discards a report once its recorded time is ``STALE`` in the past.
        self.latest_reports[gateway] = (self.monotonic() + 2000 * MS - STALE, waits.waits)
