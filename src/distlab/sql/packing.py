"""Packs many rows for a Python client. Unlike JSON's form (``values.py``), this one keeps every value's source."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from itertools import chain
from typing import Any, Final

import msgspec

from distlab.sql.sourced import JSON, Source, source_of, with_source, without_source
from distlab.sql.values import from_wire, to_wire

Row = tuple[Any, ...]
SIMPLE_TYPES: Final = frozenset((type(None), bool, int, float, str, bytes))


def types_in(rows: Sequence[Row]) -> set[type]:
    return set(map(type, chain.from_iterable(rows)))


def pack(rows: Sequence[Row]) -> bytes:
    """Raises ``TypeError`` or ``ValueError`` for a value that has no SQL type."""
    if types_in(rows) <= SIMPLE_TYPES:
        with contextlib.suppress(OverflowError):  # an integer has more than 64 bits
            return msgspec.msgpack.encode(rows)
    return msgspec.msgpack.encode([list(map(_packable, row)) for row in rows])


def unpack(data: bytes) -> list[Row]:
    return _DECODER.decode(data)


def _packable(value: Any) -> Any:
    if type(value) in SIMPLE_TYPES and (type(value) is not int or abs(value) < 1 << 63):
        return value
    source = source_of(value)
    if source and source.type != JSON:
        content = [to_wire(without_source(value)), *source]
    else:
        content = [to_wire(value)]
    return msgspec.msgpack.Ext(0, msgspec.msgpack.encode(content))


def _extension(code: int, data: memoryview) -> Any:
    wire, *source = msgspec.msgpack.decode(data)
    return with_source(from_wire(wire), Source(*source)) if source else from_wire(wire)


_DECODER: Final = msgspec.msgpack.Decoder(list[Row], ext_hook=_extension)
