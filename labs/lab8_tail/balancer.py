"""A balancer for micro-partitions, with probation of slow servers (part E).

Each server holds many small partitions, so load can move in small steps. A move has two steps: copy the partition,
and drop a replica once the copy is complete. Every report describes the whole fleet, so a balancer that decides from
the report rather than from its memory also finishes the moves that it began before a crash.
"""

from __future__ import annotations

from collections import Counter
from statistics import median

from labs.lab8_tail.fleet import (
    BalancerBase,
    Command,
    Copy,
    Drop,
    EndProbation,
    Report,
    ServerReport,
    Shadow,
    StartProbation,
)

# TODO 8E: add any constants that you need


class Balancer(BalancerBase):
    """Moves partitions away from overloaded servers, and puts slow servers on probation."""

    # TODO 8E: declare your fields

    def on_start(self) -> None:
        raise NotImplementedError("8E: initialize your fields")

    def decide(self, report: Report) -> list[Command]:
        """Return the commands for this round. The fleet executes them in order."""
        raise NotImplementedError("8E: start and end probations, finish moves, and start new moves")

    # TODO 8E: add any helper methods that you need
