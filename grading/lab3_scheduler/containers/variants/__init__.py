"""Correct solutions of parts 3A and 3E1 that the grader must accept.

Unlike the reference solution, they grant earlier, start containers later, send more messages, or estimate the
RM's time less precisely.
"""

from __future__ import annotations

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab3_scheduler.cluster import (
    Allocate,
    Completed,
    Denied,
    NodeAnswer,
    NodeHeartbeat,
    Resync,
    StartContainer,
)
from labs.lab3_scheduler.failover import AppRecord
from labs.lab3_scheduler.inheritance import applications
from labs.lab3_scheduler.manager import Application, Election, Recovered, ResourceManager
from labs.lab3_scheduler.master import ApplicationMaster
from labs.lab3_scheduler.node_manager import Beat, NodeManager
from labs.lab3_scheduler.scheduling import Ask

variant, failover = Variants("A"), Variants("E1")


@variant()
@failover()
class GrantsInItsAnswer(ResourceManager):
    """An RM that grants free resources on all nodes in its reply to ``Allocate``, without waiting for node
    heartbeats.
    """

    def ask(self, name: str, app: Application, asks: tuple[Ask, ...]) -> tuple[Denied, ...]:
        denied = super().ask(name, app, asks)
        for node in self.machines if self.is_recovered else ():
            for grant in self.scheduler.allocate(node, self.now()):
                self.grant(grant)
        return denied


@variant(replaces="manager:ResourceManager")
@failover(replaces="manager:ResourceManager")
class GrantsOnlyWhenAsked(GrantsInItsAnswer):
    """An RM that grants containers only while it handles an ``Allocate``."""

    def on_node_heartbeat(self, beat: NodeHeartbeat, sender: Address) -> None:
        self.scheduler.allocate = lambda *_: []  # type: ignore[method-assign]
        super().on_node_heartbeat(beat, sender)
        vars(self.scheduler).pop("allocate", None)  # an RM that steps down has a new scheduler


@variant()
class GrantsEachSecondBeat(ResourceManager):
    """An RM that allocates a node's resources only on every second heartbeat."""

    def on_node_heartbeat(self, beat: NodeHeartbeat, sender: Address) -> None:
        if beat.number % 2:
            self.scheduler.allocate = lambda *_: []  # type: ignore[method-assign]
        super().on_node_heartbeat(beat, sender)
        vars(self.scheduler).pop("allocate", None)


@variant()
@failover()
class LeavesGaps(ResourceManager):
    """An RM that leaves gaps between container IDs."""

    def renew_node_lease(self, node: str) -> None:
        self.scheduler.next += 2
        super().renew_node_lease(node)


@variant()
@failover()
class RegistersWithTheNextBeat(NodeManager):
    """A NodeManager that begins a new incarnation on ``Resync``, but registers only when its next heartbeat is due."""

    is_obeying: bool

    def on_start(self) -> None:
        self.is_obeying = False
        super().on_start()

    def on_resync(self, resync: Resync, rm: Address) -> None:
        self.is_obeying = True
        super().on_resync(resync, rm)
        self.is_obeying = False

    def send_heartbeat(self) -> None:
        if self.is_obeying:
            self.set_timer(Beat(), self.config.heartbeat)
        else:
            super().send_heartbeat()


@variant()
@failover()
class KnowsTheLastWord(NodeManager):
    """A NodeManager that uses the RM's latest timestamp as the current time, without adding the time since then."""

    said: int | None

    def begin_incarnation(self) -> None:
        self.said = None
        super().begin_incarnation()

    def adopt_epoch(self, epoch: int) -> None:
        self.said = None
        super().adopt_epoch(epoch)

    def on_node_answer(self, answer: NodeAnswer, rm: Address) -> None:
        super().on_node_answer(answer, rm)
        if (answer.life, answer.epoch) == (self.life, self.epoch):
            self.said = max(self.said or 0, answer.time)

    def on_start_container(self, start: StartContainer, master: Address) -> None:
        if self.said is not None:
            self.rm_clock_offset = self.said - self.monotonic()
        super().on_start_container(start, master)


