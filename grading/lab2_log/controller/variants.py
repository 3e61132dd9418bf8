"""Correct implementations of part 2E whose observable behavior differs from the reference solution's."""

from __future__ import annotations

from collections import Counter

from msgspec import Struct, structs

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log import decisions
from labs.lab2_log.brokers import (
    Alive,
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)
from labs.lab2_log.controller import CLUSTER_KEY, Controller, Tend
from labs.lab2_log.membership import InSync
from labs.lab2_log.metadata import Cluster, Command, Register, Rules, decoded, encoded
from labs.lab2_log.quorum import Cas
from labs.lab2_log.replicas import Partition

variant = Variants("E")

SPARED = 150 * MS

_apply = decisions.apply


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


@variant(replaces="decisions:apply")
def skips_versions(cluster: Cluster, command: Command, rules: Rules) -> Cluster:
    """Increase versions by ten, and remove a leader from the ISR when it restarts after a clean shutdown."""
    before = cluster.partitions
    if isinstance(command, Register) and (known := cluster.brokers.get(command.broker)):
        is_clean = command.previous == known.life and not known.supersedes(
            command.life, command.sent_at
        )
        for state in before.values():
            if is_clean and state.leader == command.broker:
                smaller = decisions.remove_from_isr(state, state.leader, rules, is_eligible=True)
                cluster = decisions.with_partition(cluster, smaller)
    cluster = _apply(cluster, command, rules)
    for name, old in before.items():
        if (new := cluster.partitions[name]) != old:
            cluster = decisions.with_partition(
                cluster, structs.replace(new, version=old.version + 10)
            )
    return cluster


class Propose(Timer, frozen=True):
    """A timer for sending a proposal that the leader has already decided on."""

    request: AlterPartition


@variant()
class ProposesAsLateAsAllowed(InSync):
    """Sends each proposal 105 ms after deciding on it, with a new ID for each copy. It admits only a follower that has
    been caught up within ``lag_time``, and adds such a follower even to a pending proposal.
    """

    def wanted_isr(self, partition: Partition, state: PartitionState) -> tuple[str, ...]:
        wanted = super().wanted_isr(partition, state)
        oldest = self.monotonic() - self.config.lag_time
        return tuple(
            b for b in wanted if b in state.isr or partition.progress[b].caught_up >= oldest
        )

    def maybe_propose_isr(self, partition: Partition, *, again: bool = False) -> None:
        state = partition.state
        if again and state is not None and partition.proposal is not None:
            members = {*partition.proposal, *self.wanted_isr(partition, state)}
            partition.proposal = tuple(b for b in state.replicas if b in members)
            partition.proposal_id = self.next_id()
        super().maybe_propose_isr(partition, again=again)

    def send_to_controllers(self, message: Alive | AlterPartition) -> None:
        if isinstance(message, AlterPartition):
            self.set_timer(Propose(message), 105 * MS)
        else:
            super().send_to_controllers(message)

    def on_propose(self, timer: Propose) -> None:
        super().send_to_controllers(timer.request)


@variant()
class RegistersSlowlyAndPipelines(Controller):
    """Registers the first broker after 850 ms, and a fenced one at its third heartbeat. It pipelines its writes, and
    announces states only from its periodic timer.
    """

    started_at: int
    fenced_heartbeats: Counter[str]

    def on_start(self) -> None:
        self.started_at = self.monotonic()
        self.fenced_heartbeats = Counter()
        super().on_start()

    def on_alive(self, word: Alive, sender: Address) -> None:
        if not self.cluster.brokers and self.monotonic() < self.started_at + 850 * MS:
            return
        known = self.cluster.brokers.get(sender)
        if known is not None and known.is_fenced and known.life == word.life:
            self.fenced_heartbeats[sender] += 1
            if self.fenced_heartbeats[sender] < 3:
                return
        else:
            self.fenced_heartbeats[sender] = 0
        super().on_alive(word, sender)

    def write_next_decision(self) -> None:
        pending = self.pending_metadata
        if pending is None:
            super().write_next_decision()
            return
        cluster = decoded(pending)
        for command in self.queued_decisions:
            cluster = decisions.apply(cluster, command, self.config.rules)
        self.queued_decisions = []
        self.pending_metadata = encoded(cluster)
        if self.pending_metadata != pending:
            self.write_to_quorum(Cas(CLUSTER_KEY, pending, self.pending_metadata))

    def announce_partition_states(self) -> None:
        if self.last_session_check == self.monotonic():
            super().announce_partition_states()
