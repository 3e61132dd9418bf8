"""A participant commits all of a branch's statements or none, and only the coordinator ends a prepared branch."""

# ruff: noqa: E402

import subprocess

import pytest

from distlab.core import Fail, Ok
from distlab.sql.protocol import COORDINATOR, TELLER, Rollback, RunSql
from tests.cli.kept_log import until
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import INSERT, TXN, items
from tests.jobs.sql_databases import database as database  # a fixture
from tests.jobs.sql_participant import PREPARE, WORK
from tests.jobs.sql_participant import start as start  # a fixture
from tests.labs.solutions import sent

load_reference("4")

from grading.lab4_transactions.playground.branch import HostedBranch
from grading.lab4_transactions.playground.client import Client
from grading.lab4_transactions.playground.participant import MAX_BRANCHES, Tick
from grading.lab4_transactions.playground.teller import QueryBranch, steps_for
from labs.lab4_transactions.twophase import Ack, Decision, Inquiry, Refused, Txn, Vote, Work


@pytest.mark.parametrize(
    ("stage", "number"), [("IDLE", 1), ("IDLE", 3), ("RUNNING", 2), ("SEALED", 2)]
)
def test_a_statement_that_is_out_of_order_is_refused(start, stage, number):
    outcome = start().reach(stage).outcome(RunSql("b1", number, "SELECT 1"))
    assert outcome == Fail("the statement is out of order")


def test_the_next_statement_sees_the_earlier_ones(start):
    assert start().reach("IDLE").outcome(RunSql("b1", 2, "SELECT id FROM item")).value.rows == [[1]]


def test_a_branch_cannot_continue_after_a_restart(start):
    assert "earlier statements were lost" in start().outcome(RunSql("b1", 2, INSERT)).reason


def test_a_branch_that_has_ended_cannot_begin_again(start):
    participant = start().reach("IDLE")
    assert participant.outcome(Rollback("b1")) == Ok()
    assert participant.outcome(RunSql("b1", 1, INSERT)) == Fail("the transaction has ended")


def test_the_number_of_open_branches_is_limited(start):
    participant = start()
    for number in range(MAX_BRANCHES - 1):
        participant.node.open_branch(HostedBranch, f"other-{number}", Client())
    participant.reach("IDLE")
    assert "at most 64 transactions" in participant.outcome(RunSql("b2", 1, INSERT)).reason


def test_an_error_ends_the_whole_branch(start):
    participant = start().reach("IDLE")
    assert "UNIQUE constraint" in participant.outcome(RunSql("b1", 2, INSERT)).reason
    assert "UNIQUE constraint" in participant.outcome(RunSql("b1", 3, "SELECT 1")).reason


@pytest.mark.parametrize("stage", ["RUNNING", "IDLE", "SEALED"])
def test_a_client_can_roll_back_an_unprepared_branch(start, database, stage):
    participant = start().reach(stage)
    assert participant.outcome(Rollback("b1")) == Ok()
    assert participant.replies(PREPARE) == [Vote(TXN, "no")]
    assert items(database) == []


@pytest.mark.parametrize("stage", ["PREPARING", "IN_DOUBT"])
def test_a_client_cannot_roll_back_a_prepared_branch(start, stage):
    participant = start().reach(stage)
    assert participant.outcome(Rollback("b1")) == Fail(
        "only the coordinator can end a prepared branch"
    )
    assert participant.replies(PREPARE) == [Vote(TXN, "yes")]


@pytest.mark.parametrize(
    ("stage", "abort", "remaining"),
    [("IDLE", True, []), ("IDLE", False, ["IDLE"]), ("IN_DOUBT", True, ["IN_DOUBT"])],
)
def test_the_teller_can_abort_only_an_unprepared_branch(start, stage, abort, remaining):
    participant = start().reach(stage)
    participant.replies(QueryBranch("b1", abort), TELLER)
    assert participant.stages == remaining


@pytest.mark.parametrize(
    ("stage", "timeout", "remaining"),
    [
        ("IDLE", 1e-9, []),
        ("SEALED", 1e-9, []),
        ("IDLE", 300, ["IDLE"]),
        ("RUNNING", 1e-9, ["IDLE"]),
        ("IN_DOUBT", 1e-9, ["IN_DOUBT"]),
    ],
)
def test_only_an_idle_unprepared_branch_times_out(start, stage, timeout, remaining):
    participant = start(idle_timeout=timeout).reach(stage)
    participant.fire(Tick())
    participant.settle()
    assert participant.stages == remaining


def test_a_branch_ends_with_the_process_of_its_client(start):
    participant = start()
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as client:
        participant.outcome(RunSql("b1", 1, INSERT, client=client.pid))
        participant.fire(Tick())
        assert participant.stages == ["IDLE"]
    participant.fire(Tick())
    assert participant.outcome(RunSql("b1", 2, "SELECT 1")) == Fail("the client has ended")


