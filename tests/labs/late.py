"""A program that says everything a few milliseconds later: right wherever no handout names a shorter time."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Node, Timer
from distlab.core.values import SessionMessage
from distlab.grade.lab import Lab, Mutant, Part
from distlab.grade.solution import Solution, patch

LATE = 5 * MS

UNDER_A_LEASE = ("Look",)
"""Messages that leave at once: a lease that was good when they were decided on may be over a moment later."""


class Say(Timer, frozen=True):
    """That message leaves now."""

    number: int


def late(base: Any) -> Any:
    """The same node; its datagrams leave later, in their order.

    A task of lab 5 is the other way round. All that it has to say is said in sessions, and leaves later. Its datagrams
    are the given operators' reports, from which judges learn what was read and handed over, and when.
    """
    is_task = hasattr(base, "transmit")

    class Late(base):  # type: ignore[misc]
        to_say: dict[int, tuple[Any, Any]]
        postponed: int

        def on_start(self) -> None:
            self.to_say, self.postponed = {}, 0
            super().on_start()

        def send(self, to: Any, message: Any) -> None:
            in_session = isinstance(message, SessionMessage)
            if in_session != is_task or type(message).__name__ in UNDER_A_LEASE:
                super().send(to, message)
                return
            self.postponed += 1
            self.to_say[self.postponed] = to, message
            self.set_timer(Say(self.postponed), LATE)

        def on_say(self, timer: Say) -> None:
            super().send(*self.to_say.pop(timer.number))

    return Late


def put_late(lab: Lab, part: Part, solution: Solution) -> None:
    """Put such a node in the place of each that the part's modules have."""
    for name in part.modules:
        module = solution.module(name)
        for key, value in list(vars(module).items()):
            is_node = isinstance(value, type) and issubclass(value, Node)
            is_late = hasattr(value, "on_say")  # by a class that it is derived from
            if is_node and value.__module__ == module.__name__ and not is_late:
                put(lab, part.code, f"{name}:{key}", late(value))


def put(lab: Lab, code: str, replaces: str, by: Any) -> None:
    """Put ``by`` in the place of one thing of the solution that was loaded."""
    mutant = Mutant(
        name="unusual", code="", part=code, replaces=replaces, by=by, story="", source="", breaks=""
    )
    patch(lab, mutant)
