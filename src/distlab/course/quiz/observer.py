"""Records the steps of a run in the program's own process, which for a submission is the sandbox.

The observer only reads, so it does not change the run. The grader calls :func:`start` and :func:`collect` through
``Solution.beside``, and treats the result as the submission's data.
"""

from __future__ import annotations

import functools
import inspect
import sys
import zlib
from collections import deque
from collections.abc import Callable, Iterator
from enum import Enum
from types import FrameType
from typing import Any

import msgspec
from msgspec import Struct

from distlab.core import Node, Timer
from distlab.course.quiz.values import (
    UNPRINTABLE,
    Tree,
    defaults_of,
    fields_of,
    small_numbers,
    snapshot,
    text,
)

MOST_STEPS = 250
"""The number of steps that are recorded in one run."""
_MOST_LINES = 400
_DATA = (int, float, str, tuple, frozenset, dict, list, set, Enum)
_ANSWERS = {
    "send": "sends {1} to {0}",
    "finish": "finishes operation {0} with {1}",
    "run_job": "starts the job {0}",
    "cancel_job": "cancels the job {0}",
}
"""The effects that a question asks about."""


class Call(Struct, array_like=True):
    """A call of a function in the lab's package. Comprehensions and lambdas belong to the call around them."""

    module: str = ""
    line: int = 0
    arguments: list[str] = []
    result: str = "None"
    lines: list[int] = []
    calls: list[Call] = []
    constants: dict[str, str] = {}
    inputs: dict[str, str] = {}
    """What the call read from the clock, the disk or the store, by expression."""
    sends: bool = False
    draws: list[int] = []
    """The lines that use random numbers."""
    has_bytes: bool = False
    has_disk: bool = False

    def walk(self) -> list[Call]:
        """Return this call and all calls below it."""
        return [self, *(below for call in self.calls for below in call.walk())]


class Step(Struct, array_like=True, dict=True):
    """One call of a handler."""

    node: str
    time: int
    handler: str
    arguments: list[str]
    before: Tree
    after: Tree
    root: Call
    effects: list[str] = []
    is_complete: bool = False
    """False if a crash ended the handler, or if it was too long to record."""
    contents: set[str] = set()
    """The values in the effects, without their recipients."""
    gist: set[tuple[str, str, bool]] = set()
    """What a guess would name: each class in the effects, with each of its Boolean fields and that field's value."""
    numbers: set[tuple[tuple[str, ...], int]] = set()
    """The ``small_numbers`` of the arguments and of the state before the step."""
    filled: set[str] = set()
    """The state fields that are not empty, zero or None before the step."""
    history: int = 0
    """A checksum of the node's address and all its inputs so far. It is 0 for a timer, which depends on the design."""

    @functools.cached_property
    def path(self) -> frozenset[tuple[str, int]]:
        """The module and number of each line that ran. Read it only after the step has ended."""
        return frozenset((call.module, line) for call in self.root.walk() for line in call.lines)


_steps: list[Step] = []
_histories: dict[str, int] = {}
_active: list[_Recorder] = []
_originals: dict[tuple[type, str], Callable[..., None]] = {}


def start() -> None:
    """Observe the node classes that have been imported from a lab, until :func:`collect`."""
    _steps.clear()
    _histories.clear()
    classes = Node.__subclasses__()
    for cls in classes:
        classes += cls.__subclasses__()
        if cls.__module__.startswith("labs."):
            names = ("on_start", "on_connect", "on_disconnect")
            for name in (*names, *(name for name, _ in cls.handlers.values())):
                owner = next(base for base in cls.__mro__ if name in vars(base))
                if owner is not Node and (owner, name) not in _originals:
                    _originals[owner, name] = vars(owner)[name]
                    setattr(owner, name, _observed(vars(owner)[name]))


def collect() -> bytes:
    """Stop observing, and return the steps as MessagePack."""
    while _originals:
        (owner, name), handler = _originals.popitem()
        setattr(owner, name, handler)
    return msgspec.msgpack.encode(_steps)


def _observed(handler: Callable[..., None]) -> Callable[..., None]:
    @functools.wraps(handler)
    def observed(node: Node, *arguments: Any, **named: Any) -> None:
        if _active or len(_steps) >= MOST_STEPS:
            return handler(node, *arguments, **named)
        context, tracer, state = node._context, sys.gettrace(), _state(node)
        name, shown = f"{type(node).__name__}.{handler.__name__}", [*map(text, arguments)]
        step = Step(context.address, context.monotonic(), name, shown, state, state, Call())
        _note_inputs(step, node, arguments)
        recorder = _Recorder(step)
        _steps.append(step)
        _active.append(recorder)
        vars(node)["_context"] = _Watched(context, "self", recorder)
        sys.settrace(recorder.enter)
        try:
            handler(node, *arguments)
        finally:
            sys.settrace(tracer)
            node._context = context
            _active.clear()
        step.after, step.is_complete = _state(node), recorder.lines <= _MOST_LINES
        return None

    return observed


