"""The SQL client never commits part of a transaction, and reports an abort only if it is certain."""

import os
from contextlib import closing

import pytest

from distlab.core import Fail, Info, Ok
from distlab.live.supervision.control_socket import Refused
from distlab.sql import Aborted, Error, OutcomeUnknown, Unavailable, connect
from distlab.sql.parameters import MAX_STATEMENT_BYTES
from distlab.sql.protocol import LAB
from distlab.sql.session import MAX_COPY_BYTES, Result
from tests.jobs.scripted_cluster import STOP, cluster_fixture

cluster = cluster_fixture(LAB, ["coordinator", "teller", "db1", "db2"])


@pytest.fixture
def connection(cluster):
    """A connection whose transaction has one statement in db1."""
    with closing(connect()) as opened:
        opened.cursor("db1").execute("DELETE FROM item")
        cluster.requests.clear()
        yield opened


def test_connecting_needs_a_running_cluster(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    with pytest.raises(Unavailable, match="lab 4's cluster is not running"):
        connect()


@pytest.mark.parametrize(
    ("database", "parameters", "message"),
    [
        ("teller", [1], "there is no database 'teller'; there are db1, db2"),
        ("db1", "a", "must be a list or a tuple"),
        ("db1", b"b", "must be a list or a tuple"),
        ("db1", {"id": 1}, "must be a list or a tuple"),
        ("db1", {1}, "must be a list or a tuple"),
        ("db1", 1, "must be a list or a tuple"),
        ("db1", [1j], "a complex cannot be a parameter"),
    ],
)
def test_an_invalid_statement_is_not_sent_and_rolls_back(
    cluster, connection, database, parameters, message
):
    with pytest.raises(Aborted, match=message):
        connection.cursor(database).execute("SELECT ?", parameters)
    assert cluster.requests == [("Undo", "db1")]


def test_the_size_of_a_statement_is_limited(cluster, connection):
    connection.cursor("db1").execute("SELECT ?", ["x" * (MAX_STATEMENT_BYTES - 200)])
    with pytest.raises(Aborted, match="may have 4 MiB"):
        connection.cursor("db1").execute("SELECT ?", ["x" * MAX_STATEMENT_BYTES])
    assert cluster.operations == ["Run", "Undo"]


@pytest.mark.parametrize(
    ("step", "reply", "message"),
    [
        ("Run", Fail("no such table"), "db2: no such table"),
        ("Run", STOP, "db2: db2 ended before it had finished; a retry may succeed"),
        ("Locate", Fail("db2 was down"), "db2 was down; a retry may succeed"),
        ("Locate", Refused("too many requests"), "too many requests"),
        ("Locate", STOP, "the cluster has stopped: start it, and connect again"),
    ],
)
def test_a_failed_statement_suggests_a_retry_only_after_a_crash(
    cluster, connection, step, reply, message
):
    cluster.replies[step] = [reply]
    with pytest.raises(Aborted, match=f"^{message}$"):
        connection.cursor("db2").execute("SELECT 1")


def test_a_transaction_cannot_continue_or_commit_after_an_error(cluster, connection):
    cluster.replies["Run"].insert(0, Fail("no such table"))
    with pytest.raises(Aborted, match="no such table"):
        connection.cursor("db2").execute("DELETE FROM sale")
    with pytest.raises(Aborted, match="an earlier error has aborted this transaction"):
        connection.cursor("db1").execute("DELETE FROM item")
    with pytest.raises(Aborted, match="an earlier error has aborted this transaction"):
        connection.commit()
    assert cluster.requests == [("Run", "db2"), ("Undo", "db1"), ("Undo", "db2")]


def test_a_closed_connection_cannot_commit(cluster, connection):
    connection.close()
    with pytest.raises(Error, match="the connection is closed"):
        connection.commit()
    assert cluster.operations == ["Undo"]


@pytest.mark.parametrize(
    ("reply", "error", "message"),
    [
        (Fail("db1: disk full"), Aborted, "db1: disk full"),
        (Info("teller crashed"), OutcomeUnknown, "teller crashed"),
        (STOP, OutcomeUnknown, "teller ended before it had finished"),
    ],
)
def test_a_commit_is_reported_as_aborted_only_if_that_is_certain(
    cluster, connection, reply, error, message
):
    cluster.replies["FirstCommit"] = [reply]
    with pytest.raises(error, match=f"^{message}$"):
        connection.commit()


def test_a_commit_that_is_not_yet_visible_causes_a_warning(cluster, connection):
    cluster.replies["FirstCommit"] = [Ok(["db1"])]
    with pytest.warns(UserWarning, match="committed, but not yet visible in db1"):
        connection.commit()


def test_a_block_commits_only_if_it_raises_no_exception(cluster, connection):
    with pytest.raises(KeyError), connection:
        raise KeyError
    with connection:
        connection.cursor("db1").execute("DELETE FROM item")
    assert cluster.operations == ["Undo", "Run", "FirstCommit"]


def test_a_forked_child_does_not_roll_back_the_transaction_of_its_parent(cluster, connection):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "getpid", lambda: 0)
        with pytest.raises(Error, match="belongs to the parent process"):
            connection.commit()
        connection.__del__()
    assert cluster.operations == []
    connection.__del__()
    assert cluster.operations == ["Undo"]


def test_only_a_savepoint_of_the_same_database_can_undo_an_error(cluster, connection):
    cluster.replies["Run"].insert(0, Ok(Result(error="no such table")))
    for database, sql in [("db1", "wrong"), ("db1", "SELECT 1"), ("db2", "ROLLBACK TO a")]:
        with pytest.raises(Aborted, match="no such table"):
            connection.cursor(database).execute(sql)
    connection.cursor("db1").execute("rollback work to a")
    connection.commit()
    assert cluster.operations == ["Run", "Run", "FirstCommit"]


def test_many_rows_travel_in_few_requests_that_keep_the_limit(cluster, connection):
    connection.cursor("db1").executemany("SELECT ?", [[1]] * 1000)
    assert len(cluster.requests) < 10
    assert (
        connection.cursor("db1").executemany("SELECT ?", [[1]] + [["x" * (3 << 20)]] * 3).rowcount
        == 4
    )


def test_the_data_of_copy_is_limited(connection):
    with pytest.raises(Aborted, match="64 MiB"):
        connection.cursor("db1").copy("COPY item FROM STDIN", bytes(MAX_COPY_BYTES + 1))
