"""A client's connection to an SQLite database. It has the *turn* from its first statement to the decision."""

from __future__ import annotations

import contextlib
import secrets
import sqlite3
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple, Protocol

from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.packing import Row, pack
from distlab.sql.session import CHECK_SECONDS, Check, History, Result, Session, Statement, limited
from grading.lab4_transactions.playground.database import PreparedName
from grading.lab4_transactions.playground.sqlite import values
from grading.lab4_transactions.playground.sqlite.authorizer import Effects
from grading.lab4_transactions.playground.sqlite.connection import (
    configure,
    pragma,
    switched_off,
    translated,
)
from grading.lab4_transactions.playground.sqlite.gate import detach_gate, try_commit
from grading.lab4_transactions.playground.sqlite.last_commit import LastCommit

_BULK_VERBS: Final = ("INSERT", "REPLACE", "UPDATE", "DELETE")


class _Shared(Protocol):
    """What a database's sessions share (``database.py``)."""

    gate: Path
    last_commit: LastCommit
    turn: threading.Lock

    def connect(self) -> sqlite3.Connection: ...
    def take_turn(self, session: SqliteSession, wait: Check) -> None: ...
    def prepared(self) -> list[PreparedName]: ...
    def image(self) -> bytes: ...
    def save_redo(self, name: str, before: bytes, after: bytes) -> None: ...


class _Image(NamedTuple):
    data: bytes
    data_version: int
    """It changes when another connection commits."""


