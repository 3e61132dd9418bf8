"""Known bugs of part 9C that break a run of the whole cluster."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab9_store.entries import (
    Adopt,
    Completed,
    Discard,
    Freeze,
    Partition,
    Phase,
    decode_metadata,
)
from labs.lab9_store.moves import Moves
from labs.lab9_store.protocol import MOVED, Pull, Request
from labs.lab9_store.rows import partition_of

mutant = Mutants("C")


@mutant("OB-C3", replaces="root:balance")
def deals_partitions_in_turn(owners, groups):
    """The counts are balanced, but most partitions move."""
    return tuple(groups[number % len(groups)] for number in range(len(owners)))


@mutant("OB-C3", replaces="root:balance")
def larger_shares_by_name(owners, groups):
    """The larger shares go to the first groups by name, which causes unnecessary moves."""
    ranked = sorted(groups)
    share, extra = divmod(len(owners), len(groups))
    room = {group: share + (rank < extra) for rank, group in enumerate(ranked)}
    kept = []
    for owner in owners:
        kept.append(owner if room.get(owner) else "")
        if room.get(owner):
            room[owner] -= 1
    vacancies = (group for group in ranked for _ in range(room[group]))
    return tuple(owner or next(vacancies) for owner in kept)


@mutant("OB-S5", source="TiKV #8034")
class LeaderReadsLocally(Moves):
    """A replaced leader answers reads from its own state, even after another group has taken over the partition."""

    def on_request(self, request: Request, client: Address):
        if self.partitions[partition_of(request.row.key)].phase is not Phase.SERVING:
            self.reply(client, request, MOVED)
        elif request.verb == "get":
            self.serve_read(request, client)
        else:
            self.propose_write(request, client)


@mutant("OB-S5", source="TiKV #14699")
class ChecksOwnerOnlyOnArrival(Moves):
    """A read is answered without checking again that the group still serves its partition."""

    def serve_read(self, request, client):
        self.reply(client, request, self.result_of_read(request.row.key))


@mutant("OB-S5")
class ServesAfterFirstChunk(Moves):
    """The new owner serves the partition before it has all rows."""

    def apply_chunk(self, chunk):
        if not self._is_next_chunk(chunk):
            return
        partition = self.partitions[chunk.partition]
        for row in chunk.rows:
            self.store_row(chunk.partition, row)
        partition.cursor = chunk.next_cursor
        partition.phase = Phase.SERVING
        if chunk.metadata is not None:
            partition.metadata = decode_metadata(chunk.metadata)
        self._pull(chunk.partition)


@mutant("OB-S5")
class AcceptsChunkOfOldEpoch(Moves):
    """A delayed chunk of an earlier move is installed, so the partition loses the writes since that move."""

    def _is_next_chunk(self, chunk):
        partition = self.partitions[chunk.partition]
        return (partition.phase, partition.cursor) == (Phase.RECEIVING, chunk.cursor)


@mutant("OB-S6")
class ExecutesEveryRetry(Moves):
    """A retried write is executed again."""

    def apply_write(self, write):
        request = write.request
        partition = self.partitions[partition_of(request.row.key)]
        if partition.phase is not Phase.SERVING:
            self.reply(write.client, request, MOVED)
            return
        sessions = partition.metadata.sessions
        latest = sessions.get(request.session)
        if latest is None or latest.seq <= request.seq:
            latest = sessions[request.session] = Completed(request.seq, self.execute(write))
        if latest.seq == request.seq:
            self.reply(write.client, request, latest.result)


@mutant("OB-S6")
class RemembersOnlyEqualSeq(Moves):
    """A delayed copy of an earlier write is executed again, because its number differs from the latest one."""

    def apply_write(self, write):
        request = write.request
        partition = self.partitions[partition_of(request.row.key)]
        if partition.phase is not Phase.SERVING:
            self.reply(write.client, request, MOVED)
            return
        sessions = partition.metadata.sessions
        latest = sessions.get(request.session)
        if latest is None or latest.seq != request.seq:
            latest = sessions[request.session] = Completed(request.seq, self.execute(write))
        if latest.seq == request.seq:
            self.reply(write.client, request, latest.result)


@mutant("OB-S6")
class ForgetsFailedWrites(Moves):
    """A write whose result is an error is not kept in its session, so its retry is executed again."""

    def apply_write(self, write):
        super().apply_write(write)
        request = write.request
        sessions = self.partitions[partition_of(request.row.key)].metadata.sessions
        if request.session in sessions and sessions[request.session].result.error:
            del sessions[request.session]


@mutant("OB-S6")
class SessionsStayBehind(Moves):
    """The new owner does not take over the sessions, so it executes a retry again."""

    def apply_chunk(self, chunk):
        is_next = self._is_next_chunk(chunk)
        super().apply_chunk(chunk)
        if is_next:
            self.partitions[chunk.partition].metadata.sessions = {}


@mutant("OB-S6")
class OnlyLeaderRecordsSessions(Moves):
    """Followers do not record sessions, so they execute a retry again."""

    def apply_write(self, write):
        request = write.request
        partition = self.partitions[partition_of(request.row.key)]
        if partition.phase is not Phase.SERVING:
            self.reply(write.client, request, MOVED)
            return
        sessions = partition.metadata.sessions
        latest = sessions.get(request.session)
        if latest is None or latest.seq < request.seq:
            latest = Completed(request.seq, self.execute(write))
            if self.is_leader:
                sessions[request.session] = latest
        if latest.seq == request.seq:
            self.reply(write.client, request, latest.result)


@mutant("OB-S7")
class WritesAfterFreeze(Moves):
    """A write is checked only on arrival, so it is executed even if its entry follows the freeze."""

    def apply_write(self, write):
        request = write.request
        partition = self.partitions[partition_of(request.row.key)]
        sessions = partition.metadata.sessions
        latest = sessions.get(request.session)
        if latest is None or latest.seq < request.seq:
            latest = sessions[request.session] = Completed(request.seq, self.execute(write))
        if latest.seq == request.seq:
            self.reply(write.client, request, latest.result)


@mutant("OB-S7")
class SendsRowsBeforeFreeze(Moves):
    """The old owner sends its rows while it still serves the partition."""

    def on_pull(self, pull: Pull, sender: Address):
        partition = self.partitions[pull.partition]
        is_frozen = (
            partition.phase in (Phase.SERVING, Phase.LEAVING) and partition.epoch >= pull.epoch - 1
        )
        if self.is_leader and is_frozen and self.may_hand_over(pull.partition):
            self.send_chunk(pull, sender)


@mutant("OB-S7")
class FreezesOutsideTheLog(Moves):
    """The leader freezes a partition as soon as it sees the layout, without an entry."""

    def propose(self, *entries):
        for entry in entries:
            (self.apply_freeze if isinstance(entry, Freeze) else super().propose)(entry)


@mutant("OB-S7")
class DiscardsAfterLastChunk(Moves):
    """The old owner deletes its copy when it has sent the rows, although they may be lost."""

    def on_pull(self, pull: Pull, sender: Address):
        partition = self.partitions[pull.partition]
        is_frozen = partition.phase is Phase.LEAVING and partition.epoch == pull.epoch
        if self.is_leader and is_frozen and self.may_hand_over(pull.partition):
            self.send_chunk(pull, sender)
            if (
                sum(row.size for row in self.rows_of(pull.partition, pull.cursor[0]))
                < self.config.chunk_size
            ):
                self.propose(Discard(pull.partition, pull.epoch))


@mutant("OB-S7")
class DiscardsBeforeMoveSettles(Moves):
    """The old owner deletes its copy as soon as the layout names another owner."""

    def advance_moves(self):
        super().advance_moves()
        for number, partition in enumerate(self.partitions):
            if partition.phase is Phase.LEAVING:
                self.propose(Discard(number, partition.epoch))


@mutant("OB-S7")
class InstallsAnyChunk(Moves):
    """A delayed chunk makes a group serve a partition that it has handed over since."""

    def _is_next_chunk(self, chunk):
        return self.partitions[chunk.partition].cursor == chunk.cursor


@mutant("OB-S7")
class DiscardForgetsEpoch(Moves):
    """A group forgets the epoch together with its copy, so a leader with an old layout adopts the partition again."""

    def apply_discard(self, discard):
        partition = self.partitions[discard.partition]
        if partition.phase is Phase.LEAVING and partition.epoch == discard.epoch:
            self.drop_rows(discard.partition)
            self.partitions[discard.partition] = Partition()


@mutant("OB-L2")
class PullsOnlyOnce(Moves):
    """The new owner never repeats a request for rows."""

    def advance_moves(self):
        for number, assignment in enumerate(self.layout.assignments):
            partition, epoch = self.partitions[number], assignment.epoch
            is_newer = epoch > partition.epoch
            if partition.phase is Phase.RECEIVING:
                continue
            if partition.phase is Phase.SERVING and is_newer:
                self.propose(Freeze(number, partition.epoch + 1))
            elif partition.phase is Phase.LEAVING:
                if is_newer or (epoch == partition.epoch and assignment.is_settled):
                    self.propose(Discard(number, partition.epoch))
            elif is_newer and assignment.owner == self.config.group:
                self.propose(Adopt(number, epoch, assignment.source))


@mutant("OB-L2")
class WaitsToSeeItsEpochSettle(Moves):
    """The old owner waits for a layout in which its move has settled, although the root may have moved on."""

    def advance_moves(self):
        for number, assignment in enumerate(self.layout.assignments):
            partition, epoch = self.partitions[number], assignment.epoch
            is_newer = epoch > partition.epoch
            if partition.phase is Phase.RECEIVING:
                self._pull(number)
            elif partition.phase is Phase.SERVING and is_newer:
                self.propose(Freeze(number, partition.epoch + 1))
            elif partition.phase is Phase.LEAVING:
                if epoch == partition.epoch and assignment.is_settled:
                    self.propose(Discard(number, partition.epoch))
            elif is_newer and assignment.owner == self.config.group:
                self.propose(Adopt(number, epoch, assignment.source))


@mutant("OB-L2")
class ReceivesBeforeItSends(Moves):
    """A group sends no rows while it is receiving a partition, so opposite moves deadlock."""

    def on_pull(self, pull: Pull, sender: Address):
        partition = self.partitions[pull.partition]
        is_frozen = partition.phase is Phase.LEAVING and partition.epoch == pull.epoch
        is_receiving = any(each.phase is Phase.RECEIVING for each in self.partitions)
        if self.is_leader and is_frozen and not is_receiving and self.may_hand_over(pull.partition):
            self.send_chunk(pull, sender)


@mutant("OB-L2")
class PausesGroupDuringMove(Moves):
    """A group refuses all requests while one of its partitions moves."""

    def on_request(self, request: Request, client: Address):
        is_moving = any(each.phase in (Phase.LEAVING, Phase.RECEIVING) for each in self.partitions)
        if is_moving or self.partitions[partition_of(request.row.key)].phase is not Phase.SERVING:
            self.reply(client, request, MOVED)
        elif request.verb == "get":
            self.read_index(request, client)
        else:
            self.propose_write(request, client)


@mutant("OB-C3")
class KeepsOldCopy(Moves):
    """The old owner never deletes the rows of a partition that has moved."""

    def apply_discard(self, discard):
        partition = self.partitions[discard.partition]
        if partition.phase is Phase.LEAVING and partition.epoch == discard.epoch:
            self.partitions[discard.partition] = Partition(Phase.ABSENT, discard.epoch)
