"""What a branch may do in SQLite, and when a prepared transaction may be restored."""

# ruff: noqa: E402

import os
import sqlite3
from contextlib import closing
from datetime import date
from decimal import Decimal
from random import Random

import pytest

from distlab.sql import Aborted
from distlab.sql.session import History
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import (
    INSERT,
    NAME,
    begin,
    items,
    leave_in_doubt,
    run,
    run_directly,
    transaction_in,
)
from tests.jobs.sql_databases import database as database  # a fixture

load_reference("4")

from grading.lab4_transactions.playground.sqlite.connection import MAX_BYTES
from grading.lab4_transactions.playground.sqlite.redo import Redo

DEFERRED = "CREATE TABLE sale (item REFERENCES item DEFERRABLE INITIALLY DEFERRED)"


@pytest.fixture
def session(database):
    with transaction_in(database) as begun:
        yield begun


def commit(database, session):
    session.prepare(str(NAME))
    database.resolve(NAME, commit=True)
    begin(session)


@pytest.mark.parametrize(
    ("sql", "message"),
    [
        ("COMMIT", "would break atomicity"),
        ("\ufeffCOMMIT", "not authorized"),
        ("DELETE FROM item\0 WHERE id = 2", "a statement cannot contain a null character"),
        ("ATTACH ':memory:' AS other", "not authorized"),
        ("PRAGMA main.Application_Id = 1", "not authorized"),
        ("PRAGMA foreign_keys = no", "put a COMMIT before it"),
    ],
)
def test_a_session_refuses_an_unsafe_statement(database, session, sql, message):
    run(session, INSERT)
    with pytest.raises(Aborted, match=message):
        run(session, sql)
    assert items(database) == []


def test_no_savepoint_saves_a_transaction_that_an_error_has_ended(session):
    run(session, "SAVEPOINT a")
    with pytest.raises(Aborted, match="UNIQUE"):
        run(session, "INSERT OR ROLLBACK INTO item VALUES (1), (1)")


@pytest.mark.parametrize(
    "off", ["foreign_keys=OFF", "main.FOREIGN_KEYS(0)", "foreign_keys = 'false'"]
)
def test_foreign_keys_can_be_switched_off_after_a_query(database, session, off):
    run(session, "SELECT * FROM item, json_each('[1]')")
    run(session, "EXPLAIN DELETE FROM item")
    run(session, f"PRAGMA {off}")
    commit(database, session)
    assert run(session, "PRAGMA foreign_keys") == [(0,)]


def test_a_pragma_cannot_weaken_durability(session):
    run(session, "PRAGMA synchronous = OFF")
    assert run(session, "PRAGMA synchronous") == [(2,)]
    assert session.take_notices() == ["WARNING: PRAGMA synchronous stays full"]


@pytest.mark.parametrize(
    ("sql", "is_configured"),
    [
        ("PRAGMA foreign_keys = OFF", True),
        ("PRAGMA recursive_triggers = ON", True),
        ("CREATE TEMP TABLE a (b)", True),
        ("CREATE VIEW temp.a AS SELECT 1", True),
        ("PRAGMA foreign_keys = ON", False),
        ("PRAGMA user_version = 3", False),
        ("PRAGMA table_info(item)", False),
        ("ALTER TABLE item RENAME TO thing", False),
        ("SELECT 1", False),
    ],
)
def test_a_session_knows_whether_a_new_one_could_replace_it(session, sql, is_configured):
    run(session, sql)
    assert (session.history is History.CONFIGURED) == is_configured


@pytest.mark.parametrize(
    "value", [Decimal("12345678.12345678"), Decimal("NaN"), Decimal("1e999"), float("nan"), 2**63]
)
def test_a_number_that_would_change_is_refused(session, value):
    with pytest.raises(Aborted, match=r"exactly|NaN as NULL|too large"):
        run(session, "INSERT INTO item VALUES (?)", value)


@pytest.mark.parametrize(
    "query",
    [
        "SELECT day FROM v WHERE ?1 -- ?",
        "; WITH a AS (SELECT day AS [it's] FROM v) SELECT * FROM a LIMIT?;",
        "DELETE FROM v WHERE ? RETURNING *",
    ],
)
def test_a_result_has_the_declared_type_of_its_column(session, query):
    run(session, "CREATE TABLE v (day date)")
    run(session, "INSERT INTO v VALUES ('2020-02-29')")
    assert run(session, query, 1) == [(date(2020, 2, 29),)]


def test_a_deferred_foreign_key_must_hold_at_the_prepare(database, session):
    run(session, DEFERRED)
    run(session, "INSERT INTO sale VALUES (1)")
    with pytest.raises(Aborted, match="FOREIGN KEY constraint failed"):
        session.prepare(str(NAME))
    assert database.prepared() == []


def test_an_old_orphan_blocks_no_write(database):
    run_directly(database, f"{DEFERRED}; INSERT INTO sale VALUES (7)")
    with transaction_in(database) as session:
        run(session, "INSERT INTO sale VALUES (1)")
        run(session, INSERT)
        commit(database, session)
    assert items(database) == [1]


