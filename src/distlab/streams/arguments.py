"""Checks the arguments of a job's steps, so that an error shows the line that added the step."""

from __future__ import annotations

import inspect
from datetime import timedelta

Duration = float | timedelta
"""A number is in seconds."""
_MAX_DURATION = timedelta(days=36_525)


def require_function(step: str, function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError(f'{step} takes a plain function, such as lambda record: record["user"]')


def microseconds(name: str, duration: Duration) -> int:
    if isinstance(duration, int | float) and abs(duration) <= _MAX_DURATION.total_seconds():
        duration = timedelta(seconds=duration)
    if not isinstance(duration, timedelta) or abs(duration) > _MAX_DURATION:
        raise ValueError(f"{name} must be a number of seconds or a timedelta, of at most 100 years")
    return duration // timedelta(microseconds=1)
