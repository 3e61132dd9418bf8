"""``distlab sql`` commits nothing after input that it cannot understand."""

import io
import os
import sys

import click
import pytest

from distlab.cli.program import FAILED, PASSED, SETUP, USAGE
from distlab.cli.sql_tool.sql import OUTCOME_UNKNOWN, sql
from distlab.core import Fail, Info, Ok
from distlab.sql.protocol import LAB
from distlab.sql.session import Result
from tests.jobs.scripted_cluster import cluster_fixture

cluster = cluster_fixture(LAB, ["coordinator", "teller", "db1", "db2"])


class Terminal(io.StringIO):
    def isatty(self):
        return True


def run(*arguments):
    return sql.main(list(map(str, arguments)), standalone_mode=False)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("\\use db3", "the databases are db1, db2"),
        ("\\connect db2", "unknown command"),
        ("COPY item FROM stdin;\n1", "the data of COPY must start on the next line"),
        ("BEGIN\nDELETE FROM item;", "BEGIN takes only modes"),
        ("BEGIN READ ONLY;", "db1 is SQLite, which has no BEGIN READ ONLY"),
        ("DELETE FROM item \\use db2", "a semicolon is missing"),
    ],
)
def test_an_invalid_line_ends_a_script_and_rolls_back(cluster, capsys, line, message):
    assert run("-c", f"DELETE FROM sale;\n{line}\nCOMMIT;") == USAGE
    assert f"line 2: {message}" in capsys.readouterr().err
    assert cluster.operations == ["Run", "Undo"]


def test_quoted_backslashes_and_plain_comments_are_accepted(cluster):
    assert run("-c", "\\use db2\nSELECT '\\', '/* /*' /* a */; COMMIT;") == PASSED
    assert cluster.requests == [("Run", "db2"), ("FirstCommit", "teller")]


@pytest.mark.parametrize("mistake", ["\\connect db2", "\\use db3\nROLLBACK;"])
def test_lines_pasted_after_a_mistake_do_not_reach_the_previous_database(
    cluster, monkeypatch, mistake
):
    monkeypatch.setitem(
        sys.modules, "readline", None
    )  # importing it would change the real terminal
    monkeypatch.setattr(sys, "stdin", Terminal(f"{mistake}\nDELETE FROM item;\nCOMMIT;\n"))
    run()
    assert cluster.requests == []


@pytest.mark.parametrize(("may_have_written", "code"), [(True, FAILED), (False, PASSED)])
def test_a_script_without_a_commit_fails_if_it_may_have_written(cluster, may_have_written, code):
    cluster.replies["Run"] = [Ok(Result(may_have_written=may_have_written))]
    assert run("-c", "PRAGMA optimize") == code
    assert cluster.operations == ["Run", "Undo"]


@pytest.mark.parametrize(
    ("reply", "code"), [(Fail("no"), FAILED), (Info("timeout"), OUTCOME_UNKNOWN)]
)
def test_the_exit_code_distinguishes_an_abort_from_an_unknown_outcome(cluster, reply, code):
    cluster.replies["FirstCommit"] = [reply]
    assert run("-c", "DELETE FROM item; COMMIT;") == code


@pytest.mark.parametrize(
    ("content", "size", "options", "message"),
    [
        (b"SELECT 1;", 9, ["-c", "SELECT 2;"], "either a file or --command"),
        (b"SELECT '\xe9';", 11, [], "is not in UTF-8"),
        (b"SELECT '\xe9';", (64 << 20) + 1, [], "a script may have 64 MiB"),
    ],
)
def test_an_unusable_file_runs_nothing(cluster, tmp_path, content, size, options, message):
    file = tmp_path / "script.sql"
    file.write_bytes(content)
    os.truncate(file, size)
    with pytest.raises(click.UsageError, match=message):
        run(file, *options)
    assert cluster.requests == []


def test_only_a_running_coordinator_can_be_halted(cluster, capsys):
    assert run("-c", "\\halt") == PASSED
    cluster.replies["HaltAtDecision"] = [Fail("coordinator was down")]
    assert run("-c", "\\halt") == SETUP
    assert "the coordinator is down already" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("state", "message", "operations"),
    [("failed", "has failed", []), ("up", "is running", []), ("down", "restarts", ["Crash"])],
)
def test_only_a_coordinator_that_is_down_is_restarted(cluster, capsys, state, message, operations):
    cluster.states["coordinator"] = state
    run("-c", "\\recover")
    assert f"the coordinator {message}" in "".join(capsys.readouterr())
    assert cluster.operations == operations


@pytest.mark.parametrize(
    ("content", "statement"),
    [
        (b"DELETE FROM item -- one\rWHERE id = 1;", "DELETE FROM item -- one\nWHERE id = 1;"),
        (b"SELECT '\r';\n", "SELECT '\r';"),
    ],
)
def test_carriage_returns_end_lines_only_in_a_file_without_newlines(
    cluster, tmp_path, content, statement
):
    (tmp_path / "script.sql").write_bytes(content)
    run(tmp_path / "script.sql")
    assert cluster.statements == [statement]


def test_a_dump_may_declare_its_encoding(cluster, tmp_path):
    (tmp_path / "dump.sql").write_bytes(b"SET client_encoding = 'WIN1252';\nSELECT '\x80';")
    run(tmp_path / "dump.sql")
    assert cluster.statements[-1] == "SELECT '€';"
