"""A cursor in the style of Python's DB-API. It checks statements and their parameters, and sends them in batches."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any, Final

from distlab.sql.errors import Aborted
from distlab.sql.packing import Row, pack, unpack
from distlab.sql.session import MAX_COPY_BYTES, Result, Statement

if TYPE_CHECKING:
    from distlab.sql.client import Connection

MAX_STATEMENT_BYTES: Final = 4 << 20
_MAX_BATCH_ROWS: Final = 4096
_MUTABLE: Final = (list, dict, bytearray, memoryview)


class Cursor:
    """Runs statements in one database, as part of its connection's transaction."""

    def __init__(self, connection: Connection, database: str) -> None:
        self.connection = connection
        self.database = database
        self.description: list[Row] | None = None
        self.rowcount = -1
        self._rows: Iterator[Row] = iter(())
        self._batch_bytes = 0

    def execute(self, sql: str, parameters: Sequence[Any] = ()) -> Cursor:
        """Run one statement. Any error raises ``Aborted``, and so does every further call until a rollback."""
        self._run(sql, [parameters])
        return self

    def executemany(self, sql: str, rows: Iterable[Sequence[Any]]) -> Cursor:
        count = 0
        for batch in self._batches(rows):
            count += self._run(sql, batch).count
        self.rowcount = max(-1, count)
        return self

    def copy(self, sql: str, data: str | bytes = b"") -> bytes:
        """Run PostgreSQL's ``COPY``. ``FROM STDIN`` reads ``data``, and the output of ``TO STDOUT`` is returned."""
        return self._run(sql, [()], data).copy_data

    def _batches(self, rows: Iterable[Sequence[Any]]) -> Iterator[Sequence[Any]]:
        if isinstance(rows, list | tuple):
            remaining: Iterator[Any] = iter(rows)
        else:
            remaining = map(_snapshot, rows)
        length = 1
        while True:
            batch: list[Any] = []
            try:
                batch.extend(islice(remaining, length))
            finally:
                # As in other drivers, the rows before a generator's exception take effect.
                if batch:
                    yield batch
            if len(batch) < length:
                return
            # Large rows must not pile up in memory.
            if self._batch_bytes < MAX_STATEMENT_BYTES // 8:
                length = min(4 * length, _MAX_BATCH_ROWS)

    def _run(
        self, sql: str, rows: Sequence[Any], copy_data: str | bytes | None = None, **options: bool
    ) -> Result:
        """``options`` are further fields of ``Statement``."""
        self.close()
        statements = self._statements(sql, rows, copy_data, options)
        result = self.connection._execute(self.database, sql, statements)
        self.description = [(name, *[None] * 6) for name in result.columns] or None
        self.rowcount = result.count
        self._rows = iter(unpack(result.rows))
        return result

    def _statements(
        self, sql: str, rows: Sequence[Any], copy_data: str | bytes | None, options: dict[str, bool]
    ) -> Iterator[Statement]:
        if not isinstance(sql, str) or not isinstance(copy_data, str | bytes | None):
            raise Aborted("a statement must be text, and the data for COPY text or bytes")
        try:
            data = copy_data.encode() if isinstance(copy_data, str) else copy_data
            if data and len(data) > MAX_COPY_BYTES:
                raise Aborted("COPY may transfer 64 MiB: divide the data")
            if not {tuple, list}.issuperset(map(type, rows)):
                rows = list(map(_row, rows))
            for packed in _packed(rows, MAX_STATEMENT_BYTES - len(sql.encode())):
                self._batch_bytes = len(packed)
                yield Statement(sql, packed, data, isinstance(copy_data, str), **options)
        except (TypeError, ValueError, RecursionError) as error:
            raise Aborted(str(error)) from None

    def fetchone(self) -> Row | None:
        return next(self._rows, None)

    def fetchmany(self, size: int = 1) -> list[Row]:
        return list(islice(self._rows, size))

    def fetchall(self) -> list[Row]:
        return list(self._rows)

    def __iter__(self) -> Iterator[Row]:
        return self._rows

    def close(self) -> None:
        """Discard the unread rows."""
        self._rows = iter(())

    def __enter__(self) -> Cursor:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _is_row(parameters: Any) -> bool:
    is_other_collection = isinstance(parameters, str | bytes | Mapping | set)
    return isinstance(parameters, Iterable) and not is_other_collection


def _row(parameters: Any) -> Row:
    if not _is_row(parameters):
        raise Aborted("the parameters must be a list or a tuple, with one value for each ?")
    return tuple(parameters)


def _snapshot(parameters: Any) -> Any:
    """Copy a generator's row, because it may reuse its lists and dicts. An invalid row is refused later."""
    if type(parameters) not in (tuple, list) and not _is_row(parameters):
        return parameters
    row = tuple(parameters)
    for value in row:
        if isinstance(value, _MUTABLE):
            with contextlib.suppress(TypeError, ValueError, RecursionError):
                return unpack(pack([row]))[0]
    return row


def _packed(rows: Sequence[Row], limit: int) -> Iterator[bytes]:
    packed = pack(rows)
    if len(packed) <= limit:
        yield packed
    elif len(rows) > 1:
        yield from _packed(rows[: len(rows) // 2], limit)
        yield from _packed(rows[len(rows) // 2 :], limit)
    else:
        raise Aborted("a statement and its parameters may have 4 MiB: divide the data")
