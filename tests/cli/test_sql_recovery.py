"""What lab 4's kept cluster leaves in doubt, what it recovers, and what it refuses to touch."""

import shutil
import subprocess

import pytest

from distlab.cli.program import SETUP, USAGE
from distlab.sql import Aborted
from tests.cli.kept_log import until
from tests.cli.kept_sql import PASSWORD, Databases, Server, directly, everywhere, prepared
from tests.command_line import COMMAND, output_of
from tests.half_finished import project_with

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def server():
    with Server().running() as running:
        yield running


def stop_in_doubt(project, script="CREATE TABLE t (a int);"):
    """Stop the cluster after its coordinator has logged the script's commit. Return the script's rows."""
    text = f"SELECT 1; COMMIT; \\halt\n{script}\n\\use db2\nCREATE TABLE t (a int); COMMIT"
    with project.running():
        client = subprocess.Popen(
            [*COMMAND, "sql", "-c", text],
            env=project.environment,
            stdout=subprocess.PIPE,
            text=True,
        )
        until(lambda: project.nodes()["coordinator"].state == "down")
    rows = client.communicate()[0].splitlines()
    assert client.returncode == 5
    assert project.shown.count("remains in doubt") == 2
    return rows


def edit_coordinator(folder, old, new):
    file = folder / "labs/lab4_transactions/coordinator.py"
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def test_a_restart_commits_exactly_what_was_prepared_and_nothing_of_others(tmp_path, server):
    project = Databases(project_with(tmp_path, ["4A"]), server.new_database(), "own")
    project.options.append("--yes")
    # This coordinator is correct, but would lose a write whose steps had the amount 0.
    edit_coordinator(tmp_path, "if not active.yes:", "if all(s.is_look for s in active.steps):")
    directly(project.places["db2"], "BEGIN; PREPARE TRANSACTION 'another program'")
    *_, number = stop_in_doubt(
        project,
        """CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a);
        CREATE VIRTUAL TABLE words USING fts5(a);
        CREATE TRIGGER copy AFTER INSERT ON t BEGIN INSERT INTO words VALUES ('hello'); END;
        INSERT INTO t (a) VALUES (random()) RETURNING a;
        INSERT INTO words VALUES ('last');""",
    )
    with project.running():
        until(lambda: not project.states("db1") and not project.states("db2"))
    assert "your code in this run: 4A" in project.shown
    assert project.in_both("SELECT a FROM t") == [[(int(number),)], []]
    assert directly(project.places["db1"], "SELECT a, seq FROM words('last'), sqlite_sequence") == [
        ("last", 1)
    ]
    assert prepared(project.places["db2"]) == [("another program",)]
    assert directly(project.places["db2"], "SELECT relname FROM pg_stat_user_tables") == [("t",)]


def test_a_forgotten_configuration_is_reported(tmp_path, server):
    project = Databases(tmp_path, server.new_database())
    stop_in_doubt(project)
    project.options.clear()
    with project.running():
        pass
    assert project.shown.count("in doubt in db2: PostgreSQL") == 2


def test_a_log_without_its_last_commit_or_a_new_log_decides_nothing(tmp_path, server):
    project = Databases(tmp_path, server.new_database())
    stop_in_doubt(project)
    log = project.data / "coordinator/disk/decisions"
    log.write_bytes(log.read_bytes()[:-1])
    assert "coordinator has lost data" in project.refusal(SETUP)
    shutil.rmtree(project.data / "_inventory")  # as in the data of an earlier release
    with project.running():
        assert "coordinator: failed" in project.sql("\\status")
    assert "has forgotten a commit" in project.shown
    shutil.rmtree(project.data / "coordinator")
    assert "To commit by hand" in project.refusal(SETUP)
    (project.data / "db1/if-committed.sqlite").replace(project.places["db1"])
    shutil.rmtree(project.data / "db1/redo")
    (project.data / "_inventory/db1.commit").unlink()
    with project.running():
        project.sql("SELECT * FROM t; \\use db2\nSELECT pg_sleep(1); COMMIT")
    ((name,),) = prepared(project.places["db2"])
    assert name in project.shown