@pytest.mark.parametrize(
    ("stage", "work"),
    [
        ("IDLE", Work(TXN, ())),
        ("IDLE", Work(TXN, WORK.steps[:1])),
        ("IDLE", Work(TXN, steps_for("db1", "b1", 2))),
        ("IDLE", Work(TXN, steps_for("db1", "b2", 1))),
        ("RUNNING", WORK),
        ("SEALED", Work(Txn(COORDINATOR, 1, 2), WORK.steps)),
    ],
)
def test_work_must_name_all_statements_of_an_idle_branch(start, stage, work):
    refusal = Refused(work.txn, "it does not have the transaction's statements")
    assert start().reach(stage).replies(work) == [refusal]


def test_a_transaction_cannot_have_two_branches_in_one_database(start):
    participant = start().reach("SEALED")
    participant.node.open_branch(HostedBranch, "b2", Client())
    (reply,) = participant.replies(Work(TXN, steps_for("db1", "b2", 0)))
    assert isinstance(reply, Refused)


def test_a_branch_votes_once_and_only_after_it_is_prepared(start):
    participant = start().reach("PREPARING")
    assert participant.deliver(PREPARE, COORDINATOR) == []
    assert sent(participant.settle()) == [Vote(TXN, "yes")]


def test_a_prepared_branch_is_not_reported_as_rolled_back(start):
    participant = start().reach("IN_DOUBT")
    participant.replies(QueryBranch("b1", abort=True), TELLER)
    assert participant.outcome(RunSql("b1", 2, INSERT)) == Fail("the statement is out of order")


def test_a_branch_that_cannot_prepare_votes_no(start, tmp_path):
    participant = start().reach("SEALED")
    (tmp_path / "db1" / "redo").rmdir()
    assert participant.replies(PREPARE) == [Vote(TXN, "no")]
    assert participant.stages == []


@pytest.mark.parametrize(
    ("commit", "replies", "stored"), [(True, [Ack(TXN)], [1]), (False, [], [])]
)
def test_a_prepared_branch_follows_the_decision(start, database, commit, replies, stored):
    assert start().reach("IN_DOUBT").replies(Decision(TXN, commit)) == replies
    assert (items(database), database.prepared()) == (stored, [])


def test_a_commit_without_a_vote_aborts_the_branch(start, database):
    participant = start().reach("SEALED")
    assert participant.replies(Decision(TXN, True)) == []
    assert (participant.stages, items(database)) == ([], [])


def test_an_abort_that_arrives_during_the_prepare_is_requested_again(start):
    replies = start().reach("PREPARING").replies(Decision(TXN, False))
    assert replies == [Vote(TXN, "yes"), Inquiry(TXN)]


@pytest.mark.parametrize(
    ("holder", "timeout", "gives_up"),
    [("IDLE", 1e-9, True), ("IDLE", 60, False), ("IN_DOUBT", 1e-9, False)],
)
def test_a_wait_for_a_lock_times_out_unless_a_transaction_is_in_doubt(
    start, holder, timeout, gives_up
):
    participant = start(lock_timeout=timeout).reach(holder)
    participant.call(RunSql("b2", 1, INSERT))
    first, second = participant.node.branches.values()
    until(lambda: second.info().state == "waits for a lock")
    first.entered -= 1
    participant.fire(Tick())
    reason = second.abort_reason
    assert participant.outcome(Rollback("b2")) == Ok()
    assert ("too long for a lock" in reason) == gives_up


@pytest.mark.parametrize(("is_undone", "vote"), [(True, "yes"), (False, "no")])
def test_a_branch_can_commit_after_an_error_only_if_a_savepoint_has_undone_it(
    start, is_undone, vote
):
    participant = start().reach("IDLE")
    participant.outcome(RunSql("b1", 2, "SAVEPOINT a"))
    assert "UNIQUE constraint" in participant.outcome(RunSql("b1", 3, INSERT)).reason
    if is_undone:
        participant.outcome(RunSql("b1", 4, "ROLLBACK TO a"))
    participant.replies(Work(TXN, steps_for("db1", "b1", 3 + is_undone)))
    assert participant.replies(PREPARE) == [Vote(TXN, vote)]


def test_an_invalid_parameter_ends_the_branch(start):
    participant = start().reach("IDLE")
    assert (
        "exactly one of the keys" in participant.outcome(RunSql("b1", 2, "SELECT ?", ({},))).reason
    )
    assert participant.stages == []


def test_a_session_has_one_unprepared_branch_at_a_time(start):
    node = start().reach("PREPARING").node
    assert "still ending" in node.open_branch(HostedBranch, "b2", node.branches["b1"].client)
