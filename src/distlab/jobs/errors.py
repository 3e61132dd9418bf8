"""The errors that end a user's job. Their messages are complete, so the command prints no stack trace for them."""

from __future__ import annotations

import errno
import linecache
import os
import reprlib
import sysconfig
import traceback
from collections.abc import Sequence

from distlab.core.errors import StudentError
from distlab.core.source import STANDARD_LIBRARY

FULL_DISK = (errno.ENOSPC, errno.EDQUOT)
_NOT_THE_USERS = ("distlab", "grading")
LIBRARIES = (STANDARD_LIBRARY, sysconfig.get_path("purelib"), "<")
_MAX_FRAMES = 8
_short = reprlib.Repr()
_short.maxstring = _short.maxother = 200
_short.maxdict = 30


class JobFailed(StudentError):
    """The job's own code has raised an exception, or its output is wrong."""


class UnusableJob(StudentError):
    """The job's file, input or output directory cannot be used."""


def shown(value: object) -> str:
    """Return the start of a value's ``repr``, which has no control characters."""
    return _short.repr(value)[:600]


def described(place: tuple[str, int]) -> list[str]:
    file, line = place
    return [
        f"  {os.path.relpath(file)}, line {line}",
        f"      {linecache.getline(file, line).strip()}",
    ]


def failure_in_job(
    error: BaseException, place: tuple[str, int] | None, facts: Sequence[str]
) -> JobFailed:
    """Describe an exception with the user's own lines, or else with ``place``, followed by ``facts``."""
    places = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        package = frame.f_globals.get("__name__", "").partition(".")[0]
        file = frame.f_code.co_filename
        if package not in _NOT_THE_USERS and not file.startswith(LIBRARIES):
            places.append((file, line))
    if place and not places:
        places.append(place)
    lines = [f"{type(error).__name__}: {str(error)[:600]}"]
    for each in places[-_MAX_FRAMES:]:
        lines += described(each)
    return JobFailed("\n".join([*lines, *(f"  {fact}" for fact in facts)]))
