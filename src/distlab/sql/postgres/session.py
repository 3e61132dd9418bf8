"""A session in a user's PostgreSQL database."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Final

from psycopg.pq import DiagnosticField, ExecStatus, TransactionStatus
from psycopg.pq.abc import PGresult

from distlab.sql.errors import Aborted
from distlab.sql.lexer import is_session_setting, with_numbered_parameters
from distlab.sql.packing import Row, pack
from distlab.sql.postgres.binding import FIRST_USER_OID, Binder, Bound
from distlab.sql.postgres.connection import PostgresConnection, message_of
from distlab.sql.postgres.reading import reader_for
from distlab.sql.session import (
    MAX_COPY_BYTES,
    Backend,
    Check,
    History,
    Result,
    Session,
    Statement,
    limited,
)

BACKEND_COLUMNS: Final = "pid, (extract(epoch FROM backend_start) * 1000000)::int8"
"""The expressions for a ``Backend`` in ``pg_stat_activity``."""
_FUNCTIONS_WITH_STATE: Final = r"(^|\W)set_\w+\"?\s*\(|setseed|pg_settings|advisory_lock"
_CODE_WITH_STATE: Final = (
    _FUNCTIONS_WITH_STATE
    + r"""|(^|[;'$/]|--[^\n]*\n|begin|then|else|loop)\s*set\s+(?!local\s|constraints\s)\S"""
)
"""Finds procedural code that may configure its session, but not the SET of UPDATE. PostgreSQL can run it too."""
_SETTING_VERBS: Final = ("SHOW", "SET", "RESET", "BEGIN")
_QUERY_VERBS: Final = ("SELECT", "VALUES", "TABLE", "WITH", "EXPLAIN")
_COPY_CHUNK: Final = 1 << 16


class PostgresSession(Session):
    backend: Backend

    def __init__(self, options: Mapping[str, Any]) -> None:
        super().__init__()
        self.connection = PostgresConnection(options)
        self._pq = self.connection.pq
        self._pq.notice_handler = self._note
        self._user = self._pq.parameter_status(b"session_authorization")
        self._binder = Binder(self.connection)
        self._has_begun = False
        ((pid, started),) = self.connection.query(
            f"SELECT {BACKEND_COLUMNS} FROM pg_catalog.pg_stat_get_activity(pg_backend_pid())"
        )
        self.backend = Backend(int(pid), int(started or 0))

    def begin(self, check: Check, wait: Check) -> None:
        """Send nothing, because ``BEGIN`` can travel with the first statement."""
        super().begin(check, wait)
        self.connection.check = check
        self._has_begun = False

    @property
    def in_transaction(self) -> bool:
        return self._pq.transaction_status in (TransactionStatus.INTRANS, TransactionStatus.INERROR)

    def is_lost(self) -> bool:
        return self.connection.is_lost()

    def close(self) -> None:
        self.connection.close()

    def may_hide_settings(self) -> bool:
        found = self.connection.query(
            f"SELECT FROM pg_catalog.pg_proc WHERE oid >= {FIRST_USER_OID} AND prokind != 'a' AND "
            f"coalesce(nullif(prosrc, ''), pg_get_functiondef(oid)) ~* $a${_CODE_WITH_STATE}$a$ UNION ALL "
            f"SELECT FROM pg_catalog.pg_views WHERE schemaname != 'pg_catalog' AND definition ~* 'set_config' LIMIT 1"
        )
        return bool(found)

    def _note(self, notice: PGresult) -> None:
        severity = (notice.error_field(DiagnosticField.SEVERITY_NONLOCALIZED) or b"").decode()
        state = notice.error_field(DiagnosticField.SQLSTATE) or b""
        # An error reports the session's end.
        if severity != "FATAL" and not state.startswith(b"57P"):
            text = message_of(notice, self.connection.encoding, with_context=False)
            self.notices.append(f"{severity}: {text}")

    # -- statements -------------------------------------------------------------------------------------------------

    def _execute(self, statement: Statement, verb: str, parameters: list[Row]) -> Result:
        if _may_configure(statement.sql, verb):
            self.history = History.CONFIGURED
        if verb in ("CREATE", "ALTER", "SET"):
            self._binder.without_json.clear()
        sql = statement.sql
        if any(parameters):
            # The server would refuse a row with too few values, but not one with too many.
            sql = with_numbered_parameters(sql, max(map(len, parameters)))
        self._has_begun |= not (statement.settings_apply_now and is_session_setting(sql))
        with self.connection.in_use():
            command = sql.encode(self.connection.encoding)
            if verb == "COPY":
                return self._copy(command, statement)
            result = self._run(
                command, verb, self._binder.bind(command, parameters), statement.as_text
            )
            if verb in _QUERY_VERBS and statement.as_text:  # only the shell needs to know
                result.may_have_written = self._has_written()
        if verb in _SETTING_VERBS:
            result.may_have_written = False
        return result

    def _has_written(self) -> bool:
        """Ask the server, because a query may call a function that writes. Only a write needs a transaction ID."""
        return bool(self.connection.query("SELECT WHERE txid_current_if_assigned() IS NOT NULL"))

    def _run(self, command: bytes, verb: str, runs: list[Bound], as_text: bool) -> Result:
        """Run the command once for each row of parameters, in a single round trip."""
        pq = self._pq
        needs_begin = self._has_begun and verb != "BEGIN" and not self.in_transaction
        pq.enter_pipeline_mode()
        if needs_begin:
            pq.send_query_params(b"BEGIN", None)
        for number, run in enumerate(runs):
            if number and run.types == runs[number - 1].types:
                pq.send_query_prepared(b"", run.values, run.formats)
            else:
                pq.send_query_params(command, *run)
        pq.pipeline_sync()
        result = Result()
        if needs_begin:
            list(self.connection.results())
        result.rows = pack(limited(row for _ in runs for row in self._rows(result, as_text)))
        self.connection.next_result()
        pq.exit_pipeline_mode()
        return result

    def _rows(self, summary: Result, as_text: bool) -> Iterator[Row]:
        """Yield the rows of the next command, and add the rest of its result to ``summary``."""
        self._pq.set_single_row_mode()
        readers: list[Callable[[bytes], Any]] = []
        for result in self.connection.results():
            columns = range(result.nfields)
            if result.status == ExecStatus.SINGLE_TUPLE:
                if not readers:
                    readers = [
                        reader_for(result.ftype(n), self.connection, as_text) for n in columns
                    ]
                values = (result.get_value(0, n) for n in columns)
                yield tuple(None if v is None else readers[n](v) for n, v in enumerate(values))
                continue
            names = (result.fname(n) or b"" for n in columns)
            summary.columns = [name.decode(self.connection.encoding) for name in names]
            if result.command_tuples is not None:
                summary.count = max(0, summary.count) + result.command_tuples

    # -- COPY -------------------------------------------------------------------------------------------------------

    def _copy(self, command: bytes, statement: Statement) -> Result:
        self.connection.open_transaction()
        self._pq.send_query_params(command, None)
        summary = Result()
        data, has_read = statement.copy_data, False
        for result in self.connection.results():
            if result.status == ExecStatus.COMMAND_OK:
                summary.count = result.command_tuples or 0
            elif data is None:
                raise Aborted("this COPY needs a script, or Python's cursor.copy")
            elif result.status == ExecStatus.COPY_OUT:
                summary.copy_data = self._copy_out()
                has_read = True
            elif statement.is_copy_text:
                self._copy_in(data.decode().encode(self.connection.encoding))
            else:
                self._copy_in(data)
        summary.may_have_written = not has_read or self._has_written()
        return summary

    def _copy_in(self, data: bytes) -> None:
        for start in range(0, len(data), _COPY_CHUNK):
            while not self._pq.put_copy_data(data[start : start + _COPY_CHUNK]):
                self.connection.wait()
        while not self._pq.put_copy_end():
            self.connection.wait()

    def _copy_out(self) -> bytes:
        data = bytearray()
        for row in self.connection.copied_rows():
            data += row
            if len(data) > MAX_COPY_BYTES:
                raise Aborted("COPY may transfer 64 MiB: divide the data")
        return bytes(data)

    # -- the end of a transaction -----------------------------------------------------------------------------------

    def prepare(self, name: str) -> None:
        self.start_prepare(name)
        self.finish_prepare()

    def start_prepare(self, name: str) -> None:
        """Send the request without waiting, so that a client can prepare in several databases concurrently."""
        self._require_success()  # PREPARE would silently roll back
        with self.connection.in_use():
            if not self._has_begun:
                self.connection.open_transaction()
            # Only its owner may end a prepared transaction. Deferred triggers must still see the user's role.
            sql = "SET CONSTRAINTS ALL IMMEDIATE; "
            if self._pq.parameter_status(b"session_authorization") != self._user:
                sql += "SET LOCAL SESSION AUTHORIZATION DEFAULT; "
            sql += f"SET LOCAL role TO DEFAULT; PREPARE TRANSACTION '{name}'"
            self._pq.send_query(sql.encode())

    def finish_prepare(self) -> None:
        with self.connection.in_use():
            *_, result = self.connection.results()
        if result.command_status != b"PREPARE TRANSACTION":
            raise Aborted("the transaction had already been rolled back")

    def roll_back(self) -> None:
        self.connection.check = lambda: None
        if self._failure:  # another session may have changed a column's type
            self._binder.without_json.clear()
        if self._pq.transaction_status == TransactionStatus.ACTIVE:
            self.connection.abandon()
        if self.in_transaction:
            with contextlib.suppress(Aborted):
                self.connection.query("ROLLBACK")
        if self.in_transaction:
            self.close()


def _may_configure(sql: str, verb: str) -> bool:
    if verb == "SET":
        return is_session_setting(sql)
    pattern = _CODE_WITH_STATE if verb == "DO" else _FUNCTIONS_WITH_STATE
    return verb in ("PREPARE", "LOAD") or bool(re.search(pattern, sql.lower()))
