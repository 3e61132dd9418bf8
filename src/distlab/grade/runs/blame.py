"""Decides whether the student caused an exception whose traceback contains no student code, and in which function.

Typically a function lacks its ``return`` or returns the wrong type, so that a judge, a unit test or a provided
module raises. Another cause is an ``on_start`` that does not initialize a declared field.

The same check is then run with the part's reference solution. If it raises there too, the error is a bug in distlab.
Without that reference, the test earns no points, because a wrong program must not pass by confusing a judge. The report
then says that the cause is unknown.
"""

from __future__ import annotations

import dis
import gc
import inspect
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from itertools import islice
from tempfile import gettempdir
from types import CodeType, FrameType, GeneratorType
from typing import Any, NamedTuple

from distlab.core.errors import headline, plain
from distlab.core.node import Node
from distlab.grade.lab import Lab, Part
from distlab.grade.limits.cpu_limit import PATIENCE, RUN_LIMIT
from distlab.grade.limits.forking import despite_threads
from distlab.grade.loading.withholding import withholding
from distlab.grade.problems import UNKNOWN_CAUSE, Problem, State
from distlab.grade.project.layout import NoSuchThing
from distlab.grade.solution import Solution, load_solution

Again = Callable[[Solution], object]
"""A function that repeats the failed call with the given solution."""

_LINES = 8
"""The maximum number of lines in the description of a call."""

_SHOWN = 60
"""The maximum length of a value in a message, in characters."""


_PASSES, _RAISES, _UNAVAILABLE = range(3)
"""The exit statuses of the fork that repeats a call with the reference."""


def blamed(
    error: BaseException, solution: Solution, again: Again, part: Part | None = None
) -> Problem | None:
    """Return the problem to report to the student, or None if the error is a bug in distlab.

    ``part`` is the part whose test raised. Without it, the call may need the reference of the whole lab.
    """
    problem = solution.blame(error)
    # The last line alone may be in a helper that a faulty test shares with a correct one.
    lines = {(f.f_code.co_filename, line) for f, line in traceback.walk_tb(error.__traceback__)}
    if problem is None or (lines and lines <= solution.blamed_lines):
        return problem
    status = _repeat_with_reference(solution.lab, part, again)
    if status == _PASSES:
        solution.blamed_lines |= lines
        return problem
    if status == _UNAVAILABLE:
        text = (
            f"The cause is unknown: the grader raised {headline(error).removesuffix('.')}. Either it could not "
            "interpret a value from your code (is a return statement missing?), or it has a bug. Only the "
            "reference solution can decide that, and it cannot run here. If your code is correct, tell your instructor."
        )
        return Problem(State.CRASHED, text, kind=UNKNOWN_CAUSE)
    return None


def _repeat_with_reference(lab: Lab, part: Part | None, again: Again) -> int:
    """Repeat the call in a fork, so that this process is not affected, and return the fork's exit status."""
    if sys.platform == "emscripten":  # a browser cannot fork
        return _UNAVAILABLE
    if part is None and withholding(lab).withheld:
        return _UNAVAILABLE
    with despite_threads():
        child = os.fork()
    if child:
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    status = _RAISES
    try:
        again(load_solution(lab, part or lab.parts[0], "reference"))
        status = _PASSES
    except NoSuchThing:
        status = _UNAVAILABLE
    finally:
        os._exit(status)


class LastCall(NamedTuple):
    """A description of a call to a student's function."""

    function: CodeType
    result: str
    """It is empty if the call raised an exception."""
    account: tuple[str, ...]
    """Up to :data:`_LINES` lines, such as ``number = 0``, ``returned None`` and ``afterward, self.time = 5``."""

    @property
    def outcome(self) -> str:
        return _outcome(self.result)


def _outcome(result: str) -> str:
    return f"returned {result}" if result else "raised an exception"


_RAISED = object()