def test_recovery_does_not_overwrite_an_outside_writer(tmp_path):
    project = Databases(tmp_path)
    stop_in_doubt(project)
    directly(project.places["db1"], "CREATE TABLE theirs (a)")
    # As if db2 had committed, and had crashed before deleting its redo file.
    shutil.copy(project.data / "db2/if-committed.sqlite", project.places["db2"])
    directly(project.places["db2"], "CREATE TABLE theirs (a)")
    with project.running():
        until(lambda: "another program has changed" in project.states("db1")[0])
        until(lambda: not project.states("db2"))
    assert project.in_both("SELECT * FROM theirs") == [[], []]


def test_restored_recovery_files_are_not_offered_in_place_of_later_commits(tmp_path):
    project = Databases(tmp_path)
    stop_in_doubt(project)
    assert "To commit by hand" in project.shown
    shutil.copytree(project.data / "db1", tmp_path / "backup")
    with project.running():
        project.sql("INSERT INTO t VALUES (1); COMMIT")
    shutil.rmtree(project.data / "db1")
    shutil.copytree(tmp_path / "backup", project.data / "db1")
    shutil.rmtree(project.data / "coordinator")  # nobody can end the transaction now
    shutil.rmtree(project.data / "_inventory/coordinator.files")
    refusal = project.refusal(SETUP)
    assert "To roll back by hand" in refusal
    assert "To commit by hand" not in refusal


def test_a_restart_a_long_pause_or_too_much_data_aborts_the_transaction(tmp_path):
    with Databases(tmp_path, timeouts="idle_timeout = 2").running() as project:
        connection = project.connect()
        for reason in ("lost in a restart", "idle for 2 s"):
            everywhere(connection, "SELECT 1")
            if "restart" in reason:
                project.crash("db1", 0)
            until(lambda: not project.states("db1"))
            with pytest.raises(Aborted, match=reason), connection:
                everywhere(connection, "SELECT 1")
        with pytest.raises(Aborted, match="64 MiB"):
            everywhere(connection, "CREATE TABLE t AS SELECT zeroblob(4e7) FROM (VALUES (1), (2))")


@pytest.mark.parametrize("is_graded", [False, True])
def test_a_coordinator_that_has_not_passed_needs_confirmation(tmp_path, server, is_graded):
    project = Databases(project_with(tmp_path, ["4A"]), server.new_database(), "own")
    if is_graded:
        output_of(tmp_path, "grade", "--part=4a")
        with project.running():
            project.sql("SELECT 1; COMMIT")
        edit_coordinator(tmp_path, "self.wal.force(self.disk)", "pass")
    assert "your 4A has not passed" in project.refusal(USAGE)


@pytest.mark.parametrize("form", ["{}", "a@{}", "{}/a", "{}%zz", "{}?a"])
def test_a_wrong_url_does_not_show_its_password(tmp_path, form):
    said = Databases(
        tmp_path, f"postgresql://me:{form.format(PASSWORD)}@/a?host={tmp_path}"
    ).refusal(SETUP)
    assert ("malformed" in said) == (form != "{}")
    assert PASSWORD not in said


def test_a_script_without_a_commit_fails_exactly_if_the_server_has_seen_a_write(tmp_path, server):
    with Databases(tmp_path, first=server.new_database()).running() as project:
        function = "RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (n) RETURNING n'"
        project.sql(f"CREATE TABLE t (n int); CREATE FUNCTION put(n int) {function}; COMMIT")
        for query in ("SELECT {}(1)", "VALUES ({}(1))", "COPY (SELECT {}(1)) TO STDOUT"):
            project.sql(query.format("put"), code=1)
            project.sql(query.format("abs"))
        project.sql("WITH one AS (SELECT 1) TABLE one; EXPLAIN DELETE FROM t")
