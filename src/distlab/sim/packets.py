"""The messages of programs that use sockets (:mod:`distlab.hosted`), as far as the simulator must understand them."""

from __future__ import annotations

from typing import ClassVar

from distlab.core.values import Config, Message, Timer


class Hosted(Config, frozen=True, kw_only=True):
    """The configuration of a member that is a program."""

    fails_silently: bool = False
    """Whether a power failure leaves its connections half open. Otherwise every crash ends them, as a kill does."""
    is_earlier_model: bool = False
    """The simulator copies this from the run's ``Noise``."""


class Packet(Message, frozen=True):
    """A message for a port. If a node addresses one to itself, it goes to whichever node has bound that port."""

    port: int
    is_plumbing: ClassVar[bool] = False
    """Whether the program never sees it, as with a handshake."""

    def caption(self) -> str:
        """Return what a diagram or a story calls it."""
        return type(self).__name__

    def __repr__(self) -> str:
        return self.caption()


class Bind(Packet, frozen=True):
    """Tells the simulator that the sender has bound or released a port. It is not transmitted."""

    is_tcp: bool
    is_bound: bool


class Unread(Packet, frozen=True):
    """Tells the simulator which of the sender's ends a kill would reset. It is not transmitted."""

    ends: tuple[int, ...]


class Patience(Packet, frozen=True):
    """Tells the simulator the options of one of the sender's ends, in microseconds. It is not transmitted."""

    end: int
    timeout: int = 0
    """``TCP_USER_TIMEOUT``, or 0."""
    idle: int = 0
    """The silence after which keepalive probes begin, or 0 for never."""
    interval: int = 0
    probes: int = 0


class Fsync(Packet, frozen=True):
    """Asks the simulator for a sync that holds nothing back. It is not transmitted."""

    paths: tuple[str, ...]


class FsyncReturn(Timer, frozen=True):
    """The oldest ``fsync`` of the program returns."""

    def __repr__(self) -> str:
        return "the return from an fsync"


class Segment(Packet, frozen=True):
    """A message in a TCP connection. ``port`` is that of the listening side."""

    end: int
    """The ID of the receiving end. That of the other end differs in the lowest bit."""
    number: int
    """Its place in this direction of the connection, from 0."""
    is_data: ClassVar[bool] = False
    """Whether the receiving process has to read it."""


class Dial(Segment, frozen=True):
    greeting: tuple[bytes, ...]
    is_plumbing = True

    def caption(self) -> str:
        return f"a new connection to port {self.port}"


class Close(Segment, frozen=True):
    """Ends a connection after the earlier segments, or refuses it."""

    is_plumbing = True

    def caption(self) -> str:
        return f"the {'end' if self.number else 'refusal'} of a connection to port {self.port}"


class Hangup(Close, frozen=True):
    """The kernel's ``Close`` for a process that was killed. Only the simulator sends it."""

    received: int
    """The number of segments that the process had received."""
    is_reset: bool

    def caption(self) -> str:
        if self.is_reset and self.number:
            return f"the reset of a connection to port {self.port}"
        return super().caption()


class Reset(Segment, frozen=True):
    """Ends a connection at once. Only the simulator sends it."""

    is_plumbing = True

    def caption(self) -> str:
        return f"the reset of a connection to port {self.port}"


class Expiry(Reset, frozen=True):
    """The receiver's own kernel gives up on a silent peer. Only the simulator sends it."""

    peer: str

    def caption(self) -> str:
        return f"the timeout of a connection to port {self.port}"


SURVEY = 0
"""The number of an :class:`Arm` that injects nothing, but asks for the places at which faults could strike."""


class Arm(Message, frozen=True):
    """Hands a planned ``Stall`` or ``Split`` to a program, possibly before it starts. Only the simulator sends it."""

    number: int
    until: int | None = None
    """The time at which the plan heals."""
    line: str = ""
    n: int = 1
    thread: str = ""
    at_store: bool = False
    is_split: bool = False
    amount: int = 0
    """The microseconds of a stall, or the bytes before a split."""
    only_gaps: bool = False
    """Whether a survey skips the places at which a stall would do no more than one at another place."""

    def is_over(self, now: int) -> bool:
        return self.until is not None and now >= self.until

    def duration(self, now: int) -> int:
        return self.amount if self.until is None else min(self.amount, self.until - now)


class Reached(Packet, frozen=True):
    """Tells the simulator where the :class:`Arm` with this number has struck. It is not transmitted."""

    number: int
    line: str
    at_store: bool
    is_split: bool
    thread: str = ""
    after: int = 0
    n: int = 1
    """In a survey, the number of visits to this place at this instant."""
