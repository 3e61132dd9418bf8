"""Decides when two keys of a user's job are the same."""

from __future__ import annotations

from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from math import inf
from typing import Any
from uuid import UUID


def key_text(key: Any) -> str:
    """Return a text that is equal for two keys exactly if they are equal, in every process."""
    if type(key) is str or type(key) is int:
        return repr(key)
    if isinstance(key, str):
        return str.__repr__(key)
    if isinstance(key, int | float | Decimal | Fraction):
        return str(float(key) if key in (inf, -inf) else Fraction(key))
    if isinstance(key, tuple):
        return f"({','.join(map(key_text, key))})"
    if isinstance(key, datetime) and key.tzinfo is not None:
        return repr(key.astimezone(UTC))
    if key is None or isinstance(key, bytes | date | time | timedelta | UUID | Enum):
        return repr(key)
    raise TypeError(
        f"a {type(key).__name__} cannot be a key: use text, numbers, dates or a tuple of them"
    )
