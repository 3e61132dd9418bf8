"""Repeats a run of programs under a tracer, to learn which lines wrote the variables that an invariant reads.

A program has no handlers and no declared fields, so :mod:`.activity` sees nothing of it. Its objects cannot be
wrapped either, because that could change the run. So variables are matched by name: code is taken to use
``raft.term`` if it mentions ``term``. A wrong match can mislead a story, but cannot change a verdict.
"""

from __future__ import annotations

import dis
import re
import sys
import traceback
from collections import defaultdict
from collections.abc import Callable
from functools import lru_cache
from types import CodeType, FrameType
from typing import Any, NamedTuple

from distlab.core.node import Node
from distlab.grade.lab import Part
from distlab.grade.limits.cpu_limit import PATIENCE, RUN_LIMIT
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.programs.senders import SENDING, Senders
from distlab.grader.failures.recording import with_watched_handlers
from distlab.hosted.guards import IS_OVER
from distlab.hosted.injected.points import INSERTED_NAMES
from distlab.hosted.node import Program
from distlab.hosted.snapshots import snapshot, unmangled
from distlab.hosted.variables import place_of
from distlab.trace.state_text import fields_as_text


class Suspension(NamedTuple):
    """A function waited at this line, from the step ``since``."""

    code: CodeType
    line: int
    since: int


class Assignment(NamedTuple):
    place: str
    after: Suspension | None
    """The wait from which the assigning task had just woken."""


class ProgramLines:
    def __init__(self, part: Part, solution: Solution, scenario: Scenario) -> None:
        self.judged: set[str] = set()
        """The names in the invariants, and in those functions of the program that they call."""
        self.roots: set[str] = set()
        """Those of them that are variables, and not attributes."""
        self.before_error: Suspension | None = None
        self.assignments = defaultdict[int, dict[str, Assignment]](dict)
        """For each step, the last assignment to each name."""
        self.resumed = defaultdict[int, list[Suspension]](list)
        """For each step, the waits that it ends, except for those with which a round of a loop begins."""
        self.operands: dict[str, str] = {}
        """The local variables on the line whose exception has ended the run."""
        self.senders = Senders()
        self._node = ""
        self.step = 0
        watched = with_watched_handlers(part, self._watch)
        tracer = sys.gettrace()
        sys.settrace(self._on_call)
        try:
            perform(watched, solution, scenario, limit=RUN_LIMIT * PATIENCE)
        finally:
            sys.settrace(tracer)

    def _watch(self, node: Node, event: int, handle: Callable[[], None]) -> None:
        self.step, self._node = event, node.address
        try:
            handle()
        except Exception as error:
            self._note_error(error)
            raise
        finally:
            self.step = 0

    def _note_error(self, error: Exception) -> None:
        for frame, line in traceback.walk_tb(error.__traceback__):
            if isinstance(frame.f_trace, _FrameTracer):
                names = _names_by_line(frame.f_code, "LOAD_").get(line, ())
                used = {name: value for name, value in frame.f_locals.items() if name in names}
                self.operands = fields_as_text(snapshot([("", used)], ()))
                self.before_error = frame.f_trace.suspension or self.before_error

    def _on_call(self, frame: FrameType, event: str, _: object) -> Any:
        if IS_OVER in frame.f_globals:
            if frame.f_trace is not None:  # a coroutine continues
                return frame.f_trace
            if self.step:
                return _FrameTracer(self, frame)
            self.judged |= names_in(frame.f_code)
            self.roots |= names_in(frame.f_code) & frame.f_globals.keys()
        elif self.step and frame.f_code.co_name in SENDING:
            self.senders.note(self._node, self.step, frame)
        elif frame.f_code is Program.__getitem__.__code__ and not self.step:
            reader = frame.f_back
            while reader and reader.f_code is Program.__getattr__.__code__:
                reader = reader.f_back
            if reader and not reader.f_globals.get("__name__", "").startswith("distlab."):
                self.roots.add(frame.f_locals["name"])
                self.judged |= {frame.f_locals["name"], *names_in(reader.f_code)}
        return None


class _FrameTracer:
    """Follows one call of a function. If its next line runs in another step, then it has waited."""

    def __init__(self, lines: ProgramLines, frame: FrameType) -> None:
        self._lines = lines
        self._stores = _names_by_line(frame.f_code, "STORE_")
        self._step = lines.step
        self._line = frame.f_lineno
        self._offset = frame.f_lasti
        self._loads = _names_by_line(frame.f_code, "LOAD_")
        self._is_new_round = False
        """Whether a loop has begun again, and has read nothing since that a wait could outdate."""
        self.suspension: Suspension | None = None

    def __call__(self, frame: FrameType, event: str, _: object) -> Any:
        step = self._lines.step
        if event == "return":  # which includes an await, in a statement of several lines
            self._line = frame.f_lineno
        elif event == "line" and step:
            if step != self._step:
                self.suspension = Suspension(frame.f_code, self._line, self._step)
                if not self._is_new_round:
                    self._lines.resumed[step].append(self.suspension)
                self._step = step
                self._note(frame)  # as in `x = await f()`, which assigns only now
            self._follow_loops(frame)
            self._line = frame.f_lineno
            self._note(frame)
        return self

    def _follow_loops(self, frame: FrameType) -> None:
        is_while = "at_loop_round" in self._loads.get(frame.f_lineno, ())
        if is_while or frame.f_lasti < self._offset:
            self._is_new_round = True
        elif self._loads.get(self._line, set()) - INSERTED_NAMES - {IS_OVER}:
            self._is_new_round = False
        self._offset = frame.f_lasti

    def _note(self, frame: FrameType) -> None:
        names = self._stores.get(self._line)
        if not names:
            return
        stack = [(frame.f_code, self._line)]
        suspension = self.suspension
        caller = frame.f_back
        while caller and not suspension:
            if isinstance(caller.f_trace, _FrameTracer):
                stack.insert(0, (caller.f_code, caller.f_lineno))
                suspension = caller.f_trace.suspension
            caller = caller.f_back
        for name in names:
            self._lines.assignments[self._step][name] = Assignment(place_of(stack), suspension)


@lru_cache(maxsize=1024)
def names_in(code: CodeType) -> frozenset[str]:
    """Return the attributes and the global or enclosing variables that the code mentions."""
    return frozenset(map(unmangled, (*code.co_names, *code.co_freevars)))


@lru_cache(maxsize=1024)
def _names_by_line(code: CodeType, operation: str) -> dict[int | None, set[str]]:
    found: dict[int | None, set[str]] = {}
    for instruction in dis.get_instructions(code):
        if instruction.opcode in dis.hasconst or instruction.positions is None:
            continue
        # One instruction may do two things, as STORE_FAST_LOAD_FAST does.
        names = instruction.argval if type(instruction.argval) is tuple else [instruction.argval]
        for verb, name in zip(re.findall("LOAD_|STORE_", instruction.opname), names, strict=False):
            if verb == operation and isinstance(name, str):
                found.setdefault(instruction.positions.lineno, set()).add(unmangled(name))
    return found
