"""Event times, which a runtime holds as microseconds since 1970."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
MICROSECOND = timedelta(microseconds=1)
EARLIEST, LATEST = -30 * 10**15, 220 * 10**15
"""About the years 1000 and 9000. Every record's time is between them, so the bounds of its windows are valid dates."""
NO_TIME = -(2**61)
"""The time of a value that has none. Inputs without times are therefore read before the others."""
NO_TIME_ADVICE = (
    "this value has no event time: its source has no time=, or it was emitted at the input's end"
)
BEGINNING, END = -(2**62), 2**62
"""The watermarks before the first record, and after the last."""


def as_datetime(time: int) -> datetime:
    return EPOCH + time * MICROSECOND
