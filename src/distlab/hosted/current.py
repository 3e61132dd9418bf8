"""Finds the process whose code is running. Other threads, and the simulator itself, belong to none."""

from __future__ import annotations

from typing import NoReturn

from greenlet import getcurrent  # type: ignore[import-untyped]

from distlab.core.errors import StudentError
from distlab.hosted.interfaces import RunningProcess


class NotSimulated(StudentError):
    """The program has left the subset that the simulator supports."""


class ModuleNotSimulated(ModuleNotFoundError, NotSimulated):
    """A program may catch this, and do without the module."""


class Ended(SystemExit):
    """Unwinds the stack of a process that has ended. asyncio lets a ``SystemExit`` pass."""


def first_cause(error: BaseException) -> BaseException:
    """Return the first exception of a group, since the group of a ``TaskGroup`` says nothing itself."""
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    return error


def running() -> RunningProcess | None:
    try:
        return getattr(getcurrent(), "process", None)
    except RuntimeError:  # Python is exiting
        return None


def current() -> RunningProcess:
    if (process := running()) is None:
        raise NotSimulated("a program's sockets and tasks can be used only by that program")
    return process


def refuse(what: str, advice: str = "") -> NoReturn:
    """End the run. The program cannot catch this."""
    current().fail(NotSimulated(f"{what} is not simulated{'; ' * bool(advice)}{advice}"))
