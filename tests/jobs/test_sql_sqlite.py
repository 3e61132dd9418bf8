"""What a branch may do in SQLite, and when a prepared transaction may be restored."""

# ruff: noqa: E402

import os
from contextlib import closing
from decimal import Decimal

import pytest

from distlab.sql import Aborted
from distlab.sql.protocol import RunSql
from tests.jobs.kept_labs import load_reference
from tests.jobs.sql_databases import (
    INSERT,
    NAME,
    items,
    leave_in_doubt,
    refuse_to_wait,
    run_directly,
)
from tests.jobs.sql_databases import database as database  # a fixture

load_reference("4")

from grading.lab4_transactions.playground.branch import Branch
from grading.lab4_transactions.playground.sqlite import MAX_BYTES


@pytest.fixture
def session(database):
    with closing(database.begin(refuse_to_wait)) as begun:
        yield begun


def run_in_branch(database, sql, lock_timeout=1e-9, is_recovery_due=lambda: False, abort_reason=""):
    with closing(Branch("b2", database, lock_timeout, is_recovery_due)) as branch:
        branch.abort_reason = abort_reason
        return branch.execute(RunSql("b2", 1, sql))


@pytest.mark.parametrize(
    ("sql", "message"),
    [
        ("COMMIT", "would break atomicity"),
        ("DELETE FROM item\0 WHERE id = 2", "a statement cannot contain a null character"),
    ],
)
def test_a_branch_refuses_an_unsafe_statement(database, sql, message):
    with pytest.raises(Aborted, match=message):
        run_in_branch(database, sql)


@pytest.mark.parametrize(
    ("abort_reason", "message"),
    [("", "too long for a lock.*a retry may succeed"), ("rolled back", "^rolled back$")],
)
def test_a_timeout_or_an_abort_ends_the_wait_for_a_lock(database, abort_reason, message):
    leave_in_doubt(database)
    replies = [False] * 3  # an endless wait exhausts them, and fails the test
    with pytest.raises(Aborted, match=message):
        run_in_branch(database, INSERT, is_recovery_due=replies.pop, abort_reason=abort_reason)


@pytest.mark.parametrize(("lock_timeout", "is_due"), [(60, False), (1e-9, True)])
def test_a_branch_keeps_waiting_before_its_timeout_and_during_recovery(
    database, lock_timeout, is_due
):
    def commit_during_the_wait():
        database.resolve(NAME, commit=True)
        return is_due

    leave_in_doubt(database)
    result = run_in_branch(database, "SELECT id FROM item", lock_timeout, commit_during_the_wait)
    assert result.rows == [[1]]


@pytest.mark.parametrize("sql", ["COMMIT", "ATTACH ':memory:' AS other"])
def test_a_session_cannot_write_outside_its_transaction(database, session, sql):
    session.execute(INSERT, [])
    with pytest.raises(Aborted, match="not authorized"):
        session.execute(sql, [])
    assert items(database) == []


def test_a_decimal_is_stored_exactly_or_refused(session):
    insert = "INSERT INTO item VALUES (?)"
    session.execute(insert, [Decimal("0.123456789012345")])
    with pytest.raises(Aborted, match=r"cannot hold 0\.12345678901234567891 exactly"):
        session.execute(insert, [Decimal("0.12345678901234567891")])
    assert session.execute("SELECT id FROM item", []).rows == [[0.123456789012345]]


def test_a_deferred_foreign_key_must_hold_at_the_prepare(database, session):
    session.execute("CREATE TABLE sale (item REFERENCES item DEFERRABLE INITIALLY DEFERRED)", [])
    session.execute("INSERT INTO sale VALUES (1)", [])
    with pytest.raises(Aborted, match="row 1 of sale has no parent in item"):
        session.prepare(NAME)
    assert database.prepared() == []
    session.execute(INSERT, [])
    session.prepare(NAME)
    assert database.prepared() == [NAME]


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
    for use in (database.check, lambda: database.begin(refuse_to_wait)):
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
