"""One variant for each role of part 3A. Each combines several choices that the handout and the lecture leave open."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Fail, Message, Node, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.manager import LeaseUnused, NodeSilent, ResourceManager
from labs.lab3_scheduler.master import ApplicationMaster, Bound, Running
from labs.lab3_scheduler.node_manager import NodeManager
from labs.lab3_scheduler.scheduling import UNKNOWN_APP

variant = Variants("A")


class Flush(Timer, frozen=True):
    """Fires when a node sends its queued replies."""


class Sweep(Timer, frozen=True):
    """Fires when the RM looks for expired timeouts."""


class Place(Timer, frozen=True):
    """Fires when the RM allocates the free resources of all nodes."""


class _FlushesReplies(Node):
    """Sends its replies from a periodic timer."""

    outbox: list[tuple[Address, Message]]

    def on_start(self) -> None:
        self.outbox = []
        self.set_timer(Flush(), 5 * MS)
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.RegisterNode | p.NodeHeartbeat):
            super().send(to, message)
        else:
            self.outbox.append((to, message))

    def on_flush(self, timer: Flush) -> None:
        for to, message in self.outbox:
            super().send(to, message)
        self.outbox = []
        self.set_timer(timer, 5 * MS)


class _Sweeps(ResourceManager):
    """Looks for silent nodes and unused leases only once per ``config.node_lease``, and kills half of those leases."""

    silent: dict[str, NodeSilent]

    def on_start(self) -> None:
        self.silent = {}
        self.set_timer(Sweep(), self.config.node_lease // 4)
        super().on_start()

    def renew_node_lease(self, node: str) -> None:
        self.silent.pop(node, None)

    def on_lease_unused(self, timer: LeaseUnused) -> None:
        """Leave the lease to the next sweep."""

    def on_sweep(self, timer: Sweep) -> None:
        for silent in self.silent.values():
            self.on_node_silent(silent)
        self.silent = {node: NodeSilent(node) for node in self.machines}
        for number, container in self.containers.items():
            if container.lease.expiry <= self.monotonic() and not container.is_used:
                container.is_unwanted = number % 2 == 0 or container.is_unwanted
                container.is_overdue = not container.is_unwanted
        self.set_timer(timer, self.config.node_lease)


class _PlacesPeriodically(ResourceManager):
    """Grants containers from a timer instead of at heartbeats."""

    def on_start(self) -> None:
        self.set_timer(Place(), 20 * MS)
        super().on_start()

    def on_node_heartbeat(self, beat: p.NodeHeartbeat, sender: Address) -> None:
        self.scheduler.allocate = lambda *_: []  # type: ignore[method-assign]
        super().on_node_heartbeat(beat, sender)
        vars(self.scheduler).pop("allocate", None)

    def on_place(self, timer: Place) -> None:
        for node in self.machines if self.is_recovered else ():
            for grant in self.scheduler.allocate(node, self.now()):
                self.grant(grant)
        self.set_timer(timer, 20 * MS)


class _Infers(ResourceManager):
    """Replies to every heartbeat, stops voiding a running container, and frees leases that it never delivered."""

    def on_node_heartbeat(self, beat: p.NodeHeartbeat, sender: Address) -> None:
        if beat.life < self.lives.get(sender, 0):
            self.send(sender, p.Resync(beat.life, self.epoch, beat.epoch))
            return
        if sender in self.machines:
            self.machines[sender].beats = -1
        for number in beat.running:
            if number in self.containers:
                self.containers[number].is_overdue = False
        super().on_node_heartbeat(beat, sender)

    def on_finish_master(self, finish: p.FinishMaster, sender: Address) -> None:
        app = self.apps.get(finish.app)
        if app is not None and app.master == sender:
            for number in list(app.granted):
                self.complete(p.Completed(number, p.Exit.UNUSED))
        super().on_finish_master(finish, sender)


@variant()
class WorksFromTimers(_FlushesReplies, _Sweeps, _PlacesPeriodically, _Infers):
    """An RM that replies, grants and detects timeouts from periodic timers, and omits orders that have no effect."""


class _RepliesTwice(NodeManager):
    """Sends each reply twice, in case one copy is lost."""

    def send(self, to: Address, message: Message) -> None:
        super().send(to, message)
        if isinstance(message, p.Started | p.StartRefused):
            super().send(to, message)


class _KeepsNoCodes(NodeManager):
    """Remembers that a container ended unused, but not why."""

    def end_unused(self, container: int, code: str) -> None:
        super().end_unused(container, p.VOID)


class _SkipsOldAnswers(NodeManager):
    """Ignores a reply that is not newer than the last one. This is safe because the RM repeats its orders."""

    newest: tuple[int, int] = (0, 0)

    def on_node_answer(self, answer: p.NodeAnswer, rm: Address) -> None:
        if (answer.epoch, answer.time) > self.newest:
            self.newest = (answer.epoch, answer.time)
            super().on_node_answer(answer, rm)


class _WaitsForTheTime(NodeManager):
    """Leaves a start to the AM's next retry until this incarnation has received the RM's time."""

    def begin_incarnation(self) -> None:
        self.rm_clock_offset = None
        super().begin_incarnation()

    def on_start_container(self, start: p.StartContainer, master: Address) -> None:
        if self.rm_clock_offset is not None:
            super().on_start_container(start, master)


class _ReportsAgain(NodeManager):
    """Skips incarnation numbers, sends a heartbeat upon registration, and repeats an exit upon a late order."""

    def begin_incarnation(self) -> None:
        self.life += 9
        super().begin_incarnation()

    def on_node_registered(self, registered: p.NodeRegistered, rm: Address) -> None:
        was_registered = self.registered
        super().on_node_registered(registered, rm)
        if self.registered and not was_registered:
            self.send_heartbeat()

    def on_node_answer(self, answer: p.NodeAnswer, rm: Address) -> None:
        super().on_node_answer(answer, rm)
        for number in (*answer.kill, *answer.void):
            if number in self.unused:
                self.end_unused(number, self.unused[number])


@variant()
class ReliesOnRetries(
    _FlushesReplies, _RepliesTwice, _KeepsNoCodes, _SkipsOldAnswers, _WaitsForTheTime, _ReportsAgain
):
    """A NodeManager that skips messages that will be repeated, and sends its own replies late and twice."""


class _StartsInReverse(ApplicationMaster):
    """Binds all leases of a reply first, and then sends their starts in the opposite order."""

    batch: list[Bound] | None = None

    def on_allocated(self, answer: p.Allocated, rm: Address) -> None:
        self.batch = []
        super().on_allocated(answer, rm)
        batch, self.batch = self.batch, None
        for bound in reversed(batch):
            self.start(bound)

    def start(self, bound: Bound) -> None:
        if self.batch is None:
            super().start(bound)
        else:
            self.batch.append(bound)


class _KillsOnlyWhatRuns(ApplicationMaster):
    """Does not count an application as running once it has sent ``FinishMaster``."""

    def on_kill_app(self, op: p.KillApp, ticket: Ticket) -> None:
        app = self.apps.get(op.app)
        if app is not None and app.is_over and app.epoch:
            self.finish(ticket, Fail(UNKNOWN_APP))
        else:
            super().on_kill_app(op, ticket)


class _WaitsForExits(ApplicationMaster):
    """Retries a refused task only after its exit, releases ended containers, and reverses its asks."""

    def on_start_refused(self, refused: p.StartRefused, node: Address) -> None:
        for app in self.apps.values():
            if refused.container in app.bound:
                app.unwanted.add(refused.container)

    def completed(self, app: Running, completed: p.Completed) -> None:
        super().completed(app, completed)
        app.unwanted.add(completed.container)

    def next_allocate(self, app: Running) -> p.Allocate:
        request = super().next_allocate(app)
        return structs.replace(request, asks=request.asks[::-1])


@variant()
class UsesAnotherOrder(_StartsInReverse, _KillsOnlyWhatRuns, _WaitsForExits):
    """An AM that reverses its starts and asks, waits for every exit, and does not kill a finishing application."""
