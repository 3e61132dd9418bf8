"""Link to the inside: starts the process, exchanges frames with it, enforces its limits, kills it.

It does not interpret the frames. Invalid ones end the process. A silent process is limited by its processor time, or if
it only waits, by the number of samples without activity: neither depends on how busy the machine is.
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
from distlab.grade.reports.result import Frame
from distlab.grade.runs.perform import frame_at
from distlab.grade.sandbox import frames as fr
from distlab.grade.sandbox.channel import Channel, Closed, Nonsense
from distlab.grade.sandbox.errors import Hung, IsolationBroken
from distlab.grade.sandbox.spawn import Child, ForkServer

STILL_LOOKS = 1200
"""Samples in a row, twenty a second, without activity, after which the inside counts as waiting for ever."""

STILL_AGAIN = 40
"""The same for a program that has hung before."""

SILENCE_AGAIN = 1.0
"""Processor seconds that a handler or function which has hung before may be silent; others have ``RUN_LIMIT``."""

LAST_WORDS = 1.0
"""Processor seconds that a process has to send its stack before it is killed."""

ASKS = 10
"""Signals in a row that ask for the stack: a program at its recursion limit, as an endless recursion with `finally`
mostly is, cannot answer."""

RUN_BYTES = 1 << 26
"""Most bytes from the inside in one run."""

RUN_WORDS = 4_000_000
"""Most replies from the inside in one run."""

LOOK_EVERY = 512
"""Replies between two checks of the inside's processor time, if it answers quickly."""


class Link:
    """The link to one process at a time."""

    def __init__(self, folders: Sequence[str], fork_server: ForkServer | None = None) -> None:
        self._fork_server = fork_server
        self._folders = [Path(folder) for folder in folders]
        """Folders of the student's code."""
        self.child: Child | None = None
        self.channel: Channel[fr.Said] | None = None
        self.is_lost = False
        """The process was killed for breaking the rules; it must not be used again."""
        self.is_in_flight = False
        """Whether it is the inside's turn."""
        self._was_silent = False
        self.words = 0
        """Number of replies from this process."""
        self._limit = RUN_LIMIT
        self._burnt_before = 0.0
        self._bytes_before = 0
        self._words_before = 0
        self._still = 0
        """Samples in a row without activity."""
        self._burnt_last = -1.0
        self._sent: fr.Frame | None = None
        """The frame that gave the inside its turn."""
        self._burnt_at_silence: float | None = None
        """Processor seconds of the inside at the first sample of its turn."""
        self._hanging: set[tuple[type, str]] = set()
        """Callees that have used up half a run's limit in one turn, and were killed."""

    def open(self) -> None:
        """Start a process."""
        try:
            self.child = Child(self._fork_server)
        except Closed:
            raise HarnessBug("the process for sealed grading did not start") from None
        self.channel = Channel(self.child.socket, fr.Said, self.waiting)
        self.words = 0
        self.measure(self._limit)

    def measure(self, limit: float) -> None:
        """Start a new budget: ``limit`` processor seconds, and the replies and bytes of a run."""
        self._limit = limit
        if self.child is not None and self.channel is not None:
            self.child.draw_near()
            self._still = 0
            self._bytes_before, self._words_before = self.channel.received, self.words
            with contextlib.suppress(Closed):
                self._burnt_before = self.child.processor_seconds()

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
        """Send a frame; the inside has the turn then."""
        assert self.channel is not None
        self._still, self._sent, self._burnt_at_silence = 0, frame, None
        self.is_in_flight = True
        try:
            self.channel.send(frame)
        except Closed:
            self._lose_who_ended()

    def receive(self) -> fr.Said:
        """Receive the inside's next reply."""
        assert self.channel is not None
        self.words += 1
        if self.words % LOOK_EVERY == 0:
            self._look()
        try:
            said = self.channel.receive()
        except Closed:
            self._lose_who_ended()
        except MemoryError:
            self.reject("the program says more at once than there is memory for")
        except Nonsense as error:
            self.reject(f"the program's process sent what makes no sense: {error}")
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
        """Called every 50 ms during silence: check the limits."""
        assert self.child is not None
        self._look()
        self._sample()
        if self._still >= (STILL_AGAIN if self._was_silent else STILL_LOOKS):
            self._was_silent = True
            self.give_up()
        if self._burnt_at_silence is None:
            self._burnt_at_silence = self._burnt_last
        if self._silence() > (SILENCE_AGAIN if self._callee() in self._hanging else RUN_LIMIT):
            self.give_up()

    def _silence(self) -> float:
        """Processor seconds of the inside's turn so far, as on the machine for which the limits were chosen."""
        if self._burnt_at_silence is None:
            return 0.0
        return (self._burnt_last - self._burnt_at_silence) / slowness()

    def _callee(self) -> tuple[type, str]:
        """What the inside was asked to run: the kind of frame, and the name of the handler, function or class."""
        names = (getattr(self._sent, field, "") for field in ("handler", "name", "program"))
        return type(self._sent), "".join(names)

    def _sample(self) -> None:
        assert self.child is not None
        burnt = self._burnt_last
        with contextlib.suppress(Closed):  # then the next word will not come
            burnt = self.child.processor_seconds()
        is_still = burnt == self._burnt_last and self.child.is_waiting()
        self._still, self._burnt_last = self._still + 1 if is_still else 0, burnt

    def _look(self) -> None:
        assert self.child is not None
        assert self.channel is not None
        with contextlib.suppress(Closed):  # then the next word will not come
            if self.child.processor_seconds() - self._burnt_before > self._limit * slowness():
                self.give_up()
        said = self.channel.received - self._bytes_before
        if said > RUN_BYTES or self.words - self._words_before > RUN_WORDS:
            self.reject("the program says more in one run than any program needs")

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
        """Convert to stack frames; only those in the student's folders."""
        return tuple(frame_at(*line) for line in self.lines(places))

    def lines(self, places: tuple[fr.Place, ...]) -> tuple[tuple[str, int, str], ...]:
        """Like :meth:`frames`, as (file, line, function)."""
        found = []
        for place in places[-50:]:
            file = Path(place.file)
            theirs = any(file.is_relative_to(folder) for folder in self._folders)
            if theirs and ".." not in file.parts:
                found.append((place.file, place.line, place.function[:200]))
        return tuple(found)