def test_a_prepare_commits_nothing_if_the_gate_cannot_be_locked(database, session, monkeypatch):
    run(session, INSERT)
    connect = sqlite3.connect
    with monkeypatch.context() as patch:
        patch.setattr(sqlite3, "connect", lambda _, **options: connect(":memory:", **options))
        with pytest.raises(Aborted, match="file locks do not work"):
            session.prepare(str(NAME))
    assert items(database) == []


@pytest.mark.parametrize("auto_vacuum", ["NONE", "FULL"])
def test_each_redo_file_turns_the_stored_database_into_the_committed_one(database, auto_vacuum):
    run_directly(
        database,
        f"PRAGMA auto_vacuum = {auto_vacuum}; VACUUM; CREATE VIRTUAL TABLE words USING fts4",
    )
    random = Random(1)
    moves = [
        "INSERT OR IGNORE INTO item VALUES (printf('%.*c', {}, 'x'))",
        "DELETE FROM item WHERE length(id) > {}",
        "INSERT INTO words VALUES ('a {}')",
        "PRAGMA secure_delete = OFF",
        "ROLLBACK TO a",
    ]
    with transaction_in(database) as session:
        for number in range(40):
            for sql in ("SAVEPOINT a", *random.choices(moves, k=6)):
                run(session, sql.format(random.randrange(40_000)))
            session.prepare(str(NAME))
            (redo,) = map(Redo, database.file.parent.glob("db1/redo/*"))
            assert redo.fits(database.image())
            assert redo.applied_to(database.image()) == session._connection.serialize()
            database.resolve(NAME, commit=random.random() < 0.8)
            if random.random() < 0.2:
                run_directly(database, f"INSERT INTO item VALUES ({number})")
            begin(session)


def test_a_redo_file_has_only_the_changed_pages(database):
    run_directly(database, "CREATE TABLE large AS SELECT zeroblob(1e6)")
    leave_in_doubt(database)
    (file,) = database.file.parent.glob("db1/redo/*")
    assert file.stat().st_size < 4 * 4096
    file.write_bytes(file.read_bytes().replace(b"large", b"small"))
    with pytest.raises(Aborted, match="is damaged"):
        Redo(file)


def test_the_size_of_a_database_is_limited(database):
    os.truncate(database.file, MAX_BYTES)
    database.check()
    os.truncate(database.file, MAX_BYTES + 1)
    with pytest.raises(Aborted, match="may have 64 MiB: use PostgreSQL"):
        database.check()


@pytest.mark.parametrize(("commit", "stored"), [(True, [1]), (False, [])])
def test_recovery_restores_only_a_committed_transaction(database, commit, stored):
    leave_in_doubt(database)
    database.resolve(NAME, commit)
    assert (items(database), database.prepared()) == (stored, [])


def test_recovery_does_not_undo_the_write_of_another_program(database):
    leave_in_doubt(database)
    run_directly(database, "INSERT INTO item VALUES (2)")
    with pytest.raises(Aborted, match="another program has changed the database"):
        database.resolve(NAME, commit=True)
    assert (items(database), database.prepared()) == ([2], [NAME])


def test_recovery_does_not_replace_a_database_that_another_program_has_opened(database):
    leave_in_doubt(database)
    with closing(database.connect()) as other:
        other.execute("SELECT id FROM item").fetchall()
        with pytest.raises(Aborted, match="close the programs that have opened"):
            database.resolve(NAME, commit=True)
    assert (items(database), database.prepared()) == ([], [NAME])


def test_recovery_does_not_repeat_a_commit_whose_image_remains(database, tmp_path):
    leave_in_doubt(database)
    (file,) = (tmp_path / "db1" / "redo").iterdir()
    image = file.read_bytes()
    database.resolve(NAME, commit=True)
    file.write_bytes(image)
    run_directly(database, "INSERT INTO item VALUES (2)")
    database.resolve(NAME, commit=True)
    assert (items(database), database.prepared()) == ([1, 2], [])


@pytest.mark.parametrize("is_missing", [False, True])
def test_a_database_without_its_last_commit_is_refused_until_that_is_accepted(database, is_missing):
    older = database.file.read_bytes()
    leave_in_doubt(database)
    database.resolve(NAME, commit=True)
    database.file.write_bytes(older)
    if is_missing:
        database.file.unlink()
    for use in (database.check, transaction_in(database).__enter__):
        with pytest.raises(Aborted, match="is missing" if is_missing else "lacks its last commit"):
            use()
    database.last_commit.file.unlink()
    database.check()


def test_a_damaged_or_missing_redo_file_is_refused(database):
    leave_in_doubt(database)
    (image,) = database.file.parent.glob("db1/redo/*")
    image.write_bytes(image.read_bytes()[:-1] + b"?")
    with pytest.raises(Aborted, match="redo file"):
        database.resolve(NAME, commit=True)
    image.unlink()
    with pytest.raises(Aborted, match="redo file"):
        database.check()


def test_a_database_with_a_damaged_page_is_refused(database):
    database.file.write_bytes(database.file.read_bytes()[:-4096] + bytes(4096))
    with pytest.raises(Aborted, match="restore its file"):
        database.check()
