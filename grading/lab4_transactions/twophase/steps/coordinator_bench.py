"""The harness of the coordinator's checks."""

from __future__ import annotations

from distlab.core import Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect
from grading.lab4_transactions.twophase.steps.bench import TransactionBench
from labs.lab4_transactions import twophase as m

WITHDRAW, DEPOSIT = m.Step("rm2/b", -30), m.Step("rm1/a", 30)
TRANSFER = (WITHDRAW, DEPOSIT)
LIVES = {"rm1": 4, "rm2": 7}


class CoordinatorBench(TransactionBench):
    """A coordinator whose participants reply to ``Work``. The check sends their votes."""

    role = "coordinator"

    def __init__(self, solution: Solution, replying: int = 2) -> None:
        self.replying = replying
        """How many participants reply. They are the first to get ``Work``."""
        self.worked: set[str] = set()
        self.requests = 0
        config = m.CoordinatorConfig((Address("rm1"), Address("rm2")))
        super().__init__(solution.module("coordinator").Coordinator, config, "tm1")

    def reply(self, to: str, message: Message) -> Message | None:
        if isinstance(message, m.Work) and to in LIVES and len(self.worked) < self.replying:
            self.worked.add(to)
            seen = tuple(m.Seen(step.account, 100, None) for step in message.steps)
            return m.Worked(message.txn, LIVES[to], seen)
        return None

    def new_id(self) -> m.Txn:
        self.requests += 10
        began: m.Began = self.request(m.Begin(self.requests), "ap1", m.Began)
        expect(
            began.request,
            self.requests,
            "The coordinator's Began has the wrong request ID. It must repeat the ID of its Begin.",
        )
        return began.txn

    def start_voting(self, steps: tuple[m.Step, ...] = TRANSFER) -> m.Txn:
        txn = self.new_id()
        self.request(
            m.Execute(txn, steps),
            "ap1",
            m.Prepare,
            "It must start the vote once every participant has replied Worked.",
        )
        return txn

    def commit(self, txn: m.Txn) -> None:
        self.deliver(m.Vote(txn, "yes"), "rm1")
        self.request(
            m.Vote(txn, "yes"),
            "rm2",
            m.Decision,
            "It must decide after the last yes vote.",
        )

    def acknowledge(self, txn: m.Txn) -> None:
        for participant in LIVES:
            self.deliver(m.Ack(txn), participant)

    def expect_outcome(self, execute: m.Execute, wanted: str, rule: str) -> None:
        outcome = self.request(execute, "ap1", m.Outcome, rule)
        expect(
            "committed" if outcome.committed else "aborted",
            wanted,
            f"The coordinator sent the wrong Outcome. {rule}",
        )

    def expect_decision(self, cause: Message, wanted: str, rule: str) -> None:
        decision = self.request(cause, "rm1", m.Decision, rule)
        expect(
            "commit" if decision.commit else "abort",
            wanted,
            f"The coordinator sent the wrong Decision. {rule}",
        )
