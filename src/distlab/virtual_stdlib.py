"""Replacements for the standard library's clocks and sources of randomness.

Maelstrom nodes install them for a whole process, and simulated programs while they run. The former may use another
Python, so this module imports nothing else from distlab.
"""

from __future__ import annotations

import datetime
import os
import random
import sys
import time
from collections.abc import Callable
from functools import partial
from typing import Any

EPOCH = 1_735_689_600 * 10**9
ORIGINS = {
    "time": EPOCH,
    "monotonic": 10**12,
    "perf_counter": 10**12,
    "process_time": 0,
    "thread_time": 0,
}
"""The first reading of each clock, in nanoseconds."""
FIRST_PROCESS_ID = 2**22 + 1
"""No real process has such an ID."""
PROCESSES = {"subprocess.Popen", "os.fork", "os.exec", "os.system", "os.posix_spawn"}
"""The audit events that start a process."""
RUNTIMES = {"uvloop", "gevent", "eventlet", "trio"}

Replacements = dict[Any, dict[str, Any]]
"""New attributes for each module or class. Some do not exist in every version of Python."""


def clocks(elapsed: Callable[[str], int]) -> Replacements:
    """``elapsed`` gets a key of :data:`ORIGINS`, and returns the nanoseconds by which that clock has advanced."""

    def nanoseconds(name: str) -> int:
        return ORIGINS[name] + elapsed(name)

    def seconds(name: str) -> float:
        return nanoseconds(name) / 1e9

    def read_clock(clock: int) -> int:
        is_wall_clock = clock in (time.CLOCK_REALTIME, getattr(time, "CLOCK_TAI", None))
        return nanoseconds("time" if is_wall_clock else "monotonic")

    functions = _calendar()
    functions["clock_gettime"] = lambda clock: read_clock(clock) / 1e9
    functions["clock_gettime_ns"] = read_clock
    for name in ORIGINS:
        functions[name] = partial(seconds, name)
        functions[f"{name}_ns"] = partial(nanoseconds, name)
    # Like a built-in function, a static method does not bind when a class stores it.
    unbound = {name: staticmethod(function) for name, function in functions.items()}
    classes: dict[str, type] = {"datetime": _Datetime}
    if sys.version_info >= (3, 14):
        classes["date"] = _Date
    return {time: unbound, datetime: classes}


def _calendar() -> dict[str, Any]:
    """Give the virtual time to the functions that read the clock if they get no time."""

    def of_seconds(real: Any, seconds: float | None = None) -> Any:
        return real(time.time() if seconds is None else seconds)

    asctime = time.asctime
    strftime = time.strftime
    return {
        **{n: partial(of_seconds, getattr(time, n)) for n in ("gmtime", "localtime", "ctime")},
        "asctime": lambda when=None: asctime(when or time.localtime()),
        "strftime": lambda form, when=None: strftime(form, when or time.localtime()),
    }


class StandsForBase(type):
    """The metaclass of a subclass that replaces its base. The base's instances count as its own."""

    def __instancecheck__(cls, value: object) -> bool:
        base = cls.__bases__[-1]
        is_replacement = not any(isinstance(each, StandsForBase) for each in cls.__bases__)
        return type.__instancecheck__(base if is_replacement else cls, value)


class _Date(datetime.date, metaclass=StandsForBase):
    """In new versions of Python, ``today`` calls ``time.time`` only for a subclass."""

    __module__ = "datetime"
    __qualname__ = "date"  # for pickle


class _Datetime(datetime.datetime, metaclass=StandsForBase):
    __module__ = __qualname__ = "datetime"  # for pickle

    @classmethod
    def now(cls, tz: datetime.tzinfo | None = None) -> Any:
        return cls.fromtimestamp(time.time(), tz)

    @classmethod
    def utcnow(cls) -> Any:
        return cls.now(datetime.UTC).replace(tzinfo=None)


def entropy(draw: Callable[[int], bytes]) -> Replacements:
    """``draw`` replaces the operating system's random bytes, with which an unseeded ``Random`` starts."""
    real = random.Random.seed

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        real(self, draw(16) if a is None else a, version)

    return {
        os: {"urandom": draw, "getrandom": lambda size, flags=0: draw(size)},
        random.Random: {"seed": seed},
        random: {"_urandom": draw},
    }
