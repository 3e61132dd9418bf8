"""Starts the sandbox process, exchanges frames with it, enforces its limits and kills it.

This module does not interpret the frames, but an invalid frame ends the process. A process that does not reply is
limited by its CPU time or, if it is blocked, by the number of idle samples. Neither limit depends on how busy the
machine is.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

from distlab.core.errors import HarnessBug
from distlab.grade.limits.cpu_limit import RUN_LIMIT
from distlab.grade.limits.machine_speed import slowness
from distlab.grade.runs.perform import frame_at
from distlab.grade.runs.sandbox_errors import Hung, IsolationBroken
from distlab.grader.reports.result import Frame
from distlab.grader.sandbox import frames as fr
from distlab.grader.sandbox.channel import Channel, Closed, Nonsense
from distlab.grader.sandbox.spawn import Child, ForkServer

STILL_LOOKS = 1200
"""The number of consecutive idle samples, taken 20 times per second, after which the sandbox counts as hung."""

STILL_AGAIN = 40
"""The lower limit of idle samples for a program that has hung before."""

SILENCE_AGAIN = 1.0
"""The CPU seconds allowed for a handler or function that has hung before. Others get ``RUN_LIMIT``."""

LAST_WORDS = 1.0
"""The CPU seconds that a process may use to send its stack before it is killed."""

ASKS = 10
"""The number of signals sent to request the stack. A program at its recursion limit may be unable to handle one,
which is common in an endless recursion with `finally`.
"""

RUN_BYTES = 1 << 26
"""The maximum number of bytes from the sandbox in one run."""

RUN_WORDS = 4_000_000
"""The maximum number of replies from the sandbox in one run."""

LOOK_EVERY = 512
"""The number of replies between checks of the sandbox's CPU time, if it replies quickly."""


