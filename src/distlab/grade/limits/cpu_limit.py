"""Limits the CPU time of student code. Wall-clock time is not used, because the machine may be busy.

An infinite loop is interrupted by an exception, so the report can show its line. Python cannot interrupt a single
C call. In that case the kernel terminates the process, which first writes its stack (:func:`keep_last_words`).
Without interval timers, as in a browser, loop iterations are counted instead
(:class:`~distlab.grade.limits.loop_watch.LoopWatch`).
"""

from __future__ import annotations

import contextlib
import faulthandler
import gc
import io
import os
import signal
import sys
import time
from collections import deque
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import CodeType, FrameType
from typing import IO, ClassVar

from distlab.core.log import check_printed
from distlab.grade.limits.long_calls import (
    Calls,
    Stack,
    Suspicion,
    holder,
    interrupt,
    line_of,
    stop_tracing,
)
from distlab.grade.limits.loop_watch import LoopWatch
from distlab.grade.limits.machine_speed import slowness

RUN_LIMIT = 5.0
"""The CPU time limit for a unit test, and for every 10,000 events of a run, in seconds. It only ends a hang."""

SUSPICIOUS = 2.0
"""The CPU seconds in one call after which it is reported to the user. The call continues."""

COUNTED_LIMIT = 12 * RUN_LIMIT
"""The CPU time limit for a unit test that limits the executed lines. It only ends work that executes no lines."""

PATIENCE = 20
"""The factor on the CPU time limit for repeating code that is known to end, under a recorder or a profiler, which
slows it down. The limit still stops a ``__repr__`` that hangs.
"""

RETRY_LIMIT = 0.5
"""The CPU time limit for each run while a scenario with a hung handler is minimized, in seconds."""

BUSY_LIMIT = 3.0
"""The CPU time limit for each run while a livelock is minimized. It suffices to reach the simulator's event limit."""

IN_C = 3.0
"""The CPU seconds beyond the limit after which the kernel terminates a process that is stuck in a C call."""


class Stuck(BaseException):
    """Raised inside code that exceeds its time limit. It is a ``BaseException`` so that ``except Exception`` misses
    it.
    """

    def __init__(self, looping: FrameType | None = None) -> None:
        super().__init__()
        self.looping = looping
        """The call that holds the loop, if one has lasted for most of the time. Deeper calls just happened to run."""


TICK = 0.1
"""The CPU seconds between two samples of the stack. Like all limits, it is scaled up on slower machines."""


AGAIN = 0.5
"""The CPU seconds after which ``Stuck`` is raised again if student code has caught it."""


_NEARLY_ALL = 0.75
"""The share of a limit that one call must use before other processes treat it as a hang."""

HAS_TIMERS = hasattr(signal, "setitimer")
if HAS_TIMERS:
    # The timers are also renewed while a simulated program runs, in which this function is refused.
    _set_timer = signal.setitimer

TURNS = 4_000_000
"""The number of loop iterations that count as one CPU second when interval timers are unavailable."""

SLOW_TURNS = 6
"""The factor by which wall-clock time may exceed the CPU limit when interval timers are unavailable."""


with contextlib.suppress(ImportError):  # a browser lacks this module
    # The sandbox refuses the system call of ``os.times``, and in simulated programs it reads the simulated clock.
    from resource import RUSAGE_SELF, getrusage


def _used() -> float:
    """Return the user CPU time of this process, in seconds. A browser cannot separate user time from other time."""
    return getrusage(RUSAGE_SELF).ru_utime if HAS_TIMERS else time.process_time()


