"""Correct implementations of part 2E whose observable behavior differs from the reference solution's."""

from __future__ import annotations

from msgspec import Struct, structs

from distlab.core import MS, Address, Message
from distlab.grade.mutants import Variants
from labs.lab2_log.brokers import (
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)
from labs.lab2_log.controller import Controller, Tend
from labs.lab2_log.membership import InSync
from labs.lab2_log.metadata import Command

variant = Variants("E")

SPARED = 150 * MS


@variant()
class SaysItTwice(Controller):
    """Replies twice to each AlterPartition request, in case the first reply is lost."""

    def reply_to_decided_requests(self) -> None:
        asked = dict(self.pending_alter_requests)
        super().reply_to_decided_requests()
        self.pending_alter_requests = asked
        super().reply_to_decided_requests()


@variant()
class ClaimsInWords(Controller):
    """Writes a different value to the Raft log when it takes over as the active controller."""

    def controller_claim(self) -> str:
        return f"decided by {super().controller_claim()}, the active controller"


@variant()
class TellsTwice(Controller):
    """Announces the partition states twice when it becomes the active controller."""

    def become_active(self) -> None:
        super().become_active()
        self.announce_partition_states()


@variant()
class Lenient(Controller):
    """Fences a broker 150 ms after the session timeout, which leaves 50 ms of the handout's 400 for the election."""

    def on_tend(self, timer: Tend) -> None:
        self.last_broker_heartbeat = {
            broker: received_at + SPARED
            for broker, received_at in self.last_broker_heartbeat.items()
        }
        super().on_tend(timer)
        self.last_broker_heartbeat = {
            broker: received_at - SPARED
            for broker, received_at in self.last_broker_heartbeat.items()
        }


@variant()
class DecidesOnATick(Controller):
    """Queues commands until its next periodic timer, and then commits them in one write."""

    def queue_decision(self, command: Command) -> None:
        if command not in self.queued_decisions:
            self.queued_decisions.append(command)

    def on_tend(self, timer: Tend) -> None:
        super().on_tend(timer)
        self.write_next_decision()


@variant()
class RefusesAtOnce(Controller):
    """Rejects a request with an outdated version immediately, without waiting for a pending write."""

    def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
        state = self.cluster.partitions.get(request.partition)
        if self.is_active and state is not None and request.version < state.version:
            self.send(sender, PartitionAltered(request.id, state))
        else:
            super().on_alter_partition(request, sender)


@variant(replaces="decisions:assign_version")
def skips_numbers(before: PartitionState, after: PartitionState) -> PartitionState:
    """Increase the version by as much as the leader epoch increases, which may be more than one."""
    if after == before:
        return before
    steps = max(1, after.leader_epoch - before.leader_epoch)
    return structs.replace(after, version=before.version + steps)


@variant(replaces="insync:proposal_now")
def one_member_at_a_time(
    state: PartitionState, proposal: tuple[str, ...] | None, wanted: tuple[str, ...]
) -> tuple[str, ...] | None:
    """Propose one ISR change at a time, removals first. The next proposal waits until the pending one is settled."""
    changes = [b for b in state.isr if b not in wanted] + [b for b in wanted if b not in state.isr]
    if proposal is not None or not changes:
        return proposal
    return tuple(b for b in state.replicas if b in {*state.isr} ^ {changes[0]})


class Birth(Struct, frozen=True):
    """A record on disk that marks the start of an incarnation."""

    life: int


@variant()
class CountsItsLives(InSync):
    """Numbers its incarnations 1, 2, 3 and so on with a counter on disk, so different brokers use the same IDs."""

    def consume_shutdown_marker(self) -> int:
        self.life = len(self.disk.recover("births", Birth)) + 1
        self.disk.append("births", Birth(self.life))
        self.disk.sync("births", "/")
        return super().consume_shutdown_marker()


@variant()
class AnnouncesAsOftenAsAllowed(Controller):
    """Sends each decision to each broker four times, which is the limit of RL-C2."""

    announced: dict[tuple[Address, str], tuple[LeaderAndIsr, int]]
    """The latest announcement of each partition to each broker, and how often it was sent."""

    def on_start(self) -> None:
        self.announced = {}
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, LeaderAndIsr):
            last, count = self.announced.get((to, message.state.partition), (None, 0))
            self.announced[to, message.state.partition] = (
                message,
                count + 1 if last == message else 1,
            )
        super().send(to, message)

    def on_heard(self, word: Heard, sender: Address) -> None:
        super().on_heard(word, sender)
        last, count = self.announced.get((sender, word.partition), (None, 0))
        if self.is_active and last is not None and last.state.version == word.version:
            for _ in range(count, 4):
                self.send(sender, last)
