"""Lab 4's kept cluster starts only with valid settings, and with the log that its databases need."""

# ruff: noqa: E402

import sys

import pytest

from distlab.grade.live import NotFit
from distlab.sql import Aborted
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import NAME, leave_in_doubt
from tests.jobs.sql_databases import database as database  # a fixture

SOLUTION = load_reference("4")

from grading.lab4_transactions.playground.cluster import playground
from grading.lab4_transactions.playground.log_folder import IDENTITY, LogFolder
from grading.lab4_transactions.playground.settings import Settings


@pytest.fixture
def data(database, tmp_path):
    (tmp_path / "coordinator").mkdir()
    (tmp_path / "coordinator" / IDENTITY).write_text(f"{NAME.log}\n")
    return tmp_path


@pytest.mark.parametrize("name", ["", "Db", "1db", "db/a", "a" * 31, "coordinator", "teller"])
def test_an_invalid_or_reserved_name_is_refused(name):
    with pytest.raises(ValueError, match="a name has up to 30 lowercase letters"):
        Settings({name: "sqlite"})


def test_a_database_must_be_sqlite_or_postgresql():
    Settings({"a" * 30: "sqlite", "db_2": "postgresql:///shop", "c": "postgres:///shop"})
    with pytest.raises(ValueError, match=r"^db1 is neither sqlite nor a PostgreSQL URL$"):
        Settings({"db1": "mysql:///shop"})


def test_settings_do_not_show_a_password():
    assert repr(Settings({"db1": "postgresql://user:secret@/shop"})) == "Settings(db1)"


@pytest.mark.parametrize(
    "rest", ["user:secret@1@/shop", "user:1/secret@/shop", "user:secret%@/shop", "user:secret/shop"]
)
def test_a_malformed_url_is_refused_without_showing_its_password(tmp_path, rest):
    settings = Settings(
        {"valid": "postgresql://user:secret%401@:1/shop", "db1": f"postgresql://{rest}"}
    )
    settings.open("valid", tmp_path)  # this only parses the URL
    with pytest.raises(Aborted, match="its URL is malformed") as caught:
        settings.open("db1", tmp_path)
    assert "secret" not in str(caught.value)


def test_only_postgresql_needs_psycopg(data, monkeypatch):
    monkeypatch.setitem(sys.modules, "psycopg", None)
    playground(SOLUTION, data)
    with pytest.raises(NotFit, match=r"needs the \[postgres\] extra"):
        playground(SOLUTION, data, Settings({"db1": f"postgresql:///shop?host={data}"}))


def test_a_server_that_is_not_running_prevents_the_start(data):
    with pytest.raises(NotFit, match="database db1 cannot be used"):
        playground(SOLUTION, data, Settings({"db1": f"postgresql:///shop?host={data}"}))


@pytest.mark.parametrize("identity", [b"", b"log.1", b"\xff"])
def test_a_damaged_log_identity_is_refused_and_not_replaced(data, identity):
    file = data / "coordinator" / IDENTITY
    file.write_bytes(identity)
    with pytest.raises(NotFit, match="log-identity is damaged: restore it"):
        playground(SOLUTION, data)
    assert file.read_bytes() == identity


@pytest.mark.parametrize("name", [NAME._replace(log="log2"), NAME._replace(database="db3")])
def test_a_transaction_that_this_cluster_cannot_resolve_prevents_the_start(data, database, name):
    leave_in_doubt(database, name)
    with pytest.raises(NotFit, match="db1 cannot be used: transaction b1 is in doubt"):
        playground(SOLUTION, data)
    assert database.prepared() == [name]


def test_a_transaction_that_remains_in_doubt_is_reported_even_without_its_database(data, database):
    leave_in_doubt(database)
    assert "db1: b1 remains in doubt" in playground(SOLUTION, data).epilogue()[0]
    about = playground(SOLUTION, data, Settings({"db2": "sqlite"})).about
    assert "may have left transactions in doubt in db1" in "\n".join(about)


def test_the_log_is_replaced_only_once_no_database_can_need_it(data, database):
    folder = LogFolder(data)
    leave_in_doubt(database)
    folder.replacement_request.touch()
    for settings in (Settings(), Settings({"db2": "sqlite"})):
        assert "keeps its log" in "\n".join(playground(SOLUTION, data, settings).about)
        assert folder.identity() == NAME.log
    database.resolve(NAME, commit=True)
    playground(SOLUTION, data)
    new = folder.identity()
    playground(SOLUTION, data)
    assert folder.identity() == new != NAME.log
    assert folder.retired() == {NAME.log}
