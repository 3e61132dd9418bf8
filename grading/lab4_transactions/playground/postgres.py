"""A user's PostgreSQL database. It gets no table of ours, because a prepared transaction's name says enough.

Statements use psycopg's low-level interface, for three reasons. It can always use the extended protocol, in which the
server refuses a second statement such as ``COMMIT``. It reads rows one at a time, so a huge result is refused early.
And it lets us wait with a timeout, to notice lock waits and aborts.
"""

from __future__ import annotations

import contextlib
import json
import select
import threading
from collections.abc import Iterator
from typing import Any, Final

import psycopg
from psycopg.adapt import PyFormat, Transformer
from psycopg.conninfo import conninfo_to_dict
from psycopg.pq import DiagnosticField, ExecStatus, TransactionStatus
from psycopg.pq.abc import PGresult

from distlab.sql import Aborted
from distlab.sql.errors import transient
from distlab.sql.lexer import with_numbered_parameters
from distlab.sql.protocol import Rows
from grading.lab4_transactions.playground.database import (
    CHECK_SECONDS,
    Check,
    PreparedName,
    limited,
)

_Connection = psycopg.Connection[tuple[Any, ...]]
_DEFAULTS: Final = {"connect_timeout": 5, "application_name": "distlab"}
_RESET: Final = (
    "RESET ALL; DEALLOCATE ALL; DISCARD SEQUENCES; SELECT pg_catalog.pg_advisory_unlock_all()"
)
"""Keeps a transaction's settings from reaching the next user of its connection."""
_UNDEFINED_OBJECT: Final = "42704"
_TRANSIENT_STATES: Final = ("08006", "40", "55P03", "57P")
_MESSAGE_FIELDS: Final = (
    DiagnosticField.MESSAGE_PRIMARY,
    DiagnosticField.MESSAGE_DETAIL,
    DiagnosticField.MESSAGE_HINT,
)


class _ServerError(Aborted):
    def __init__(self, result: PGresult) -> None:
        self.state = (result.error_field(DiagnosticField.SQLSTATE) or b"08006").decode()
        message = b". ".join(filter(None, map(result.error_field, _MESSAGE_FIELDS)))
        text = (message or b"the connection was lost").decode(errors="replace")[:1000]
        super().__init__(transient(text) if self.state.startswith(_TRANSIENT_STATES) else text)


@contextlib.contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except psycopg.Error as error:
        text = str(error).partition("\n")[0]
        raise Aborted(
            transient(text) if isinstance(error, psycopg.OperationalError) else text
        ) from None


def _options(url: str) -> dict[str, Any]:
    """Parse the URL. The errors for a malformed one would quote parts of its password, so none is shown."""
    with contextlib.suppress(psycopg.Error, ValueError):
        options = conninfo_to_dict(url)
        credentials = url.partition("://")[2].rpartition("@")[0]
        has_valid_port = not str(options.get("port", "")).strip("0123456789,")
        if has_valid_port and not set(credentials) & set("@/?"):
            return _DEFAULTS | options | {"client_encoding": "UTF8"}
    raise Aborted(
        "its URL is malformed. In a password, write %40 for @, %2F for /, %3F for ?, %20 for a space and %25 for %"
    )


class Postgres:
    def __init__(self, url: str) -> None:
        self._options = _options(url)
        self.idle: list[_Connection] = []
        self._own: _Connection | None = None
        """The connection for recovery, which must work even if waiting sessions have taken all others."""
        self._own_lock = threading.Lock()

    def _connect(self) -> _Connection:
        return psycopg.connect(autocommit=True, prepare_threshold=None, **self._options)

    def close(self) -> None:
        for connection in filter(None, (self._own, *self.idle)):
            connection.close()

    def _query(self, sql: str) -> list[tuple[Any, ...]]:
        with self._own_lock:
            if self._own is None or self._own.closed:
                self._own = self._connect()
            cursor = self._own.execute(sql.encode())
            return cursor.fetchall() if cursor.description else []

    @_translated()
    def check(self) -> str:
        with self._connect() as connection:
            if connection.execute("SHOW max_prepared_transactions").fetchone() == ("0",):
                raise Aborted(
                    "its server cannot prepare transactions. "
                    "Run ALTER SYSTEM SET max_prepared_transactions = 100, and restart the server"
                )
            return f"PostgreSQL, database {connection.info.dbname} at {connection.info.host}"

    @_translated()
    def begin(self, check: Check) -> _Session:
        while self.idle:
            # Another thread may take the last connection, and the server may have closed any.
            with contextlib.suppress(IndexError, psycopg.OperationalError, _ServerError):
                return _Session(self, self.idle.pop(), check)
        return _Session(self, self._connect(), check)

    def is_blocked(self, backend: int) -> bool:
        return bool(self._query(f"SELECT pg_catalog.pg_blocking_pids({backend})")[0][0])

    @_translated()
    def prepared(self) -> list[PreparedName]:
        rows = self._query(
            "SELECT gid FROM pg_catalog.pg_prepared_xacts WHERE database = current_database()"
        )
        return list(filter(None, (PreparedName.parse(gid) for (gid,) in rows)))

    @_translated()
    def resolve(self, name: PreparedName, commit: bool) -> None:
        with contextlib.suppress(psycopg.errors.UndefinedObject):
            self._query(_ending(name, commit))

    def manual_steps(self, name: PreparedName) -> str:
        return f"By hand, run COMMIT PREPARED or ROLLBACK PREPARED with '{name}'"