class Link:
    """The connection to one sandbox process at a time."""

    def __init__(self, folders: Sequence[str], fork_server: ForkServer | None = None) -> None:
        self._fork_server = fork_server
        self._folders = [Path(folder) for folder in folders]
        """Folders of the student's code."""
        self.child: Child | None = None
        self.channel: Channel[fr.Said] | None = None
        self.is_lost = False
        """The process was killed for breaking the rules; it must not be used again."""
        self.is_in_flight = False
        """Whether the grader is waiting for a reply from the sandbox."""
        self._was_silent = False
        self.words = 0
        """Number of replies from this process."""
        self._limit = self._call_limit = RUN_LIMIT
        self._burnt_before = 0.0
        self._bytes_before = 0
        self._words_before = 0
        self._still = 0
        """The number of consecutive samples in which the process was idle."""
        self._burnt_last = -1.0
        self._sent: fr.Frame | None = None
        """The frame to which the sandbox has yet to reply."""
        self._burnt_at_silence: float | None = None
        """The sandbox's CPU seconds at the first sample after that frame was sent."""
        self._hanging: set[tuple[type, str]] = set()
        """The handlers and functions that were killed after using half of a run's limit in one call."""

    def open(self) -> None:
        """Start a process."""
        try:
            self.child = Child(self._fork_server)
        except Closed:
            raise HarnessBug("the sandbox process did not start") from None
        self.channel = Channel(self.child.socket, fr.Said, self.waiting)
        self.words = 0
        self.measure(self._limit)

    def measure(self, limit: float) -> None:
        """Reset the limits: ``limit`` CPU seconds, and the number of replies and bytes for one run."""
        self._limit, self._call_limit = limit, RUN_LIMIT
        if self.child is not None and self.channel is not None:
            self.child.draw_near()
            self._still = 0
            self._bytes_before, self._words_before = self.channel.received, self.words
            self.restart_clock()

    def restart_clock(self) -> None:
        """Count the run's CPU seconds from now on."""
        if self.child is not None:
            with contextlib.suppress(Closed):
                self._burnt_before = self.child.processor_seconds()

    def allow_long_calls(self) -> None:
        """Let a single call use the whole limit of the current run."""
        self._call_limit = self._limit

    def kill(self) -> None:
        """Kill the process, and mark it as lost."""
        self.is_lost = True
        if self.child is not None:
            self.child.kill()

    def forget(self) -> None:
        """Kill the process; another one may be started."""
        self.kill()
        self.child = self.channel = None
        self.is_lost = self.is_in_flight = False

    # -- turns --------------------------------------------------------------------------------------------------------

    def send(self, frame: fr.Frame) -> None:
        """Send a frame, to which the sandbox must reply next."""
        assert self.channel is not None
        self._still, self._sent, self._burnt_at_silence = 0, frame, None
        self.is_in_flight = True
        try:
            self.channel.send(frame)
        except Closed:
            self._lose_who_ended()

    def receive(self) -> fr.Said:
        """Receive the sandbox's next reply."""
        assert self.channel is not None
        self.words += 1
        if self.words % LOOK_EVERY == 0:
            self._look()
        try:
            said = self.channel.receive()
        except Closed:
            self._lose_who_ended()
        except MemoryError:
            self.reject("the program sent a reply that does not fit in memory")
        except Nonsense as error:
            self.reject(f"the program's process sent invalid data: {error}")
        self.is_in_flight = False
        return said

    def _lose_who_ended(self) -> NoReturn:
        how = self.child.how_it_ended() if self.child is not None else ""
        self.reject(f"the program ended its own process ({how})")

    def reject(self, why: str) -> NoReturn:
        """Kill the process, and raise ``IsolationBroken``."""
        self.is_lost = True
        raise IsolationBroken(f"isolation: {why}")

    # -- watching -----------------------------------------------------------------------------------------------------

    def waiting(self) -> None:
        """Check the limits. This is called every 50 ms while the sandbox does not reply."""
        assert self.child is not None
        self._look()
        self._sample()
        if self._still >= (STILL_AGAIN if self._was_silent else STILL_LOOKS):
            self._was_silent = True
            self.give_up()
        if self._burnt_at_silence is None:
            self._burnt_at_silence = self._burnt_last
        has_hung = self._callee() in self._hanging
        if self._silence() > (SILENCE_AGAIN if has_hung else self._call_limit):
            self.give_up()

    def _silence(self) -> float:
        """Return the CPU seconds used for the current request, scaled to the machine for which the limits were
        chosen.
        """
        if self._burnt_at_silence is None:
            return 0.0
        return (self._burnt_last - self._burnt_at_silence) / slowness()

    def _callee(self) -> tuple[type, str]:
        """Return the type of the current request, and the name of the handler, function or class that it runs."""
        names = (getattr(self._sent, field, "") for field in ("handler", "name", "program"))
        return type(self._sent), "".join(names)

    def _sample(self) -> None:
        assert self.child is not None
        burnt = self._burnt_last
        with contextlib.suppress(Closed):  # the next receive reports the closed socket
            burnt = self.child.processor_seconds()
        is_still = burnt == self._burnt_last and self.child.is_waiting()
        self._still, self._burnt_last = self._still + 1 if is_still else 0, burnt

    def _look(self) -> None:
        assert self.child is not None
        assert self.channel is not None
        with contextlib.suppress(Closed):  # the next receive reports the closed socket
            if self.child.processor_seconds() - self._burnt_before > self._limit * slowness():
                self.give_up()
        said = self.channel.received - self._bytes_before
        if said > RUN_BYTES or self.words - self._words_before > RUN_WORDS:
            self.reject("the program sent too much data in one run")

    def give_up(self) -> NoReturn:
        """Get the stack of a process that does not return, kill it, and raise ``Hung``."""
        assert self.child is not None
        assert self.channel is not None
        self.is_lost = True
        child = self.child
        self._sample()
        if 2 * self._silence() > RUN_LIMIT:
            self._hanging.add(self._callee())
        self._still, burnt_before = 0, self._burnt_last

        def waiting() -> None:
            self._sample()
            has_burnt = self._burnt_last - burnt_before > LAST_WORDS * slowness()
            if has_burnt or self._still >= STILL_AGAIN:
                raise Closed
            for _ in range(ASKS):
                child.ask_where_it_stands()
                time.sleep(0.001)

        self.channel.waiting = waiting
        child.ask_where_it_stands()
        hung = Hung()
        for said in self.channel.rest():
            if isinstance(said.word, fr.Hung):
                hung.frames = self.frames(said.word.places)
        raise hung

    # -- the student's lines ------------------------------------------------------------------------------------------

    def frames(self, places: tuple[fr.Place, ...]) -> tuple[Frame, ...]:
        """Convert the locations that are in the student's folders to stack frames."""
        return tuple(frame_at(*line) for line in self.lines(places))

    def lines(self, places: tuple[fr.Place, ...]) -> tuple[tuple[str, int, str], ...]:
        """Return the same locations as :meth:`frames`, as (file, line, function)."""
        found = []
        for place in places[-50:]:
            file = Path(place.file)
            theirs = any(file.is_relative_to(folder) for folder in self._folders)
            if theirs and ".." not in file.parts:
                found.append((place.file, place.line, place.function[:200]))
        return tuple(found)
