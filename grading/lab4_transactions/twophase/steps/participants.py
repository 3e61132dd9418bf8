"""Checks of the participant's steps. Each sends one participant the messages of its coordinator."""

from __future__ import annotations

from typing import Any

from distlab.core import SECOND, Address
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab4_transactions.twophase.steps.bench import TransactionBench
from labs.lab4_transactions import twophase as m

TM = Address("tm1")
T1, T2, T3, T4 = (m.Txn(TM, 1, number) for number in (1, 2, 3, 4))
READ, WITHDRAW, DEPOSIT = m.Step("rm1/a"), m.Step("rm1/a", -30), m.Step("rm1/b", 5)


class _Participant(TransactionBench):
    role = "participant"

    def __init__(self, solution: Solution, **settings: int) -> None:
        config = m.ParticipantConfig((("rm1/a", 100), ("rm1/b", 50)), **settings)
        super().__init__(solution.module("participant").Participant, config, "rm1")

    def work(self, txn: m.Txn, *steps: m.Step, rule: str = "") -> Any:
        return self.request(m.Work(txn, steps), TM, m.Worked, rule)

    def must_wait(self, txn: m.Txn, step: m.Step, rule: str) -> None:
        self.deliver(m.Work(txn, (step,)), TM)
        require(
            not self.messages(m.Worked, txn),
            f"The participant replied Worked too early. {rule}",
            "no reply yet",
            "Worked",
        )

    def must_vote(self, worked: m.Worked, vote: str, rule: str) -> None:
        reply = self.request(m.Prepare(worked.txn, worked.life), TM, m.Vote, rule)
        expect(reply.vote, vote, f"The participant sent the wrong vote. {rule}")

    def must_refuse(self, txn: m.Txn, rule: str) -> None:
        """Accept either ``Refused``, or ``Worked`` and then a no vote."""
        self.wait_until(lambda: self.messages(m.Refused, txn) or self.messages(m.Worked, txn))
        if not self.messages(m.Refused, txn):
            worked = self.messages(m.Worked, txn)
            require(worked, f"The participant did not reply to Work. {rule}", "Refused", "no reply")
            self.must_vote(worked[-1], "no", rule)

    def prepare(self, txn: m.Txn, *steps: m.Step) -> Any:
        worked = self.work(txn, *steps)
        self.must_vote(worked, "yes", "It must vote yes for a write that it can commit.")
        return worked

    def commit(self, txn: m.Txn, rule: str = "") -> None:
        self.request(m.Decision(txn, commit=True), TM, m.Ack, rule)

    def expect_balances(self, a: int, b: int, rule: str) -> None:
        balances = {seen.account: seen.balance for seen in self.probed("accounts")}
        expect(
            balances,
            {"rm1/a": a, "rm1/b": b},
            f"The participant reports the wrong balances. {rule}",
        )

    def expect_no_locks(self, rule: str) -> None:
        self.wait_until(lambda: not self.probed("locked"))
        expect(self.probed("locked"), [], f"The participant still lists accounts as locked. {rule}")


def works(solution: Solution) -> None:
    node = _Participant(solution)
    seen = node.work(T1, WITHDRAW).seen
    expect(
        list(seen),
        [m.Seen("rm1/a", 100, None)],
        "Worked.seen is wrong. It must report the account as it was before the change.",
    )
    node.expect_balances(100, 50, "probe() must list every balance, and Work must change none.")
    expect(
        node.probed("locked"),
        ["rm1/a"],
        "probe() lists the wrong accounts as locked while a transaction writes 'rm1/a'.",
    )
    node.must_wait(T2, READ, "A reader must wait while a writer holds the lock.")


def shares_locks(solution: Solution) -> None:
    node = _Participant(solution)
    node.work(T1, READ)
    node.work(T2, READ, rule="Readers must not block each other.")
    node.must_wait(T3, WITHDRAW, "A writer must wait while readers hold the lock.")
    node.must_wait(T4, READ, "A reader must not overtake a waiting writer.")


def votes(solution: Solution) -> None:
    node = _Participant(solution)
    since = len(node.effects)
    node.prepare(T1, WITHDRAW)
    node.require_sync_before(m.Vote, since, "the intended changes")
    expect(
        node.probed("in_doubt"),
        [T1],
        "probe() lists the wrong transactions as in doubt after a yes vote.",
    )
    node.expect_balances(100, 50, "A vote must change no balance.")
    node.must_wait(T2, READ, "A transaction in doubt must keep its locks.")


def commits(solution: Solution) -> None:
    node = _Participant(solution)
    node.prepare(T1, WITHDRAW, m.Step("rm1/b"))
    node.deliver(m.Work(T2, (READ,)), TM)
    since = len(node.effects)
    node.commit(T1)
    node.require_sync_before(m.Ack, since, "the commit")
    node.expect_balances(70, 50, "A commit must add each amount to its account.")
    writers = {seen.account: seen.by for seen in node.probed("accounts")}
    expect(
        writers["rm1/a"],
        T1,
        "After a commit, a written account has the wrong Seen.by. "
        "It must name the transaction that wrote the balance.",
    )
    expect(
        writers["rm1/b"],
        None,
        "After a commit, an account that was only read has the wrong Seen.by. A read must not change it.",
    )
    expect(
        node.probed("in_doubt"),
        [],
        "probe() still lists a transaction as in doubt after the commit.",
    )
    worked = node.wait_for(
        m.Worked, T2, "A waiting transaction must do its work as soon as its lock is free."
    )
    expect(
        [seen.balance for seen in worked.seen],
        [70],
        "A waiting reader's Worked has the wrong balances. "
        "A commit must update the balances before it releases the locks.",
    )


