"""The SQL client and ``distlab sql``, on one cluster with an SQLite and a PostgreSQL database."""

import contextlib
import os
import pty
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import pytest

from distlab.cli.program import FAILED, USAGE
from distlab.sql import Aborted
from tests.cli.kept_log import ROOT, until
from tests.cli.kept_sql import PASSWORD, Databases, Server, directly, everywhere
from tests.command_line import COMMAND, output_of
from tests.live.json_client import run_documented_request
from tests.live.listing import below, listing

pytestmark = pytest.mark.system

PAGE = (ROOT / "docs/labs/lab4-sql.md").read_text()
BOTH = pytest.mark.parametrize("name", ["db1", "db2"])
INSERT = "INSERT INTO account VALUES (1)"
SELECT = "SELECT * FROM account"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Server().running() as server:
        folder = tmp_path_factory.mktemp("sql")
        project = Databases(folder, server.new_database(), timeouts="lock_timeout = 0.5")
        with project.running():
            project.in_both("CREATE TABLE account (id integer PRIMARY KEY)")
            yield project
    assert PASSWORD not in project.shown
    assert project.shown.endswith("no transaction is in doubt")


@pytest.fixture
def connection(cluster):
    with contextlib.closing(cluster.connect()) as opened:
        yield opened
    cluster.in_both("DELETE FROM account")


def test_the_examples_give_the_output_on_the_page(cluster):
    (cluster.folder / "docs").symlink_to(ROOT / "docs")
    files = dict(re.findall(r'title="(.+?)"\n(.*?)```', PAGE, re.DOTALL))
    assert all((ROOT / name).read_text() == files[name] for name in files if "/" in name)
    for line, shown in re.findall(r"^\$ distlab (.*)\n([^$`]*)", PAGE, re.MULTILINE):
        assert output_of(cluster.folder, *shlex.split(line)) == shown
    said = subprocess.check_output(
        [sys.executable, "-c", files["order.py"]], env=cluster.environment
    )
    assert said == b"[(Decimal('19.95'),), (Decimal('24.95'),)]\n"
    assert run_documented_request(cluster)["rows"] == [[2]]
    assert cluster.call("teller", "Commit", branch="a", statements={"db1": 1})["outcome"] == "Ok"


def test_values_keep_their_types(connection):
    row = (
        2**62,
        0.1,
        "é'; ? --",
        b"\0\xff",
        None,
        True,
        Decimal("9.95"),
        date(2020, 2, 29),
        datetime(2020, 1, 1, 3),
    )
    everywhere(
        connection,
        "CREATE TABLE v (a bigint, b float8, c text, d bytea, e int, f boolean, g decimal(5, 2), h date, i timestamp)",
    )
    everywhere(connection, "INSERT INTO v /* ? */ VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", *row)
    assert repr(everywhere(connection, "SELECT * FROM v WHERE '?%' != ? LIMIT?", "", 1)) == repr(
        [[row]] * 2
    )
    row = (
        uuid4(),
        timedelta(1, 2, 3),
        [[1], [None]],
        {"a": [2**70]},
        datetime.now(UTC),
        2**70,
        float("inf"),
    )
    cursor = connection.cursor("db2").execute(
        "SELECT ? AS first, ?, ?, ?::jsonb, ?, ?, ?, '::1'::inet, '{}'::jsonb ?? 'a'", row
    )
    assert cursor.fetchone() == (*row, "::1", False)
    assert cursor.description[0][0] == "first"


def test_a_commit_is_visible_in_both_databases_when_it_returns(cluster, connection):
    for count in range(1, 21):
        with connection:
            everywhere(connection, "INSERT INTO account VALUES (?)", count)
        assert not list(cluster.data.glob("db1/redo/*"))
        assert cluster.in_both("SELECT count(*) FROM account") == [[(count,)]] * 2


