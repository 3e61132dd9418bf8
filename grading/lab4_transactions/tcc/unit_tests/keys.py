"""A unit test of a manager whose client reuses an idempotency key."""

from __future__ import annotations

from distlab.grade.solution import Solution
from grading.lab4_transactions.shared.reused_keys import (
    RETRY,
    KeyBenchWithBanks,
    check_reuse,
)
from labs.lab4_transactions import tcc


class _Manager(KeyBenchWithBanks):
    key_name = "key"

    def __init__(self, solution: Solution) -> None:
        self.number = 0
        config = tcc.ManagerConfig(("bank-1", "bank-2"))
        super().__init__(solution.module("tcc_manager").Manager, config, "manager")

    def request(self, peer: int, amount: int) -> bool | None:
        self.number += 1
        legs = (tcc.Leg(f"bank-{peer}", "alice", -amount), tcc.Leg(f"bank-{peer}", "bob", amount))
        self.deliver(tcc.Request(self.number, "transfer-1", legs), "teller")
        self.advance(RETRY)
        return next((r.committed for r in self.said(tcc.Result) if r.number == self.number), None)


def reused_key(solution: Solution) -> None:
    """A transfer must fail if an earlier one had the same key but different legs."""
    check_reuse(_Manager, solution)