class SqliteSession(Session):
    is_sqlite = True
    _connection: sqlite3.Connection

    def __init__(self, database: _Shared) -> None:
        super().__init__()
        self._database = database
        self.is_connected = self._is_closed = False
        self._has_turn = False
        self.prepared_name = ""
        self._has_written = False
        self._changes_before = 0
        self._effects: Effects | None = None
        """Those of the user's statement that is running."""
        self._last_image: _Image | None = None
        self._closing = threading.RLock()
        """The client may leave while another thread applies the decision."""

    @property
    def in_transaction(self) -> bool:
        return self._has_turn and self.is_connected and self._connection.in_transaction

    def is_lost(self) -> bool:
        return self._is_closed

    def close(self) -> None:
        with self._closing:
            self._is_closed = True
            if self.is_connected and not self.prepared_name:
                self.is_connected = False
                self._last_image = None
                self._connection.close()

    def release_memory(self) -> None:
        with self._closing:
            self._last_image = None
            if self.is_connected:
                self._connection.execute("PRAGMA shrink_memory")

    # -- beginning --------------------------------------------------------------------------------------------------

    def begin(self, check: Check, wait: Check) -> None:
        super().begin(check, wait)
        self._database.take_turn(self, wait)
        self._has_turn = True
        while self._database.prepared() or not self._try_to_begin():
            wait()
            time.sleep(CHECK_SECONDS / 4)
        self._has_written = False
        self._changes_before = self._connection.total_changes

    @translated()
    def _try_to_begin(self) -> bool:
        if self._is_closed:
            raise Aborted(transient("recovery has closed the session"))
        self._database.last_commit.require_file()
        try:
            if not self.is_connected:
                self._connect()
            self._lock()
        except sqlite3.OperationalError as error:
            if error.sqlite_errorname.startswith("SQLITE_BUSY"):
                return False
            raise
        self._database.last_commit.require(pragma(self._connection, "application_id"), ())
        return True

    def _connect(self) -> None:
        connection = self._database.connect()
        try:
            configure(connection)
        except BaseException:
            connection.close()
            raise
        connection.set_authorizer(self._authorize)
        connection.set_progress_handler(self._progress, 100_000)
        self._connection = connection
        self.is_connected = True

    def _lock(self) -> None:
        with switched_off(self._connection, "query_only", "busy_timeout"):
            self._connection.execute("BEGIN IMMEDIATE")

    def _authorize(self, action: int, *details: str | None) -> int:
        return self._effects.authorize(action, *details[:3]) if self._effects else sqlite3.SQLITE_OK

    def _progress(self) -> None:
        if self._effects:
            self._check()

    # -- statements -------------------------------------------------------------------------------------------------

    @translated()
    def _execute(self, statement: Statement, verb: str, parameters: list[Row]) -> Result:
        effects = self._effects = Effects(verb)
        try:
            result, rows = self._run(statement.sql, verb, values.adapted(parameters))
        finally:
            self._effects = None
            has_changed_rows = self._connection.total_changes != self._changes_before
            self._has_written |= effects.writes or has_changed_rows
            if effects.configures:
                self.history = History.CONFIGURED
        if effects.sets_foreign_keys:
            self._set_foreign_keys(statement.sql)
        if effects.warning:
            self.notices.append(f"WARNING: {effects.warning}")
        if statement.as_text:
            rows = values.printed(rows, self._connection)
        elif rows:
            with switched_off(self._connection, "query_only"):
                types = values.declared_types(self._connection, statement.sql, effects.target)
            if len(types) == len(result.columns):
                rows = values.converted(rows, types)
        result.rows = pack(rows)
        result.may_have_written = self._has_written
        return result

    def _run(self, sql: str, verb: str, parameters: list[Row]) -> tuple[Result, list[Row]]:
        # An unfinished query would keep the lock.
        with contextlib.closing(self._connection.cursor()) as cursor:
            if len(parameters) > 1 and verb in _BULK_VERBS and "returning" not in sql.lower():
                return Result(count=cursor.executemany(sql, parameters).rowcount), []
            counts = []

            def all_rows() -> Iterator[Row]:
                for row in parameters:
                    yield from cursor.execute(sql, row)
                    counts.append(cursor.rowcount)

            rows = limited(all_rows())
            columns = [column[0] for column in cursor.description or ()]
            count = len(rows) if columns else max(-1, sum(counts))
            return Result(columns, count=count, last_row_id=cursor.lastrowid), rows

    def _set_foreign_keys(self, sql: str) -> None:
        """Leave the transaction for a moment, unless the plain driver would have begun one too."""
        with contextlib.closing(sqlite3.connect(":memory:")) as scratch:
            scratch.execute(sql)  # there are many ways to write the value
            wanted = pragma(scratch, "foreign_keys")
        if wanted == pragma(self._connection, "foreign_keys"):
            return
        if self._has_written:
            text = "PRAGMA foreign_keys has no effect after a write: put a COMMIT before it"
            # A migration would go on to delete the children of each table that it drops.
            if not wanted:
                raise Aborted(text)
            self.notices.append(f"WARNING: {text}")
            return
        self.history = History.CONFIGURED
        with switched_off(self._connection, "defer_foreign_keys"):  # a rollback would forget it
            self._connection.execute("ROLLBACK")
            self._connection.execute(sql)
            self._lock()

    # -- ending -----------------------------------------------------------------------------------------------------

    @translated()
    def prepare(self, name: str) -> None:
        self._require_success()
        if self._has_written:
            self._save_redo(name)
        self.prepared_name = name
        self._has_turn = False  # it now belongs to the prepared transaction

    def _save_redo(self, name: str) -> None:
        connection = self._connection
        marker = (pragma(connection, "application_id") + 1 + secrets.randbits(30)) % 2**31
        with switched_off(connection, "query_only", "busy_timeout"):
            connection.execute(f"PRAGMA application_id = {marker}")
            try_commit(connection, self._database.gate)
        last, self._last_image = self._last_image, None
        version = pragma(connection, "data_version")
        before = last.data if last and last.data_version == version else self._database.image()
        after = connection.serialize()
        self._database.save_redo(name, before, after)
        if not pragma(connection, "auto_vacuum"):  # that moves pages during the commit
            self._last_image = _Image(after, version)

    @translated()
    def finish(self, commit: bool) -> int:
        """End the prepared transaction, and return the marker. If that fails, recovery takes over."""
        with self._closing:
            try:
                changes = self._connection.total_changes
                self._connection.execute("COMMIT" if commit else "ROLLBACK")
                # A full-text index may write again during the commit.
                if not commit or changes != self._connection.total_changes:
                    self._last_image = None
                detach_gate(self._connection)
                return pragma(self._connection, "application_id")
            except BaseException:
                self._is_closed = True
                raise
            finally:
                self.prepared_name = ""
                if self._is_closed:
                    self.close()

    def roll_back(self) -> None:
        if not self._has_turn:
            return
        try:
            if self.is_connected:
                self._connection.rollback()
                detach_gate(self._connection)
        except sqlite3.Error:
            self.close()
        self._has_turn = False
        self._database.turn.release()
