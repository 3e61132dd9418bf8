"""Carries SQL values in JSON or MessagePack. A value that JSON lacks is tagged, as in ``{"decimal": "9.50"}``."""

from __future__ import annotations

import base64
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Any, Final, NamedTuple
from uuid import UUID

from distlab.sql import sourced

_MICROSECOND: Final = timedelta(microseconds=1)
_MAX_DIMENSIONS: Final = 16


class _Tag(NamedTuple):
    kind: type | tuple[type, ...]
    to_text: Callable[[Any], str]
    from_text: Callable[[str], Any]


_TAGS: Final = {
    "integer": _Tag(int, int.__repr__, int),
    "decimal": _Tag(Decimal, str, Decimal),
    "bytes": _Tag(
        (bytes, bytearray, memoryview),
        lambda data: base64.b64encode(data).decode(),
        base64.b64decode,
    ),
    # A datetime is also a date.
    "datetime": _Tag(datetime, datetime.isoformat, datetime.fromisoformat),
    "date": _Tag(date, date.isoformat, date.fromisoformat),
    "time": _Tag(time, time.isoformat, time.fromisoformat),
    "microseconds": _Tag(
        timedelta, lambda span: str(span // _MICROSECOND), lambda text: int(text) * _MICROSECOND
    ),
    "uuid": _Tag(UUID, str, UUID),
    "json": _Tag(dict, sourced.to_json, sourced.from_json),
}


def to_wire(value: Any, *, others_as_text: bool = False, depth: int = 0) -> Any:
    """Raises ``TypeError`` for a value that has no SQL type."""
    if isinstance(value, sourced.Sourced):
        source = sourced.source_of(value)
        if source and source.type == sourced.JSON:
            return {"json": source.text}
        if source and source.type == sourced.SQLITE_NUMBER:
            return float(source.text)
        value = sourced.without_source(value)
    if value is None or isinstance(value, str) or (isinstance(value, int) and abs(value) < 1 << 63):
        return value
    if isinstance(value, float):
        return float(value)
    if isinstance(value, list | tuple):
        if depth == _MAX_DIMENSIONS:
            raise TypeError(f"a list may be nested at most {_MAX_DIMENSIONS} levels deep")
        return [to_wire(item, others_as_text=others_as_text, depth=depth + 1) for item in value]
    for name, tag in _TAGS.items():
        if isinstance(value, tag.kind):
            return {name: tag.to_text(value)}
    if others_as_text:
        return str(value)
    raise TypeError(
        f"a {type(value).__name__} cannot be a parameter: convert it to text or a number"
    )


def from_wire(value: Any) -> Any:
    if isinstance(value, list | tuple):
        return list(map(from_wire, value))
    if not isinstance(value, dict):
        return value
    if len(value) != 1 or not value.keys() <= _TAGS.keys():
        raise TypeError(f"an object needs exactly one of the keys {', '.join(_TAGS)}")
    ((name, text),) = value.items()
    return _TAGS[name].from_text(text)
