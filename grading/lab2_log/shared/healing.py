"""Finds the time at which a run's faults really ended."""

from __future__ import annotations

from distlab.faults import Delay, Drop
from distlab.grade.lab import Run
from distlab.trace import Kind


def faults_end(run: Run, planned: int) -> int:
    """Return ``planned``, unless a fault lost or delayed a message later. If no end is planned, return 0.

    A fault that waits for the n-th message of a link also strikes after the plan has healed.
    """
    late = [
        event.time + getattr(event.what, "by", 0)
        for event in run.trace.of(Kind.FAULT)
        if isinstance(event.what, Drop | Delay) and 0 < planned < event.time
    ]
    return max(late, default=planned)
