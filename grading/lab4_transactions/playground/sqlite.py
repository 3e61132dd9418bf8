"""Prepared transactions for SQLite, which has none.

To prepare, a session saves a *redo image*: a copy of the whole database as it will be after the commit. Running the
statements again would be wrong for ``random()``, and SQLite's changesets omit ``CREATE TABLE``. The session keeps its
write lock and normally just commits, so only recovery reads the image.

Each transaction writes a random *marker* to the header field ``application_id``, which tells recovery whether the
commit has happened. The image's file name has a hash of the state before, which reveals an outside writer.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import secrets
import sqlite3
import threading
import time
from collections.abc import Callable, Iterator
from datetime import date, datetime
from decimal import Decimal
from functools import partial
from pathlib import Path
from typing import Any, Final

from distlab.core.errors import StoreUnavailable
from distlab.live import FolderStore
from distlab.sql import Aborted
from distlab.sql.lexer import first_words
from distlab.sql.protocol import Rows
from grading.lab4_transactions.playground.database import (
    CHECK_SECONDS,
    Check,
    PreparedName,
    limited,
)
from grading.lab4_transactions.playground.last_commit import LastCommit

MAX_BYTES: Final = 64 << 20
_MARKER: Final = slice(68, 72)
_JOURNAL_FORMAT: Final = slice(18, 20)
_READING: Final = (
    sqlite3.SQLITE_SELECT,
    sqlite3.SQLITE_READ,
    sqlite3.SQLITE_FUNCTION,
    sqlite3.SQLITE_RECURSIVE,
)
_DENIED: Final = (sqlite3.SQLITE_TRANSACTION, sqlite3.SQLITE_SAVEPOINT, sqlite3.SQLITE_ATTACH)
# Full-text search uses the last two, and the page size of a database in WAL mode cannot change.
_READING_PRAGMAS: Final = ("table_", "index_", "foreign_key_", "data_version", "page_size")
_RESTORE: Final = "; restore its file from a backup"
_ADVICE: Final = {
    sqlite3.SQLITE_AUTH: "; ATTACH and most PRAGMAs cannot be part of a transaction",
    sqlite3.SQLITE_FULL: "; a database may have 64 MiB",
    sqlite3.SQLITE_CORRUPT: _RESTORE,
    sqlite3.SQLITE_NOTADB: _RESTORE,
}
_COLUMN_TYPES: Final[dict[str, Callable[[str], object]]] = {
    "DECIMAL": Decimal,
    "NUMERIC": Decimal,
    "DATE": date.fromisoformat,
    "DATETIME": datetime.fromisoformat,
    "TIMESTAMP": datetime.fromisoformat,
    "BOOLEAN": lambda text: bool(int(text)),
}


@contextlib.contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except (sqlite3.Error, OSError, StoreUnavailable) as error:
        raise Aborted(f"{error}{_ADVICE.get(getattr(error, 'sqlite_errorcode', 0), '')}") from None


class Sqlite:
    def __init__(self, folder: Path, name: str) -> None:
        self.file = folder / f"{name}.sqlite"
        self._redo = folder / name / "redo"
        self._images = FolderStore(self._redo)
        self.last_commit = LastCommit(self.file)
        self.turn = threading.Lock()
        """Sessions queue here, because SQLite's own lock would make them poll."""
        for column_type, convert in _COLUMN_TYPES.items():
            sqlite3.register_converter(column_type, partial(_converted, convert))

    def connect(self) -> sqlite3.Connection:
        self.last_commit.require_file()
        return sqlite3.connect(
            self.file,
            timeout=CHECK_SECONDS,
            detect_types=sqlite3.PARSE_DECLTYPES,
            isolation_level=None,
            check_same_thread=False,
        )

    def close(self) -> None:
        """Do nothing, because an idle connection would keep recovery from locking the file."""

    def check(self) -> str:
        with _translated(), contextlib.closing(self.connect()) as connection:
            _configure(connection)
            for draft in self._redo.glob("~*"):  # its writer was killed
                draft.unlink()
            self.last_commit.require(_marker(connection), self._redo.glob("*"))
            (verdict,) = connection.execute("PRAGMA quick_check(1)").fetchone()
        if verdict != "ok":
            raise Aborted(f"{self.file.name} is damaged{_RESTORE}")
        if self.file.stat().st_size > MAX_BYTES:
            raise Aborted("an SQLite database may have 64 MiB: use PostgreSQL")
        return f"SQLite, {self.file.name} in the data directory"

    def begin(self, check: Check) -> _Session:
        while not self.turn.acquire(timeout=CHECK_SECONDS):
            check(True)
        try:
            while self.prepared() or not (connection := self._try_to_begin()):
                check(True)
                time.sleep(CHECK_SECONDS / 4)
        except BaseException:
            self.turn.release()
            raise
        return _Session(self, connection, check)

    @_translated()
    def _try_to_begin(self) -> sqlite3.Connection | None:
        connection = self.connect()
        try:
            _configure(connection)
            connection.execute("BEGIN IMMEDIATE")
            self.last_commit.require(_marker(connection), ())
        except BaseException as error:
            connection.close()
            if getattr(error, "sqlite_errorname", "").startswith("SQLITE_BUSY"):
                return None
            raise
        return connection

    @_translated()
    def prepared(self) -> list[PreparedName]:
        names = (PreparedName.parse(key.rpartition(".")[0]) for key in self._images.keys(""))
        return list(filter(None, names))

    def save_image(self, name: PreparedName, image: bytes) -> None:
        with contextlib.closing(
            self.connect()
        ) as reader:  # it sees the state before the transaction
            self._images.put_if_absent(f"{name}.{_digest(reader.serialize())}", image)
            self.last_commit.note_prepared(_marker(reader), int.from_bytes(image[_MARKER]), image)

    @_translated()
    def resolve(self, name: PreparedName, commit: bool) -> None:
        for key in self._images.keys(f"{name}."):
            with contextlib.closing(self.connect()) as reader:
                marker = _marker(reader)
            self.last_commit.require(marker, [self._redo / key])
            if commit:
                marker = self._restore(name, self._redo / key)
            self.last_commit.note_settled(marker)
            self._images.delete(key)

    def _restore(self, name: PreparedName, file: Path) -> int:
        """Apply the image unless it has been applied, and return its marker."""
        image = bytearray(file.read_bytes())
        marker = int.from_bytes(image[_MARKER])
        with contextlib.closing(self.connect()) as target:
            # This mode keeps the lock from the comparison until the end of the copy.
            target.execute("PRAGMA locking_mode = EXCLUSIVE")
            try:
                target.executescript("PRAGMA synchronous = FULL; BEGIN EXCLUSIVE; ROLLBACK")
            except sqlite3.OperationalError as error:
                raise Aborted(f"{error}: close the programs that have opened {self.file}") from None
            current = target.serialize()
            if current[_MARKER] == image[_MARKER]:
                return marker
            if _digest(current) != file.suffix[1:]:
                raise Aborted(
                    f"another program has changed the database, and a commit would undo that. {self.manual_steps(name)}"
                )
            image[_JOURNAL_FORMAT] = b"\1\1"  # a database in memory cannot be in WAL mode
            with contextlib.closing(sqlite3.connect(":memory:")) as source:
                source.deserialize(image)
                source.backup(target)
        return marker

    def manual_steps(self, name: PreparedName) -> str:
        return (
            f"To commit by hand, stop the cluster and move the file in {self._redo} over {self.file.name}. "
            f"To roll back, delete that file and {self.last_commit.file}"
        )


