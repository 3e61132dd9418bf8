"""A ResourceManager (RM) with one event log per application and one table of containers.

An application's log lists its grants and container exits in order. The reply to a new ``Allocate`` contains the
entries that were appended since the previous reply. Each container is in one of four states, from which the RM
derives the ``kill`` and ``void`` lists for its node.
"""

from __future__ import annotations

from collections import Counter
from enum import Enum

from msgspec import Struct, field, structs

from distlab.core import Address, Node, Timer
from labs.lab3_scheduler import inheritance, leadership, leases
from labs.lab3_scheduler.cluster import (
    Allocate,
    Allocated,
    Books,
    Completed,
    Denied,
    Exit,
    FinishMaster,
    Lease,
    ManagerConfig,
    MasterFinished,
    MasterRefused,
    MasterRegistered,
    NodeAnswer,
    NodeHeartbeat,
    NodeRefused,
    NodeRegistered,
    RegisterMaster,
    RegisterNode,
    Resync,
    SignedLease,
)
from labs.lab3_scheduler.failover import AppRecord, Leading, MasterUnknown
from labs.lab3_scheduler.fifo import FifoScheduler
from labs.lab3_scheduler.scheduling import DUPLICATE, Ask, Grant, NodeView, Refused, Resources


class Sweep(Timer, frozen=True):
    """The periodic timer that checks for dead nodes, expired leases and changes of leadership."""


class ContainerState(Enum):
    """The state of a container that has not ended."""

    GRANTED = "granted"
    OVERDUE = "overdue"
    USED = "used"
    UNWANTED = "unwanted"


class Container(Struct):
    signed: SignedLease
    ask: Ask
    state: ContainerState = ContainerState.GRANTED

    @property
    def lease(self) -> Lease:
        return self.signed.lease


class Machine(Struct):
    life: int
    last_heartbeat: int
    is_alive: bool = True
    newest: int = 0


class AppLog(Struct):
    """An application's state, including the log of events for its ApplicationMaster (AM)."""

    master: Address
    attempt: int
    entries: list[SignedLease | Completed] = field(default_factory=list)
    delivered: int = 0
    """The number of entries that have been included in replies."""
    last: Allocated | None = None
    wanted: tuple[Ask, ...] = ()
    is_over: bool = False
    is_closed: bool = False
    claims: set[int] | None = None
    """The containers that the AM holds but no node has reported, or None until the AM registers in this epoch."""

    def undelivered_entries(self) -> list[SignedLease | Completed]:
        return self.entries[self.delivered :]


