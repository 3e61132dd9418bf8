"""Short forms for writing scenarios. All times are in milliseconds."""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.faults import AnyAction, At, Clog, Crash, Cut, JumpClock, Trigger
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import named, scenario

Planned = tuple[Trigger, AnyAction]


def call(at: float, node: str, operation: str, **arguments: Any) -> Call:
    return Call(int(at * MS), node, operation, arguments)


def crash(at: int, node: str, down: int = 20) -> Planned:
    return At(at * MS), Crash(node, down * MS)


def cut(at: int, source: str, to: str, duration: int) -> Planned:
    return At(at * MS), Cut(source, to, duration * MS)


def clog(at: int, source: str, to: str, duration: int) -> Planned:
    return At(at * MS), Clog(source, to, duration * MS)


def jump_clock(at: int, node: str, by: int) -> Planned:
    return At(at * MS), JumpClock(node, by * MS)


def from_steps(*steps: Call | Planned, **options: Any) -> Scenario:
    """Return a scenario with these operations and faults."""
    calls = sorted((step for step in steps if isinstance(step, Call)), key=lambda step: step.at)
    return scenario(*calls, faults=[s for s in steps if not isinstance(s, Call)], **options)


schedule = named(from_steps)
