"""A user's PostgreSQL database. It gets no table of ours, because a prepared transaction's name says enough."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator
from typing import Any, Final

import psycopg
from psycopg.conninfo import conninfo_to_dict

from distlab.sql import Aborted
from distlab.sql.postgres import BACKEND_COLUMNS, PostgresConnection, PostgresSession, ServerError
from distlab.sql.session import Backend
from grading.lab4_transactions.playground.database import Activity, Doing, PreparedName

_DEFAULTS: Final = {"connect_timeout": 5, "application_name": "distlab"}
_UNDEFINED_OBJECT: Final = "42704"
_OUR_BACKENDS: Final = (
    "FROM pg_catalog.pg_stat_activity WHERE datname = current_database() AND usename = session_user"
)
_WAITS: Final = {"Lock": Doing.WAITING, "Client": Doing.IDLE}
_MAX_CONNECTIONS: Final = 4
"""Commits on several connections can share one sync."""
_SPARE_SECONDS: Final = 2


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
        self.client_options: dict[str, str] | None = {}
        self._idle: list[PostgresConnection] = []
        """The participant's own connections. One stays open, because clients may take all others of the server."""
        self._busy = 0
        self._contended_at = 0.0
        self._changed = threading.Condition()

    def open_session(self) -> PostgresSession:
        return PostgresSession(self._options)

    def close(self) -> None:
        while self._idle:
            self._idle.pop().close()

    def check(self) -> str:
        with self._connection() as connection:
            if connection.query("SHOW max_prepared_transactions") == [["0"]]:
                raise Aborted(
                    "its server cannot prepare transactions. "
                    "Run ALTER SYSTEM SET max_prepared_transactions = 100, and restart the server"
                )
            info = connection.driver.info
            return f"PostgreSQL, database {info.dbname} at {info.host}"

    def activities(self) -> dict[Backend, Activity]:
        rows = self._query(
            f"SELECT {BACKEND_COLUMNS}, wait_event_type, state_change {_OUR_BACKENDS}"
        )
        return {
            Backend(int(pid), int(started or 0)): Activity(_WAITS.get(wait, Doing.BUSY), changed)
            for pid, started, wait, changed in rows
        }

    def terminate(self, backend: Backend) -> None:
        self._query(
            f"SELECT pg_catalog.pg_terminate_backend(pid) {_OUR_BACKENDS} "
            f"AND ({BACKEND_COLUMNS}) = ({backend.pid}, {backend.started})"
        )

    def prepared(self) -> list[PreparedName]:
        rows = self._query(
            "SELECT gid FROM pg_catalog.pg_prepared_xacts WHERE database = current_database()"
        )
        return list(filter(None, (PreparedName.parse(gid) for (gid,) in rows)))

    def resolve(self, name: PreparedName, commit: bool) -> bool:
        try:
            self._query(f"{'COMMIT' if commit else 'ROLLBACK'} PREPARED '{name}'")
        except ServerError as error:
            if error.state != _UNDEFINED_OBJECT:
                raise
            return False
        return True

    def manual_steps(self, name: PreparedName) -> str:
        return f"By hand, run COMMIT PREPARED or ROLLBACK PREPARED with '{name}'"

    def _query(self, sql: str) -> list[list[str]]:
        with self._connection() as connection:
            return connection.query(sql)

    @contextlib.contextmanager
    def _connection(self) -> Iterator[PostgresConnection]:
        with self._changed:
            connection = self._take()
            self._busy += 1
        try:
            yield connection
        finally:
            with self._changed:
                self._busy -= 1
                if self._busy:
                    self._contended_at = time.monotonic()
                elif time.monotonic() - self._contended_at > _SPARE_SECONDS:
                    self.close()
                self._idle.append(connection)
                self._changed.notify_all()

    def _take(self) -> PostgresConnection:
        while True:
            while self._idle:
                if not (connection := self._idle.pop()).is_lost():
                    return connection
                connection.close()
            if not self._busy:
                return self._connect()
            if self._busy < _MAX_CONNECTIONS:
                with contextlib.suppress(Aborted):  # the server is full
                    return self._connect()
            self._changed.wait()

    def _connect(self) -> PostgresConnection:
        connection = PostgresConnection(self._options)
        info = connection.driver.info
        secrets = {option.keyword.decode() for option in connection.pq.info if option.dispchar}
        options = {key: value for key, value in info.get_parameters().items() if key not in secrets}
        # Without these, the client's environment would choose them.
        place = {
            "host": info.host,
            "port": str(info.port),
            "dbname": info.dbname,
            "user": info.user,
        }
        self.client_options = options | place
        return connection
