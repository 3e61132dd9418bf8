"""Correct replicas that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, SECOND, Ok, Ticket, Timer
from distlab.grade.mutants import Variants
from labs.lab13_design.causal import Digest, Replica

variant = Variants("B")


@variant()
class GossipsRarely(Replica):
    """Does not push its puts, and requests missing updates only every 4 seconds."""

    def set_timer(self, timer, after):
        super().set_timer(timer, 4 * SECOND)

    def _broadcast(self, message):
        if isinstance(message, Digest):
            super()._broadcast(message)


class FinishTimer(Timer, frozen=True):
    ticket: Ticket
    value: str | None


@variant()
class FinishesOutOfOrder(Replica):
    """Delays each result by up to 400 ms, so its operations overlap and return old values."""

    def finish(self, ticket, outcome):
        self.set_timer(FinishTimer(ticket, outcome.value), self.random.randrange(400 * MS))

    def on_finish_timer(self, timer: FinishTimer) -> None:
        super().finish(timer.ticket, Ok(timer.value))


@variant(replaces="causal:Replica")
class FinishesAsLateAsAllowed(FinishesOutOfOrder):
    """Delays each result by 460 ms. Its own sync and an earlier one may take the rest of the allowed 500 ms."""

    def finish(self, ticket, outcome):
        self.set_timer(FinishTimer(ticket, outcome.value), 460 * MS)
