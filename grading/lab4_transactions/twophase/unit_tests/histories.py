"""Unit tests that give one node a long history and a large transaction, and then check what it remembers."""

from __future__ import annotations

from distlab.core import MS, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require, sent
from grading.lab4_transactions.twophase.steps.bench import TransactionBench
from labs.lab4_transactions import twophase as m

TM = Address("tm1")
COMMITS = 260
WIDTH = 300
"""The number of accounts in the large transaction."""
OPEN = 40
"""The number of transactions that are unfinished at the crash."""
RESTARTS = 3
ACCOUNTS = tuple(f"rm1/account-{number}" for number in range(WIDTH))
WIDE = tuple(m.Step(name, 1 if n % 2 else -1) for n, name in enumerate(ACCOUNTS))


class _Coordinator(TransactionBench):
    """A coordinator whose only participant votes yes, and acknowledges all commits but the ``withheld`` ones."""

    role = "coordinator"

    def __init__(self, solution: Solution) -> None:
        self.withheld: set[m.Txn] = set()
        config = m.CoordinatorConfig((Address("rm1"),))
        super().__init__(solution.module("coordinator").Coordinator, config, TM)

    def reply(self, to: str, message: Message) -> Message | None:
        match message:
            case m.Work(txn, steps):
                return m.Worked(txn, 1, tuple(m.Seen(s.account, txn.number, None) for s in steps))
            case m.Prepare(txn):
                return m.Vote(txn, "yes")
            case m.Decision(txn, True) if txn not in self.withheld:
                return m.Ack(txn)
        return None

    def new_id(self, request: int) -> m.Txn:
        began: m.Began = self.request(m.Begin(request), "ap1", m.Began)
        return began.txn


def coordinator_remembers(solution: Solution) -> None:
    """TX2-S1: "The coordinator must recover every logged commit, even one with an end record. A late ``Execute``
    must still get its ``Outcome``", and "after a restart, resend the decision of each commit that has none".
    """
    node = _Coordinator(solution)
    executes = [m.Execute(node.new_id(n + 1), WIDE[: 2 if n else WIDTH]) for n in range(COMMITS)]
    rule = (
        "The coordinator aborted a valid transaction. "
        f"It must commit, even if {COMMITS} IDs were issued before it began."
    )
    outcomes = {}
    for execute in executes[:-OPEN]:
        outcomes[execute] = node.request(execute, "ap1", m.Outcome)
        require(outcomes[execute].committed, rule, "a commit", "an abort")
    for execute in executes[-OPEN:]:
        node.withheld.add(execute.txn)
        require(node.request(execute, "ap1", m.Decision).commit, rule, "a commit", "an abort")
    for _ in range(RESTARTS):
        node.restart()
    since, unfinished, node.withheld = len(node.effects), node.withheld, set()

    def missing() -> list[m.Txn]:
        resent = {one.txn for one in sent(node.effects[since:], m.Decision) if one.commit}
        return sorted(unfinished - resent)

    node.wait_until(lambda: not missing(), 1_000 * MS)
    require(
        not missing(),
        f"The coordinator did not resend every decision after it restarted with {OPEN} unacknowledged commits.",
        f"{OPEN} decisions within 1 s",
        f"no decision on {len(missing())} of them",
    )
    for execute in (*executes[:2], *executes[2:-OPEN:50]):
        first, again = outcomes[execute], node.request(execute, "ap1", m.Outcome)
        require(
            (again.committed, again.seen) == (True, first.seen),
            f"The coordinator did not repeat the Outcome of the committed transaction {execute.txn}, "
            f"which has {len(execute.steps)} steps. A client resent it after {COMMITS} commits and "
            f"{RESTARTS} restarts.",
            "a commit with the same balances",
            "a commit with other balances" if again.committed else "an abort",
        )


class _Participant(TransactionBench):
    """A participant with many accounts, and the balances that it must have."""

    role = "participant"

    def __init__(self, solution: Solution) -> None:
        config = m.ParticipantConfig(tuple((name, 1) for name in ACCOUNTS))
        self.balances = {name: m.Seen(name, 1, None) for name in ACCOUNTS}
        super().__init__(solution.module("participant").Participant, config, "rm1")

    def prepare(self, work: m.Work) -> None:
        worked = self.request(work, TM, m.Worked)
        vote = self.request(m.Prepare(work.txn, worked.life), TM, m.Vote).vote
        expect(
            vote,
            "yes",
            "The participant sent the wrong vote. It must vote yes for a write that it can commit.",
        )

    def commit(self, work: m.Work) -> None:
        self.request(m.Decision(work.txn, commit=True), TM, m.Ack)
        for step in work.steps:
            balance = self.balances[step.account].balance + step.amount
            self.balances[step.account] = m.Seen(step.account, balance, work.txn)

    def expect_balances(self, when: str) -> None:
        found = {seen.account: seen for seen in self.probed("accounts")}
        for name, wanted in self.balances.items():
            expect(found.get(name), wanted, f"Account {name} has the wrong state {when}.")


def participant_remembers(solution: Solution) -> None:
    """TX2-S1: After a commit record, recovery must "apply the changes. Remember the commit, because a resent
    ``Decision`` needs its ``Ack``". Without an outcome, "the transaction is still in doubt".
    """
    node = _Participant(solution)
    steps = [WIDE, *((m.Step(ACCOUNTS[n % OPEN], n),) for n in range(1, COMMITS))]
    works = [m.Work(m.Txn(TM, 1, number + 1), one) for number, one in enumerate(steps)]
    for work in works[:-OPEN]:
        node.prepare(work)
        node.commit(work)
    node.deliver(m.Work(works[1].txn, works[1].steps), TM)
    rule = (
        "The participant lists accounts as locked after a duplicate Work. "
        f"That must lock nothing, even {COMMITS - OPEN} commits after its transaction ended."
    )
    expect(node.probed("locked"), [], rule)
    for work in works[-OPEN:]:
        node.prepare(work)
    for _ in range(RESTARTS):
        node.restart()
    when = f"after {COMMITS - OPEN} commits, of which one wrote {WIDTH} accounts, and {RESTARTS} restarts"
    node.expect_balances(when)
    doubts = set(node.probed("in_doubt"))
    require(
        doubts == {work.txn for work in works[-OPEN:]},
        f"The participant did not recover exactly the {OPEN} transactions that were in doubt when it "
        "restarted.",
        f"those {OPEN} transactions",
        f"{len(doubts)} transactions",
    )
    rule = f"A resent commit must get its Ack, even {when}."
    node.request(m.Decision(works[0].txn, commit=True), TM, m.Ack, rule)
    for work in works[-OPEN:]:
        node.commit(work)
    node.expect_balances(f"after {OPEN} recovered transactions have committed")
