"""Correct nodes that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Ok, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab10_leaderless.gossip import Gossiper
from labs.lab10_leaderless.gossip_base import Broadcast

variant = Variants("A")


class Exchange(Message, frozen=True):
    values: tuple[int, ...]
    wants_reply: bool


class RoundTimer(Timer, frozen=True):
    pass


@variant()
class PushesAndPulls(Gossiper):
    """Epidemic gossip without acknowledgements: every 100 ms, a node exchanges all values with a random node."""

    def on_start(self) -> None:
        super().on_start()
        self.on_round_timer(RoundTimer())

    def _neighbors(self):
        return []

    def on_round_timer(self, timer: RoundTimer) -> None:
        if others := [node for node in self.config.nodes if node != self.address]:
            self.send(self.random.choice(others), Exchange(self.probe(), True))
        self.set_timer(timer, 100 * MS)

    def on_exchange(self, exchange: Exchange, sender: Address) -> None:
        if exchange.wants_reply:
            self.send(sender, Exchange(tuple(sorted(self.known - {*exchange.values})), False))
        self.known.update(exchange.values)


@variant()
class UsesADeeperTree(Gossiper):
    """Each node has at most four children, so a value takes up to five hops."""

    def _neighbors(self):
        return self.config.tree_neighbors(self.address, fanout=4)


class FinishTimer(Timer, frozen=True):
    ticket: Ticket


@variant()
class AcknowledgesLate(Gossiper):
    """Finishes a broadcast after 100 ms, which is the limit."""

    def on_broadcast(self, broadcast: Broadcast, ticket: Ticket) -> None:
        self._learn([broadcast.value], self.address)
        self.set_timer(FinishTimer(ticket), 100 * MS)

    def on_finish_timer(self, timer: FinishTimer) -> None:
        self.finish(timer.ticket, Ok())
