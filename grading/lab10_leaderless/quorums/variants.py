"""Correct replicas that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Address, Fail, Info, Timer
from distlab.grade.mutants import Variants
from labs.lab10_leaderless.quorum_protocol import Put
from labs.lab10_leaderless.quorums import (
    DeadlineTimer,
    Query,
    QueryReply,
    Replica,
    ResendTimer,
    Store,
)

variant = Variants("C")


class SyncTimer(Timer, frozen=True):
    store: Store
    sender: Address


@variant()
class RandomIncarnations(Replica):
    """Draws a random incarnation number, resends only every 50 ms, and reports every timeout as unknown."""

    def _next_incarnation(self):
        return self.random.getrandbits(60)

    def set_timer(self, timer, after):
        super().set_timer(timer, 50 * MS if isinstance(timer, ResendTimer) else after)

    def finish(self, ticket, outcome):
        super().finish(ticket, Info(outcome.reason) if isinstance(outcome, Fail) else outcome)


@variant()
class ReadsItsOwnCopyDirectly(Replica):
    """Queries its own copy without a message, and handles each write 5 ms after it arrives."""

    def _begin(self, operation, ticket):
        super()._begin(operation, ticket)
        request = next(reversed(self.pending))
        if self.address in self.config.home_replicas(operation.key):
            self.on_query_reply(QueryReply(request, self._cell(operation.key)), self.address)

    def send(self, to, message):
        if to != self.address or not isinstance(message, Query):
            super().send(to, message)

    def on_store(self, store: Store, sender: Address) -> None:
        self.set_timer(SyncTimer(store, sender), 5 * MS)

    def on_sync_timer(self, timer: SyncTimer) -> None:
        super().on_store(timer.store, timer.sender)


@variant()
class AlwaysWritesBack(Replica):
    """A read stores its result on its quorum even if all replies agree, as in the original algorithm."""

    def _finish_if_stored(self, request):
        pending = self.pending[request]
        if not isinstance(pending.operation, Put) and pending.replies:
            pending.replies, pending.stored_on = {}, set()
        return super()._finish_if_stored(request)


@variant()
class GivesUpLate(Replica):
    """Gives up 90 ms after the timeout. Syncs may take the rest of the allowed 100 ms."""

    def set_timer(self, timer, after):
        super().set_timer(timer, after + 90 * MS if isinstance(timer, DeadlineTimer) else after)
