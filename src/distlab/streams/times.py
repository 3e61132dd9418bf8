"""Parses the event time of a record."""

from __future__ import annotations

import re
from collections.abc import Sequence
from datetime import date, datetime
from decimal import Decimal
from typing import Any

from distlab.jobs import shown
from distlab.streams.event_time import EARLIEST, EPOCH, LATEST, MICROSECOND
from distlab.streams.plan import UNITS, Source

_NUMBER = re.compile(r"[+-]?[0-9]{1,30}(\.[0-9]*)?([eE][+-]?[0-9]{1,2})?")
_ISO_ADVICE = (
    "use ISO 8601, such as 2030-01-31T12:00:00Z, or let time= be a function that parses it"
)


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
    if not EARLIEST < time < LATEST:
        raise ValueError(
            f"the time {shown(value)} is over a thousand years away: check it and unit="
        )
    return time


def parse_times(values: Sequence[Any], source: Source) -> list[int]:
    """Convert many values as :func:`parse_time` does, but faster if they are all text or all integers."""
    kinds = set(map(type, values))
    if kinds == {int}:
        # The unit depends only on the size, so the extremes decide for all values between them.
        low, high = min(values), max(values)
        parse_time(low, source)
        parse_time(high, source)
        if (unit := source.unit or _unit_of(low)) == (source.unit or _unit_of(high)):
            nanoseconds = UNITS[unit]
            return [value * nanoseconds // 1000 for value in values]
    elif kinds == {str}:
        # Neighboring records often have the same time.
        times = {text: parse_time(text, source) for text in set(values)}
        return list(map(times.__getitem__, values))
    return [parse_time(value, source) for value in values]


def _of_text(text: str, source: Source) -> int:
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        if text.endswith(("z", " UTC")):
            return _of_text(text.removesuffix("z").removesuffix(" UTC") + "Z", source)
        raise ValueError(f"{shown(text)} is not a time: {_ISO_ADVICE}") from None
    if moment.tzinfo is None:
        moment = moment.replace(tzinfo=source.zone)
    return (moment - EPOCH) // MICROSECOND


def _of_number(number: int | Decimal, unit: str | None) -> int:
    return int(number * UNITS[unit or _unit_of(number)]) // 1000


def _unit_of(number: int | Decimal) -> str:
    for unit, nanoseconds in UNITS.items():
        # From 1980 to 2286. This excludes dates that are written as one number, such as 203001311200.
        if 315 * 10**15 <= number * nanoseconds < 10**19:
            return unit
    raise ValueError(
        f'the unit of the time {number} is unclear: add unit="s" or unit="ms", or let time= be a function'
    )
