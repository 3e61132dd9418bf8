"""The settings and the error messages that all connections to an SQLite database share."""

from __future__ import annotations

import contextlib
import sqlite3
from collections.abc import Iterator
from typing import Final

from distlab.core.errors import StoreUnavailable
from distlab.sql import Aborted

MAX_BYTES: Final = 64 << 20
RESTORE: Final = "; restore its file from a backup, or move it away"
_ADVICE: Final = {
    sqlite3.SQLITE_AUTH: "; distlab reserves ATTACH and a few PRAGMAs, such as application_id",
    sqlite3.SQLITE_FULL: "; a database may have 64 MiB",
    sqlite3.SQLITE_CORRUPT: RESTORE,
    sqlite3.SQLITE_NOTADB: RESTORE,
}


@contextlib.contextmanager
def translated() -> Iterator[None]:
    try:
        yield
    except (sqlite3.Error, OSError, OverflowError, StoreUnavailable) as error:
        raise Aborted(f"{error}{_ADVICE.get(getattr(error, 'sqlite_errorcode', 0), '')}") from None


def configure(connection: sqlite3.Connection) -> None:
    # A rollback journal does not restore unused pages, so the checksum would differ after a crash.
    connection.executescript(
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA foreign_keys = ON"
    )
    pages = MAX_BYTES // pragma(connection, "page_size")
    # Each prepare reads every page.
    connection.executescript(f"PRAGMA max_page_count = {pages}; PRAGMA cache_size = {pages}")
    connection.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, MAX_BYTES)


def pragma(connection: sqlite3.Connection, name: str) -> int:
    return int(connection.execute(f"PRAGMA {name}").fetchone()[0])


@contextlib.contextmanager
def switched_off(connection: sqlite3.Connection, *names: str) -> Iterator[None]:
    """Set these pragmas to 0 for statements of our own."""
    values = {name: value for name in names if (value := pragma(connection, name))}
    for name in values:
        connection.execute(f"PRAGMA {name} = 0").fetchall()
    try:
        yield
    finally:
        for name, value in values.items():
            connection.execute(f"PRAGMA {name} = {value}").fetchall()
