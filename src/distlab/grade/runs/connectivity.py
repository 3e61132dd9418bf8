"""Which nodes of a run could communicate, and when. Judges of progress use it. Times are in microseconds."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations, pairwise
from typing import NamedTuple

from distlab.check import Entry
from distlab.faults import Clog, Cut, FillDisk, Partition, Pause, SlowDisk, SlowNode, Stall
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind


class Outage(NamedTuple):
    """An interval in which messages from ``source`` to ``to`` do not arrive promptly. ``*`` means every node."""

    source: str
    to: str
    start: int
    end: int


@once_per_run
def outages(run: Run) -> list[Outage]:
    """Return the outages that crashes, pauses and faults of links have caused. Single lost messages do not count."""
    events = run.trace.of(Kind.FAULT, Kind.CRASH, Kind.STOP)
    return [outage for event in events for outage in _caused_by(run, event)]


def _caused_by(run: Run, event: Event) -> Iterator[Outage]:
    fault, node = event.what, event.node
    end = event.time + getattr(fault, "duration", 0)
    if event.kind != Kind.FAULT:
        starts = (e.time for e in run.trace.of(Kind.START) if e.node == node and e.id > event.id)
        yield Outage(node, "*", event.time, next(starts, run.time))
    elif isinstance(fault, Pause | Stall | SlowNode | SlowDisk | FillDisk):
        yield Outage(node, "*", event.time, end)
    elif isinstance(fault, Cut | Clog):
        yield Outage(fault.source, fault.to, event.time, end)
    elif isinstance(fault, Partition):
        listed = sorted({name for group in fault.groups for name in group})
        for one in listed:
            near = {name for group in fault.groups if one in group for name in group}
            yield from (
                Outage(one, other, event.time, end) for other in listed if other not in near
            )


def is_connected(run: Run, one: str, other: str, start: int, end: int) -> bool:
    """Return whether both nodes were running and could exchange messages throughout the interval."""
    return not any(
        outage.source in (source, "*") and outage.to in (to, "*")
        for outage in outages(run)
        if outage.start <= end and start <= outage.end
        for source, to in ((one, other), (other, one))
    )


def majority_periods(run: Run, role: str, client: str, least: int) -> Iterator[tuple[int, int]]:
    """Yield each period of at least this length, before the plan heals, in which a majority should make progress.

    In such a period no fault begins or ends, no message is lost at random, and a majority of the nodes with this role
    can communicate in both directions. The client has no fault, so it can reach a leader outside that majority.
    """
    if run.scenario.noise.loss or run.scenario.noise.straggle:
        return
    servers, last = run.cluster.with_role(role), min(run.well_from or run.time, run.time)
    changes = {0, *(time for outage in outages(run) for time in outage[2:])}
    for event in run.trace.of(Kind.FAULT):
        late = getattr(event.what, "by", 0) or getattr(event.what, "after", 0)
        changes |= {event.time, event.time + late}
    for start, end in pairwise([*sorted(time for time in changes if 0 <= time < last), last]):
        if end - start < least:
            continue
        active = [each for each in outages(run) if each.start < end and start < each.end]
        if not any(client in each[:2] or each.source == "*" for each in active) and any(
            _are_connected(run, majority, start + 1, end - 1)
            for majority in combinations(servers, len(servers) // 2 + 1)
        ):
            yield start, end


def _are_connected(run: Run, nodes: Sequence[str], start: int, end: int) -> bool:
    pairs = [*combinations(nodes, 2)] or [(nodes[0], nodes[0])]
    return all(is_connected(run, one, other, start, end) for one, other in pairs)


def stalled_since(run: Run, entry: Entry, role: str, limit: int) -> int | None:
    """Return a time from which the operation waited for longer than ``limit`` in one of the
    :func:`majority_periods`, or None if there is none.
    """
    ended = run.time if entry.ended is None else entry.ended
    if ended - entry.began > limit:
        for start, end in majority_periods(run, role, entry.client, limit):
            if (since := max(start, entry.began)) + limit < min(end, ended):
                return since
    return None
