"""Results that remember their text, because their Python value alone would be written back differently.

For example, a list may have been an array or JSON, and the ``real`` 0.1 does not equal the ``double`` 0.1. Such a
result is an instance of a subclass of its usual type, so programs need not know about it.
"""

from __future__ import annotations

import json
from datetime import timedelta
from decimal import Decimal
from typing import Any, Final, NamedTuple

SQLITE_NUMBER: Final = 0
JSON: Final = 114
JSONB: Final = 3802


class Source(NamedTuple):
    type: int
    """A PostgreSQL type's OID, or ``SQLITE_NUMBER``. Both kinds of JSON have ``JSON``."""
    text: str


class Sourced:
    source: Source
    first_repr = ""
    """This reveals that a program has changed a list or a dict."""


class _Int(int, Sourced): ...


class _Float(float, Sourced): ...


class _Str(str, Sourced): ...


class _Decimal(Decimal, Sourced): ...


class _List(list[Any], Sourced): ...


class _Dict(dict[str, Any], Sourced): ...


class _Interval(timedelta, Sourced):
    def __repr__(self) -> str:
        return repr(+self)


_SUBCLASSES: Final[dict[type, type]] = {
    int: _Int,
    float: _Float,
    str: _Str,
    Decimal: _Decimal,
    list: _List,
    dict: _Dict,
    timedelta: _Interval,
}
_USUAL_TYPES: Final = dict(zip(_SUBCLASSES.values(), _SUBCLASSES, strict=True))


def with_source(value: Any, source: Source) -> Any:
    marked = _copy_as(_SUBCLASSES[type(value)], value)
    marked.source = source
    marked.first_repr = repr(marked)
    return marked


def source_of(value: Any) -> Source | None:
    """Return how the value should be written to a column of its original type."""
    if not isinstance(value, Sourced) or not value.first_repr:
        return None
    if repr(value) == value.first_repr:
        return value.source
    return Source(JSON, json.dumps(value)) if value.source.type == JSON else None


def without_source(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(without_source, value))
    return _copy_as(_USUAL_TYPES[type(value)], value) if isinstance(value, Sourced) else value


def from_json(text: str) -> Any:
    value = json.loads(text)
    if value is None:
        return text  # None is SQL's NULL
    if isinstance(value, bool) or (isinstance(value, dict) and json.dumps(value) == text):
        return value
    return with_source(value, Source(JSON, text))


def to_json(value: Any) -> str:
    source = source_of(value)
    return source.text if source and source.type == JSON else json.dumps(value)


def _copy_as(kind: type, value: Any) -> Any:
    if isinstance(value, timedelta):
        return kind(value.days, value.seconds, value.microseconds)
    return kind(value)
