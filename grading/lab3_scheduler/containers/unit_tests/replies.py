"""Waits for the reply to a request in the unit tests of the RM and the NM."""

from __future__ import annotations

from distlab.core import MS, Message
from distlab.core.effects import Effect
from distlab.grade.unit_tests import Bench, sent
from labs.lab3_scheduler import cluster as p

_REQUESTS = (
    p.RegisterNode,
    p.NodeHeartbeat,
    p.RegisterMaster,
    p.Allocate,
    p.FinishMaster,
    p.StartContainer,
)


class ReplyBench(Bench):
    """A test harness that gives its node ``patience`` for each reply, even if a periodic timer sends it."""

    def deliver(self, message: Message, sender: str = "peer") -> list[Effect]:
        deadline = self.time + self.patience
        effects = super().deliver(message, sender)
        if isinstance(message, _REQUESTS):
            while self.time < deadline and not sent(effects, to=sender):
                effects = effects + self.advance(MS)
        return effects
