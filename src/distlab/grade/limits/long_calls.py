"""Follows the calls of student code across samples of the stack, in order to find the call that holds a loop.

A process tells its :attr:`Calls.listener` about a call that has run for long, and again if that call uses up a limit.
Another process that runs the same code can then interrupt that loop early (:attr:`Calls.known`).
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from types import CodeType, FrameType
from typing import ClassVar

from msgspec import Struct


class Suspicion(Struct, frozen=True, tag=True):
    """A call that has run for long. It may still return."""

    file: str
    line: int
    function: str
    seconds: float


class Hang(Struct, frozen=True, tag=True):
    """A call that has used up a whole limit."""

    file: str
    function: str
    lines: tuple[int, int]
    """The first and the last line at which the loop was seen."""
    patience: int = 0
    """The number of ticks for which a call may stay in these lines. It is 0 unless a slow call has returned."""

    def covers(self, frame: FrameType) -> bool:
        code, (first, last) = frame.f_code, self.lines
        is_same = (code.co_filename, code.co_name) == (self.file, self.function)
        return is_same and first <= line_of(frame) <= last


@dataclass
class Call:
    """A call that every sample since its first has found on the stack."""

    code: CodeType
    began: float
    """The CPU time of the process at the first sample."""
    lines: list[int] = field(default_factory=list)
    """The line at each sample."""
    ticks_in_known_loop: int = 0
    """The number of latest samples that lie in the lines of a known hang."""

    @property
    def ticks(self) -> int:
        """Return the number of ticks between its first and its latest sample."""
        return len(self.lines) - 1


Stack = list[tuple[FrameType, Call]]
"""The calls that have lasted for at least one tick, innermost first."""


class Calls:
    """The calls under the directories ``places`` during one limit."""

    listener: ClassVar[Callable[[Suspicion | Hang], None] | None] = None
    """Called from a signal handler, possibly inside a simulated program, where files and clocks are simulated."""

    known: ClassVar[Sequence[Hang]] = ()
    """The hangs that other processes have found in the same code."""

    _slowest: ClassVar[dict[CodeType, int]] = {}
    """For each function, the most ticks that a call has lasted without being interrupted."""

    def __init__(self, places: tuple[str, ...]) -> None:
        self._places = places
        self._running: dict[object, Call] = {}

    def sample(self, frame: FrameType | None, now: float) -> Stack:
        """Record the stack that ends in ``frame``, at the CPU time ``now``."""
        before, self._running = self._running, {}
        lasting = []
        while frame is not None:
            if frame.f_code.co_filename.startswith(self._places):
                key = _call_of(frame)
                call = self._running[key] = before.pop(key, Call(frame.f_code, now))
                call.lines.append(line_of(frame))
                is_in_loop = any(hang.covers(frame) for hang in self.known)
                call.ticks_in_known_loop = call.ticks_in_known_loop + 1 if is_in_loop else 0
                if call.ticks:
                    lasting.append((frame, call))
            frame = frame.f_back
        self._note_returns(before)
        return lasting

    def end(self) -> None:
        """Record that all calls have returned."""
        before, self._running = self._running, {}
        self._note_returns(before)

    def abandon(self) -> None:
        """Forget the running calls, because they are about to be interrupted."""
        self._running = {}

    def is_in_known_loop(self, frame: FrameType, call: Call) -> bool:
        ticks = call.ticks_in_known_loop - 1
        return any(hang.covers(frame) and ticks > hang.patience for hang in self.known)

    def as_hang(self, call: Call) -> Hang:
        late = call.lines[len(call.lines) // 2 :]  # the first samples may precede the loop
        patience = 2 * self._slowest.get(call.code, 0)
        return Hang(call.code.co_filename, call.code.co_name, (min(late), max(late)), patience)

    @classmethod
    def tell(cls, news: Suspicion | Hang) -> None:
        if cls.listener is not None:
            cls.listener(news)

    def _note_returns(self, calls: dict[object, Call]) -> None:
        for call in calls.values():
            if call.ticks > self._slowest.get(call.code, 0):
                self._slowest[call.code] = call.ticks


if hasattr(os, "register_at_fork"):
    # A fork runs our solution, or a mixture of it and the student's, and its hangs say nothing about the student's.
    os.register_at_fork(after_in_child=lambda: setattr(Calls, "listener", None))


def holder(stack: Stack, ticks: int) -> tuple[FrameType, Call] | None:
    """Return the innermost call that has lasted for at least half of these ticks."""
    return next((each for each in stack if 2 * each[1].ticks >= ticks), None)


def line_of(frame: FrameType) -> int:
    """Return the frame's current line. The jump at the end of a loop may have none, so use the last line before it."""
    lines = (line for start, _, line in frame.f_code.co_lines() if line and start <= frame.f_lasti)
    return frame.f_lineno or [frame.f_code.co_firstlineno, *lines][-1]


def interrupt(frame: FrameType, error: type[BaseException]) -> None:
    """Note that this call is being interrupted. If it has caught an interruption before, its loop raises ``error``.

    A timer nearly always strikes inside the ``try`` of a loop with a bare ``except``, so a trace function raises the
    error at the top of the loop instead. Call :func:`stop_tracing` afterwards.
    """
    mark = frame.f_trace
    if isinstance(mark, _Mark):
        if mark.was_interrupted and sys.gettrace() is None:
            mark.error, mark.position = error, frame.f_lasti
            sys.settrace(_trace_no_new_call)
        mark.was_interrupted = True


def stop_tracing() -> None:
    if sys.gettrace() is _trace_no_new_call:
        sys.settrace(None)


def _trace_no_new_call(frame: FrameType, event: str, argument: object) -> None:
    pass


class _Mark:
    """Stands for one call. It is stored as the frame's trace function, which is the only field that can hold it."""

    was_interrupted = False
    error: type[BaseException] | None = None
    """The exception to raise when the call jumps backward."""
    position = 0

    def __call__(self, frame: FrameType, event: str, argument: object) -> None:
        if self.error is not None and event == "line":
            if frame.f_lasti <= self.position:
                raise self.error(frame)
            self.position = frame.f_lasti


def _call_of(frame: FrameType) -> object:
    """Return what identifies this call at the next tick.

    The frame itself would keep its variables alive after the return. A socket that the function drops would then close
    at a moment that depends on the timer, and the run would not repeat. Only a traced frame has no room for a mark.
    """
    if frame.f_trace is None and sys.gettrace() is None:
        frame.f_trace = _Mark()
    return frame.f_trace if isinstance(frame.f_trace, _Mark) else frame