@BOTH
def test_no_error_and_no_transaction_control_commits_any_part(cluster, connection, name):
    for statement, *parameters in [
        ["COMMIT"], [";; end"], ["ROLLBACK AND CHAIN"], ["--\rCOMMIT -- \nEND"], ["/* /* */ */ COMMIT"],
        ["/* /* */ COMMIT"], ["PREPARE/**/TRANSACTION 'a'"], ["SELECT 1; COMMIT"], ["ROLLBACK TO a"],
        ["DO $$ BEGIN COMMIT; END $$"], ["INSERT OR ROLLBACK INTO account VALUES (1)"], [INSERT],
        ["ATTACH ':memory:' AS a"], ["PRAGMA application_id = 1"], ["COPY account FROM STDIN"],
        ["DELETE FROM account\0 WHERE id = 2"], ["SELECT ?", object()], ["SELECT ?", 1, 2], ["SELECT ?", "\udcff"],
        ["SELECT length(?)", "x" * 2**22],
        ["WITH RECURSIVE r(a) AS (SELECT ? UNION ALL SELECT a FROM r) SELECT * FROM r", "x" * 10**5],
    ]:  # fmt: skip
        everywhere(connection, INSERT)
        with pytest.raises(Aborted) as caught:
            connection.cursor(name).execute(statement, parameters)
        assert not caught.value.is_transient
        with pytest.raises(Aborted, match="earlier error"):
            everywhere(connection, INSERT)
        with pytest.raises(Aborted, match="earlier error"):
            connection.commit()
        assert cluster.in_both(SELECT) == [[], []], statement


@BOTH
@pytest.mark.parametrize("second", [INSERT, None])
def test_a_client_cannot_commit_after_a_failed_or_missing_statement(cluster, name, second):
    branch = uuid4().hex
    for number, statement in enumerate(filter(None, [INSERT, second]), 1):
        cluster.call(name, "RunSql", branch=branch, number=number, sql=statement)
    assert (
        cluster.call("teller", "Commit", branch=branch, statements={name: 2})["outcome"] == "Fail"
    )
    assert cluster.in_both(SELECT) == [[], []]


@BOTH
def test_a_deferred_constraint_aborts_both_databases(cluster, connection, name):
    everywhere(
        connection, "CREATE TABLE child (id int REFERENCES account DEFERRABLE INITIALLY DEFERRED)"
    )
    everywhere(connection, INSERT)
    connection.cursor(name).execute("INSERT INTO child VALUES (99)")
    with pytest.raises(Aborted, match=f"(?i){name}: .*foreign key"):
        connection.commit()
    assert cluster.in_both(SELECT) == [[], []]


def test_a_setting_does_not_reach_another_connection(cluster, connection):
    with connection:
        connection.cursor("db2").execute("SET search_path = nowhere").execute("SET ROLE pg_monitor")
    assert everywhere(cluster.connect(), SELECT) == [[], []]
    assert not cluster.states("db1"), "a dropped connection rolls back"
    assert connection.cursor("db2").execute("SHOW search_path").fetchone() == ("nowhere",)


def test_a_decimal_compares_as_a_number(connection):
    assert everywhere(connection, "SELECT 5 * 2 > ?", Decimal("9.5")) == [[(True,)]] * 2
    with pytest.raises(Aborted, match="exactly"):
        everywhere(connection, "SELECT ?", Decimal(1) / 3)


def test_a_dump_loads_and_a_comment_ends_with_its_line(cluster):
    (cluster.folder / "dump.sql").write_bytes(
        b"PRAGMA foreign_keys=OFF; BEGIN TRANSACTION; CREATE TABLE c (a REFERENCES p); INSERT INTO c VALUES (1);"
        b"CREATE TABLE p (a PRIMARY KEY); INSERT INTO p VALUES (1); DELETE FROM c -- none\rWHERE a = 2; COMMIT;"
    )
    output_of(cluster.folder, "sql", "dump.sql")
    assert directly(cluster.places["db1"], "SELECT * FROM c") == [(1,)]


