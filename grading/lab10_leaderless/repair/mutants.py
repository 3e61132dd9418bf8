"""Known bugs of part 10E."""

from __future__ import annotations

from distlab.core import SECOND, Address, Timer
from distlab.grade.mutants import Mutants
from labs.lab10_leaderless.repair import (
    Compare,
    DeletionsReply,
    Leaf,
    Missing,
    RepairNode,
    RepairTimer,
)
from labs.lab10_leaderless.repair_protocol import Row, Tombstone

mutant = Mutants("E")


class GraceTimer(Timer, frozen=True):
    tombstones: tuple[Tombstone, ...]


def _insert_without_summary(node: RepairNode, rows: tuple[Row, ...]) -> None:
    """Insert each new row unless the node still has its tombstone."""
    absent = (row for row in rows if node.table.get(row.key) is None)
    new = [row for row in absent if Tombstone(row.key, row.dot) not in node.tombstones]
    for row in new:
        node.table.put(row)
        node._note_change(row.key, row.dot)
    if new:
        node._save()


@mutant("LL-S7", source="ScyllaDB issue 3560")
class TombstonesExpire(RepairNode):
    """Forgets a deletion after a grace period, so a replica that was away for longer brings the row back."""

    def _insert(self, rows):
        _insert_without_summary(self, rows)

    def _delete(self, tombstones):
        super()._delete(tombstones)
        self.set_timer(GraceTimer(tombstones), SECOND)

    def on_deletions_reply(self, reply: DeletionsReply, sender: Address) -> None:
        for tombstone in reply.tombstones:
            self.tombstones.get(tombstone, set()).discard(sender)

    def on_grace_timer(self, timer: GraceTimer) -> None:
        for tombstone in timer.tombstones:
            self.tombstones.pop(tombstone, None)
        self._save()


@mutant("LL-S7", source="ScyllaDB issue 23712")
class AcceptsOldHints(RepairNode):
    """Once all replicas have confirmed a tombstone, nothing rejects the row, so an old hint brings it back."""

    def _insert(self, rows):
        _insert_without_summary(self, rows)


@mutant("LL-S7")
class SummaryInMemory(RepairNode):
    """Rebuilds its summary from its rows and tombstones at a restart, and so forgets the removed tombstones."""

    def on_start(self) -> None:
        super().on_start()
        self.seen_up_to, self.seen_beyond = {}, set()
        for key, dot in [*((row.key, row.dot) for row in self.table.scan()), *self.tombstones]:
            self._note_change(key, dot)


@mutant("LL-L5")
class KeepsTombstonesForever(RepairNode):
    """Never removes a tombstone, so deleted rows occupy the disk forever."""

    def on_deletions_reply(self, reply: DeletionsReply, sender: Address) -> None:
        for tombstone in reply.tombstones:
            self.tombstones.get(tombstone, set()).discard(sender)


@mutant("LL-L5")
class OneConfirmationIsEnough(RepairNode):
    """Removes a tombstone after the first confirmation, so a replica that was away keeps the row."""

    def on_deletions_reply(self, reply: DeletionsReply, sender: Address) -> None:
        for peer in self._peers():
            super().on_deletions_reply(reply, peer)


@mutant("LL-L5")
class SummaryIgnoresGaps(RepairNode):
    """Remembers only each server's highest counter, so it rejects an earlier row that it has never seen."""

    def _note_change(self, key, dot):
        self.seen_up_to[dot.server] = max(dot.counter, self.seen_up_to.get(dot.server, 0))
        super()._note_change(key, dot)


@mutant("LL-C3")
class SendsAllRows(RepairNode):
    """Sends its whole table in every round, even if the replicas agree."""

    def on_repair_timer(self, timer: RepairTimer) -> None:
        super().on_repair_timer(timer)
        for peer in self._peers():
            self.send(peer, Missing(self.table.scan()))


@mutant("LL-C3")
class TreeOfOneLevel(RepairNode):
    """Divides the table into only 16 ranges, so one different row costs a sixteenth of the data."""

    def on_compare(self, compare: Compare, sender: Address) -> None:
        for prefix, theirs in compare.hashes:
            if not prefix:
                super().on_compare(compare, sender)
            elif theirs != self._hash(prefix):
                self.send(sender, Leaf(prefix, self.table.scan(prefix)))


@mutant("LL-L5")
class KeepsRecoveredTombstones(RepairNode):
    """After a restart, a replica also waits for its own confirmation, so it never removes its tombstones."""

    def on_start(self) -> None:
        super().on_start()
        for waiting in self.tombstones.values():
            waiting.add(self.address)


@mutant("LL-S7")
class ForgetsDotsAfterAGap(RepairNode):
    """Rebuilds the dots after a gap from its rows and tombstones, so an old hint restores a deleted row."""

    def on_start(self) -> None:
        super().on_start()
        self.seen_beyond = {r.dot for r in self.table.scan()} | {t.dot for t in self.tombstones}
