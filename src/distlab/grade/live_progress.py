"""Progress of a live run, from the lines of its record as they are written.

A lab that shows more, such as who leads, adds it in a subclass of :class:`Operations`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence

from distlab.live.records.portable import from_plain
from distlab.live.records.recorder import Line
from distlab.trace import Kind


class Operations:
    """Progress of a run with ``rounds`` operations: the number of each outcome."""

    def __init__(self, rounds: Sequence[Sequence[object]]) -> None:
        self.total = sum(map(len, rounds))
        self.outcomes: Counter[str] = Counter()
        self.lost = 0
        """Number of messages lost."""

    def see(self, line: Line) -> None:
        """Count one event."""
        if line.kind == Kind.RETURN:
            _, outcome = from_plain(line.what)
            self.outcomes[type(outcome).__name__] += 1
        elif line.kind == Kind.DROP:
            self.lost += 1

    def ended(self, noun: str = "operations", words: Mapping[str, str] | None = None) -> str:
        """The outcomes in words; ``words`` replaces the names of ``Ok``, ``Fail`` and ``Info``."""
        told = sorted(self.outcomes.items())
        counts = "  ".join(f"{words[name] if words else name} {count}" for name, count in told)
        return f"{noun} {self.outcomes.total()}/{self.total}  {counts}".rstrip()

    def lines(self) -> list[str]:
        """The progress as lines of text."""
        return [self.ended(), f"messages lost {self.lost}"]


def sends(line: Line, message: str) -> bool:
    """Whether the event is the sending of a message of this class."""
    return line.kind == Kind.SEND and line.what.get("$blob", "").endswith(f":{message}")
