"""Lets SQLite check a commit without making it.

SQLite checks deferred foreign keys only in ``COMMIT``, which must not fail after a vote. ``PRAGMA foreign_key_check``
is no substitute: it reads every table, and objects to old orphans too.

``COMMIT`` first checks the keys and flushes full-text indexes, then locks every attached database, and only then
writes. If a reader keeps it from locking one, it fails with ``SQLITE_BUSY`` and can be repeated. So we attach an empty
database, the *gate*, and read it while we try to commit.
"""

from __future__ import annotations

import contextlib
import sqlite3
from pathlib import Path

from distlab.sql import Aborted


def try_commit(connection: sqlite3.Connection, gate: Path) -> None:
    """Raise what ``COMMIT`` would raise, but leave the transaction open. Call :func:`detach_gate` after its end."""
    gate.unlink(missing_ok=True)  # so that it cannot be damaged
    with contextlib.closing(sqlite3.connect(gate, timeout=0, isolation_level=None)) as reader:
        reader.executescript(
            "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA user_version = 1; BEGIN; PRAGMA user_version"
        )
        connection.execute("ATTACH ? AS gate", [str(gate)])
        # A write that changes nothing.
        connection.execute("PRAGMA gate.incremental_vacuum").fetchall()
        if not is_busy(reader, "PRAGMA user_version = 2") or not is_busy(connection, "COMMIT"):
            raise Aborted("file locks do not work in the data directory: move it to a local disk")


def detach_gate(connection: sqlite3.Connection) -> None:
    with contextlib.suppress(sqlite3.OperationalError):  # it is not attached
        connection.execute("DETACH gate")


def is_busy(connection: sqlite3.Connection, sql: str) -> bool:
    """Run a statement, and return whether another connection's lock has prevented it."""
    try:
        connection.execute(sql).fetchall()
    except sqlite3.OperationalError as error:
        if not error.sqlite_errorname.startswith("SQLITE_BUSY"):
            raise
        return True
    return False
