"""A unit test of an orchestrator whose client reuses a saga's name."""

from __future__ import annotations

from distlab.core import Message
from distlab.grade.solution import Solution
from grading.lab4_transactions.shared.reused_keys import (
    RETRY,
    KeyBench,
    check_reuse,
)
from labs.lab4_transactions import saga


class _Orchestrator(KeyBench):
    key_name = "saga name"

    def __init__(self, solution: Solution) -> None:
        self.number = 0
        config = saga.OrchestratorConfig(("hotel-1", "hotel-2"))
        super().__init__(solution.module("saga_orchestrator").Orchestrator, config, "orchestrator")

    def request(self, peer: int, amount: int) -> bool | None:
        self.number += 1
        steps = (saga.Step(f"hotel-{peer}", "room", amount),)
        self.deliver(saga.Begin(self.number, "saga-1", "order-1", steps, pivot=99), "client")
        self.advance(RETRY)
        return next((e.completed for e in self.said(saga.Ended) if e.number == self.number), None)

    def reply(self, to: str, message: Message) -> Message | None:
        match message:
            case saga.Do(name, step):
                declined = saga.Declined(name, step, "sold out")
                return self.vote((to, name, step), message, saga.Done(name, step), declined)
            case saga.Undo(name, step):
                return self.undo((to, name, step), saga.Undone(name, step))
        return None


def reused_name(solution: Solution) -> None:
    """A saga must fail if an earlier one had the same name but different steps."""
    check_reuse(_Orchestrator, solution)
