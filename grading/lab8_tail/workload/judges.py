"""Helpers for the judges of all parts. Times are in microseconds."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple, TypeVar

from distlab.check import Verdict, kept
from distlab.core import MS
from distlab.grade.lab import Judge, Run
from distlab.grade.uptime import end_of
from distlab.trace import Event, Kind

T = TypeVar("T")

IMMEDIATELY = 1 * MS
"""The time that a node may take for an action that the handout requires immediately."""


def ms(time: float) -> str:
    """Format a duration, such as ``12.5 ms``."""
    return f"{round(time / MS, 1):g} ms"


def incarnations(run: Run, role: str) -> list[list[Event]]:
    """Return the sends, deliveries and timers of each incarnation of the nodes that have this role."""
    nodes, found = set(run.cluster.with_role(role)), defaultdict(list)
    for event in run.trace.of(Kind.SEND, Kind.DELIVER, Kind.TIMER):
        if event.node in nodes:
            found[event.node, event.incarnation].append(event)
    return list(found.values())


def is_overdue(run: Run, trigger: Event, action: Event | None, delay: float = 0) -> bool:
    """Return whether ``action`` did not follow within ``delay`` of ``trigger``, although the node kept running."""
    due = trigger.time + delay + IMMEDIATELY
    if action is not None:
        return action.time > due
    return end_of(run, (trigger.node, trigger.incarnation)) > due


def for_each(
    subjects: Callable[[Run], Iterable[T]],
) -> Callable[[Callable[[Run, T], Iterator[Verdict]]], Judge]:
    """Turn a generator of violations into a judge that applies it to each subject and reports the first violation."""

    def decorate(check: Callable[[Run, T], Iterator[Verdict]]) -> Judge:
        return lambda run: next((v for one in subjects(run) for v in check(run, one)), kept())

    return decorate


def ids(*events: Event | None) -> list[int]:
    """Return the IDs of the events in chronological order, without those that are None."""
    return sorted(event.id for event in events if event is not None)


class Excess(NamedTuple):
    """An interval with more extra attempts than a budget allows."""

    extras: Sequence[Event]
    first_attempts: int
    allowed: int


def excess(
    firsts: Iterable[Event], extras: Iterable[Event], percent: int, burst: int
) -> Excess | None:
    """Return the first interval in which the extra attempts exceed ``percent`` of the first attempts plus ``burst``."""
    interval, count = list[Event](), 0
    for event, is_extra in sorted([*((e, False) for e in firsts), *((e, True) for e in extras)]):
        if is_extra:
            interval.append(event)
        else:
            count += 1
        if count * percent >= 100 * len(interval):
            interval, count = [], 0
        elif len(interval) > (allowed := burst + count * percent // 100):
            return Excess(interval, count, allowed)
    return None
