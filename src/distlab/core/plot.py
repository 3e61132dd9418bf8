"""The curves that a verdict can carry. Results hold them too, and the sandbox loads results but no checker."""

from __future__ import annotations

from msgspec import Struct


class Plot(Struct, frozen=True):
    """Curves over time that show a statistical failure, such as the program's results next to a baseline."""

    title: str
    """What the values measure, with their unit, such as "Successful requests (%)"."""
    x_label: str
    x_step: float
    """The distance between two values of a curve. The first value is at 0."""
    curves: dict[str, tuple[float, ...]]
    """The values of each curve, by name. The program's own curve is first."""
    goal: float | None = None
    """The value that the program should reach."""

    def __hash__(self) -> int:
        """Keep verdicts and failures hashable, although ``curves`` is a dict."""
        return hash((self.title, frozenset(self.curves)))