class processor_time:  # noqa: N801 - reads as what it is: ``with processor_time(5):``
    """A context manager that raises ``Stuck`` after ``limit`` seconds of CPU time.

    It remembers the functions under the directories ``places`` that used half of a limit in one call. Later calls
    of those functions are interrupted after two timer ticks, so an infinite loop uses the full limit only once.
    :mod:`~distlab.grade.limits.long_calls` extends that to other processes.

    Limits can be nested. An inner block's time also counts for the outer limit, which can expire after that block.
    """

    share: ClassVar[float] = 1.0
    """A factor that scales all limits. It is below 1 only in tests of programs that are known to hang."""

    is_suspended: ClassVar[bool] = False
    """Whether all limits are off because a debugger is in use (:mod:`distlab.grade.limits.debugging`)."""

    has_expired: ClassVar[bool] = False
    """Whether a limit has interrupted any code in this process. If so, results may depend on the machine's speed."""

    _hanging: ClassVar[set[CodeType]] = set()
    _active: ClassVar[list[processor_time]] = []
    """The limits that have been entered and not left, outermost first."""

    def __init__(self, limit: float = RUN_LIMIT, places: Sequence[str] = ()) -> None:
        self._limit = limit * self.share * slowness()
        self._turns = limit * self.share * TURNS
        self._places = tuple(places)
        self._until = self._first_until = 0.0
        self._ticks = 0
        self._calls = Calls(self._places)
        self._is_full = limit >= RUN_LIMIT
        """Whether a call that uses up this limit is a hang. A shorter limit also ends calls that are merely slow."""
        self._suspected: set[CodeType] = set()
        self._ignored: Stuck | None = None
        """An interruption that ended only a finalizer."""

    def __enter__(self) -> None:
        outer = self._innermost()
        # A loop over short inner blocks restarts the timer so often that the outer limit would never tick.
        if outer is not None and HAS_TIMERS and not self.is_suspended and _used() >= outer._until:
            processor_time.has_expired = True
            raise Stuck
        if isinstance(sys.stdout, Silence):
            sys.stdout.reset()
        self._until = _used() + self._limit  # ticks are unreliable, because a C call merges several
        self._first_until = self._until
        self._ticks = 0
        if HAS_TIMERS:
            self._before = signal.signal(signal.SIGVTALRM, self._tick)
            self._start_timers(self._limit)
        else:
            self._watch = LoopWatch(self._places, self._look)
            self._watch.start()
        self._print_ignored, sys.unraisablehook = sys.unraisablehook, self._on_ignored
        self._active.append(self)  # last, because only the main thread can set a handler

    def __exit__(self, *error: object) -> None:
        if self in self._active:  # not in a forked child
            self._active.remove(self)
        sys.unraisablehook = self._print_ignored
        if HAS_TIMERS:
            _set_timer(signal.ITIMER_VIRTUAL, 0)
            _set_timer(signal.ITIMER_PROF, 0)
            signal.signal(signal.SIGVTALRM, self._before)
            self._calls.end()
            stop_tracing()
            if (outer := self._innermost()) is not None:
                outer._start_timers(max(outer._first_until - _used(), 0))
        else:
            self._watch.stop()
        # ``lifted`` passes no arguments, because the block has not ended.
        if self._ignored is not None and error == (None, None, None):
            raise self._ignored

    def _on_ignored(self, ignored: sys.UnraisableHookArgs) -> None:
        """Python prints an exception that leaves a finalizer, and continues. Keep ``Stuck`` for the block's end."""
        if isinstance(ignored.exc_value, Stuck):
            self._ignored = ignored.exc_value
        else:
            self._print_ignored(ignored)

    @classmethod
    def _innermost(cls) -> processor_time | None:
        return cls._active[-1] if cls._active else None

    def _start_timers(self, seconds_left: float) -> None:
        if not self.is_suspended:
            tick = TICK * slowness()
            _set_timer(signal.ITIMER_VIRTUAL, tick, tick)
            _set_timer(signal.ITIMER_PROF, seconds_left + IN_C)

    def _tick(self, signum: int, frame: FrameType | None) -> None:
        # Raising inside ``__exit__`` would leave the timer running, which would interrupt the code after the block.
        if frame is not None and frame.f_code is processor_time.__exit__.__code__:
            return
        if self._innermost() is not self:  # another limit is being entered or left
            return
        # Python ignores an exception in a callback of the garbage collector, such as that of Hypothesis.
        if frame is not None and frame.f_code in (
            getattr(c, "__code__", None) for c in gc.callbacks
        ):
            return
        self._ticks += 1
        lasting = self._calls.sample(frame, _used())
        is_over = _used() >= self._until
        if (left := self._first_until - _used()) > 0:
            # The kernel's timer also counts system time, which is high when the program runs in the sandbox.
            _set_timer(signal.ITIMER_PROF, left + IN_C)
        self._suspect(lasting)
        looping = None
        if is_over:
            looping = self._note_hang(lasting)
            # Raise again later, because student code may catch BaseException.
            self._until += AGAIN
        for each, call in lasting if looping is None else ():
            if call.code in self._hanging or self._calls.is_in_known_loop(each, call):
                looping = each
                break
        if is_over or looping is not None:
            self._calls.abandon()
            processor_time.has_expired = True
            if looping is not None:
                interrupt(looping, Stuck)
            raise Stuck(looping)

    def _suspect(self, lasting: Stack) -> None:
        """Report a call that has run for long. Traced code is exempt, because it is many times slower."""
        if not lasting or sys.gettrace() is not None:
            return
        frame, call = holder(lasting, lasting[-1][1].ticks) or lasting[-1]
        seconds = SUSPICIOUS * self.share * slowness()
        if _used() - call.began >= seconds and call.code not in self._suspected:
            self._suspected.add(call.code)
            Calls.tell(Suspicion(call.code.co_filename, line_of(frame), call.code.co_name, seconds))

    def _note_hang(self, lasting: Stack) -> FrameType | None:
        """Remember the call that has used up the limit, and return its frame."""
        if (found := holder(lasting, self._ticks)) is None:
            return None
        frame, call = found
        self._hanging.add(call.code)
        if self._is_full and call.ticks >= _NEARLY_ALL * self._ticks:
            Calls.tell(self._calls.as_hang(call))
        return frame

    def _look(self, looping: CodeType) -> None:
        """Enforce the limit without timers. :class:`LoopWatch` calls this method from within a running loop.

        A browser has only a wall clock, so loop iterations are counted. The clock stops loops with slow
        iterations.
        """
        share = 0.02 if looping in self._hanging else 1
        spent = _used() - self._until + self._limit
        if self._watch.jumps >= share * self._turns or spent >= share * SLOW_TURNS * self._limit:
            self._hanging.add(looping)
            processor_time.has_expired = True
            raise Stuck

    @classmethod
    def suspend(cls) -> None:
        """Turn off the current limit, and later ones until ``is_suspended`` is reset."""
        cls.is_suspended = True
        if HAS_TIMERS:
            _set_timer(signal.ITIMER_VIRTUAL, 0)
            _set_timer(signal.ITIMER_PROF, 0)

    @classmethod
    @contextlib.contextmanager
    def lifted(cls) -> Iterator[None]:
        """Leave the innermost limit for a block that has its own limits. Afterwards, it starts again from zero."""
        limit = cls._innermost()
        if limit is not None:
            limit.__exit__()
        try:
            yield
        finally:
            if limit is not None:
                limit.__enter__()

    @classmethod
    def forget(cls) -> None:
        """Forget which functions are known to hang. Call this before grading another program."""
        cls._hanging.clear()