@variant()
@failover()
class WritesEverythingDown(NodeManager):
    """A NodeManager that syncs each container to disk before reporting it. This delays heartbeats, but not jobs."""

    def on_start_container(self, start: StartContainer, master: Address) -> None:
        if start.lease.lease.container not in self.used:
            self.disk.append("containers", start.lease.mac)
            self.disk.sync("containers", "/")
        super().on_start_container(start, master)


@variant()
@failover()
class BeatsMoreOften(NodeManager):
    """A NodeManager that sends heartbeats at twice the configured rate, which is the limit of SC-C3."""

    def send_heartbeat(self) -> None:
        super().send_heartbeat()
        self.set_timer(Beat(), self.config.heartbeat // 2)


class Burst(Timer, frozen=True):
    """Fires when the AM should start the containers that it has collected."""


@variant()
@failover()
class StartsInBursts(ApplicationMaster):
    """An AM that collects leases for 15 ms and then starts all of their containers together."""

    gathered: list[tuple[Address, StartContainer]]

    def on_start(self) -> None:
        self.gathered = []
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, StartContainer):
            super().send(to, message)
            return
        if not self.gathered:
            self.set_timer(Burst(), 15 * MS)
        self.gathered.append((to, message))

    def on_burst(self, _: Burst) -> None:
        gathered, self.gathered = self.gathered, []
        for to, message in gathered:
            super().send(to, message)


@failover()
class WaitsALittleLonger(ResourceManager):
    """An RM that gives NMs and AMs an extra 30 ms to report their containers after a failover."""

    def on_recovered(self, timer: Recovered) -> None:
        if timer.epoch == self.epoch and self.monotonic() < self.due:
            self.set_timer(timer, self.due - self.monotonic())
        else:
            super().on_recovered(timer)

    due: int

    def begin_epoch(self, epoch: int) -> None:
        super().begin_epoch(epoch)
        self.due = self.monotonic() + self.config.recovery + 30 * MS


@variant()
@failover()
class RecoversInTheFirstEpoch(ResourceManager):
    """An RM that waits for the recovery period before granting containers, even in the first epoch."""

    def begin_epoch(self, epoch: int) -> None:
        super().begin_epoch(epoch)
        self.is_recovered = False


@variant()
@failover()
class WaitsAlsoAlone(ResourceManager):
    """An RM that waits for an election timeout before it claims an epoch, even if there is no other RM."""

    def on_start(self) -> None:
        self.begin_epoch(0)
        self.become_standby()


@failover()
class LooksBeforeEachAnswer(ResourceManager):
    """An RM that checks its leadership in the store on every request, and therefore never replies once it is
    replaced.
    """

    def on_node_heartbeat(self, beat: NodeHeartbeat, sender: Address) -> None:
        if self.check_leadership():
            super().on_node_heartbeat(beat, sender)

    def on_allocate(self, wish: Allocate, sender: Address) -> None:
        if self.check_leadership():
            super().on_allocate(wish, sender)


@failover()
class NotesAfterItsRecovery(ResourceManager):
    """An RM that acknowledges no container exit during its recovery period, even if it knows the application."""

    def record_exit(self, completed: Completed) -> bool:
        return super().record_exit(completed) and self.is_recovered


@failover(replaces="inheritance:applications")
def the_newest_first(store: object) -> list[AppRecord]:
    """Return the previous RM's applications in reverse order."""
    return applications(store)[::-1]  # type: ignore[arg-type]


@variant()
class BeatsAsRarelyAsAllowed(NodeManager):
    """A NodeManager that takes the allowed 25 ms for each heartbeat."""

    def send_heartbeat(self) -> None:
        super().send_heartbeat()
        self.set_timer(Beat(), self.config.heartbeat * 5 // 4)


@variant()
class GrantsAsLateAsAllowed(ResourceManager):
    """An RM that first allocates a node's resources on the node's tenth heartbeat, which is the handout's limit."""

    def on_node_heartbeat(self, beat: NodeHeartbeat, sender: Address) -> None:
        if beat.number < 10:
            self.scheduler.allocate = lambda *_: []  # type: ignore[method-assign]
        super().on_node_heartbeat(beat, sender)
        vars(self.scheduler).pop("allocate", None)


@failover()
class TakesOverAsLateAsAllowed(ResourceManager):
    """A standby RM that claims the next epoch after four election periods, which is the handout's limit."""

    def become_standby(self) -> None:
        super().become_standby()
        self.set_timer(Election(), 4 * self.config.election)
