"""The narrator of part 8F, which explains failures in terms of statistics, rounds and allocations."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from distlab.grade.narrator import counted, labeled
from distlab.trace import Event, Kind
from grading.lab8_tail.caching.fakes import CONTROLLER
from grading.lab8_tail.narrators.common import TailNarrator
from labs.lab8_tail.caches import Resize, RoundTimer, Stats


def _sizes(sizes: Mapping[str, int]) -> str:
    return ", ".join(f"{backend} {size:_}" for backend, size in sizes.items())


class Caching(TailNarrator):
    def operation(self, operation: Any) -> str:
        return ""

    def name(self, message: Any) -> str:
        if isinstance(message, Stats):
            return labeled(message, counted(len(message.observations), "request"))
        return labeled(message, _sizes(message.allocations) if isinstance(message, Resize) else "")

    def phrase(self, event: Event) -> str:
        return "runs a round" if isinstance(event.what, RoundTimer) else super().phrase(event)

    def proof(self) -> Iterable[Event]:
        """Add the previous round, whose requests or result the controller may have reused."""
        until = self.evidence[-1].id if self.evidence else self.until
        return self.history(CONTROLLER, until)[-6:]

    def view(self, node: str, probe: Any) -> Mapping[str, str]:
        if node != CONTROLLER:
            return {}
        fresh, row = 0, {}
        for event in self.history(node, self.at):
            if isinstance(event.what, RoundTimer):
                fresh = 0
            elif event.kind == Kind.DELIVER and isinstance(stats := event.what, Stats):
                fresh += len(stats.observations)
                row = {"reported allocations": _sizes(stats.allocations)}
                row |= {"used": "all" if stats.used == stats.allocations else _sizes(stats.used)}
        return {"fresh requests": str(fresh), **row}

    def waiting(self) -> Iterable[str]:
        resizes = self.find(Kind.SEND, Resize)
        yield f"The controller sent {counted(len(resizes), 'Resize message')} in the whole run."

    def suspected_methods(self) -> Iterable[str]:
        return ("on_stats", "run_round")
