"""An SQLite database of lab 4's kept cluster, with the empty table ``item``."""

import sqlite3
from contextlib import closing

import pytest

from distlab.sql import Aborted
from distlab.sql.protocol import COORDINATOR
from tests.jobs.kept_labs import load_reference

load_reference("4")

from grading.lab4_transactions.playground.database import PreparedName  # noqa: E402
from grading.lab4_transactions.playground.sqlite import Sqlite  # noqa: E402
from labs.lab4_transactions.twophase import Txn  # noqa: E402

TXN = Txn(COORDINATOR, 1, 1)
NAME = PreparedName("log1", "db1", TXN, "b1")
INSERT = "INSERT INTO item VALUES (1)"


@pytest.fixture
def database(tmp_path):
    converters = dict(sqlite3.converters)  # Sqlite registers its own for the whole process
    created = Sqlite(tmp_path, "db1")
    run_directly(created, "CREATE TABLE item (id PRIMARY KEY); PRAGMA journal_mode = WAL")
    yield created
    sqlite3.converters.clear()
    sqlite3.converters.update(converters)


def run_directly(database, script):
    with closing(sqlite3.connect(database.file)) as connection:
        connection.executescript(f"PRAGMA synchronous = OFF; {script}")


def items(database):
    with closing(sqlite3.connect(database.file)) as connection:
        return [item for (item,) in connection.execute("SELECT id FROM item")]


def refuse_to_wait(is_waiting):
    if is_waiting:
        raise Aborted("it would have to wait")


def leave_in_doubt(database, name=NAME):
    """Prepare the insertion of item 1, and lose its session, as in a crash."""
    with closing(database.begin(refuse_to_wait)) as session:
        session.execute(INSERT, [])
        session.prepare(name)