class _Session:
    def __init__(self, database: Sqlite, connection: sqlite3.Connection, check: Check) -> None:
        self._database = database
        self._connection = connection
        self._has_written = False
        self._is_new = True
        connection.set_authorizer(self._authorize)
        connection.set_progress_handler(partial(check, False), 100_000)

    def _authorize(self, action: int, subject: str | None, *_: str | None) -> int:
        if action == sqlite3.SQLITE_PRAGMA:
            is_allowed = str(subject).lower().startswith(_READING_PRAGMAS)
        else:
            is_allowed = action not in _DENIED
            self._has_written |= action not in _READING
        return sqlite3.SQLITE_OK if is_allowed else sqlite3.SQLITE_DENY

    @_translated()
    def execute(self, sql: str, parameters: list[Any]) -> Rows:
        if self._is_new and first_words(sql, 5) == ["PRAGMA", "FOREIGN_KEYS", "=", "OFF"]:
            # Dumps begin with this, which works only outside a transaction. The keys are still checked at prepare.
            self._connection.set_authorizer(None)
            for statement in ("ROLLBACK", "PRAGMA foreign_keys = OFF", "BEGIN IMMEDIATE"):
                self._connection.execute(statement)
            self._connection.set_authorizer(self._authorize)
            return Rows([], [], -1)
        self._is_new = False
        cursor = self._connection.execute(sql, list(map(_adapted, parameters)))
        with contextlib.closing(cursor):  # an unfinished query would keep the lock
            rows = limited(cursor)
            columns = [column[0] for column in cursor.description or ()]
            return Rows(columns, rows, len(rows) if columns else cursor.rowcount)

    @_translated()
    def prepare(self, name: PreparedName) -> None:
        connection = self._connection
        connection.set_authorizer(None)
        connection.set_progress_handler(None, 0)
        if not self._has_written:
            return
        if row := connection.execute("SELECT name FROM sqlite_temp_master").fetchone():
            raise Aborted(f"the temporary {row[0]} cannot outlast its transaction: drop it first")
        # SQLite would check deferred constraints only at the commit, which must not fail.
        if row := connection.execute("PRAGMA foreign_key_check").fetchone():
            raise Aborted(
                f"FOREIGN KEY constraint failed: row {row[1]} of {row[0]} has no parent in {row[2]}"
            )
        marker = _marker(connection)
        connection.execute(f"PRAGMA application_id = {(marker + 1 + secrets.randbits(30)) % 2**31}")
        connection.execute("SAVEPOINT flush")  # makes full-text indexes write their buffers
        self._database.save_image(name, connection.serialize())

    @_translated()
    def finish(self, name: PreparedName, commit: bool) -> bool:
        self._connection.execute("COMMIT" if commit else "ROLLBACK")
        self._database.resolve(name, commit=False)  # the image is no longer needed
        return True

    def close(self) -> None:
        self._connection.close()
        self._database.turn.release()


