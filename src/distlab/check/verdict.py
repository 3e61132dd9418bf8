"""Verdicts, the results of checking a property: kept, broken or unknown, with a reason and supporting events.

A verdict is *unknown* if the checker exceeded its budget, or if the run never exercised the property. An unknown
verdict never counts as kept.
"""

from __future__ import annotations

from enum import StrEnum
from typing import Any

from msgspec import Struct, structs

from distlab.core.errors import plain
from distlab.core.plot import Plot


class Finding(StrEnum):
    """The three possible results of a check."""

    KEPT = "kept"
    BROKEN = "broken"
    UNKNOWN = "unknown"


class Verdict(Struct, frozen=True):
    """The result of checking one property on one run.

    A verdict is true only if the property was kept, so ``assert verdict`` also fails if the result is unknown.
    """

    finding: Finding
    reason: str = ""
    """A sentence that describes the violation, or explains why the result is unknown."""
    events: tuple[int, ...] = ()
    """The IDs of the events that show the violation, ending with the one that reveals it."""
    expected: str = ""
    got: str = ""
    is_absence: bool = False
    """Whether the violation is that something did *not* happen, so that no event or line of code caused it."""
    steps: tuple[str, ...] = ()
    """The steps that a unit test took before it failed, oldest first."""
    plot: Plot | None = None
    """For a statistical property: the measurements on which the verdict is based."""

    def __bool__(self) -> bool:
        return self.is_kept

    @property
    def is_kept(self) -> bool:
        return self.finding is Finding.KEPT

    @property
    def is_broken(self) -> bool:
        return self.finding is Finding.BROKEN


_KEPT = Verdict(Finding.KEPT)


def kept() -> Verdict:
    """Return the verdict that the property held in this run."""
    return _KEPT


def broken(reason: str, *events: int | None, expected: Any = "", got: Any = "") -> Verdict:
    """Return the verdict that the property was violated, with the reason and the expected and actual values.

    ``events`` are the IDs of the supporting events, ending with the one that reveals the violation. IDs that are
    0 or None are ignored, so you can pass the ``ret`` of an operation that never returned.
    """
    shown = tuple(event for event in events if event)
    return Verdict(Finding.BROKEN, plain(reason), shown, _text(expected), _text(got))


def never(reason: str, *events: int | None, expected: Any = "", got: Any = "") -> Verdict:
    """Return the verdict that a required event never happened. ``events`` show why it was required.

    >>> never("a transfer has no answer", 17, expected="by 800 ms", got="never").is_absence
    True
    """
    return structs.replace(broken(reason, *events, expected=expected, got=got), is_absence=True)


def unknown(reason: str) -> Verdict:
    """Return the verdict that the checker could not decide, with the reason."""
    return Verdict(Finding.UNKNOWN, plain(reason))


def _text(value: Any) -> str:
    return plain(value if isinstance(value, str) else repr(value))
