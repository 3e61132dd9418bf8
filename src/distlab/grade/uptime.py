"""When nodes ran, for judges with bounds of time: a node owes nothing while it stands still, or after its end.

A message may leave long after it was decided: a pause can come between the two. So a judge of "too late" counts
:func:`after`, and a judge of "too early" asks :func:`held_since`.
"""

from __future__ import annotations

from distlab.faults import Pause
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind

Life = tuple[str, int]
"""A node and its incarnation."""


@once_per_run
def _pauses(run: Run) -> list[Event]:
    return [event for event in run.trace.of(Kind.FAULT) if isinstance(event.what, Pause)]


def pauses(run: Run, node: str) -> list[Event]:
    """The faults that have made a node stand still, in order."""
    return [event for event in _pauses(run) if event.node == node]


def after(run: Run, node: str, time: int, duration: int) -> int:
    """The time at which a node has run for ``duration`` since ``time``; all in microseconds."""
    due = time + duration
    for pause in pauses(run, node):
        over = pause.time + pause.what.duration
        if time < over and pause.time <= due:
            due += over - max(time, pause.time)
    return due


def held_since(run: Run, node: str, time: int) -> int:
    """``time``; or a moment before the pause that has just ended then, and may have held a decision back."""
    for pause in reversed(pauses(run, node)):
        if pause.time <= time <= pause.time + pause.what.duration + MOMENT:
            time = pause.time - MOMENT
    return time


@once_per_run
def _ends(run: Run) -> dict[Life, int]:
    ends = run.trace.of(Kind.CRASH, Kind.STOP)
    return {(event.node, event.incarnation): event.time for event in ends}


def end_of(run: Run, life: Life) -> int:
    """The time at which a process ended; the run's end if it did not."""
    return _ends(run).get(life, run.time)
