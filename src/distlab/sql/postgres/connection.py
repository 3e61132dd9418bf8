"""A connection through psycopg's low-level interface, which we use for three reasons.

It can always use the extended protocol, in which the server refuses a second statement such as ``COMMIT``. It reads
rows one at a time, so a huge result is refused early. And it lets us wait with a timeout, to notice an abort.
"""

from __future__ import annotations

import contextlib
import select
import time
from collections.abc import Iterator, Mapping
from typing import Any, Final

import psycopg
from psycopg.pq import DiagnosticField, ExecStatus, TransactionStatus
from psycopg.pq.abc import PGresult

from distlab.sql.errors import Aborted, transient
from distlab.sql.session import CHECK_SECONDS, Check

_CANCEL_SECONDS: Final = 10
_TRANSIENT_STATES: Final = ("08006", "25P03", "40", "55P03", "57P")
_MESSAGE_FIELDS: Final = (
    DiagnosticField.MESSAGE_PRIMARY,
    DiagnosticField.MESSAGE_DETAIL,
    DiagnosticField.MESSAGE_HINT,
    DiagnosticField.CONTEXT,
)


class ServerError(Aborted):
    state = ""
    """The SQLSTATE."""


class PostgresConnection:
    def __init__(self, options: Mapping[str, Any]) -> None:
        try:
            self.driver = psycopg.connect(autocommit=True, prepare_threshold=None, **options)
        except psycopg.Error as error:
            raise _translated(error) from None
        self.pq = self.driver.pgconn
        self.check: Check = lambda: None
        self._socket = self.pq.socket
        self._poller = select.poll()
        self._next_check = 0.0

    def fileno(self) -> int:
        return self._socket

    @property
    def encoding(self) -> str:
        name = self.driver.info.encoding
        return "utf-8" if name == "ascii" else name  # SQL_ASCII means that nothing is converted

    def is_lost(self) -> bool:
        """Return whether the server has closed this idle connection."""
        with contextlib.suppress(psycopg.Error):
            while not self.driver.closed and self._poll(select.POLLIN, 0):
                self.pq.consume_input()
        return self.driver.closed

    def close(self) -> None:
        self.driver.close()

    @contextlib.contextmanager
    def in_use(self) -> Iterator[None]:
        """Turn the driver's errors into ``Aborted``. After any exception, the connection is idle or closed."""
        self._next_check = time.monotonic() + CHECK_SECONDS
        try:
            yield
        except BaseException as error:
            self.abandon()
            if isinstance(error, psycopg.Error | TypeError | ValueError):
                raise _translated(error) from None
            raise

    def query(self, sql: str) -> list[list[str]]:
        """Run statements of our own, and return the last one's rows as text."""
        with self.in_use():
            self.pq.send_query(sql.encode())
            *_, result = self.results()
        rows = []
        for row in range(result.ntuples):
            values = (result.get_value(row, column) or b"" for column in range(result.nfields))
            rows.append([value.decode(errors="replace") for value in values])
        return rows

    def open_transaction(self) -> None:
        if self.pq.transaction_status == TransactionStatus.IDLE:
            self.query("BEGIN")

    def results(self) -> Iterator[PGresult]:
        """Yield the results of the next command."""
        while result := self.next_result():
            if result.status == ExecStatus.FATAL_ERROR:
                state = (result.error_field(DiagnosticField.SQLSTATE) or b"08006").decode()
                text = message_of(result, self.encoding) or "the connection was lost"
                error = ServerError(
                    transient(text) if state.startswith(_TRANSIENT_STATES) else text
                )
                error.state = state
                raise error
            yield result

    def next_result(self) -> PGresult | None:
        while self.pq.is_busy():
            self.wait()
        return self.pq.get_result()

    def copied_rows(self) -> Iterator[memoryview]:
        while (copied := self.pq.get_copy_data(1))[0] >= 0:
            if copied[0]:
                yield copied[1]
            else:
                self.wait()

    def wait(self) -> None:
        """Exchange some data with the server."""
        if self._poll(select.POLLIN | (select.POLLOUT if self.pq.flush() else 0), CHECK_SECONDS):
            self.pq.consume_input()
        if time.monotonic() >= self._next_check:
            self.check()
            self._next_check = time.monotonic() + CHECK_SECONDS

    def abandon(self) -> None:
        """Discard all pending results, and cancel their command if they take long."""
        deadline = time.monotonic() + _CANCEL_SECONDS

        def cancel() -> None:
            if time.monotonic() > deadline:
                raise psycopg.OperationalError
            self.driver.cancel_safe(timeout=_CANCEL_SECONDS)

        usual, self.check = self.check, cancel
        try:
            self._discard_results()
        except BaseException as error:
            self.close()
            if not isinstance(error, psycopg.Error):
                raise
        finally:
            self.check = usual

    def _discard_results(self) -> None:
        if self.pq.pipeline_status:
            self.pq.pipeline_sync()
        while self.pq.transaction_status == TransactionStatus.ACTIVE:
            result = self.next_result()
            if result and result.status == ExecStatus.COPY_IN:
                self.pq.put_copy_end(b"the client has canceled it")
            elif result and result.status == ExecStatus.COPY_OUT:
                for _ in self.copied_rows():
                    pass
        if self.pq.pipeline_status:
            self.pq.exit_pipeline_mode()

    def _poll(self, events: int, seconds: float) -> bool:
        self._poller.register(self._socket, events)
        return bool(self._poller.poll(seconds * 1000))


def message_of(result: PGresult, encoding: str, *, with_context: bool = True) -> str:
    fields = _MESSAGE_FIELDS if with_context else _MESSAGE_FIELDS[:-1]
    parts = [part.removesuffix(b".") for part in map(result.error_field, fields) if part]
    return b". ".join(parts).decode(encoding, "replace")[:1000]


def _translated(error: Exception) -> Aborted:
    text = str(error).partition("\n")[0]
    return Aborted(transient(text) if isinstance(error, psycopg.OperationalError) else text)
