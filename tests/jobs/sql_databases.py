"""An SQLite database of lab 4's kept cluster, with the empty table ``item``."""

import sqlite3
from contextlib import closing, contextmanager

import pytest

from distlab.sql import Aborted
from distlab.sql.packing import pack, unpack
from distlab.sql.protocol import COORDINATOR
from distlab.sql.session import Statement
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
    created = Sqlite(tmp_path, "db1")
    run_directly(created, "CREATE TABLE item (id PRIMARY KEY); PRAGMA journal_mode = WAL")
    yield created
    lose_sessions(created)


def run_directly(database, script):
    with closing(sqlite3.connect(database.file)) as connection:
        connection.executescript(f"PRAGMA synchronous = OFF; {script}")


def items(database):
    with closing(sqlite3.connect(database.file)) as connection:
        return [item for (item,) in connection.execute("SELECT id FROM item")]


def refuse_to_wait():
    raise Aborted("it would have to wait")


def begin(session):
    session.begin(lambda: None, refuse_to_wait)


@contextmanager
def transaction_in(database):
    with closing(database.open_session()) as session:
        try:
            begin(session)
            yield session
        finally:
            session.roll_back()


def run(session, sql, *parameters):
    result = session.execute(Statement(sql, pack([parameters])))
    return result.error or unpack(result.rows)


def lose_sessions(database):
    """Close the connections as the end of their process would."""
    for session in database._sessions:
        session.prepared_name = ""
    database.close()


def leave_in_doubt(database, name=NAME):
    """Prepare the insertion of item 1, and lose its session, as in a crash."""
    crashing = Sqlite(database.file.parent, "db1")
    with transaction_in(crashing) as session:
        run(session, INSERT)
        session.prepare(str(name))
    lose_sessions(crashing)