def votes_read(solution: Solution) -> None:
    node = _Participant(solution)
    node.must_vote(node.work(T1, READ), "read", "It must vote read if it only reads.")
    node.expect_no_locks("A read vote must release the locks.")


def aborts(solution: Solution) -> None:
    node = _Participant(solution)
    node.work(T1, WITHDRAW)
    node.prepare(T2, DEPOSIT)
    for txn in (T1, T2, T3):
        node.deliver(m.Decision(txn, commit=False), TM)
    node.expect_no_locks("An abort must release the locks, before or after the vote.")
    node.expect_balances(100, 50, "An abort must change no balance.")


def refuses_waiters(solution: Solution) -> None:
    node = _Participant(solution)
    node.work(T1, WITHDRAW)
    for txn, amount in ((T2, -500), (T3, -500), (T4, -30)):
        node.deliver(m.Work(txn, (m.Step("rm1/a", amount),)), TM)
    node.deliver(m.Decision(T1, commit=False), TM)
    for txn in (T2, T3):
        node.must_refuse(txn, "A waiting transaction that withdraws 500 from 100 must abort.")
    rule = (
        "Once the transactions ahead of it have aborted, a waiting transaction must get the lock."
    )
    node.must_vote(node.wait_for(m.Worked, T4, rule), "yes", rule)
    node.commit(T4)
    node.expect_balances(70, 50, "Only the committed transaction may change a balance.")
    node.expect_no_locks("A refused transaction must leave no lock behind.")


def repeats_replies(solution: Solution) -> None:
    node = _Participant(solution)
    worked = node.work(T1, WITHDRAW)
    node.work(T1, WITHDRAW, rule="A duplicate Work must get Worked again.")
    for _ in range(2):
        node.must_vote(worked, "yes", "A duplicate Prepare must get the same vote.")
    for _ in range(2):
        node.commit(T1, "A duplicate commit must get Ack again.")
    node.expect_balances(70, 50, "A duplicate commit must not be applied again.")
    node.deliver(m.Work(T1, (WITHDRAW,)), TM)
    node.expect_no_locks("A late Work of a transaction that has ended must lock nothing.")
    worked = node.work(T2, READ)
    for _ in range(2):
        node.must_vote(worked, "read", "A duplicate Prepare must get the same vote.")


def forgets_the_lock_timeout(solution: Solution) -> None:
    node = _Participant(solution, ask=2 * SECOND)  # inquiries are a later step
    node.work(T1, WITHDRAW)
    node.deliver(m.Work(T2, (WITHDRAW,)), TM)
    node.deliver(m.Decision(T1, commit=False), TM)
    rule = "Once the transaction ahead of it has aborted, a waiting transaction must get the lock."
    node.must_vote(node.wait_for(m.Worked, T2, rule), "yes", rule)
    node.advance(SECOND)
    expect(
        node.probed("in_doubt"),
        [T2],
        "probe() lists the wrong transactions as in doubt. "
        "The lock timeout must not end a transaction that has got its locks.",
    )


def aborts_idle_work(solution: Solution) -> None:
    node = _Participant(solution)
    node.work(T1, WITHDRAW)
    node.advance(SECOND)
    node.expect_no_locks("It must abort work for which no Prepare arrives, and release its locks.")


def inquires(solution: Solution) -> None:
    node = _Participant(solution)
    node.prepare(T1, WITHDRAW)
    node.advance(SECOND)
    expect(
        node.probed("in_doubt"),
        [T1],
        "probe() lists the wrong transactions as in doubt 1 s after a yes vote. "
        "No timeout may end a transaction in doubt.",
    )
    node.wait_for(
        m.Inquiry,
        T1,
        "While in doubt, it must resend Inquiry until the decision arrives.",
        len(node.effects),
        SECOND,
    )


def recovers(solution: Solution) -> None:
    node = _Participant(solution)
    node.prepare(T1, DEPOSIT)
    node.commit(T1)
    worked = node.prepare(T2, WITHDRAW)
    since = len(node.effects)
    node.restart()
    node.expect_balances(100, 55, "Recovery must apply the committed changes, and no others.")
    expect(
        node.probed("in_doubt"),
        [T2],
        "After a restart, probe() lists the wrong transactions as in doubt. "
        "A yes vote without an outcome must stay in doubt.",
    )
    node.must_wait(T3, READ, "Recovery must restore the locks of a transaction in doubt.")
    node.wait_for(m.Inquiry, T2, "It must inquire when it restarts in doubt.", since, SECOND)
    node.must_vote(worked, "yes", "It must keep its yes vote across a restart.")
    node.commit(T1, "A duplicate commit must get Ack again, even after a restart.")
    node.commit(T2)
    node.expect_balances(70, 55, "A recovered transaction must apply its changes when it commits.")


def numbers_incarnations(solution: Solution) -> None:
    node = _Participant(solution)
    for txn in (T1, T2):
        before = node.work(txn, READ)
        node.restart()
        node.deliver(m.Work(txn, (READ,)), TM)
        node.must_vote(
            before,
            "no",
            "A Prepare for work of an earlier incarnation must get a no vote. Prepare.life names the incarnation.",
        )
