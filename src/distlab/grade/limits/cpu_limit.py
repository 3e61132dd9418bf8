"""Limit of processor time for student code that does not return. Never of wall time: machines are busy.

An endless loop is interrupted by an exception at its line, which the report shows. Python cannot interrupt a single C
call: then the kernel ends the process, which writes its stack before (:func:`keep_last_words`). Where there are no
interval timers, as in a browser, the program's loops are watched (:class:`~distlab.grade.limits.loop_watch.LoopWatch`).
"""

from __future__ import annotations

import faulthandler
import io
import os
import signal
import sys
import time
from collections import deque
from collections.abc import Sequence
from pathlib import Path
from types import CodeType, FrameType
from typing import IO, ClassVar

from distlab.core.log import check_printed
from distlab.grade.limits.loop_watch import LoopWatch
from distlab.grade.limits.machine_speed import slowness

RUN_LIMIT = 5.0
"""Processor seconds for a run or an exam. Runs take milliseconds, the longest exam one second."""

RETRY_LIMIT = 0.5
"""Processor seconds for a run while a scenario in which a handler hangs is minimised."""

BUSY_LIMIT = 3.0
"""The same for a program that sends events without end: enough to reach the simulator's limit of events."""

IN_C = 3.0
"""Processor seconds beyond the limit after which the kernel ends a process: it is inside a C call."""


class Stuck(BaseException):
    """Raised inside code that does not return. No ``Exception``, so that ``except Exception`` does not catch it."""


TICK = 0.1
"""Processor seconds between two samples of the stack; longer on slower machines, like all limits."""


AGAIN = 0.5
"""Processor seconds after which ``Stuck`` is raised again, if student code has caught it."""


HAS_TIMERS = hasattr(signal, "setitimer")

TURNS = 4_000_000
"""Without timers: turns of the program's loops that count as a processor second."""

SLOW_TURNS = 6
"""Without timers: factor for a limit by the wall clock."""


def _used() -> float:
    """Processor seconds that this process has used for itself; browsers do not tell them apart."""
    return os.times().user if HAS_TIMERS else time.process_time()


class processor_time:  # noqa: N801 - reads as what it is: ``with processor_time(5):``
    """Context manager: raises ``Stuck`` after ``limit`` processor seconds.

    It remembers functions below ``places`` that have used up half a limit in one call. Later calls of them are cut off
    after two ticks: so an endless loop costs its full limit once, not in every run.
    """

    share: ClassVar[float] = 1.0
    """Factor for all limits; below 1 only for tests with programs that are known to hang."""

    is_suspended: ClassVar[bool] = False
    """Whether all limits are off because a debugger is in use (:mod:`distlab.grade.limits.debugging`)."""

    has_expired: ClassVar[bool] = False
    """Whether a limit has interrupted any code in this process, whose results then depend on the machine."""

    _hanging: ClassVar[set[CodeType]] = set()

    def __init__(self, limit: float = RUN_LIMIT, places: Sequence[str] = ()) -> None:
        self._limit = limit * self.share * slowness()
        self._turns = limit * self.share * TURNS
        self._places = tuple(places)
        self._ticks = 0
        self._running: dict[FrameType, int] = {}
        """Stack frame at the last tick, innermost first -> the tick at which it was first seen."""

    def __enter__(self) -> None:
        if isinstance(sys.stdout, Silence):
            sys.stdout.reset()
        self._until = _used() + self._limit  # not a count of ticks: C calls merge several into one
        self._first_until = self._until
        if not HAS_TIMERS:
            self._watch = LoopWatch(self._places, self._look)
            self._watch.start()
            return
        self._before = signal.signal(signal.SIGVTALRM, self._tick)
        if self.is_suspended:
            return
        tick = TICK * slowness()
        signal.setitimer(signal.ITIMER_VIRTUAL, tick, tick)
        signal.setitimer(signal.ITIMER_PROF, self._limit + IN_C)

    def __exit__(self, *_: object) -> None:
        if not HAS_TIMERS:
            self._watch.stop()
            return
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.setitimer(signal.ITIMER_PROF, 0)
        signal.signal(signal.SIGVTALRM, self._before)
        self._running = {}

    def _tick(self, signum: int, frame: FrameType | None) -> None:
        # In ``__exit__`` the exception would leave the timer running, and hit the code after this block.
        if frame is not None and frame.f_code is processor_time.__exit__.__code__:
            return
        self._ticks += 1
        lasting = self._lasting(frame)
        is_over = _used() >= self._until
        if (left := self._first_until - _used()) > 0:
            # The kernel's timer counts system time, too, of which talking to a sealed program takes much.
            signal.setitimer(signal.ITIMER_PROF, left + IN_C)
        if is_over:
            long = [call for call, since in lasting if 2 * (self._ticks - since) >= self._ticks]
            self._hanging.update(long[:1])
            # Repeatedly, since student code may catch BaseException.
            self._until += AGAIN
        if is_over or any(call in self._hanging for call, _ in lasting):
            self._running = {}
            processor_time.has_expired = True
            raise Stuck

    def _look(self, looping: CodeType) -> None:
        """The same as ``_tick``, where there are no timers: called by the loop itself.

        A browser tells wall-clock time only, so turns of loops are counted. The clock ends those with slow turns.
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
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            signal.setitimer(signal.ITIMER_PROF, 0)

    @classmethod
    def forget(cls) -> None:
        """Forget which functions hang: another program is graded."""
        cls._hanging.clear()

    def _lasting(self, frame: FrameType | None) -> list[tuple[CodeType, int]]:
        """(function, first tick) of calls below ``places`` that were running at the last tick, too."""
        before, self._running = self._running, {}
        while frame is not None:
            if frame.f_code.co_filename.startswith(self._places):
                self._running[frame] = before.get(frame, self._ticks)
            frame = frame.f_back
        return [
            (call.f_code, since) for call, since in self._running.items() if since < self._ticks
        ]


def keep_last_words(file: IO[bytes]) -> None:
    """Write the stack to ``file`` if the kernel ends this process during a C call."""
    faulthandler.register(signal.SIGPROF, file, all_threads=False, chain=True)


_KEPT = 2_000
"""Characters that :class:`Silence` keeps from each end of a long write."""


class Silence(io.TextIOWrapper):
    """Keeps only the program's last prints. Raises ``EndlessPrints`` at the line that prints too much."""

    printed = 0
    """Characters printed in this run or exam."""

    def __init__(self) -> None:
        super().__init__(Path(os.devnull).open("wb"), encoding="utf-8")  # noqa: SIM115
        self._recent: deque[str] = deque(maxlen=500)
        """The latest writes. A call of ``print`` makes two for each argument."""

    def reset(self) -> None:
        """Start a new run or unit test."""
        self.printed = 0
        self._recent.clear()

    def last_lines(self, count: int) -> list[str]:
        """The last lines that were printed since :meth:`reset`."""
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
