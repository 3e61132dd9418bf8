"""Blame for an exception whose traceback has no line of the student's: is it theirs, and which function caused it?

Typical causes: a function lacks its ``return``, or returns another type than its docstring says, and a judge, an exam
or a given file raises; or ``on_start`` leaves declared state unset. The same check then runs with the reference: if it
raises there as well, the error is distlab's. Without a reference (in a release), judges and exams are taken as correct.
"""

from __future__ import annotations

import os
import sys
import traceback
from collections.abc import Callable, Iterator
from itertools import islice
from tempfile import gettempdir
from types import CodeType, FrameType
from typing import Any, NamedTuple

from distlab.core.errors import plain
from distlab.core.node import Node
from distlab.grade.reports.result import Problem
from distlab.grade.solution import NoSuchThing, Solution, load_solution

Again = Callable[[Solution], object]
"""Repeats the call that has raised, with the solution that it is given."""

_LINES = 8
"""Most lines about a call."""

_SHOWN = 60
"""Most characters of a value in a message."""


def blamed(error: BaseException, solution: Solution, again: Again) -> Problem | None:
    """The problem to report to the student; None if the error is distlab's."""
    problem = solution.blame(error)
    frames = traceback.extract_tb(error.__traceback__)
    place = (frames[-1].filename, frames[-1].lineno or 0) if frames else ("", 0)
    if problem is None or place in solution.stumbles:
        return problem
    if _raises_with_ours(solution, again):
        return None
    solution.stumbles.add(place)
    return problem


def _raises_with_ours(solution: Solution, again: Again) -> bool:
    """Whether the reference raises, too. Runs in a fork, so that nothing changes in this process."""
    child = os.fork()
    if child:
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) != 0
    code = 1
    try:
        again(load_solution(solution.lab, solution.lab.parts[0], "reference"))
        code = 0
    except NoSuchThing:
        code = 0
    finally:
        os._exit(code)


class LastCall(NamedTuple):
    """A call of a student's function, in words."""

    function: CodeType
    result: str
    account: tuple[str, ...]
    """``number = 0``, ``returned None``, ``afterward, self.time = 5``, and so on: :data:`_LINES` at most."""


def last_returned(solution: Solution, again: Again) -> LastCall | None:
    """Repeat the call; returns the student's function that was called last from outside.

    None if there is none, or if the program runs in another process.
    """
    if solution.is_sandboxed:
        return None
    places = tuple(map(str, solution.folders))
    last: tuple[CodeType, Any, dict[str, Any]] | None = None

    def watch(frame: FrameType, event: str, value: Any) -> None:
        nonlocal last
        if event == "return" and frame.f_code.co_filename.startswith(places):
            caller = frame.f_back
            if caller is not None and not caller.f_code.co_filename.startswith(places):
                last = frame.f_code, value, dict(frame.f_locals)

    before = sys.getprofile()
    sys.setprofile(watch)
    try:
        with solution.limited():
            again(solution)
    except BaseException:  # expected: it raised the first time, too
        pass
    finally:
        sys.setprofile(before)
    if last is None:
        return None
    function, result, known = last
    words = _in_words(result)
    return LastCall(function, words, tuple(islice(_account(function, known, words), _LINES)))


def _account(function: CodeType, known: dict[str, Any], result: str) -> Iterator[str]:
    """The call's arguments and result, and its object's state after it, without what differs in the next process."""
    names = function.co_varnames[: function.co_argcount + function.co_kwonlyargcount]
    told = {name: known[name] for name in names if name in known and name != "self"}
    state = getattr(known.get("self"), "__dict__", {})
    lines = [
        *(f"{name} = {_in_words(value)}" for name, value in told.items()),
        f"returned {result}",
        *(f"afterward, self.{name} = {_in_words(value)}" for name, value in state.items()),
    ]
    return (line for line in lines if " at 0x" not in line and gettempdir() not in line)


def _in_words(value: Any) -> str:
    try:
        text = plain(repr(value))
    except Exception:
        text = f"a {type(value).__name__}"
    return text if len(text) <= _SHOWN else f"{text[:_SHOWN]}..."


def start_of_unset(error: BaseException, solution: Solution) -> tuple[CodeType, str] | None:
    """For an error about unset state: the student's ``on_start``, and the names that it does not set."""
    node = getattr(error, "obj", None)
    if not isinstance(error, AttributeError) or not isinstance(node, Node):
        return None
    if error.name not in node.state_fields:
        return None
    found = written_method(type(node), "on_start", solution)
    if found is None:
        return None
    owner, code = found
    text = f"{owner.__name__}.on_start did not initialize self.{error.name}"
    if any("on_start" in vars(above) for above in owner.__mro__[1:] if above is not Node):
        text += ", or did not call super().on_start()"
    return code, text


def written_method(
    program: type[Node], name: str, solution: Solution
) -> tuple[type, CodeType] | None:
    """The student's own method of that name, without wrappers, and its class."""
    places = tuple(map(str, solution.folders))
    for owner in program.__mro__:
        code: CodeType | None = getattr(vars(owner).get(name), "__code__", None)
        if code is not None and code.co_filename.startswith(places):
            return owner, code
    return None
