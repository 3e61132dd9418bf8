"""Facts: what a run's trace says in a lab's terms, indexed once and read by every judge of a part.

class Facts:
    def __init__(self, run: Run) -> None:
        self.votes = {event.node: event for event in run.trace.sent(Vote)}


facts = once_per_run(Facts)


def all_voted(run: Run) -> Verdict:
    return kept() if len(facts(run).votes) == 3 else never("a participant has not voted")
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from distlab.grade.lab import Run
from distlab.grade.runs.one_more_fault import stated as stated

F = TypeVar("F")


def once_per_run(read: Callable[[Run], F]) -> Callable[[Run], F]:
    """``read``, called once for each trace: later calls return the same object, so nobody may change it."""

    def known(run: Run) -> F:
        if read not in run.trace.facts:
            run.trace.facts[read] = read(run)
        found: F = run.trace.facts[read]
        return found

    known.__doc__ = read.__doc__
    return known
