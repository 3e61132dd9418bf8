"""A mock controller that elects the leaders of several partitions and issues producer IDs.

It never crashes, elects leaders only from the in-sync replicas (ISR), and updates the ISR by compare-and-set,
like the controller of parts 2B and 2C. It never issues a producer ID twice.
"""

from __future__ import annotations

from msgspec import Struct, structs

from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from grading.lab2_log.replication.fakes import Rotate
from labs.lab2_log.brokers import (
    FIRST_LIFE,
    Alive,
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)
from labs.lab2_log.producing import InitProducerId, ProducerIdIs


class Lead(Operation, frozen=True):
    """An operation that makes ``leader`` the leader of ``partition`` in a new epoch. It always succeeds."""

    partition: str
    leader: str


class RegistryConfig(Config, frozen=True):
    """The mock controller's config. Every partition has a replica on every broker."""

    brokers: tuple[str, ...]
    partitions: tuple[str, ...]
    auto: bool = True
    """Whether the controller elects a new leader by itself when a broker's heartbeats stop."""
    dead_after: int = 180 * MS


class Look(Timer, frozen=True):
    """The periodic timer for detecting failed brokers and resending unacknowledged partition states."""


class Overview(Struct, frozen=True):
    """The controller's probe result, which holds the state of every partition."""

    partitions: tuple[PartitionState, ...]

    def of(self, partition: str) -> PartitionState:
        return next(state for state in self.partitions if state.partition == partition)


class Registry(Node):
    """The mock controller, which tracks the leader and the ISR of every partition."""

    config: RegistryConfig
    states: dict[str, PartitionState]
    acked_versions: dict[tuple[str, str], int]
    """The latest version of the partition's state that a broker has acknowledged, by partition and broker."""
    lives: dict[str, int]
    last: dict[str, int]
    """The time of each broker's latest heartbeat."""
    producers: int
    """The most recently issued producer ID."""

    def on_start(self) -> None:
        brokers = self.config.brokers
        self.states, self.acked_versions, self.lives = {}, {}, {}
        for n, name in enumerate(self.config.partitions):
            replicas = tuple(brokers[(n + k) % len(brokers)] for k in range(len(brokers)))
            self.states[name] = PartitionState(name, replicas, replicas[0], 0, replicas, 0)
            self.acked_versions |= {(name, broker): -1 for broker in brokers}
        self.last = dict.fromkeys(brokers, 0)
        self.producers = 1000
        self.tell()
        self.set_timer(Look(), 60 * MS)

    def tell(self) -> None:
        for (name, broker), version in self.acked_versions.items():
            if version < self.states[name].version:
                life = self.lives.get(broker, FIRST_LIFE)
                self.send(Address(broker), LeaderAndIsr(1, self.states[name], life))

    def on_look(self, _: Look) -> None:
        self.set_timer(Look(), 60 * MS)
        if self.config.auto:
            for broker in self.config.brokers:
                if not self.lives_on(broker):
                    self.bury(broker)
            for name, state in self.states.items():
                if not state.leader:
                    self.appoint(name)
        self.tell()

    def lives_on(self, broker: str) -> bool:
        return self.now() - self.last[broker] <= self.config.dead_after

    def on_heard(self, word: Heard, sender: Address) -> None:
        if self.lives.get(sender) == word.life:
            key = word.partition, str(sender)
            self.acked_versions[key] = max(self.acked_versions[key], word.version)

    def on_alive(self, word: Alive, sender: Address) -> None:
        self.last[sender] = self.now()
        if self.lives.get(sender, word.life) != word.life:
            for name, state in self.states.items():
                self.acked_versions[name, str(sender)] = -1
                if self.config.auto and state.leader == sender:
                    self.appoint(
                        name
                    )  # a restarted leader may have lost state, so start a new epoch
        self.lives[sender] = word.life
        self.tell()

    # -- decisions ----------------------------------------------------------------------------------------------------

    def bury(self, broker: str) -> None:
        """Remove a failed broker from every ISR in which it is not the only member, and replace it as leader."""
        for name, state in self.states.items():
            others = tuple(member for member in state.isr if member != broker)
            if broker in state.isr and others:
                self.change(name, others)
            if state.leader == broker:
                self.appoint(name)

    def appoint(self, name: str) -> None:
        """Elect the first live replica in the ISR, or leave the partition without a leader if there is none."""
        state = self.states[name]
        fit = [b for b in state.replicas if b in state.isr and self.lives_on(b)]
        if fit or state.leader:
            self.elect(name, fit[0] if fit else "")

    def elect(self, name: str, leader: str) -> None:
        state = self.states[name]
        self.states[name] = structs.replace(
            state,
            leader=leader,
            leader_epoch=state.leader_epoch + 1,
            version=state.version + 1,
        )
        self.tell()

    def change(self, name: str, isr: tuple[str, ...]) -> None:
        state = self.states[name]
        self.states[name] = structs.replace(state, isr=isr, version=state.version + 1)
        self.tell()

    def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
        state = self.states[request.partition]
        is_current = (state.leader, state.leader_epoch, state.version) == (
            sender,
            request.leader_epoch,
            request.version,
        )
        living = all(not self.config.auto or self.lives_on(b) for b in request.isr)
        if is_current and sender in request.isr and living:
            self.change(request.partition, request.isr)
        self.send(sender, PartitionAltered(request.id, self.states[request.partition]))

    def on_lead(self, op: Lead, ticket: Ticket) -> None:
        self.elect(op.partition, op.leader)
        self.finish(ticket, Ok())

    def on_rotate(self, op: Rotate, ticket: Ticket) -> None:
        for name, state in self.states.items():
            self.elect(name, op.successor(state))
        self.finish(ticket, Ok())

    def on_init_producer_id(self, request: InitProducerId, sender: Address) -> None:
        self.producers += 1
        self.send(sender, ProducerIdIs(request.id, self.producers))

    def probe(self) -> Overview:
        return Overview(tuple(self.states.values()))
