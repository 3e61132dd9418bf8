"""With PostgreSQL as a participant, each call is atomic despite a server crash or a lost reply at any point."""

import os
import re
import signal
import subprocess
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from distlab.core import Address
from distlab.grade.solution import load_lab, load_solution
from distlab.sql import Aborted
from distlab.sql.session import Backend, History, Statement

pytestmark = pytest.mark.system

LAB = load_lab("4")
SOLUTION = load_solution(LAB, LAB.part("B"), "reference")

from grading.lab4_transactions.live import postgres  # noqa: E402
from grading.lab4_transactions.playground.cluster import playground  # noqa: E402
from grading.lab4_transactions.playground.database import PreparedName  # noqa: E402
from grading.lab4_transactions.playground.postgres import Postgres  # noqa: E402
from grading.lab4_transactions.playground.settings import Settings  # noqa: E402
from labs.lab4_transactions import postgres_store  # noqa: E402
from labs.lab4_transactions.databases import Change, DatabaseFailed  # noqa: E402
from labs.lab4_transactions.postgres_store import ConnectionLost, PostgresStore  # noqa: E402
from labs.lab4_transactions.twophase import Txn  # noqa: E402

CHANGES = (Change("rm1/a", 100, 70), Change("rm1/b", 100, 130))
NAME = PreparedName("log1", "db1", Txn(Address("coordinator"), 1, 1), "b1")


class Bank:
    """A server that can be killed, and a store in front of it."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.server = postgres.start(home)
        self.store = PostgresStore(f"{postgres.place(home)}/postgres")
        self.url = f"postgresql://postgres@/postgres?host={home}&port={postgres.PORT}"
        self.number = 0

    def kill(self) -> None:
        os.kill(self.server.pid, signal.SIGKILL)
        self.server.wait()
        self.server = postgres.start(self.home)

    def fresh(self) -> Txn:
        """Choose a unique name and reset the accounts."""
        self.number += 1
        self.store.open((("rm1/a", 100), ("rm1/b", 100)))
        self.store.execute("UPDATE account SET balance = 100, by = '';")
        return Txn(Address("tm1"), 1, self.number)

    @property
    def balances(self) -> list[int]:
        return [seen.balance for seen in self.store.read(("rm1/a", "rm1/b")).values()]


class BreakingLine:
    """A connection that fails at one statement, either before the statement arrives or before its reply does."""

    def __init__(self, at: int, is_done: bool) -> None:
        self.at, self.is_done = at, is_done
        self.statements = 0
        self._say = postgres_store._run_sql

    def say(self, session: Any, sql: str) -> list[str]:
        self.statements += 1
        if self.statements != self.at:
            return self._say(session, sql)
        if self.is_done:
            self._say(session, sql)
        session.kill()
        raise ConnectionLost("the connection broke")


@pytest.fixture(scope="module")
def bank() -> Iterator[Bank]:
    try:
        one = Bank(postgres.make())
    except postgres.NoServer as error:
        pytest.skip(str(error))
    yield one
    one.store.disconnect()
    postgres.stop(one.server)


def test_a_prepared_transaction_survives_a_server_crash(bank: Bank) -> None:
    txn = bank.fresh()
    bank.store.prepare(txn, CHANGES)
    bank.kill()
    assert [(doubt.txn, doubt.changes) for doubt in bank.store.recover()] == [(txn, CHANGES)]
    assert bank.balances == [100, 100]
    bank.kill()
    bank.store.commit(txn)
    bank.kill()
    assert bank.balances == [70, 130]
    assert bank.store.recover() == []
    assert bank.store.forced() == {}


def test_two_databases_of_one_server_take_part_in_one_transaction(bank: Bank) -> None:
    txn = bank.fresh()
    bank.store.execute("CREATE DATABASE other;")
    other = PostgresStore(f"{postgres.place(bank.home)}/other")
    other.open((("rm1/a", 100), ("rm1/b", 100)))
    bank.store.prepare(txn, CHANGES)
    other.prepare(txn, CHANGES)
    bank.store.commit(txn)
    assert bank.store.recover() == []
    assert [doubt.txn for doubt in other.recover()] == [txn]
    other.rollback(txn)
    assert [seen.balance for seen in other.read(("rm1/a", "rm1/b")).values()] == [100, 100]
    other.disconnect()


def test_a_transaction_prepared_under_its_unqualified_name_is_found(bank: Bank) -> None:
    """Earlier releases did not append the database name to the transaction's name."""
    txn = bank.fresh()
    bank.store.execute(f"INSERT INTO branch VALUES ('{txn}', '[]');")
    bank.store.execute(f"BEGIN; INSERT INTO done VALUES ('{txn}'); PREPARE TRANSACTION '{txn}';")
    assert [doubt.txn for doubt in bank.store.recover()] == [txn]
    bank.store.commit(txn)
    assert bank.store.recover() == []
    assert bank.store.forced() == {}


