"""The threads of one process. A thread runs until it waits, so only a planned stall interrupts plain code."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from random import Random
from typing import Any, Protocol

from greenlet import greenlet  # type: ignore[import-untyped]

from distlab.core import MS
from distlab.hosted.machine import Machine

LONGEST_SPIN = 16 * MS
"""A busy loop is suspended for longer and longer, up to this time, so that simulating it stays cheap."""
MOST_SWITCHES = 500
"""The number of switches at one instant after which threads that keep waking each other count as a busy loop."""


class Obstacle(Protocol):
    """A lock, or a thread that is being joined."""

    is_certain: bool
    """Whether no thread but its blocker can possibly end the wait."""

    def blocker(self) -> Thread | None:
        """Return the thread that is expected to end a wait for it, if there is one."""


@dataclass(eq=False, slots=True)
class Thread:
    number: int
    """Its place in the order of starts. The main thread has 0."""
    stack: Any
    handle: Any = None
    """The program's ``threading.Thread``. That of the main thread is created on demand."""
    is_ready: Callable[[], object] = lambda: True
    due: int | None = None
    obstacle: Obstacle | None = None
    """What it waits for without a timeout."""
    is_interrupted: bool = False
    """Whether it is suspended at a place where its code does not expect to wait."""
    locks: int = 0
    """The number of locks that it holds."""
    has_ended: bool = False
    is_certain: bool = True
    work: float = 0
    spin: int = MS
    default_loop: Any = None
    asyncio_state: tuple[Any, Any, Any] = (None, None, (None, None))

    @property
    def name(self) -> str:
        return "MainThread" if self.handle is None else str(self.handle._name)

    def blocker(self) -> Thread | None:
        return None if self.has_ended else self


class Scheduler:
    def __init__(
        self, process: object, machine: Machine, seed: int, main: Callable[[], None]
    ) -> None:
        self._process = process
        self._machine = machine
        self._random = Random(seed)
        self._numbers = itertools.count()
        self.all: list[Thread] = []
        self.main = self.current = self.add(main)
        self._rests_until: int | None = None
        self._spin = MS

    def add(self, run: Callable[[], None], handle: object = None) -> Thread:
        thread = Thread(next(self._numbers), greenlet(run), handle)
        thread.stack.process = self._process
        self.all.append(thread)
        return thread

    def new_hash(self) -> int:
        return self._random.getrandbits(40)

    @property
    def has_several(self) -> bool:
        return len(self.all) > 1

    @property
    def is_interrupted(self) -> bool:
        """Whether the program's variables may be in the middle of an update."""
        return any(thread.is_interrupted for thread in self.all)

    @property
    def due(self) -> int | None:
        due = self._rests_until
        for thread in self.all:
            if thread.due is not None and (due is None or thread.due < due):
                due = thread.due
        return due

    # -- for the process ------------------------------------------------------------------------------------------

    def ready(self) -> list[Thread]:
        now = self._machine.now
        return [
            one for one in self.all if (one.due is not None and one.due <= now) or one.is_ready()
        ]

    def _can_run(self, thread: Thread) -> object:
        return (thread.due is not None and thread.due <= self._machine.now) or thread.is_ready()

    def turns(self, ready: list[Thread]) -> Iterator[Thread]:
        """Yield the thread to run next, until all wait. Every ready thread gets a turn in each round."""
        self._rests_until = None
        switches = 0
        while ready:
            if switches >= MOST_SWITCHES:
                self._rests_until = self._machine.now + self._spin
                self._spin = min(2 * self._spin, LONGEST_SPIN)
                return
            if len(ready) > 1:
                self._random.shuffle(ready)
            for thread in ready:
                # An earlier one may have taken the lock or the data for which this one waits.
                if thread is ready[0] or self._can_run(thread):
                    switches += 1
                    thread.due = None
                    yield thread
                    if thread.stack.dead:
                        self.all.remove(thread)
                        self._machine.catch_up()
            ready = self.ready() if len(self.all) > 1 or ready != self.all else []
        self._spin = MS

    # -- for the running thread -----------------------------------------------------------------------------------

    def suspend(self, is_ready: Callable[[], object], deadline: int | None) -> None:
        thread = self.current
        thread.is_ready = is_ready
        thread.due = deadline
        thread.work = 0
        thread.spin = MS
        self._switch_out(thread)

    def offer_turn(self) -> None:
        """Perhaps let the other ready threads run first. No time passes."""
        if self.has_several and self._random.getrandbits(1):
            thread = self.current
            thread.is_ready = lambda: True
            with self.interruption():
                self._switch_out(thread)

    def _switch_out(self, thread: Thread) -> None:
        thread.stack.parent.switch()
        thread.is_ready = (
            bool  # the condition may refer to a socket that the program is about to drop
        )

    @contextlib.contextmanager
    def interruption(self) -> Iterator[None]:
        thread = self.current
        thread.is_interrupted = True
        try:
            yield
        finally:
            thread.is_interrupted = False
