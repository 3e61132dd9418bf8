"""The nodes behind the two outputs, made durable and readable. Their probes are small, since they run often."""

from __future__ import annotations

import sqlite3

from distlab.core import Address, Config, Node, Ok, Ticket
from grading.lab4_transactions.logtx.fakes import LogKeeper, Tell
from grading.lab12_pipeline.playground.model import ListTotals, OutputPage, OutputView, ReadOutput
from grading.lab12_pipeline.system.fakes.services import Table
from labs.lab4_transactions.logtx import COMMIT, Batch
from labs.lab4_transactions.txn_log import Append, Lead
from labs.lab4_transactions.txn_partition import Group, Partition
from labs.lab12_pipeline import outputs as o
from labs.lab12_pipeline.events import Total

PAGE = 5_000
SCHEMA = """
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS totals (user TEXT, start INTEGER, amount INTEGER);
    CREATE TABLE IF NOT EXISTS prepared (xid TEXT PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS prepared_totals (xid TEXT, user TEXT, start INTEGER, amount INTEGER);
"""
"""``totals`` has no unique key, which would hide a sink's duplicates."""


class Output(Node):
    def page(self, start: int) -> list[Total]:
        raise NotImplementedError

    def on_read_output(self, read: ReadOutput, sender: Address) -> None:
        page = OutputPage(read.number, tuple(self.page(read.start)), self.probe().prepared)
        self.send(sender, page)

    def on_list_totals(self, operation: ListTotals, ticket: Ticket) -> None:
        start = min(max(0, operation.start), 2**62)  # SQLite's integers are signed
        self.finish(ticket, Ok([str(total) for total in self.page(start)]))


class DatabaseConfig(Config, frozen=True):
    path: str


class SqliteTable(Table, Output):
    """SQLite cannot prepare a transaction, so prepared rows wait in a table of their own."""

    config: DatabaseConfig
    database: sqlite3.Connection
    row_count: int

    def on_start(self) -> None:
        super().on_start()
        self.database = sqlite3.connect(self.config.path, timeout=60)
        self.database.executescript(SCHEMA)
        self.load()

    def load(self) -> None:
        self.prepared = {xid: () for (xid,) in self.database.execute("SELECT xid FROM prepared")}
        (self.row_count,) = self.database.execute("SELECT count(*) FROM totals").fetchone()

    def persist(self, change: o.Prepare | o.Commit | o.Rollback) -> None:
        xid = (change.xid,)
        with self.database as database:
            if isinstance(change, o.Prepare):
                if database.execute("INSERT OR IGNORE INTO prepared VALUES (?)", xid).rowcount:
                    rows = [(change.xid, x.user, x.start, x.amount) for x in change.totals]
                    database.executemany("INSERT INTO prepared_totals VALUES (?, ?, ?, ?)", rows)
                return
            if isinstance(change, o.Commit):
                database.execute(
                    "INSERT INTO totals SELECT user, start, amount FROM prepared_totals WHERE xid = ?",
                    xid,
                )
            database.execute("DELETE FROM prepared_totals WHERE xid = ?", xid)
            database.execute("DELETE FROM prepared WHERE xid = ?", xid)

    def apply(self, change: o.Prepare | o.Commit | o.Rollback) -> None:
        self.load()

    def page(self, start: int) -> list[Total]:
        query = "SELECT user, start, amount FROM totals ORDER BY rowid LIMIT ? OFFSET ?"
        return [Total(*row) for row in self.database.execute(query, (PAGE, start))]

    def probe(self) -> OutputView:  # type: ignore[override]
        return OutputView(self.row_count, len(self.prepared))


class TotalsPartition(Partition, Output):
    committed: list[str]
    undecided: dict[int, list[str]]
    """The lines of each producer's open transaction."""

    def on_start(self) -> None:
        self.committed, self.undecided = [], {}
        super().on_start()

    def learn(self, batch: Batch) -> None:
        super().learn(batch)
        assert batch.producer is not None
        self.undecided.setdefault(batch.producer.id, []).extend(batch.values)
        if batch.control:
            lines = self.undecided.pop(batch.producer.id)
            self.committed += lines if batch.control == COMMIT else ()

    def page(self, start: int) -> list[Total]:
        return [Total.parse(line) for line in self.committed[start : start + PAGE]]

    def probe(self) -> OutputView:  # type: ignore[override]
        return OutputView(len(self.committed))


class QuietGroup(Group):
    def probe(self) -> None:  # type: ignore[override]
        return None


class DurableKeeper(LogKeeper):
    """Syncs the coordinator's log to its disk, and starts each incarnation with a higher epoch than any before."""

    def on_start(self) -> None:
        appends = self.disk.recover("log", Append)
        self.entries = [record for append in appends for record in append.records]
        self.written_in = [append.epoch for append in appends for _ in append.records]
        self.lives, self.coordinator = {}, self.config.coordinators[0]
        self.last_seen = {self.coordinator: self.monotonic()}
        self.epoch = len(self.disk.recover("starts", Lead)) << 32
        self.disk.append("starts", Lead(self.epoch, self.coordinator))
        self.disk.sync("starts", "/")
        self.on_tell(Tell())

    def on_append(self, ask: Append, sender: Address) -> None:
        if (ask.epoch, ask.at, sender) == (self.epoch, len(self.entries), self.coordinator):
            self.disk.append("log", ask)
            self.disk.sync("log", *(() if ask.at else ("/",)))
        super().on_append(ask, sender)

    def probe(self) -> None:  # type: ignore[override]
        return None
