"""Known bugs of part 9C that the rules catch at their first wrong step."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab9_store.entries import (
    Adopt,
    Discard,
    Phase,
)
from labs.lab9_store.moves import Moves
from labs.lab9_store.protocol import Pull
from labs.lab9_store.rows import partition_of

mutant = Mutants("C")


@mutant("OB-S7")
class IgnoresMayHandOver(Moves):
    """The old owner sends its rows without asking whether they are final."""

    def on_pull(self, pull: Pull, sender: Address):
        partition = self.partitions[pull.partition]
        if self.is_leader and (partition.phase, partition.epoch) == (Phase.LEAVING, pull.epoch):
            self.send_chunk(pull, sender)


@mutant("OB-S7")
class AnswersPullOfOldEpoch(Moves):
    """The old owner answers a delayed request of an earlier move with the rows of a later one."""

    def on_pull(self, pull: Pull, sender: Address):
        partition = self.partitions[pull.partition]
        is_frozen = partition.phase is Phase.LEAVING and partition.epoch >= pull.epoch
        if self.is_leader and is_frozen and self.may_hand_over(pull.partition):
            self.send_chunk(pull, sender)


@mutant("OB-S7")
class AppliesOldFreeze(Moves):
    """An outdated Freeze stops a partition that has returned to the group since."""

    def apply_freeze(self, freeze):
        partition = self.partitions[freeze.partition]
        if partition.phase is Phase.SERVING:
            partition.phase, partition.epoch = Phase.LEAVING, freeze.epoch


@mutant("OB-S7")
class AppliesOldDiscard(Moves):
    """An outdated Discard deletes the copy that the group keeps for a later move."""

    def apply_discard(self, discard):
        super().apply_discard(Discard(discard.partition, self.partitions[discard.partition].epoch))


@mutant("OB-S7")
class IgnoresCursor(Moves):
    """The new owner installs a repeated chunk, which moves its cursor back."""

    def _is_next_chunk(self, chunk):
        partition = self.partitions[chunk.partition]
        return (partition.phase, partition.epoch) == (Phase.RECEIVING, chunk.epoch)


@mutant("OB-S5")
class ClockStaysBehind(Moves):
    """The new owner does not take over the partition's clock, so a write can get a version below an older one."""

    def apply_chunk(self, chunk):
        is_next = self._is_next_chunk(chunk)
        super().apply_chunk(chunk)
        if is_next:
            self.partitions[chunk.partition].metadata.clock = 0


@mutant("OB-S5")
class ReadsWhileReceiving(Moves):
    """A read that was delayed until the partition returns is answered before all rows have arrived."""

    def serve_read(self, request, client):
        if self.partitions[partition_of(request.row.key)].phase is Phase.RECEIVING:
            self.reply(client, request, self.result_of_read(request.row.key))
        else:
            super().serve_read(request, client)


@mutant("OB-C3")
class KeepsOldMetadata(Moves):
    """The old owner deletes the rows of a partition that has moved, but keeps its sessions."""

    def apply_discard(self, discard):
        metadata = self.partitions[discard.partition].metadata
        super().apply_discard(discard)
        self.partitions[discard.partition].metadata = metadata


@mutant("OB-S7")
class DiscardsOnOldLayout(Moves):
    """A new leader takes another group's settled assignment of an earlier epoch as proof, and drops the only copy."""

    def advance_moves(self):
        super().advance_moves()
        for number, assignment in enumerate(self.layout.assignments):
            is_elsewhere = assignment.is_settled and assignment.owner not in ("", self.config.group)
            if is_elsewhere and self.partitions[number].phase is Phase.LEAVING:
                self.propose(Discard(number, self.partitions[number].epoch))


@mutant("OB-S7")
class AdoptsOnOldLayout(Moves):
    """A new leader takes the layout of an earlier move as a new assignment, and invents an epoch for it."""

    def advance_moves(self):
        super().advance_moves()
        for number, assignment in enumerate(self.layout.assignments):
            partition = self.partitions[number]
            is_coming = assignment.owner == self.config.group and not assignment.is_settled
            if is_coming and partition.phase is Phase.ABSENT and assignment.epoch < partition.epoch:
                self.propose(Adopt(number, partition.epoch + 1, assignment.source))
