"""Mutants of part 5D2 in which a late reply for an aborted checkpoint affects the next one."""

from __future__ import annotations

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab5_streaming.checkpoints import Acknowledge, Decline, Interval, Overdue
from labs.lab5_streaming.coordinator import Coordinator

mutant = Mutants("D2")


@mutant("CP-C1")
class LateAckHidesTheEnd(Coordinator):
    """The coordinator reads ``is_over`` from a late Acknowledge too, so it continues after the final checkpoint."""

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        self.all_finished = self.all_finished and said.is_over
        super().on_acknowledge(said, sender)


@mutant("CP-L1")
class LateAckExtendsTimeout(Coordinator):
    """A late Acknowledge restarts the timeout of the checkpoint in progress."""

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        if said.checkpoint != self.checkpoint_id and self.awaiting_acks:
            self.set_timer(Overdue(self.checkpoint_id), self.config.timeout)
        super().on_acknowledge(said, sender)


@mutant("CP-L1")
class LateDeclineCancelsTimeout(Coordinator):
    """The coordinator cancels the timeout before it checks the ID in a Decline, so the next checkpoint can hang."""

    def on_decline(self, said: Decline, sender: Address) -> None:
        self.cancel_timer(Overdue(self.checkpoint_id))
        super().on_decline(said, sender)


@mutant("ST-L3")
class LateDeclineRestartsInterval(Coordinator):
    """Each Decline of an aborted checkpoint restarts the interval, which delays the next checkpoint."""

    def on_decline(self, said: Decline, sender: Address) -> None:
        super().on_decline(said, sender)
        if not self.awaiting_acks:
            self.set_timer(Interval(), self.config.interval)