def _configure(connection: sqlite3.Connection) -> None:
    # A rollback journal does not restore unused pages, so the hash would differ after a crash.
    connection.executescript(
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA foreign_keys = ON"
    )
    (page_size,) = connection.execute("PRAGMA page_size").fetchone()
    connection.execute(f"PRAGMA max_page_count = {MAX_BYTES // page_size}").fetchall()
    connection.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, MAX_BYTES)


def _marker(connection: sqlite3.Connection) -> int:
    return int(connection.execute("PRAGMA application_id").fetchone()[0])


def _digest(image: bytes) -> str:
    return hashlib.sha256(image).hexdigest()[:32]


def _adapted(value: Any) -> Any:
    if isinstance(value, Decimal):  # as text, it would compare greater than every number
        if Decimal(repr(float(value))) != value:
            raise Aborted(
                f"SQLite cannot hold {value} exactly: round it to 15 digits, or pass text"
            )
        return float(value)
    if isinstance(value, list | dict):
        return json.dumps(value)
    return value if isinstance(value, int | float | bytes | None) else str(value)


def _converted(convert: Callable[[str], object], data: bytes) -> object:
    """Give a value its column's declared type. SQLite lets any column hold other values, which become text."""
    text = data.decode(errors="replace")
    try:
        if convert is not Decimal and text.isdecimal() and len(text) > 1:
            return int(text)  # a Unix time could pass for a date without separators
        return convert(text)
    except (ValueError, ArithmeticError):
        return text