if hasattr(os, "register_at_fork"):
    # A child inherits no timers, and its CPU time starts at zero.
    os.register_at_fork(after_in_child=processor_time._active.clear)


def keep_last_words(file: IO[bytes]) -> None:
    """Write the stack to ``file`` if the kernel ends this process during a C call."""
    faulthandler.register(signal.SIGPROF, file, all_threads=False, chain=True)


_KEPT = 2_000
"""Characters that :class:`Silence` keeps from each end of a long write."""


class Silence(io.TextIOWrapper):
    """A replacement for stdout that keeps only the latest output, and raises ``EndlessPrints`` if there is too much."""

    printed = 0
    """The number of characters printed in this run or unit test."""

    def __init__(self) -> None:
        super().__init__(Path(os.devnull).open("wb"), encoding="utf-8")  # noqa: SIM115
        self._recent: deque[str] = deque(maxlen=500)
        """The latest writes. A call of ``print`` makes two for each argument."""

    def reset(self) -> None:
        """Start a new run or unit test."""
        self.printed = 0
        self._recent.clear()

    def forget_lines(self) -> None:
        """Drop the lines printed so far. They still count toward the limit."""
        self._recent.clear()

    def last_lines(self, count: int) -> list[str]:
        """Return the last lines that were printed since :meth:`reset`."""
        text = "".join(self._recent)
        return text.removesuffix("\n").split("\n")[-count:] if text else []

    def write_simulated(self, line: str) -> None:
        """Keep a line that a simulated node printed. The simulator limits those itself."""
        self._recent.append(f"{line[:_KEPT]}\n")

    def write(self, text: str) -> int:
        self.printed += len(text)
        check_printed(self.printed)
        self._recent.append(text if len(text) <= 2 * _KEPT else f"{text[:_KEPT]}...{text[-_KEPT:]}")
        return len(text)


def next_input() -> None:
    """Mark the start of another input of a test, so that the report omits what the program printed before."""
    if isinstance(sys.stdout, Silence):
        sys.stdout.forget_lines()
