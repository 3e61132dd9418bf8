"""A client that owns its PostgreSQL sessions is killed or paused, and the participants resolve what it leaves."""

import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

import psycopg
import pytest

from tests.cli.kept_log import PATIENCE, until
from tests.cli.kept_sql import Databases, Server, directly, prepared

pytestmark = pytest.mark.system

PROGRAM = Path(__file__).with_name("sql_stopping_client.py")


@pytest.fixture(scope="module")
def server():
    with Server().running() as running:
        yield running


def two_databases(folder, server, timeouts="", solution="reference"):
    project = Databases(folder, server.new_database(), solution, timeouts, server.new_database())
    project.in_both("CREATE TABLE t (id int)")
    return project


@pytest.fixture(scope="module", params=["reference", "alternative"])
def cluster(tmp_path_factory, server, request):
    timeouts = "commit_timeout = 12\nlock_timeout = 1"
    with two_databases(
        tmp_path_factory.mktemp("sql"), server, timeouts, request.param
    ).running() as project:
        yield project


@contextlib.contextmanager
def client_of(project, point):
    command = [sys.executable, "-P", PROGRAM, point]
    with subprocess.Popen(
        command, env=project.environment, stdout=subprocess.PIPE, text=True
    ) as client:
        try:
            assert not point or os.WIFSTOPPED(os.waitpid(client.pid, os.WUNTRACED)[1])
            yield client
        finally:
            client.kill()


def resumed(client):
    client.send_signal(signal.SIGCONT)
    return client.communicate(timeout=PATIENCE)[0]


def settled_rows(project, client):
    """Wait until nothing holds a lock, and count the client's rows in each database."""
    locks = "SELECT 1 FROM pg_locks WHERE relation = 't'::regclass"
    until(lambda: project.in_both(locks) == [[], []])
    return list(map(len, project.in_both(f"SELECT 1 FROM t WHERE id = {client.pid}")))


@pytest.mark.parametrize("point", ["idle", "before", "between", "unreported", "after"])
def test_a_killed_client_commits_in_both_databases_or_in_none(cluster, point):
    with client_of(cluster, point) as client:
        client.kill()
        assert settled_rows(cluster, client) == [point == "after"] * 2


@pytest.mark.parametrize(
    "point",
    [
        "before",
        "between",
        "unreported",
        "after",
    ],
)
def test_a_paused_client_keeps_no_locks_and_learns_the_outcome(cluster, point):
    with client_of(cluster, point) as client:
        assert settled_rows(cluster, client) == [point == "after"] * 2
        assert resumed(client).startswith("committed" if point == "after" else "Aborted")
        assert settled_rows(cluster, client) == [point == "after"] * 2


def test_a_prepare_after_the_abort_is_rolled_back(cluster):
    with client_of(cluster, "between") as client:
        cluster.restart("db2")  # so it cannot end the client's session
        until(lambda: not prepared(cluster.places["db1"]))
        participant = cluster.nodes()["db2"].pid
        os.kill(participant, signal.SIGSTOP)
        try:
            assert resumed(client).startswith("Aborted")
            until(lambda: prepared(cluster.places["db2"]))
        finally:
            os.kill(participant, signal.SIGCONT)
        assert settled_rows(cluster, client) == [0, 0]


def test_the_lock_timeout_holds_for_a_paused_client(cluster):
    waiting = "SELECT 1 FROM pg_locks WHERE NOT granted"
    with psycopg.connect(cluster.places["db2"]) as holder:
        holder.execute("LOCK t")
        with client_of(cluster, "") as client:
            until(lambda: holder.execute(waiting).fetchall())
            client.send_signal(signal.SIGSTOP)
            until(lambda: not holder.execute(waiting).fetchall())
            assert "too long for a lock" in resumed(client)


def test_the_idle_timeout_holds_for_a_paused_client_even_without_its_participant(tmp_path, server):
    project = two_databases(tmp_path, server, "idle_timeout = 2")
    # In db1, the server's own timeout is too long, and in db2, the participant forgets the client.
    ((name,),) = directly(project.places["db1"], "SELECT current_database()")
    directly(
        project.places["db1"],
        f"ALTER DATABASE {name} SET idle_in_transaction_session_timeout = '1h'",
    )
    with project.running(), client_of(project, "idle") as client:
        project.restart("db2")
        assert settled_rows(project, client) == [0, 0]
        assert resumed(client).startswith("Aborted")


def test_a_prepare_after_the_log_was_replaced_is_rolled_back(tmp_path, server):
    project = two_databases(tmp_path, server)
    with contextlib.ExitStack() as stack:
        with project.running():
            client = stack.enter_context(client_of(project, "before"))
            project.sql("\\newlog")
        with project.running():
            assert resumed(client).startswith("OutcomeUnknown")
            assert settled_rows(project, client) == [0, 0]
    assert "the coordinator has a new log" in project.shown
