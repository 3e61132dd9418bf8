"""A member's slot in a run: the incarnations that are alive, and the faults of its machine."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from distlab.core.cluster import Member
from distlab.core.values import Address
from distlab.faults import AnyAction, JumpClock
from distlab.live.supervision.children import Child
from distlab.live.wire import child_protocol as protocol


class Failure(NamedTuple):
    """An error, of the program or of distlab, that ended a process."""

    address: Address
    incarnation: int
    reason: str
    """The exception's class and text."""
    report: str
    """The exception with the program's own stack frames, as text of several lines."""
    error: str
    """The exception's class."""


class Slot:
    """State of one member, over all its incarnations."""

    def __init__(self, address: Address, member: Member, number: int) -> None:
        self.address = address
        self.member = member
        self.number = number
        self.incarnation = -1
        self.child: Child | None = None
        """The newest incarnation, if it is alive."""
        self.is_up = False
        """The newest incarnation has begun, and has not ended."""
        self.is_wanted = False
        """Start a new incarnation as soon as the one that is being killed has ended."""
        self.has_failed = False
        """An error of the program ended it. It is not restarted: it would fail again."""
        self.endpoint = ""
        self.old: dict[int, Child] = {}
        """Incarnation -> process, of older ones that still run (fault ``Twin``)."""
        self.overlap: Callable[[], None] = lambda: None
        """Called when the newest incarnation has begun; schedules the end of the older one."""
        self.standing: list[AnyAction] = []
        """Faults of the machine: they are applied to each new incarnation."""
        self.figures = protocol.Figures()

    def send(self, message: protocol.ControlMessage) -> None:
        """Send to the newest incarnation, if it has begun."""
        if self.child is not None and self.is_up:
            self.child.send(message)

    def apply_fault(self, action: AnyAction) -> None:
        """Apply a fault of the machine, until :meth:`end_fault`."""
        self.standing.append(action)
        self.send(protocol.ApplyFault(action))

    def end_fault(self, action: AnyAction) -> None:
        """End a fault. If others of its kind have begun meanwhile, the last of them applies."""
        if action in self.standing:
            self.standing.remove(action)
            others = [other for other in self.standing if type(other) is type(action)]
            self.send(
                protocol.ApplyFault(others[-1])
                if others
                else protocol.ApplyFault(action, over=True)
            )

    def end_faults(self) -> None:
        """End all faults, except that a clock keeps its offset."""
        self.standing = [action for action in self.standing if isinstance(action, JumpClock)]
