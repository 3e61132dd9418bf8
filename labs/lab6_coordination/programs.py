"""The programs that use the recipes of parts C2 and D, and what the two say to each other. Given.

A recipe extends its program. The program calls the methods that the recipe overrides; the recipe tells the program what
it has found out. Both are noted in the history, and that is what the judges read.
"""

from __future__ import annotations

from collections import deque

from distlab.core import MS, Address, Message, Ok, Operation, Ticket, Timer
from labs.lab6_coordination.client import Client, ClientConfig

# -- part C2: a program that follows the children of folders ------------------------------------------


class Follow(Operation, frozen=True):
    """Follow the children of a folder. Nothing happens if it is followed already."""

    path: str
    lists: int | None = None
    """Number of lists after which the program has had enough; None: never."""


class Saw(Operation, frozen=True):
    """In the history: the program was told a list, and wants more of them or not."""

    path: str
    children: tuple[str, ...]
    wants_more: bool


class Listener(Client):
    """The program of ``ChildrenWatch``."""

    _lists_wanted: dict[str, int | None]

    def on_start(self) -> None:
        self._lists_wanted = {}
        super().on_start()

    def follow(self, path: str) -> None:
        """Override: call ``report`` with the children of ``path``, now and whenever they have changed."""

    def report(self, path: str, children: tuple[str, ...]) -> bool:
        """Tell the program all children of a folder, sorted. False: it wants no more lists of that folder."""
        wanted = self._lists_wanted.pop(path, 0)
        wants_more = wanted is None or wanted > 1
        if wants_more:
            self._lists_wanted[path] = wanted and wanted - 1
        self.record(Saw(path, tuple(children), wants_more))
        return wants_more

    def on_follow(self, follow: Follow, ticket: Ticket) -> None:
        if follow.path not in self._lists_wanted:
            self._lists_wanted[follow.path] = follow.lists
            self.follow(follow.path)
        self.finish(ticket, Ok())


# -- part D1: a program that uses a resource under a lock ---------------------------------------------


class LockConfig(ClientConfig, frozen=True):
    path: str = "/lock"
    """The lock's folder: a child of the root. It may not exist yet, and nobody deletes it."""
    resource: Address = Address("resource")
    step: int = 40 * MS
    """Time between two uses of the resource."""


class Work(Operation, frozen=True):
    """Take the lock, use the resource so many times, and release the lock. Ends when it is released."""

    steps: int = 1
    patience: int | None = None
    """Microseconds after which the program releases the lock, whether it has got it or not; None: never."""


class Acquiring(Operation, frozen=True):
    """In the history: ``acquire`` is called."""


class Granted(Operation, frozen=True):
    """In the history: ``granted`` is called."""

    token: int


class Interrupted(Operation, frozen=True):
    """In the history: ``interrupted`` is called."""


class Releasing(Operation, frozen=True):
    """In the history: ``release`` is called."""


class Released(Operation, frozen=True):
    """In the history: ``released`` is called."""


class Use(Message, frozen=True):
    """From a holder to the resource, as a datagram."""

    token: int
    step: int


class Used(Message, frozen=True):
    """The resource's answer to each ``Use``."""

    token: int
    step: int
    is_accepted: bool


class WorkStep(Timer, frozen=True):
    """The next use of the resource is due, or the release."""


class WorkAbandoned(Timer, frozen=True):
    """The program's patience is over."""


class NextWork(Timer, frozen=True):
    """The lock is released, and more work waits."""


class Contender(Client):
    """The program of ``Lock``. It calls ``acquire`` and ``release`` in turn, and waits for ``released`` in between."""

    config: LockConfig  # pyright: ignore[reportIncompatibleVariableOverride]

    _works: deque[tuple[Work, Ticket]]
    _phase: str
    """Of the first work: "idle", "acquiring" (also while it holds the lock), or "releasing"."""
    _steps: int
    _token: int | None

    def on_start(self) -> None:
        self._works, self._phase, self._steps, self._token = deque(), "idle", 0, None
        super().on_start()

    def acquire(self) -> None:
        """Override: queue up for the lock, and call ``granted`` when it is this client's."""

    def release(self) -> None:
        """Override: give up the lock, or the place in its queue; call ``released`` when the node is gone."""

    def granted(self, token: int) -> None:
        """Tell the program that it holds the lock. It shows the token to the resource with each use."""
        self.record(Granted(token))
        if self._phase == "acquiring":
            self._token = token
            self.set_timer(WorkStep(), 0)

    def interrupted(self) -> None:
        """Tell the program that it may have lost the lock: it waits for the next ``granted``. Harmless at any time."""
        if self._token is not None:
            self.record(Interrupted())
            self._stop_working()

    def released(self) -> None:
        """Tell the program that this client has no node in the lock's folder any more."""
        self.record(Released())
        if self._phase == "releasing":
            self._phase = "idle"
            self.finish(self._works.popleft()[1], Ok(self._steps))
            self.set_timer(NextWork(), 0)

    def on_work(self, work: Work, ticket: Ticket) -> None:
        self._works.append((work, ticket))
        self.on_next_work()

    def on_next_work(self) -> None:
        if self._phase == "idle" and self._works:
            self._phase, self._steps = "acquiring", 0
            if (patience := self._works[0][0].patience) is not None:
                self.set_timer(WorkAbandoned(), patience)
            self.record(Acquiring())
            self.acquire()

    def on_work_step(self) -> None:
        if self._token is None or self._steps >= self._works[0][0].steps:
            self.on_work_abandoned()
            return
        self._steps += 1
        self.send(self.config.resource, Use(self._token, self._steps))
        self.set_timer(WorkStep(), self.config.step)

    def on_work_abandoned(self) -> None:
        self._stop_working()
        self.cancel_timer(WorkAbandoned())
        self._phase = "releasing"
        self.record(Releasing())
        self.release()

    def on_used(self, used: Used, sender: Address) -> None:
        """Nothing follows from a refusal here: the lock's own news ends the work."""

    def _stop_working(self) -> None:
        self._token = None
        self.cancel_timer(WorkStep())


# -- part D2: a program that wants to know who leads --------------------------------------------------


class Leads(Operation, frozen=True):
    """In the history: ``announce`` is called."""

    leader: str | None


class Spectator(Client):
    """The program of ``Observer``. The leader is the holder of the lock in ``config.path``."""

    config: LockConfig  # pyright: ignore[reportIncompatibleVariableOverride]

    def announce(self, leader: str | None) -> None:
        """Tell the program who leads: the data of the holder's node; None if there is no candidate."""
        self.record(Leads(leader))
