"""Mutants that work only for small logs, short histories or short outages."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from distlab.core import SECOND
from distlab.grade.mutants import Mutants
from labs.lab4_transactions import twophase as m
from labs.lab4_transactions import wal
from labs.lab4_transactions.coordinator import Coordinator
from labs.lab4_transactions.participant import Participant

mutant = Mutants("A")

reference_record = wal.record_at
reference_scan = wal.scan


@mutant("WAL-S1", replaces="wal:record_at")
def distrusts_long_records(data: bytes, at: int) -> tuple[int, bytes] | None:
    """Recovery treats a body of more than 64 KiB as invalid, although the log accepted and synced it."""
    found = reference_record(data, at)
    return found if found and len(found[1]) <= 2**16 else None


@mutant("WAL-S1", replaces="wal:scan")
def replays_ten_thousand(data: bytes) -> tuple[list[bytes], int]:
    """Recovery returns at most 10,000 records, so it drops the newest records of a longer log."""
    bodies, end = reference_scan(data)
    return bodies[:10_000], end


@mutant("WAL-S1", replaces="wal:scan")
def strips_padding(data: bytes) -> tuple[list[bytes], int]:
    """Recovery strips trailing zeros from the file before it reads the records, so it loses one that ends in zeros."""
    bodies, end = reference_scan(data)
    return reference_scan(data.rstrip(b"\0")) if bodies and bodies[-1] else (bodies, end)


@mutant("WAL-S2", replaces="wal:forced_offsets_after")
def looks_a_hundred_records_ahead(data: bytes, bad: int) -> Iterator[int]:
    """Recovery examines only 100 records after a bad one, so it mistakes corruption in a large batch for a torn
    tail.
    """
    records = (reference_record(data, at) for at in range(bad + 1, len(data)))
    return (forced for forced, _ in islice(filter(None, records), 100))


@mutant("TX2-S1")
class RecoversRecentCommits(Coordinator):
    """The coordinator recovers only its 128 newest finished commits, so it reports an older one as aborted."""

    def on_start(self) -> None:
        super().on_start()
        for txn in [txn for txn in self.committed if txn not in self.unacked][:-128]:
            del self.committed[txn]


@mutant("TX2-S1")
class RemembersRecentEndings(Participant):
    """The participant remembers only 128 finished transactions, so a late duplicate repeats the work of an older
    one.
    """

    def end(self, txn: m.Txn, how: str) -> None:
        super().end(txn, how)
        while len(self.finished) > 128:
            del self.finished[next(iter(self.finished))]


@mutant("TX2-L1")
class StopsAskingAfterTenSeconds(Participant):
    """The participant stops requesting a decision after 10 s, so a longer outage leaves it in doubt forever."""

    first_asked: dict[m.Txn, int]

    def on_start(self) -> None:
        self.first_asked = {}
        super().on_start()

    def on_ask(self, timer: m.Ask) -> None:
        since = self.first_asked.setdefault(timer.txn, self.monotonic())
        if self.monotonic() - since < 10 * SECOND:
            super().on_ask(timer)


@mutant("TX2-L1")
class StopsResendingAfterThirtySeconds(Coordinator):
    """The coordinator resends a commit for only 30 s, so it never gets the Ack of a participant that returns later."""

    first_sent: dict[m.Txn, int]

    def on_start(self) -> None:
        self.first_sent = {}
        super().on_start()

    def send_commit(self, txn: m.Txn) -> None:
        if self.monotonic() - self.first_sent.setdefault(txn, self.monotonic()) < 30 * SECOND:
            super().send_commit(txn)
