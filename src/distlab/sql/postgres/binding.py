"""Converts parameters for PostgreSQL. A value that was read gets its original text, if it returns to its own type."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Final, NamedTuple

from psycopg import abc
from psycopg.adapt import PyFormat, Transformer

from distlab.sql.packing import SIMPLE_TYPES, Row, types_in
from distlab.sql.postgres.connection import PostgresConnection, ServerError
from distlab.sql.sourced import JSON, JSONB, Source, source_of, to_json, without_source

FIRST_USER_OID: Final = 16384
_UNAMBIGUOUS: Final = SIMPLE_TYPES - {bool}
_REMEMBERED: Final = 1000


class Bound(NamedTuple):
    values: Sequence[Any]
    types: Sequence[int] | None
    formats: Sequence[int] | None


class Binder:
    def __init__(self, connection: PostgresConnection) -> None:
        self.connection = connection
        self._adapters: dict[str, abc.Transformer] = {}
        """One for each encoding that the session has had."""
        self.without_json: set[tuple[int, tuple[int, ...]]] = set()
        """The hashes of commands, with places that expect no JSON. Booleans are too common to ask each time."""

    def bind(self, command: bytes, rows: list[Row]) -> list[Bound]:
        if not types_in(rows) <= _UNAMBIGUOUS:
            rows = list(self._adapted(command, rows))
        return self._dumped(rows)

    def _dumped(self, rows: list[Row]) -> list[Bound]:
        encoding = self.connection.encoding
        if encoding not in self._adapters:
            self._adapters[encoding] = Transformer(self.connection.driver)
        adapter = self._adapters[encoding]
        runs = []
        for row in rows:
            values = adapter.dump_sequence(row, [PyFormat.AUTO] * len(row))
            runs.append(Bound(values, adapter.types, adapter.formats))
        return runs

    def _adapted(self, command: bytes, rows: list[Row]) -> Iterator[Row]:
        """Replace a value with its original text if the statement expects the value's original type."""
        expected: dict[tuple[int, ...], dict[int, int]] = {}
        for row in rows:
            values = [to_json(v) if isinstance(v, dict) else without_source(v) for v in row]
            sources = {n: source for n, value in enumerate(row) if (source := _source(value))}
            places = tuple(sources)
            if (hash(command), places) in self.without_json and all(
                type(row[n]) is bool for n in places
            ):
                sources = {}
            elif places and places not in expected:
                expected[places] = self._expected_types(command, values, places)
                if JSON not in expected[places].values() and len(self.without_json) < _REMEMBERED:
                    self.without_json.add((hash(command), places))
            for place, source in sources.items():
                if expected[places].get(place) == source.type:
                    values[place] = source.text
            yield tuple(values)

    def _expected_types(
        self, command: bytes, values: list[Any], places: tuple[int, ...]
    ) -> dict[int, int]:
        """Ask the server for the types of the parameters at these places. It cannot always infer them."""
        connection = self.connection
        (run,) = self._dumped([tuple(None if n in places else v for n, v in enumerate(values))])
        connection.open_transaction()
        connection.query("SAVEPOINT distlab")
        try:
            with connection.in_use():
                connection.pq.send_prepare(b"", command, run.types)
                list(connection.results())
                connection.pq.send_describe_prepared(b"")
                (description,) = connection.results()
        except ServerError as error:
            if not error.state.startswith("42"):  # it is no error in the statement's text
                raise
            connection.query("ROLLBACK TO distlab; RELEASE distlab")
            return {}
        connection.query("RELEASE distlab")
        return {place: self._base_type(description.param_type(place)) for place in places}

    def _base_type(self, oid: int) -> int:
        while oid >= FIRST_USER_OID:
            query = f"SELECT typbasetype FROM pg_catalog.pg_type WHERE oid = {oid}"
            oid = int(self.connection.query(query)[0][0])
        return JSON if oid == JSONB else oid


def _source(value: Any) -> Source | None:
    """Python allows no subclass of ``bool``, so any boolean may have been JSON."""
    return Source(JSON, to_json(value)) if isinstance(value, bool) else source_of(value)