def _is_unwinding(frame: FrameType) -> bool:
    """Return whether an exception ends a function's frame. A profiler reports that as a return of None."""
    return not dis.opname[frame.f_code.co_code[frame.f_lasti]].startswith("RETURN_")


def last_returned(solution: Solution, again: Again) -> LastCall | None:
    """Repeat the failed call, and describe the last call from other code into the student's code.

    Code that runs while a returned iterator is consumed belongs to the call that returned it. Return None if there was
    no such call, or if the program runs in another process.
    """
    if solution.is_sandboxed:
        return None
    places = tuple(map(str, solution.folders))
    last: tuple[CodeType, Any, dict[str, Any]] | None = None
    deferred: set[FrameType | None] = set()

    def watch(frame: FrameType, event: str, value: Any) -> None:
        nonlocal last, deferred
        code = frame.f_code
        if event != "return" or not code.co_filename.startswith(places):
            return
        if code.co_name.startswith("<") or frame in deferred or _is_nested(frame, places):
            return
        if code.co_flags & inspect.CO_GENERATOR:  # each yield is reported as a return
            value = iter(())
        elif value is None and _is_unwinding(frame):
            value = _RAISED
        elif isinstance(value, Iterator):
            value, deferred = iter(()), _generator_frames(value)
        last = code, value, dict(frame.f_locals)

    before = sys.getprofile()
    sys.setprofile(watch)
    try:
        with solution.limited(RUN_LIMIT * PATIENCE):
            again(solution)
    except BaseException:  # expected: it raised the first time, too
        pass
    finally:
        sys.setprofile(before)
    if last is None:
        return None
    function, result, known = last
    words = "" if result is _RAISED else _in_words(result)
    return LastCall(function, words, tuple(islice(_account(function, known, words), _LINES)))


def _is_nested(frame: FrameType, places: tuple[str, ...]) -> bool:
    """Return whether the student's code is among the frame's direct or indirect callers."""
    caller = frame.f_back
    while caller is not None and not caller.f_code.co_filename.startswith(places):
        caller = caller.f_back
    return caller is not None


def _generator_frames(iterator: Iterator[Any]) -> set[FrameType | None]:
    """Return the frames of the generators from which an iterator takes its items."""
    found: dict[int, object] = {}
    pending: list[object] = [iterator]
    while pending:
        each = pending.pop()
        if isinstance(each, Iterator | tuple | list) and id(each) not in found:
            found[id(each)] = each
            pending += gc.get_referents(each)
    return {each.gi_frame for each in found.values() if isinstance(each, GeneratorType)}


def _account(function: CodeType, known: dict[str, Any], result: str) -> Iterator[str]:
    """Describe a call's arguments, its result and the state of ``self``. Omit memory addresses and temporary paths."""
    names = function.co_varnames[: function.co_argcount + function.co_kwonlyargcount]
    told = {name: known[name] for name in names if name in known and name != "self"}
    state = getattr(known.get("self"), "__dict__", {})
    lines = [
        *(f"{name} = {_in_words(value)}" for name, value in told.items()),
        _outcome(result),
        *(f"afterward, self.{name} = {_in_words(value)}" for name, value in state.items()),
    ]
    return (line for line in lines if " at 0x" not in line and gettempdir() not in line)


def _in_words(value: Any) -> str:
    if isinstance(value, Iterator):
        return "an iterator"
    try:
        text = plain(repr(value))
    except Exception:
        text = f"a {type(value).__name__}"
    return text if len(text) <= _SHOWN else f"{text[:_SHOWN]}..."


def start_of_unset(error: BaseException, solution: Solution) -> tuple[CodeType, str] | None:
    """If the error is about an uninitialized field, return the student's ``on_start`` and a message that names it."""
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
    """Return the class and the code of the student's own method with this name, skipping any wrappers."""
    places = tuple(map(str, solution.folders))
    for owner in program.__mro__:
        code: CodeType | None = getattr(vars(owner).get(name), "__code__", None)
        if code is not None and code.co_filename.startswith(places):
            return owner, code
    return None
