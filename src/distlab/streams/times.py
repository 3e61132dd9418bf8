"""Event times, which the runtime holds as microseconds since 1970."""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Any

from distlab.jobs import shown
from distlab.streams.plan import UNITS, Source

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MICROSECOND = timedelta(microseconds=1)
_EARLIEST, _LATEST = -30 * 10**15, 220 * 10**15
"""About the years 1000 and 9000, so that the bounds of every window are valid dates."""
_NUMBER = re.compile(r"[+-]?[0-9]{1,30}(\.[0-9]*)?([eE][+-]?[0-9]{1,2})?")
_ISO_ADVICE = (
    "use ISO 8601, such as 2030-01-31T12:00:00Z, or let time= be a function that parses it"
)


def as_datetime(time: int) -> datetime:
    return _EPOCH + time * _MICROSECOND


def parse_time(value: Any, source: Source) -> int:
    """Convert an ISO 8601 text, a number or a date. Raises ``ValueError``, whose message says what to do."""
    if isinstance(value, str):
        text = value.strip()
        if ":" not in text and _NUMBER.fullmatch(text):
            time = _of_number(int(text) if text.isdigit() else Decimal(text), source.unit)
        else:
            time = _of_text(text, source)
    elif type(value) is int or (isinstance(value, Decimal) and abs(float(value)) < 1e30):
        time = _of_number(value, source.unit)
    elif isinstance(value, float) and abs(value) < 1e30:
        # The shortest decimal form, because the float 0.3 is just below three tenths.
        time = _of_number(Decimal(str(value)), source.unit)
    elif isinstance(value, date):
        time = _of_text(value.isoformat(), source)
    else:
        raise ValueError(f"{shown(value)} is not a time: {_ISO_ADVICE}")
    if not _EARLIEST < time < _LATEST:
        raise ValueError(
            f"the time {shown(value)} is over a thousand years away: check it and unit="
        )
    return time


def _of_text(text: str, source: Source) -> int:
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        if text.endswith(("z", " UTC")):
            return _of_text(text.removesuffix("z").removesuffix(" UTC") + "Z", source)
        raise ValueError(f"{shown(text)} is not a time: {_ISO_ADVICE}") from None
    if moment.tzinfo is None:
        moment = moment.replace(tzinfo=source.zone)
    return (moment - _EPOCH) // _MICROSECOND


def _of_number(number: int | Decimal, unit: str | None) -> int:
    if unit is not None:
        return int(number * UNITS[unit]) // 1000
    for nanoseconds in UNITS.values():
        # From 1980 to 2286. This excludes dates that are written as one number, such as 203001311200.
        if 315 * 10**15 <= number * nanoseconds < 10**19:
            return int(number * nanoseconds) // 1000
    raise ValueError(
        f'the unit of the time {number} is unclear: add unit="s" or unit="ms", or let time= be a function'
    )
