"""The teller reports an outcome only if the coordinator and the databases agree on it."""

# ruff: noqa: E402

import pytest

from distlab.core import SECOND, Fail, Info, Ok
from distlab.grade.unit_tests import Bench
from distlab.sql.link import FirstCommit
from distlab.sql.protocol import COORDINATOR, TELLER, Commit
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import TXN
from tests.labs.solutions import sent

load_reference("4")

from grading.lab4_transactions.playground.teller import (
    BranchEnded,
    QueryBranch,
    SqlTeller,
    SqlTellerConfig,
)
from labs.lab4_transactions.twophase import Began, Outcome, Transact, Txn

EARLIER = Txn(COORDINATOR, 0, 1)
COMMIT = Commit("b1", {"db1": 1})


@pytest.fixture
def teller(monkeypatch):
    monkeypatch.setattr(Bench, "latest", None)
    config = SqlTellerConfig((COORDINATOR,), SECOND, 5 * SECOND, databases=("db1", "db2"), data="")
    return Bench(SqlTeller, config, TELLER)


@pytest.fixture
def ticket(teller):
    """The ticket of a commit that waits for the coordinator's outcome."""
    pending, _ = teller.call(COMMIT)
    teller.deliver(Began(teller.node.last_number, TXN), COORDINATOR)
    return pending


@pytest.mark.parametrize(
    ("operation", "outcome"),
    [
        (COMMIT, Info("this transaction is already being committed")),
        (Commit("b2", {"db1": 1, "db3": 1}), Fail("the databases are db1, db2")),
        (Transact(()), Fail("this cluster has no accounts: use RunSql and Commit")),
    ],
)
def test_a_repeated_or_invalid_request_does_not_reach_the_coordinator(
    teller, ticket, operation, outcome
):
    refused, effects = teller.call(operation)
    assert (teller.outcome(refused), sent(effects)) == (outcome, [])


@pytest.mark.parametrize("order", [list, reversed])
def test_a_commit_waits_for_both_the_coordinator_and_the_database(teller, ticket, order):
    for message, sender in order(
        [(Outcome(TXN, True), COORDINATOR), (BranchEnded("b1", True), "db1")]
    ):
        assert teller.outcome(ticket) is None
        teller.deliver(message, sender)
    assert teller.outcome(ticket) == Ok([])


@pytest.mark.parametrize(
    ("committed", "ended", "kind", "text"),
    [
        (True, BranchEnded("b1", False), Info, "db1 has rolled back, but the coordinator"),
        (False, BranchEnded("b1", True, txn=TXN), Info, "db1 has committed, but the coordinator"),
        (True, BranchEnded("b1", None, "ended by hand"), Info, "db1: ended by hand"),
        (False, BranchEnded("b1", False, "disk full"), Fail, "db1: disk full"),
        (False, BranchEnded("b1", False, "lost", TXN, may_be_prepared=True), Fail, "db1: lost"),
        (
            False,
            BranchEnded("b1", False, "lost", EARLIER, may_be_prepared=True),
            Info,
            "an earlier Commit",
        ),
        (False, BranchEnded("b1", None), Info, "an earlier Commit"),
    ],
)
def test_the_outcome_is_unknown_only_if_a_database_may_disagree(
    teller, ticket, committed, ended, kind, text
):
    teller.deliver(Outcome(TXN, committed), COORDINATOR)
    teller.deliver(ended, "db1")
    assert isinstance(teller.outcome(ticket), kind)
    assert text in teller.outcome(ticket).reason


def test_a_timeout_of_the_coordinator_is_not_reported_as_an_abort(teller, ticket):
    teller.advance(10 * SECOND)
    assert teller.outcome(ticket) == Info("the coordinator: no answer in time")


def test_a_database_that_does_not_reply_cannot_fail_a_commit(teller, ticket):
    teller.deliver(Outcome(TXN, True), COORDINATOR)
    teller.advance(10 * SECOND)
    assert set(teller.said(QueryBranch)) == {QueryBranch("b1", abort=False)}
    assert teller.outcome(ticket) == Ok(["db1"])


@pytest.mark.parametrize(
    ("remembered", "kind"),
    [
        ((True, True), Ok),
        ((True, None), Info),
        ((True, False), Info),
        ((False, None), Fail),
        ((), Info),
    ],
)
@pytest.mark.parametrize("has_coordinator", [True, False])
def test_a_repeated_commit_gets_the_outcome_that_the_databases_remember(
    teller, remembered, kind, has_coordinator
):
    ticket, _ = teller.call(Commit("b1", {"db1": 1, "db2": 1}))
    if has_coordinator:
        teller.deliver(Began(teller.node.last_number, TXN), COORDINATOR)
        teller.deliver(Outcome(TXN, False), COORDINATOR)
    for number, committed in enumerate(remembered, 1):
        teller.deliver(BranchEnded("b1", committed, txn=EARLIER), f"db{number}")
    teller.advance(10 * SECOND)
    assert isinstance(teller.outcome(ticket), kind)


def test_a_first_commit_fails_even_if_no_database_remembers_it(teller):
    replies = []
    teller.node.commit(FirstCommit("b1", {"db1": 1}), replies.append)
    teller.advance(10 * SECOND)
    assert replies == [Fail("the coordinator: it never began; a retry may succeed")]