def _ending(name: PreparedName, commit: bool) -> str:
    return f"{'COMMIT' if commit else 'ROLLBACK'} PREPARED '{name}'"


class _Session:
    def __init__(self, database: Postgres, connection: _Connection, check: Check) -> None:
        self._database = database
        self._connection = connection
        self._pq = connection.pgconn
        self._check = check
        self._is_reset = False
        self._run("BEGIN")

    @_translated()
    def execute(self, sql: str, parameters: list[Any]) -> Rows:
        adapter = Transformer(self._connection)
        parameters = [json.dumps(one) if isinstance(one, dict) else one for one in parameters]
        values = adapter.dump_sequence(parameters, [PyFormat.AUTO] * len(parameters))
        text = with_numbered_parameters(sql, len(parameters)) if parameters else sql
        self._pq.send_query_params(text.encode(), values, adapter.types, adapter.formats)
        self._pq.set_single_row_mode()
        summaries: list[PGresult] = []
        rows = limited(self._rows(adapter, summaries))
        if self._pq.parameter_status(b"client_encoding") != b"UTF8":
            raise Aborted(
                "statements are always sent as UTF-8: remove the change of client_encoding"
            )
        (summary,) = summaries
        columns = [(summary.fname(n) or b"").decode() for n in range(summary.nfields)]
        return Rows(columns, rows, -1 if summary.command_tuples is None else summary.command_tuples)

    def _rows(
        self, adapter: psycopg.abc.Transformer, summaries: list[PGresult]
    ) -> Iterator[tuple[Any, ...]]:
        for number, result in enumerate(self._results()):
            if result.status == ExecStatus.SINGLE_TUPLE:
                adapter.set_pgresult(result, set_loaders=not number)
                yield from adapter.load_rows(0, 1, tuple)
            else:
                summaries.append(result)

    @_translated()
    def prepare(self, name: PreparedName) -> None:
        # Only its owner may end a prepared transaction, so any SET ROLE is undone, after the deferred triggers.
        # In a failed transaction, the first statement raises an error; PREPARE alone would silently roll back.
        self._run(
            "SET CONSTRAINTS ALL IMMEDIATE; RESET SESSION AUTHORIZATION; RESET ROLE; "
            f"PREPARE TRANSACTION '{name}'; {_RESET}"
        )
        self._is_reset = True

    @_translated()
    def finish(self, name: PreparedName, commit: bool) -> bool:
        self._check = lambda is_waiting: None  # a decision must be carried out
        try:
            self._run(_ending(name, commit))
        except _ServerError as error:
            if error.state != _UNDEFINED_OBJECT:
                raise
            return False
        return True

    def close(self) -> None:
        with contextlib.suppress(psycopg.Error, Aborted):
            if self._pq.transaction_status == TransactionStatus.ACTIVE:
                self._connection.cancel_safe(
                    timeout=2
                )  # a busy server would not notice the closing
            else:
                if not self._is_reset:
                    self._run(f"ROLLBACK; {_RESET}")
                self._database.idle.append(self._connection)
                return
        self._connection.close()

    def _run(self, sql: str) -> None:
        self._pq.send_query(sql.encode())
        list(self._results())

    def _results(self) -> Iterator[PGresult]:
        error = None
        while result := self._next_result():
            if result.status in (ExecStatus.COPY_IN, ExecStatus.COPY_OUT):
                raise Aborted("COPY cannot reach the client: use INSERT or SELECT")
            if result.status == ExecStatus.FATAL_ERROR:
                error = error or _ServerError(result)
            else:
                yield result
        if error:
            raise error

    def _next_result(self) -> PGresult | None:
        while (has_output := self._pq.flush()) or self._pq.is_busy():
            socket = [self._pq.socket]
            if any(select.select(socket, socket if has_output else [], [], CHECK_SECONDS)):
                self._pq.consume_input()
                self._check(False)
            else:
                self._check(self._database.is_blocked(self._pq.backend_pid))
        return self._pq.get_result()
