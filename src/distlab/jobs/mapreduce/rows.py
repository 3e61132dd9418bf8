"""The sort order of a plain job's keys, and the format of its output."""

from __future__ import annotations

import json
import math
import struct
import sys
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from fractions import Fraction
from typing import Any

from distlab.jobs import key_text


def terminated(key: bytes) -> bytes:
    """Return a form of the key that keeps its sort order whatever is appended to it."""
    return key.replace(b"\0", b"\0\1") + b"\0\0"


def sort_key(key: Any) -> bytes:
    """Return bytes that are equal exactly if the keys are, and that put text and numbers in their usual order."""
    if isinstance(key, str):
        return b"s" + key.encode(errors="surrogatepass")
    if isinstance(key, tuple):
        return b"t" + b"".join(terminated(sort_key(each)) for each in key)
    if isinstance(key, bytes):
        return b"b" + key
    if isinstance(key, datetime) and key.tzinfo is not None:
        key = key.astimezone(UTC)
    if isinstance(key, date | time):
        return b"d" + key.isoformat().encode()
    if isinstance(key, timedelta):
        return b"e" + sort_key(key // timedelta.resolution)
    text = key_text(key).encode()
    if not isinstance(key, int | float | Decimal | Fraction):
        return b"o" + text
    return b"n" + _ordered_bits(key) + text


def _ordered_bits(number: float | Decimal | Fraction) -> bytes:
    if number in (math.inf, -math.inf):
        magnitude = math.inf
    else:
        magnitude = float(min(abs(Fraction(number)), Fraction(sys.float_info.max)))
    # The bits of a float sort like its magnitude, so those of a negative one are negated.
    bits = int.from_bytes(struct.pack(">d", magnitude))
    if number < 0:
        bits = -bits
    return ((1 << 63) + bits).to_bytes(8)


def line_of(row: Any) -> bytes:
    """Return the output line for a tuple of fields, or for a single field."""
    line = "\t".join(map(_field, row)) if isinstance(row, tuple) else _field(row)
    if "\n" in line or "\r" in line:
        raise ValueError("a result has a line break: remove it, or use json.dumps")
    return line.encode(errors="surrogateescape") + b"\n"


def _field(value: Any) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return value.decode(errors="surrogateescape")
    if isinstance(value, list | tuple | dict | set | frozenset):
        return json.dumps(value, ensure_ascii=False, default=_as_json)
    plain = _as_json(value)
    return _field(plain)


def _as_json(value: Any) -> Any:
    if isinstance(value, set | frozenset):
        return sorted(value, key=sort_key)
    if hasattr(value, "tolist"):  # NumPy abbreviates the text of a long array
        return value.tolist()
    if " at 0x" in str(value):
        raise TypeError(f"a {type(value).__name__} has no text: convert it to a list or a string")
    return str(value)
