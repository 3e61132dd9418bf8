"""A unit test of an initiator whose caller reuses a payment's ID."""

from __future__ import annotations

from distlab.core import Ok
from distlab.grade.solution import Solution
from grading.lab4_transactions.shared.reused_keys import (
    RETRY,
    KeyBenchWithBanks,
    check_reuse,
)
from labs.lab4_transactions import xts


class _Initiator(KeyBenchWithBanks):
    key_name = "payment ID"
    repeats_outcome = False

    def __init__(self, solution: Solution) -> None:
        config = xts.InitiatorConfig(("bank-1", "bank-2"), (("ann", 1000),))
        super().__init__(solution.module("xts_initiator").Initiator, config, "initiator")

    def request(self, peer: int, amount: int) -> bool | None:
        ticket, _ = self.call(xts.Pay(1, "ann", (xts.Share(f"bank-{peer}", "shop", amount),)))
        self.advance(RETRY)
        outcome = self.outcome(ticket)
        return None if outcome is None else isinstance(outcome, Ok)


def reused_id(solution: Solution) -> None:
    """A payment must fail if a ``Try`` was sent for one with the same ID but different shares."""
    check_reuse(_Initiator, solution)