@BOTH
def test_a_deadlock_across_the_databases_aborts_a_transaction(cluster, connection, name):
    other_name = "db1" if name == "db2" else "db2"
    with contextlib.closing(cluster.connect()) as other, ThreadPoolExecutor() as pool:
        connection.cursor(other_name).execute(INSERT)
        other.cursor(name).execute(INSERT)
        first = pool.submit(connection.cursor(name).execute, INSERT)
        until(lambda: first.done() or "waits for a lock" in cluster.states(name))
        second = pool.submit(other.cursor(other_name).execute, INSERT)
        error = first.exception() or second.exception()
    assert "deadlock" in str(error)
    assert error.is_transient


@pytest.mark.parametrize("last", ["", "db1", "db2"])
def test_a_client_that_vanishes_releases_its_locks(cluster, connection, last):
    endless = "WITH RECURSIVE r(a) AS (SELECT 1 UNION ALL SELECT a FROM r) SELECT count(*) FROM r"
    code = f"from distlab import sql\nc = sql.connect()\nfor n in c.databases: c.cursor(n).execute({INSERT!r})\n"
    code += f"print(flush=True); c.cursor({last!r}).execute({endless!r})" if last else "print()"
    with subprocess.Popen(
        [sys.executable, "-c", code], env=cluster.environment, stdout=subprocess.PIPE
    ) as client:
        assert client.stdout.readline()
        until(lambda: not last or cluster.states(last) == ["runs a statement"])
        client.kill()
    until(lambda: not cluster.states("db1") and not cluster.states("db2"))
    everywhere(connection, INSERT)


@pytest.mark.parametrize(
    ("when", "name", "rows"), [("after", "db1", [(1,)]), ("before", "db2", [])]
)
def test_a_halted_coordinator_blocks_a_second_transaction_until_it_recovers(
    cluster, connection, when, name, rows
):
    cluster.sql(f"\\halt {when}")
    everywhere(connection, INSERT)
    with ThreadPoolExecutor() as pool:
        first = pool.submit(connection.commit)
        until(lambda: cluster.states("db1") == cluster.states("db2") == ["is in doubt"])
        second = pool.submit(
            cluster.sql, f"\\use {name}\n{INSERT} ON CONFLICT DO NOTHING; ROLLBACK"
        )
        until(lambda: "waits for a lock" in cluster.states(name))
        time.sleep(1)  # longer than the lock timeout
        said = cluster.sql("\\status\n\\recover")
    assert re.match("coordinator: down.*is in doubt.*waits for a lock", said, re.DOTALL)
    assert isinstance(first.exception(), Aborted) == (when == "before")
    assert "rolled back" in second.result()
    assert cluster.in_both(SELECT) == [rows, rows]


def test_a_script_stops_at_its_first_error_and_needs_a_commit(cluster):
    assert "line 3: aborted: db2: syntax" in cluster.sql(
        f"{INSERT};\r\n\\use db2\r\nwrong; COMMIT", FAILED
    )
    assert "the databases are db1, db2" in cluster.sql(f"{INSERT}; \\use db3\nCOMMIT", USAGE)
    assert "no COMMIT" in cluster.sql(INSERT, FAILED)
    assert cluster.in_both(SELECT) == [[], []]


@pytest.mark.parametrize("wrong", ["wrong", "\\c db2"])
def test_the_prompt_does_not_commit_the_rest_of_a_failed_transaction(cluster, connection, wrong):
    ours, theirs = pty.openpty()
    os.write(
        ours,
        f"{wrong};\n{INSERT};\nCOMMIT;\nINSERT INTO account\nVALUES (2); COMMIT;\n\\q\n".encode(),
    )
    said = subprocess.check_output([*COMMAND, "sql"], stdin=theirs, env=cluster.environment)
    os.close(ours)
    os.close(theirs)
    assert b"db1*> db1> ...> " in said
    assert directly(cluster.places["db1"], SELECT) == [(2,)]


def test_the_password_is_in_no_file_and_no_command_line(cluster):
    files = [
        file for top in (cluster.run, cluster.data) for file in top.rglob("*") if file.is_file()
    ]
    assert not [file for file in files if PASSWORD.encode() in file.read_bytes()]
    processes = below(cluster.server.pid)
    assert not [row for row in listing() if row.pid in processes and PASSWORD in row.command]
