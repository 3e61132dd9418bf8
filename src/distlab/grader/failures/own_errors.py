"""Collects distlab's own errors while it explains a failure, so that the report can say what is missing and why."""

from __future__ import annotations

import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from distlab.core.errors import headline
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.solution import Solution

_collectors: list[list[str]] = []


@contextmanager
def collected_errors() -> Iterator[list[str]]:
    """Yield a list that receives the errors that are noted within the block."""
    _collectors.append([])
    try:
        yield _collectors[-1]
    finally:
        _collectors.pop()


def note_error(task: str, error: str) -> None:
    """Record that distlab could not do this task, such as ``find the cause``."""
    text = f"{task} ({error})"
    if _collectors and text not in _collectors[-1]:
        _collectors[-1].append(text)


@contextmanager
def attempting(task: str, solution: Solution) -> Iterator[None]:
    """Note an exception of the block, and continue after it. With one of our own solutions, let it propagate."""
    try:
        yield
    except (Exception, SystemExit, Stuck) as error:
        if solution.name != "own":
            raise
        note_error(task, described(error))


def described(error: BaseException) -> str:
    """Return the exception's first line, and the place where it was raised."""
    frame = traceback.extract_tb(error.__traceback__)[-1]
    return f"{headline(error)}, at {Path(frame.filename).name}:{frame.lineno}"
