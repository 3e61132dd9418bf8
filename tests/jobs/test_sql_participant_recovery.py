"""A restarted participant assumes nothing about a transaction until it has listed the prepared ones."""

# ruff: noqa: E402

import pytest

from distlab.core import Fail
from distlab.sql.errors import transient
from distlab.sql.protocol import COORDINATOR, TELLER, RunSql
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import INSERT, NAME, TXN, items, leave_in_doubt, run_directly
from tests.jobs.sql_databases import database as database  # a fixture
from tests.jobs.sql_participant import PREPARE, UnreadableAtStart
from tests.jobs.sql_participant import start as start  # a fixture
from tests.labs.solutions import sent

load_reference("4")

from grading.lab4_transactions.playground.teller import BranchEnded, QueryBranch
from labs.lab4_transactions.twophase import Ack, Decision, Vote

COMMIT = Decision(TXN, True)


def recover(participant, data):
    (data / "moved").rename(data / "db1")
    participant.scan()


def test_a_commit_is_acknowledged_only_after_recovery(start, database, tmp_path):
    """After the acknowledgement, the coordinator may forget the commit, and would then presume an abort."""
    leave_in_doubt(database)
    participant = start(UnreadableAtStart)
    assert (participant.replies(COMMIT), items(database)) == ([], [])
    recover(participant, tmp_path)
    assert (participant.replies(COMMIT), items(database)) == ([Ack(TXN)], [1])


@pytest.mark.parametrize(
    ("message", "sender", "reply"),
    [
        (COMMIT, COORDINATOR, Ack(TXN)),
        (PREPARE, COORDINATOR, Vote(TXN, "no")),
        (QueryBranch("b1", True), TELLER, BranchEnded("b1", None)),
    ],
)
def test_an_unknown_transaction_gets_a_reply_only_after_recovery(
    start, tmp_path, message, sender, reply
):
    participant = start(UnreadableAtStart)
    assert participant.replies(message, sender) == []
    recover(participant, tmp_path)
    assert participant.replies(message, sender) == [reply]


def test_an_abort_is_not_acknowledged(start):
    assert start().replies(Decision(TXN, False)) == []


def test_a_statement_runs_only_after_recovery(start, tmp_path):
    participant = start(UnreadableAtStart)
    problem = participant.node.probe().problem
    assert participant.outcome(RunSql("b1", 1, INSERT)) == Fail(transient(problem))
    recover(participant, tmp_path)
    assert participant.outcome(RunSql("b1", 1, INSERT)).value.count == 1


def test_a_commit_that_cannot_be_applied_is_not_acknowledged(start, database):
    leave_in_doubt(database)
    run_directly(database, "INSERT INTO item VALUES (2)")
    participant = start()
    assert participant.replies(COMMIT) == []
    assert participant.stages == ["IN_DOUBT"]


@pytest.mark.parametrize("name", [NAME._replace(log="log2"), NAME._replace(database="db2")])
def test_a_transaction_of_another_log_or_participant_is_left_alone(start, database, name):
    leave_in_doubt(database, name)
    start().replies(Decision(TXN, False))
    assert database.prepared() == [name]


def test_a_late_prepare_is_adopted_once_two_scans_have_seen_it(start, database):
    participant = start()
    leave_in_doubt(database)
    participant.scan()
    assert participant.stages == []
    participant.scan()
    assert participant.stages == ["IN_DOUBT"]


def test_scans_do_not_replace_a_branch_that_has_its_session(start):
    participant = start().reach("IN_DOUBT")
    participant.scan()
    participant.scan()
    assert participant.replies(COMMIT) == [Ack(TXN)]


def test_a_transaction_that_an_administrator_has_ended_is_not_reported_as_committed(
    start, database
):
    participant = start().reach("IN_DOUBT")
    # Only PostgreSQL returns False.
    participant.node.finished(participant.node.branches["b1"], COMMIT, False)
    reason = "another program has ended the prepared transaction"
    assert sent(participant.effects, to=TELLER) == [BranchEnded("b1", None, reason, TXN)]
