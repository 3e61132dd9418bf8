"""Repeats a run, and notes what sets each step apart: its fields, its constants and the code that it executes."""

from __future__ import annotations

import sys
import traceback
from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from types import CodeType, FrameType
from typing import Any

from msgspec import Struct, structs

from distlab.core.node import Node
from distlab.grade.lab import Part
from distlab.grade.limits.cpu_limit import PATIENCE, RUN_LIMIT
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.recording import with_watched_handlers

Line = tuple[str, int, str]
"""A file, a line number and a function's name."""


class Activity(Struct):
    """What the handler of one step did."""

    reads: dict[str, None] = {}
    """The node's attributes that any code read, the latest last."""
    functions: set[str] = set()
    """The names of the student's functions that ran."""
    lines: set[tuple[str, int]] = set()
    """The lines of the student's code that ran, with their files."""
    used: dict[str, Line] = {}
    """Where the student's code last read each attribute, perhaps to change it in place."""
    assigned: dict[str, Line] = {}
    returned: list[CodeType] = []
    """The student's functions that returned to other code, in order."""
    raised_in_provided_code: bool = False
    raised_at: list[Line] = []
    """The lines of provided code in the traceback, below the student's last one."""


class Activities:
    """The activity of the given steps. The key 0 has the reads outside of all handlers, as by an invariant."""

    def __init__(
        self, part: Part, solution: Solution, scenario: Scenario, steps: Collection[int]
    ) -> None:
        self._current = Activity()
        self.of = {0: self._current}
        self.holders = defaultdict[str, set[str]](set)
        """For each node, the fields that hold an object of one of the student's classes."""
        self._steps = steps
        self._folders = tuple(map(str, solution.folders))
        self._modules = {f"{solution.lab.package}.{module}" for module in part.modules}
        if solution.name.startswith("mutant:"):  # a known bug stands for the student's code
            self._modules |= {name for name in sys.modules if ".mutants" in name}
        watched = with_watched_handlers(part, self._watch)
        perform(watched, solution, scenario, limit=RUN_LIMIT * PATIENCE)

    def _watch(self, node: Node, event: int, handle: Callable[[], None]) -> None:
        self._intercept(type(node))
        outer, self._current, profiler = self._current, Activity(), sys.getprofile()
        tracer = sys.gettrace()
        if event in self._steps:
            self._current = self.of.setdefault(event, self._current)
            sys.setprofile(self._profile if self._modules else profiler)
            sys.settrace(self._trace if self._modules else tracer)
        try:
            handle()
        except Exception as error:
            self._note_error(error)
            raise
        finally:
            sys.setprofile(profiler)
            sys.settrace(tracer)
            self._current = outer

    def _intercept(self, watched: Any) -> None:
        """Note the use of attributes in this subclass, which exists only for one run."""
        if watched.__getattribute__ is not object.__getattribute__:
            return
        set_attribute = watched.__setattr__

        def read(node: Node, name: str) -> Any:
            self._current.reads[name] = self._current.reads.pop(name, None)
            self._note(self._current.used, name, sys._getframe(1))
            return object.__getattribute__(node, name)

        def assign(node: Node, name: str, value: object) -> None:
            self._note(self._current.assigned, name, sys._getframe(1))
            set_attribute(node, name, value)
            if type(value).__module__ in self._modules:
                self.holders[node.address].add(name)

        watched.__getattribute__, watched.__setattr__ = read, assign

    def _note(self, lines: dict[str, Line], name: str, frame: FrameType) -> None:
        if self._is_students(frame):
            lines[name] = frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name

    def _profile(self, frame: FrameType, event: str, _: object) -> None:
        if event == "return" and self._is_students(frame) and frame.f_code.co_name[0] != "<":
            self._current.functions.add(frame.f_code.co_name)
            if frame.f_back is not None and not self._is_students(frame.f_back):
                self._current.returned.append(frame.f_code)

    def _trace(self, frame: FrameType, event: str, _: object) -> Any:
        if event == "line":
            self._current.lines.add((frame.f_code.co_filename, frame.f_lineno))
        return self._trace if event != "call" or self._is_students(frame) else None

    def _note_error(self, error: Exception) -> None:
        frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
        unwound = {frame.f_code for frame in frames}  # the profiler reports these as returns
        self._current.returned = [code for code in self._current.returned if code not in unwound]
        for frame, line in traceback.walk_tb(error.__traceback__):
            if frame.f_globals.get("__name__", "").startswith(("labs.", "grading.")):
                is_helper = frame.f_code.co_filename.startswith(self._folders)
                self._current.raised_in_provided_code = not (is_helper or self._is_students(frame))
                if self._current.raised_in_provided_code:
                    code = frame.f_code
                    self._current.raised_at.append((code.co_filename, line, code.co_name))
                else:
                    self._current.raised_at.clear()

    def _is_students(self, frame: FrameType) -> bool:
        return frame.f_globals.get("__name__") in self._modules


DEEPEST, MOST_ITEMS = 4, 20
"""How far the search for constants descends into a message, and how many items of each collection it examines."""


def traits_of(
    subjects: Iterable[object], activity: Activity, states: Sequence[Mapping[str, str]]
) -> frozenset[Hashable]:
    """Return the traits of a step, given what it received and sent, and its node's fields before and after it.

    A trait is a detail that sets a step apart from others of its kind: a branch, a constant or a direction of change.
    A bug that survives the simple tests is usually in a rare case, such as a full buffer or a refusal.
    """
    constants = (each for subject in subjects for each in _constants(subject, 0))
    return frozenset((*activity.lines, *constants, *(_resizes(*states) if states else ())))


def codes_in(message: object) -> set[Hashable]:
    """Return the enum members in the message."""
    return {item for _, _, item in _constants(message, 0) if isinstance(item, Enum)}


def _constants(value: object, depth: int) -> Iterator[tuple[str, str, Enum | bool]]:
    """Yield the enum members and the Booleans in the value's fields, however they are nested."""
    if depth > DEEPEST:
        return
    if isinstance(value, Struct):
        for field, item in structs.asdict(value).items():
            if isinstance(item, Enum | bool):
                yield type(value).__name__, field, item
            else:
                yield from _constants(item, depth + 1)
    elif isinstance(value, tuple | list):
        for item in value[:MOST_ITEMS]:
            yield from _constants(item, depth + 1)


def _resizes(before: Mapping[str, str], after: Mapping[str, str]) -> Iterator[Hashable]:
    """For each changed field, yield whether it has more items than before, fewer, or as many."""
    for name, new in after.items():
        if (old := before.get(name, new)) != new:
            yield name, _size(new) > _size(old), _size(new) < _size(old)


def _size(text: str) -> int:
    return text.count(", ") - text.count("[]") - text.count("{}") - text.count("()")
