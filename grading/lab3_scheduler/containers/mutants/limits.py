"""Mutants that work only for common inputs, small numbers or short outages."""

from __future__ import annotations

from msgspec import structs

from distlab.core import SECOND, Address, Message
from distlab.grade.mutants import Mutants
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.manager import Application, ResourceManager
from labs.lab3_scheduler.master import ApplicationMaster, Speak
from labs.lab3_scheduler.node_manager import Beat, NodeManager
from labs.lab3_scheduler.scheduling import BAD_RESOURCES, Ask

mutant = Mutants("A")


@mutant("SC-C1")
class CountsAcrossLabels(ResourceManager):
    """The RM subtracts an undelivered grant from the first ask of the same size, even if its label differs."""

    def ask(self, name: str, app: Application, asks: tuple[Ask, ...]) -> tuple[p.Denied, ...]:
        wanted = {structs.replace(ask, count=1): ask.count for ask in asks}
        undelivered, app.granted = app.granted, []
        for own in (self.containers[number].grant.ask for number in undelivered):
            alike = [one for one, n in wanted.items() if n and one.capability == own.capability]
            if alike:
                wanted[own if own in alike else alike[0]] -= 1
        left = tuple(structs.replace(one, count=count) for one, count in wanted.items())
        denied = super().ask(name, app, left)
        app.granted = undelivered
        return denied


@mutant("SC-L1")
class ConfirmsRefusedNodes(ResourceManager):
    """The RM confirms the registration of a node that the scheduler has rejected."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.NodeRefused):
            message = p.NodeRegistered(message.life, self.epoch)
        super().send(to, message)


@mutant("SC-L1")
class ReportsAHundredExits(ResourceManager):
    """The RM puts at most 100 exits in a reply, and forgets the others."""

    def on_allocate(self, wish: p.Allocate, sender: Address) -> None:
        if wish.app in self.apps:
            del self.apps[wish.app].completed[100:]
        super().on_allocate(wish, sender)


@mutant("SC-L1")
class NeedsBothResources(ResourceManager):
    """The RM denies an ask for memory without CPU cores, or the reverse, although the scheduler accepts it."""

    def ask(self, name: str, app: Application, asks: tuple[Ask, ...]) -> tuple[p.Denied, ...]:
        odd = [ask for ask in asks if not (ask.capability.memory and ask.capability.vcores)]
        denied = super().ask(name, app, tuple(ask for ask in asks if ask not in odd))
        return (*denied, *(p.Denied(ask, BAD_RESOURCES) for ask in odd))


@mutant("SC-L1")
class ExitsDoNotRenew(ResourceManager):
    """The RM does not restart a node's timer when a heartbeat reports an exit, so it declares a busy node dead."""

    has_exits: bool = False

    def on_node_heartbeat(self, beat: p.NodeHeartbeat, sender: Address) -> None:
        self.has_exits = bool(beat.completed)
        super().on_node_heartbeat(beat, sender)
        self.has_exits = False

    def renew_node_lease(self, node: str) -> None:
        if not self.has_exits:
            super().renew_node_lease(node)


@mutant("SC-L1")
class BacksOffForHalfASecond(NodeManager):
    """The NodeManager waits 500 ms between registrations once ten have gone unanswered."""

    attempts: int = 0

    def send_heartbeat(self) -> None:
        super().send_heartbeat()
        self.attempts = 0 if self.registered else self.attempts + 1
        if self.attempts > 10:
            self.set_timer(Beat(), SECOND // 2)


@mutant("SC-L1")
class GivesUpAfterTenSeconds(ApplicationMaster):
    """The ApplicationMaster stops repeating its requests after 10 s without a reply."""

    replied_at: int | None = None

    def record_rm_reply(self, rm: Address) -> None:
        self.replied_at = self.monotonic()
        super().record_rm_reply(rm)

    def on_speak(self, timer: Speak) -> None:
        if self.replied_at is None or self.monotonic() < self.replied_at + 10 * SECOND:
            super().on_speak(timer)
