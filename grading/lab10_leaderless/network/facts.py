"""Which nodes took part in an operation, and how lossy a run was, whatever the messages are."""

from __future__ import annotations

from distlab.check import Entry
from distlab.faults import Delay, Drop
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind


def consulted(run: Run, entry: Entry) -> set[str]:
    """Return the nodes that took part in a finished operation, including its coordinator.

    A node took part if a chain of messages leads from the call to that node, and from there to the return.
    """
    known: dict[str, set[str]] = {entry.client: {entry.client}}
    carried: dict[int, set[str]] = {}
    for event in _messages(run):
        if event.id > entry.ret:
            break
        if event.id < entry.call:
            continue
        if event.kind == Kind.SEND and event.node in known:
            carried[event.id] = known[event.node]
        elif event.kind == Kind.DELIVER and event.cause in carried:
            known[event.node] = known.get(event.node, {event.node}) | carried[event.cause]
    return known[entry.client]


def is_starved(run: Run, since: int) -> bool:
    """Return whether the plan has several losses or delays, which may continue after this time."""
    plan = run.scenario.plan
    struck = sum(isinstance(fault.do, Drop | Delay) for fault in plan.faults)
    return struck > 2 and since < (plan.heal_at or run.time)


@once_per_run
def _messages(run: Run) -> list[Event]:
    return list(run.trace.of(Kind.SEND, Kind.DELIVER))
