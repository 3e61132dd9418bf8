"""Correct replicas that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Ok, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab10_leaderless.repair import Compare, Deletions, Missing, RepairNode, RepairTimer
from labs.lab10_leaderless.repair_protocol import Dot, Insert, Tombstone

variant = Variants("E")


class Summary(Message, frozen=True):
    up_to: dict[str, int]
    beyond: tuple[Dot, ...]


@variant()
class ComparesSummaries(RepairNode):
    """Uses no Merkle tree. It sends its summary of seen dots, and peers reply with the rows that it has not seen."""

    def send(self, to, message):
        if not isinstance(message, Compare):
            super().send(to, message)

    def on_repair_timer(self, timer: RepairTimer) -> None:
        super().on_repair_timer(timer)
        for peer in self._peers():
            self.send(peer, Summary(dict(self.seen_up_to), tuple(sorted(self.seen_beyond))))

    def on_summary(self, summary: Summary, sender: Address) -> None:
        later = (r for r in self.table.scan() if r.dot.counter > summary.up_to.get(r.dot.server, 0))
        if rows := tuple(row for row in later if row.dot not in summary.beyond):
            self.send(sender, Missing(rows))


@variant()
class KeepsNoTombstones(RepairNode):
    """Recreates a tombstone whenever a peer offers a deleted row. It pushes new rows, and compares every 100 ms."""

    def _delete(self, tombstones):
        new = [t for t in tombstones if self.table.get(t.key) or not self._has_seen(t.dot)]
        for tombstone in new:
            self.table.remove(tombstone.key)
            self._note_change(tombstone.key, tombstone.dot)
        if new:
            self._save()
            for peer in self._peers():
                self.send(peer, Deletions(tuple(new)))

    def _insert(self, rows):
        super()._insert(rows)
        if gone := tuple(Tombstone(r.key, r.dot) for r in rows if not self.table.get(r.key)):
            for peer in self._peers():
                self.send(peer, Deletions(gone))

    def on_insert(self, insert: Insert, ticket: Ticket) -> None:
        super().on_insert(insert, ticket)
        for peer in self._peers():
            self.send(peer, Missing(insert.rows))

    def set_timer(self, timer, after):
        super().set_timer(timer, 100 * MS)


class FinishTimer(Timer, frozen=True):
    ticket: Ticket
    value: str | None


@variant()
class FinishesLate(RepairNode):
    """Delays each result by 80 ms. Syncs may take the rest of the allowed 100 ms."""

    def finish(self, ticket, outcome):
        self.set_timer(FinishTimer(ticket, outcome.value), 80 * MS)

    def on_finish_timer(self, timer: FinishTimer) -> None:
        super().finish(timer.ticket, Ok(timer.value))
