"""Checks of the coordinator's steps. Each sends one coordinator the messages of a client and two participants."""

from __future__ import annotations

from distlab.core import SECOND
from distlab.core.effects import Synced
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab4_transactions.twophase.steps.coordinator_bench import (
    DEPOSIT,
    LIVES,
    TRANSFER,
    WITHDRAW,
    CoordinatorBench,
)
from labs.lab4_transactions import twophase as m

INVALID = {
    "has no steps": (),
    "names an account twice": (WITHDRAW, m.Step("rm2/b", 30)),
    "names an unknown participant": (WITHDRAW, m.Step("rm9/a", 30)),
    "has amounts that do not add up to zero": (DEPOSIT,),
    "withdraws more than LARGEST": (
        m.Step("rm1/a", -m.LARGEST - 1),
        m.Step("rm1/b", m.LARGEST),
        m.Step("rm2/a", 1),
    ),
}


def issues_ids(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    first, second = node.new_id(), node.new_id()
    expect(
        first.coordinator, "tm1", "A transaction ID has the wrong address in its coordinator field."
    )
    require(
        first != second,
        "The coordinator issued the same ID for two transactions.",
        "two IDs",
        f"{first} twice",
    )


def validates(solution: Solution) -> None:
    for defect, steps in INVALID.items():
        node = CoordinatorBench(solution)
        rule = f"A transaction that {defect} must get an aborted Outcome with a reason."
        node.expect_outcome(m.Execute(node.new_id(), steps), "aborted", rule)
        require(
            node.said(m.Outcome)[0].reason,
            f"The coordinator's Outcome has no reason. {rule}",
            "a reason",
            "an empty reason",
        )


def sends_work(solution: Solution) -> None:
    node = CoordinatorBench(solution, replying=1)
    txn = node.new_id()
    node.deliver(m.Execute(txn, TRANSFER), "ap1")
    node.wait_until(lambda: all(node.said(m.Work, to=one) for one in LIVES))
    for participant, step in (("rm1", DEPOSIT), ("rm2", WITHDRAW)):
        requests = node.said(m.Work, to=participant)
        require(
            requests,
            f"The coordinator sent no Work to participant {participant}.",
            "Work",
            "no Work",
        )
        expect(
            list(requests[0].steps),
            [step],
            f"The Work for participant {participant} has the wrong steps. It must have only that participant's steps.",
        )
    require(
        not node.said(m.Prepare),
        "The coordinator sent Prepare before every participant had replied Worked.",
        "no Prepare yet",
        "Prepare",
    )
    expect(
        node.probed("active"),
        [txn],
        "probe() lists the wrong transactions as active. It must list an undecided transaction.",
    )


def requests_votes(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    node.start_voting()
    for participant, life in LIVES.items():
        for prepare in node.said(m.Prepare, to=participant):
            expect(
                prepare.life,
                life,
                f"The Prepare to {participant} has the wrong life. "
                "It must repeat the life from that participant's Worked.",
            )


def commits(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.deliver(m.Vote(txn, "yes"), "rm2")
    require(
        not node.said(m.Decision, m.Outcome),
        "The coordinator sent a Decision or an Outcome after only one of two yes votes. "
        "A commit must wait for every vote.",
        "no decision yet",
        "a decision",
    )
    since = len(node.effects)
    node.expect_decision(m.Vote(txn, "yes"), "commit", "After the last yes vote, it must commit.")
    expect(
        node.probed("open"),
        [txn],
        "probe() lists the wrong transactions as open. It must list a commit until every Ack has arrived.",
    )
    node.acknowledge(txn)
    node.wait_until(lambda: not node.probed("open"))
    expect(node.probed("open"), [], "probe() still lists a commit as open after its last Ack.")
    outcome = node.wait_for(m.Outcome, txn, "The client must get the outcome of its transaction.")
    for kind in (m.Decision, m.Outcome):
        node.require_sync_before(kind, since, "a commit record")
    expect(
        [seen.account for seen in outcome.seen],
        ["rm2/b", "rm1/a"],
        "Outcome.seen has the wrong accounts, or the wrong order. It must follow the order of Execute.steps.",
    )


def commits_reads(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting((m.Step("rm1/a"), m.Step("rm2/b")))
    since = len(node.effects)
    node.deliver(m.Vote(txn, "read"), "rm1")
    node.request(
        m.Vote(txn, "read"),
        "rm2",
        m.Outcome,
        "After the last read vote, the client must get its Outcome.",
    )
    has_synced = any(isinstance(effect, Synced) for effect in node.effects[since:])
    require(
        not has_synced,
        "The coordinator synced its disk for a read-only transaction, which needs no commit record.",
        "no sync",
        "a sync",
    )


def aborts_on_no(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.deliver(m.Vote(txn, "yes"), "rm2")
    node.expect_decision(m.Vote(txn, "no"), "abort", "One no vote must abort the transaction.")


def ignores_duplicates(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    retry = m.Execute(txn, TRANSFER)
    node.deliver(retry, "ap1")
    require(
        not node.said(m.Outcome, m.Rejected),
        "The coordinator replied to a retry of a running transaction. The retry must wait for the outcome.",
        "no reply yet",
        "a reply",
    )
    node.deliver(m.Worked(txn, 7, (m.Seen("rm2/b", 100, None),)), "rm2")
    for _ in range(2):
        node.deliver(m.Vote(txn, "yes"), "rm1")
    require(
        not node.said(m.Decision),
        "The coordinator sent a Decision before rm2 had voted. "
        "A duplicate Worked or Vote must not count as the missing vote.",
        "no Decision yet",
        "Decision",
    )
    node.commit(txn)
    for _ in range(2):
        node.acknowledge(txn)
    node.expect_outcome(
        retry, "committed", "A retry of a committed transaction must get its Outcome again."
    )


def counts_work_once(solution: Solution) -> None:
    node = CoordinatorBench(solution, replying=0)
    txn = node.new_id()
    node.request(m.Execute(txn, TRANSFER), "ap1", m.Work)
    for _ in range(2):
        node.deliver(m.Worked(txn, LIVES["rm1"], (m.Seen("rm1/a", 100, None),)), "rm1")
    require(
        not node.said(m.Prepare),
        "The coordinator sent Prepare before rm2 had replied Worked. "
        "It must count each participant's Worked only once.",
        "no Prepare yet",
        "Prepare",
    )


def resends_commit(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.commit(txn)
    # One resend proves nothing, because a timer from phase 1 may still be pending.
    for _ in range(3):
        node.wait_for(
            m.Decision,
            txn,
            "It must keep resending a commit until every Ack arrives. A timer fires only once.",
            len(node.effects),
            SECOND,
        )


def times_out(solution: Solution) -> None:
    node = CoordinatorBench(solution, replying=1)
    execute = m.Execute(node.new_id(), TRANSFER)
    for _ in range(7):
        node.deliver(execute, "ap1")
        node.advance(SECOND // 10)
    node.expect_outcome(
        execute,
        "aborted",
        "If a participant never replies, it must abort, however often the client retries.",
    )


def answers_inquiries(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.deliver(m.Inquiry(txn), "rm1")
    require(
        not node.said(m.Decision),
        "The coordinator sent a Decision for an undecided transaction. "
        "An Inquiry about such a transaction must get no reply.",
        "no Decision yet",
        "Decision",
    )
    node.commit(txn)
    node.expect_decision(
        m.Inquiry(txn), "commit", "An Inquiry about a committed transaction must get a commit."
    )
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.deliver(m.Vote(txn, "no"), "rm2")
    node.expect_decision(
        m.Inquiry(txn), "abort", "An Inquiry about an aborted transaction must get an abort."
    )


def issues_new_ids(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    issued: set[m.Txn] = set()
    for _ in range(3):
        txn = node.new_id()
        require(
            txn not in issued,
            "After a restart, the coordinator issued a transaction ID again. Each start must force a new epoch.",
            "a new ID",
            f"{txn} again",
        )
        issued.add(txn)
        node.restart()


def recovers(solution: Solution) -> None:
    node = CoordinatorBench(solution)
    txn = node.start_voting()
    node.commit(txn)
    since = len(node.effects)
    node.restart()
    node.wait_for(
        m.Decision,
        txn,
        "After a restart, it must resend an unacknowledged commit.",
        since,
        SECOND,
    )
    node.acknowledge(txn)
    node.restart()
    node.acknowledge(txn)
    node.expect_outcome(
        m.Execute(txn, TRANSFER),
        "committed",
        "It must remember a commit across restarts.",
    )