@pytest.mark.parametrize("is_done", [False, True])
@pytest.mark.parametrize("call", ["prepare", "commit", "rollback"])
def test_a_connection_breaks_at_any_statement_of_a_call(
    bank: Bank, monkeypatch: pytest.MonkeyPatch, call: str, is_done: bool
) -> None:
    for at in range(1, 9):
        txn = bank.fresh()
        if call != "prepare":
            bank.store.prepare(txn, CHANGES)
        line = BreakingLine(at, is_done)
        with monkeypatch.context() as patch:
            patch.setattr(postgres_store, "_run_sql", line.say)
            if call == "prepare":
                bank.store.prepare(txn, CHANGES)
            else:
                getattr(bank.store, call)(txn)
        in_doubt = [doubt.txn for doubt in bank.store.recover()]
        assert in_doubt == ([txn] if call == "prepare" else [])
        assert bank.balances == ([70, 130] if call == "commit" else [100, 100])
        if call == "prepare":
            bank.store.rollback(txn)
        for left in bank.store.forced():
            assert left == txn, "at most it looks forced, the way it was decided"
            bank.store.forget(left)
        if line.statements < at:
            return
    pytest.fail(f"{call} takes more than eight statements")


def test_a_server_that_is_gone_is_named(bank: Bank, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(postgres_store, "RECONNECT_TIMEOUT", 0.2)
    with pytest.raises(DatabaseFailed, match="No such file or directory"):
        PostgresStore(f"{bank.home}/nowhere:{postgres.PORT}/postgres").recover()


# -- The sessions of distlab sql ----------------------------------------------------------------------------------


@pytest.fixture
def database(bank):
    with closing(Postgres(bank.url)) as opened:
        yield opened
        opened.resolve(NAME, commit=False)


@pytest.fixture
def session(bank, database):
    """A transaction that has emptied both accounts."""
    bank.fresh()
    with closing(database.open_session()) as opened:
        opened.execute(Statement("UPDATE account SET balance = 0"))
        yield opened


def test_a_second_statement_cannot_commit_a_session(bank, session):
    with pytest.raises(Aborted, match="cannot insert multiple commands"):
        session.execute(Statement("SELECT 1; COMMIT"))
    assert bank.balances == [100, 100]


def test_a_session_cannot_prepare_after_an_error(database, session):
    with pytest.raises(Aborted, match="division by zero"):
        session.execute(Statement("SELECT 1 / 0"))
    with pytest.raises(Aborted, match="an earlier error"):
        session.prepare(NAME)
    assert database.prepared() == []


def test_a_prepared_transaction_commits_once(bank, database, session):
    session.prepare(NAME)
    assert database.resolve(NAME, commit=True)
    assert bank.balances == [0, 0]
    assert not database.resolve(NAME, commit=True)


def test_no_other_error_of_a_commit_is_attributed_to_an_administrator(bank, session):
    session.prepare(NAME)
    with (
        closing(Postgres(bank.url.replace("/postgres?", "/template1?"))) as other,
        pytest.raises(Aborted, match="belongs to another database"),
    ):
        other.resolve(NAME, commit=True)


def test_a_later_session_with_the_same_process_id_is_not_terminated(database, session):
    database.terminate(Backend(session.backend.pid, session.backend.started - 1))
    assert session.execute(Statement("SELECT pg_sleep(0.05)")).count == 1
    database.terminate(session.backend)
    with pytest.raises(Aborted, match="a retry may succeed"):
        session.execute(Statement("SELECT pg_sleep(60)"))


@pytest.mark.parametrize(
    ("body", "may_hide"),
    [
        ('UPDATE "account"\nSET balance = 1', False),
        ("SET LOCAL ROLE NONE", False),
        ("SET ROLE NONE", True),
        ("EXECUTE 'set search_path = a'", True),
        ("PERFORM set_config('app.user', '1', false)", True),
    ],
)
def test_code_that_may_configure_a_session_is_recognized(session, body, may_hide):
    session.execute(Statement(f"DO $$ BEGIN {body}; END $$"))
    assert (session.history is History.CONFIGURED) == may_hide
    session.execute(
        Statement(f"CREATE PROCEDURE public.f() LANGUAGE plpgsql AS $$ BEGIN {body}; END $$")
    )
    assert session.may_hide_settings() == may_hide


def test_a_transaction_of_another_log_causes_only_a_warning_at_the_start(bank, session, tmp_path):
    session.prepare(NAME)
    about = playground(SOLUTION, tmp_path, Settings({"db1": bank.url})).about
    assert "db1: transaction b1 is in doubt" in "\n".join(about)


def test_a_server_that_cannot_prepare_transactions_is_refused(bank, database):
    assert "PostgreSQL, database postgres" in database.check()
    bank.store.execute("CHECKPOINT;")  # recovery could not replay the earlier prepares
    popen = subprocess.Popen

    def without_prepares(command, **options):
        """Change the server's command line, which overrides ALTER SYSTEM."""
        words = [re.sub(r"(?<=max_prepared_transactions=)\d+", "0", word) for word in command]
        return popen(words, **options)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(subprocess, "Popen", without_prepares)
        bank.kill()
    try:
        with pytest.raises(Aborted, match="its server cannot prepare transactions"):
            database.check()
    finally:
        bank.kill()