def _note_inputs(step: Step, node: Node, arguments: tuple[Any, ...]) -> None:
    step.numbers.update(small_numbers(arguments))
    for name in step.before.items.keys() - {"config"}:
        value = getattr(node, name)
        step.numbers.update(small_numbers(value, (name,)))
        if value if isinstance(value, (*_DATA, deque)) else value is not None:
            step.filled.add(name)
    if arguments and not isinstance(arguments[0], Timer):
        inputs = f"{step.node} {step.arguments[0]}".encode()
        step.history = _histories[step.node] = zlib.crc32(inputs, _histories.get(step.node, 0))


def _state(node: Node) -> Tree:
    names = [name for name in node.state_fields if hasattr(node, name)]
    config = {name: snapshot(value) for name, value in (fields_of(node.config) or {}).items()}
    fields = {name: snapshot(getattr(node, name)) for name in names}
    return Tree("Node", {"config": Tree("Config", config), **fields})


class _Recorder:
    """Builds the tree of calls of one step."""

    def __init__(self, step: Step) -> None:
        self.step = step
        self.stack = [step.root]
        self.lines = 0

    def enter(self, frame: FrameType, event: str, _: Any) -> Any:
        module, code = frame.f_globals.get("__name__", ""), frame.f_code
        if not module.startswith("labs.") or code.co_filename.startswith("<"):
            return None
        if self.lines > _MOST_LINES:
            frame.f_trace = None  # a generator that resumes still has its tracer
            return None
        constants = dict(_constants(frame))
        if "<" in code.co_qualname:
            self.stack[-1].constants |= constants
            return self._inner
        names = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
        values = [frame.f_locals.get(name) for name in names if name != "self"]
        call = Call(module, code.co_firstlineno, [*map(text, values)], constants=constants)
        call.has_disk = any(isinstance(value, _Watched) for value in values)
        self.stack[-1].calls.append(call)
        self.stack.append(call)
        return self._function

    def _inner(self, frame: FrameType, event: str, _: Any) -> Any:
        call = self.stack[-1]
        if event == "line" and call.module == frame.f_globals["__name__"]:
            self.lines += 1
            if self.lines <= _MOST_LINES:
                call.lines.append(frame.f_lineno)
        return self._inner

    def _function(self, frame: FrameType, event: str, result: Any) -> Any:
        self._inner(frame, event, result)
        if event == "return":
            call = self.stack.pop()
            is_generator = frame.f_code.co_flags & inspect.CO_GENERATOR
            call.result = UNPRINTABLE if is_generator else text(result)
            call.has_bytes = any(type(v) is bytes for v in (result, *frame.f_locals.values()))
        return self._function


def _constants(frame: FrameType) -> Iterator[tuple[str, str]]:
    """Yield the data in globals and class attributes that a function names. ``Name(`` has the defaults of a class."""
    owner = type(frame.f_locals.get("self"))
    for name in frame.f_code.co_names:
        value = frame.f_globals.get(name, getattr(owner, name, None) if name.isupper() else None)
        if isinstance(value, type):
            if value.__module__.startswith("labs.") and (defaults := defaults_of(value)):
                yield f"{name}(", defaults
        elif isinstance(value, _DATA) or (value is not None and fields_of(value)):
            yield name, text(value)


class _Watched:
    """A proxy for a node's context, disk or store that records the calls of its methods."""

    def __init__(self, target: Any, name: str, recorder: _Recorder) -> None:
        self._target, self._name, self._recorder = target, name, recorder

    def __getattr__(self, name: str) -> Any:
        found, step, call = (
            getattr(self._target, name),
            self._recorder.step,
            self._recorder.stack[-1],
        )
        if name in ("disk", "store"):
            return _Watched(found, f"self.{name}", self._recorder)
        if name == "random":
            call.draws += call.lines[-1:]
        if not inspect.ismethod(found):
            return found

        def method(*arguments: Any, **named: Any) -> Any:
            result = found(*arguments, **named)
            if self._recorder.lines > _MOST_LINES:
                return result
            shown = [*map(text, (*arguments, *named.values()))]
            expression = f"{self._name}.{name}({', '.join(shown)})"
            if name in _ANSWERS:
                call.sends = True
                step.effects.append(_ANSWERS[name].format(*shown))
                value = (*arguments, *named.values())[-1]
                parts = {"": True, **(fields_of(value) or {})}
                step.contents.add(shown[-1] if name == "send" else expression)
                step.gist |= {
                    (type(value).__name__, k, v) for k, v in parts.items() if type(v) is bool
                }
            elif result is not None and call.inputs.setdefault(expression, text(result)) != text(
                result
            ):
                call.inputs[expression] = UNPRINTABLE
            return result

        return method
