"""Correct nodes that differ from the reference. The grader must accept them all."""

from __future__ import annotations

from distlab.core import MS, Address
from distlab.grade.mutants import Variants
from labs.lab10_leaderless.versions import (
    DeadlineTimer,
    DynamoNode,
    HandoffTimer,
    Record,
    ResendTimer,
    Update,
    UpdateReply,
)

variant = Variants("D")


@variant()
class DeletesDeliveredCopies(DynamoNode):
    """A fallback node deletes a key after the handoff unless it has coordinated a write, and reads repair it."""

    def on_handoff_timer(self, timer: HandoffTimer) -> None:
        for key, record in list(self.records.items()):
            is_own = self.address in (*self.config.home_replicas(key), *record.versions.vector)
            if record.versions.vector and not record.hints and not is_own:
                self._append(Record(key))
        super().on_handoff_timer(timer)

    def on_update_reply(self, reply: UpdateReply, sender: Address) -> None:
        self._store(reply.key, self._record(reply.key).versions.merge(reply.versions))
        super().on_update_reply(reply, sender)


@variant()
class GossipsWithoutHints(DynamoNode):
    """Keeps no hints, but sends every key to its home replicas every 200 ms. It adds one fallback node at a time."""

    def on_handoff_timer(self, timer: HandoffTimer) -> None:
        for key, record in self.records.items():
            for home in self.config.home_replicas(key):
                if home != self.address:
                    self.send(home, Update(None, key, record.versions))
        self.set_timer(timer, 200 * MS)

    def on_update(self, update: Update, sender: Address) -> None:
        if update.ticket is None:
            self._store(update.key, self._record(update.key).versions.merge(update.versions))
        else:
            super().on_update(update, sender)

    def _append(self, record):
        super()._append(Record(record.key, record.versions))

    def on_start(self) -> None:
        super().on_start()
        self.attempts = {}

    attempts: dict[int, int]

    def on_resend_timer(self, timer: ResendTimer) -> None:
        extra = self.attempts[timer.ticket] = self.attempts.get(timer.ticket, 0) + 1
        nodes = self.config.preference_list(self.pending[timer.ticket].operation.key)
        self._ask(timer.ticket, nodes[: self.config.n + extra])


@variant()
class FallsBackEarlyAndGivesUpLate(DynamoNode):
    """Asks the fallback nodes after 30 ms, retries a handoff every 200 ms, and gives up 90 ms after the timeout.

    Syncs may take the rest of the allowed 100 ms.
    """

    def set_timer(self, timer, after):
        delays: dict[type, int] = {
            ResendTimer: 30 * MS,
            HandoffTimer: 200 * MS,
            DeadlineTimer: after + 90 * MS,
        }
        super().set_timer(timer, delays[type(timer)])