class ResourceManager(Node):
    config: ManagerConfig
    epoch: int
    """The epoch in which this RM is active, or 0 if it is a standby."""
    open_at: int
    """The monotonic time at which the recovery period ends and the RM starts granting containers."""
    is_open: bool
    silent_since: int
    """The monotonic time from which the election timeout is measured."""
    scheduler: FifoScheduler
    machines: dict[str, Machine]
    app_logs: dict[str, AppLog]
    places: dict[int, Container]

    def on_start(self) -> None:
        self.silent_since = self.monotonic()
        self.begin_epoch(0)
        if not self.config.peers:
            self.try_to_lead()
        self.on_sweep()

    def begin_epoch(self, epoch: int) -> None:
        """Discard all state, and enter the given epoch. Epoch 0 means that this RM is a standby."""
        self.epoch, self.is_open = epoch, epoch == 1
        self.open_at = self.monotonic() + self.config.recovery
        self.scheduler = FifoScheduler(self.config.queues, epoch << 40 | 1)
        self.machines, self.app_logs, self.places = {}, {}, {}

    def try_to_lead(self) -> None:
        epoch = leadership.claim(self.store, self.address)
        self.silent_since = self.monotonic()
        if not epoch:
            return
        self.begin_epoch(epoch)
        ended = inheritance.ended(self.store)
        for record in inheritance.applications(self.store):
            is_over = record.app in ended
            self.app_logs[record.app] = app_log = AppLog(Address(record.master), record.attempt)
            app_log.is_over = is_over
            self.scheduler.add_app(record.app, record.queue)
            self.close(record.app)

    def is_replaced(self) -> bool:
        """Become a standby if the store has a newer epoch, and return whether this RM is a standby."""
        if self.epoch and leadership.newest(self.store) > self.epoch:
            self.silent_since = self.monotonic()
            self.begin_epoch(0)
        return not self.epoch

    def on_leading(self, message: Leading) -> None:
        if message.epoch > self.epoch:
            self.silent_since = self.monotonic()
            if self.epoch:
                self.begin_epoch(0)

    def probe(self) -> Books:
        open_ones = [name for name, app_log in self.app_logs.items() if not app_log.is_closed]
        return Books(self.epoch, tuple(self.places), tuple(open_ones))

    # -- timeouts -----------------------------------------------------------------------------------------------------

    def on_sweep(self) -> None:
        time = self.monotonic()
        every = min(self.config.node_lease, self.config.unused_lease) // 8
        self.set_timer(Sweep(), min(every, self.config.watch))
        if self.is_replaced():
            if time - self.silent_since >= self.config.election:
                self.try_to_lead()
            return
        for peer in self.config.peers:
            self.send(Address(peer), Leading(self.epoch))
        if not self.is_open and time >= self.open_at:
            self.is_open = True
            for app_log in self.app_logs.values():
                self.report_lost_containers(app_log)
        for name, machine in self.machines.items():
            if machine.is_alive and time - machine.last_heartbeat >= self.config.node_lease:
                self.expire_node(name)
        for place in self.places.values():
            if place.state is ContainerState.GRANTED and time >= place.lease.expiry:
                place.state = ContainerState.OVERDUE

    # -- nodes --------------------------------------------------------------------------------------------------------

    def on_register_node(self, node: RegisterNode, sender: Address) -> None:
        if not self.epoch:
            return
        if max(node.epoch, 1) != self.epoch:
            if not self.is_replaced():
                self.send(sender, Resync(node.life, self.epoch, node.epoch))
            return
        known = self.machines.get(sender)
        if known is not None and node.life < known.life:
            return
        if known is not None and node.life == known.life:
            if known.is_alive:
                self.send(sender, NodeRegistered(node.life, self.epoch))
            else:
                self.send(sender, Resync(node.life, self.epoch, node.epoch))
            return
        if known is not None and known.is_alive:
            self.expire_node(sender)
        try:
            self.scheduler.add_node(NodeView(sender, node.capacity, node.rack, node.label))
        except Refused as refused:
            self.send(sender, NodeRefused(node.life, refused.code))
            return
        self.machines[sender] = Machine(node.life, self.monotonic())
        for signed in node.running:
            self.adopt(signed)
        self.send(sender, NodeRegistered(node.life, self.epoch))

    def adopt(self, signed: SignedLease) -> None:
        """Account for a running container from an earlier epoch."""
        lease = signed.lease
        app_log = self.app_logs.get(lease.app)
        if app_log is None:
            return
        if app_log.is_closed:
            records = {record.app: record for record in inheritance.applications(self.store)}
            self.scheduler.add_app(lease.app, records[lease.app].queue)
            app_log.is_closed = False
        ask = Ask(lease.resources, label=lease.label)
        self.scheduler.recover(Grant(lease.container, lease.app, lease.node, ask))
        place = self.places[lease.container] = Container(signed, ask, ContainerState.USED)
        if app_log.is_over or (
            app_log.claims is not None and lease.container not in app_log.claims
        ):
            place.state = ContainerState.UNWANTED
        if app_log.claims is not None:
            app_log.claims.discard(lease.container)

    def report_lost_containers(self, app_log: AppLog) -> None:
        """After the recovery period, report as ``LOST`` each container that the AM holds but no node has reported."""
        if self.is_open and app_log.claims:
            app_log.entries += [Completed(number, Exit.LOST) for number in sorted(app_log.claims)]
            app_log.claims = set()

    def expire_node(self, name: str) -> None:
        self.machines[name].is_alive = False
        for grant in self.scheduler.remove_node(name):
            self.note_end(Completed(grant.container, Exit.LOST), has_left=True)

    def on_node_heartbeat(self, beat: NodeHeartbeat, sender: Address) -> None:
        if not self.epoch:
            return
        if beat.epoch != self.epoch:
            if not self.is_replaced():
                self.send(sender, Resync(beat.life, self.epoch, beat.epoch))
            return
        machine = self.machines.get(sender)
        if machine is None or beat.life != machine.life or not machine.is_alive:
            if machine is None or beat.life >= machine.life:
                self.send(sender, Resync(beat.life, self.epoch, beat.epoch))
            return
        if beat.number <= machine.newest:
            return
        machine.newest, machine.last_heartbeat = beat.number, self.monotonic()
        for number in beat.running:
            place = self.places.get(number)
            if place is not None and place.state is not ContainerState.UNWANTED:
                place.state = ContainerState.USED
        noted = [end.container for end in beat.completed if self.record_exit(end)]
        for grant in (
            self.scheduler.allocate(sender, machine.last_heartbeat) if self.is_open else ()
        ):
            self.note_grant(grant)
        mine = [(n, p.state) for n, p in self.places.items() if p.lease.node == sender]
        self.send(
            sender,
            NodeAnswer(
                machine.life,
                self.epoch,
                machine.last_heartbeat,
                tuple(n for n, state in mine if state is ContainerState.UNWANTED),
                tuple(n for n, state in mine if state is ContainerState.OVERDUE),
                tuple(noted),
            ),
        )

    # -- applications -------------------------------------------------------------------------------------------------

    def note_grant(self, grant: Grant) -> None:
        app_log, machine = self.app_logs[grant.app], self.machines[grant.node]
        lease = Lease(
            container=grant.container,
            app=grant.app,
            attempt=app_log.attempt,
            node=grant.node,
            life=machine.life,
            resources=grant.ask.capability,
            label=grant.ask.label,
            expiry=self.monotonic() + self.config.unused_lease,
            epoch=self.epoch,
        )
        signed = leases.sign(self.config.key, lease)
        self.places[grant.container] = Container(signed, grant.ask)
        app_log.entries.append(signed)

    def record_exit(self, end: Completed) -> bool:
        """Record a container exit that a node reported, and return whether the RM can acknowledge it."""
        if end.container in self.places:
            self.note_end(end)
            return True
        for app_log in self.app_logs.values():
            if app_log.claims and end.container in app_log.claims:
                app_log.claims.discard(end.container)
                app_log.entries.append(end)
                return True
        return self.is_open

    def note_end(self, end: Completed, has_left: bool = False) -> None:
        place = self.places.pop(end.container, None)
        if place is None:
            return
        name = place.lease.app
        app_log = self.app_logs[name]
        if not has_left:
            self.scheduler.release(name, end.container)
        if place.signed in app_log.undelivered_entries():
            app_log.entries.remove(place.signed)
        else:
            app_log.entries.append(end)
        self.close(name)

    def close(self, name: str) -> None:
        app_log = self.app_logs[name]
        mine = any(place.lease.app == name for place in self.places.values())
        if app_log.is_over and not app_log.is_closed and not mine:
            self.scheduler.remove_app(name)
            app_log.is_closed = True

    def on_register_master(self, message: RegisterMaster, sender: Address) -> None:
        if not self.epoch:
            return
        if max(message.epoch, 1) != self.epoch:
            self.send(sender, MasterUnknown(message.app, self.epoch))
            return
        if message.app not in self.app_logs:
            try:
                self.scheduler.add_app(message.app, message.queue)
            except Refused as refused:
                self.send(sender, MasterRefused(message.app, refused.code))
                return
            record = AppRecord(message.app, message.queue, message.attempt, sender)
            inheritance.record_admission(self.store, record)
            if self.is_replaced():
                return
            self.app_logs[message.app] = AppLog(sender, message.attempt, claims=set())
        app_log = self.app_logs[message.app]
        if app_log.claims is None and app_log.master == sender and not app_log.is_over:
            self.reconcile_master(message, app_log)
        if app_log.master == sender and not app_log.is_over:
            self.send(sender, MasterRegistered(message.app, app_log.attempt, self.epoch))
        else:
            self.send(sender, MasterRefused(message.app, DUPLICATE))

    def reconcile_master(self, message: RegisterMaster, app_log: AppLog) -> None:
        """Compare the containers that a re-registering AM holds with those that the nodes have reported."""
        mine = {n: p for n, p in self.places.items() if p.lease.app == message.app}
        for number in mine.keys() - set(message.holding):
            mine[number].state = ContainerState.UNWANTED
        delivered = {entry.container for entry in app_log.entries if isinstance(entry, Completed)}
        app_log.claims = set(message.holding) - mine.keys() - delivered
        self.report_lost_containers(app_log)

    def on_allocate(self, request: Allocate, sender: Address) -> None:
        if not self.epoch:
            return
        app_log = self.app_logs.get(request.app)
        if request.epoch != self.epoch or (app_log is not None and app_log.claims is None):
            self.send(sender, MasterUnknown(request.app, self.epoch))
            return
        if app_log is None or app_log.master != sender or app_log.is_over:
            return
        newest = app_log.last.number if app_log.last is not None else 0
        if request.number == newest + 1:
            for number in request.releases:
                place = self.places.get(number)
                if place is not None and place.lease.app == request.app:
                    place.state = ContainerState.UNWANTED
            denied = self.set_asks(request.app, app_log, request.asks)
            fresh = app_log.undelivered_entries()
            app_log.delivered = len(app_log.entries)
            app_log.last = Allocated(
                request.app,
                request.number,
                self.epoch,
                tuple(entry for entry in fresh if isinstance(entry, SignedLease)),
                tuple(entry for entry in fresh if isinstance(entry, Completed)),
                denied,
            )
        elif request.number != newest:
            return
        if app_log.last is not None:
            self.send(sender, app_log.last)

    def set_asks(self, name: str, app_log: AppLog, asks: tuple[Ask, ...]) -> tuple[Denied, ...]:
        """Replace the application's asks. Subtract undelivered grants, starting with the least urgent matching ask."""
        undelivered: Counter[tuple[Resources, str]] = Counter()
        for entry in app_log.undelivered_entries():
            if isinstance(entry, SignedLease):
                undelivered[entry.lease.resources, entry.lease.label] += 1
        for ask in app_log.wanted:
            self.scheduler.ask(name, [structs.replace(ask, count=0)])
        accepted, denied = [], []
        for ask in sorted(asks, key=lambda ask: -ask.priority):
            kind = (ask.capability, ask.label)
            less = min(max(ask.count, 0), undelivered[kind])
            undelivered[kind] -= less
            try:
                self.scheduler.ask(name, [structs.replace(ask, count=ask.count - less)])
                accepted.append(ask)
            except Refused as refused:
                denied.append(Denied(ask, refused.code))
        app_log.wanted = tuple(accepted)
        return tuple(denied)

    def on_finish_master(self, message: FinishMaster, sender: Address) -> None:
        app_log = self.app_logs.get(message.app)
        if not self.epoch or (app_log and app_log.master != sender and not app_log.is_over):
            return
        inheritance.record_finish(self.store, message.app)
        if self.is_replaced():
            return
        if app_log is None:  # A delayed RegisterMaster will find this entry and be refused.
            self.app_logs[message.app] = AppLog(
                sender, message.attempt, is_over=True, is_closed=True
            )
        elif not app_log.is_over:
            app_log.is_over = True
            self.set_asks(message.app, app_log, ())
            for place in self.places.values():
                if place.lease.app == message.app:
                    place.state = ContainerState.UNWANTED
            self.close(message.app)
        self.send(sender, MasterFinished(message.app))
