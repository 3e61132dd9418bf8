"""The grader's controller for parts 2B and 2C, which elects leaders and updates the ISR by compare-and-set.

This controller never fails, but it can raise its epoch as a successor would. It elects a leader when a scenario calls
:class:`Elect`. If ``auto`` is set, it also elects one from the ISR when the leader's heartbeats stop. It resends each
new state until every broker has acknowledged it.
"""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Config, Node, Ok, Operation, Ticket, Timer
from labs.lab2_log.brokers import (
    FIRST_LIFE,
    Alive,
    AlterPartition,
    Heard,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)


class Elect(Operation, frozen=True):
    """An operation that makes ``leader`` the leader of a new epoch and returns that epoch. An empty ``isr`` keeps
    the current ISR.
    """

    leader: str
    isr: tuple[str, ...] = ()


class Rotate(Operation, frozen=True):
    """An operation that starts a new epoch whose leader is ``step`` places after the current one in the ISR."""

    step: int

    def successor(self, state: PartitionState) -> str:
        """Return the next leader, or an empty string if the partition has no leader."""
        isr = state.isr
        return isr[(isr.index(state.leader) + self.step) % len(isr)] if state.leader in isr else ""


class ControllerConfig(Config, frozen=True):
    """The partition that the controller manages, its brokers, and the settings for failure detection."""

    brokers: tuple[str, ...]
    partition: str = "orders-0"
    auto: bool = True
    dead_after: int = 180 * MS
    rotation: int = 0
    """The number of brokers that move from the start of the assignment to its end. ``brokers[0]`` still leads first."""
    first_epoch: int = 0
    versions_per_epoch: int | None = None
    """The number of versions after which the controller epoch increases, or None if it never does."""


class Look(Timer, frozen=True):
    """A periodic timer for detecting failed brokers and resending unacknowledged states."""


class Controller(Node):
    """A controller that manages the leader and the ISR of one partition."""

    config: ControllerConfig
    current: PartitionState
    acknowledged: dict[str, int]
    """For each broker, the newest version of the partition state that it has acknowledged."""
    lives: dict[str, int]
    last: dict[str, int]
    """For each broker, the time of its last heartbeat."""

    def on_start(self) -> None:
        brokers = self.config.brokers
        replicas = brokers[self.config.rotation :] + brokers[: self.config.rotation]
        self.current = PartitionState(
            self.config.partition, replicas, brokers[0], self.config.first_epoch, replicas, 0
        )
        self.acknowledged = dict.fromkeys(brokers, -1)
        self.lives = {}
        self.last = dict.fromkeys(brokers, 0)
        self.tell()
        self.set_timer(Look(), 60 * MS)

    def tell(self) -> None:
        period = self.config.versions_per_epoch
        epoch = 1 + (self.current.version // period if period else 0)
        for broker, version in self.acknowledged.items():
            if version < self.current.version:
                life = self.lives.get(broker, FIRST_LIFE)
                self.send(Address(broker), LeaderAndIsr(epoch, self.current, life))

    def on_look(self, _: Look) -> None:
        self.set_timer(Look(), 60 * MS)
        if self.config.auto:
            for broker in self.config.brokers:
                if not self.lives_on(broker):
                    self.bury(broker)
            if not self.current.leader:
                self.appoint()
        self.tell()

    def lives_on(self, broker: str) -> bool:
        return self.now() - self.last[broker] <= self.config.dead_after

    def on_heard(self, word: Heard, sender: Address) -> None:
        if self.lives.get(sender) == word.life:
            self.acknowledged[sender] = max(self.acknowledged[sender], word.version)

    def on_alive(self, word: Alive, sender: Address) -> None:
        self.last[sender] = self.now()
        if self.lives.get(sender, word.life) != word.life:
            self.acknowledged[sender] = -1
            if self.config.auto and self.current.leader == sender:
                self.appoint()  # A restarted leader has lost its state, so start a new epoch.
        self.lives[sender] = word.life
        self.tell()

    # -- decisions ----------------------------------------------------------------------------------------------------

    def bury(self, broker: str) -> None:
        """Remove a failed broker from the ISR, unless it is the last member, and replace it if it is the leader."""
        others = tuple(member for member in self.current.isr if member != broker)
        if broker in self.current.isr and others:
            self.change(isr=others)
        if self.current.leader == broker:
            self.appoint()

    def appoint(self) -> None:
        """Elect the first live replica in the ISR. If there is none, leave the partition without a leader."""
        fit = [b for b in self.current.replicas if b in self.current.isr and self.lives_on(b)]
        if fit or self.current.leader:
            self.elect(fit[0] if fit else "", self.current.isr)

    def elect(self, leader: str, isr: tuple[str, ...]) -> None:
        self.current = structs.replace(
            self.current,
            leader=leader,
            leader_epoch=self.current.leader_epoch + 1,
            isr=isr,
            version=self.current.version + 1,
        )
        self.tell()

    def change(self, isr: tuple[str, ...]) -> None:
        self.current = structs.replace(self.current, isr=isr, version=self.current.version + 1)
        self.tell()

    def on_alter_partition(self, request: AlterPartition, sender: Address) -> None:
        state = self.current
        is_current = (state.leader, state.leader_epoch, state.version) == (
            sender,
            request.leader_epoch,
            request.version,
        )
        if is_current and sender in request.isr:
            living = all(not self.config.auto or self.lives_on(b) for b in request.isr)
            if living:
                self.change(request.isr)
        self.send(sender, PartitionAltered(request.id, self.current))

    def on_elect(self, op: Elect, ticket: Ticket) -> None:
        self.elect(op.leader, op.isr or self.current.isr)
        self.finish(ticket, Ok(self.current.leader_epoch))

    def on_rotate(self, op: Rotate, ticket: Ticket) -> None:
        self.on_elect(Elect(op.successor(self.current)), ticket)

    def probe(self) -> PartitionState:
        return self.current
