"""One more fault: written schedules run again, each with a fault that they do not have, at each point where it matters.

Theory of operation. A run of a schedule shows what the student's nodes do: what they send, write, sync and store, and
which timers fire. Each of these is a *point* at which something can go wrong. A part names each :class:`FaultKind` that
its programs must tolerate. Thousands of points differ in nothing but names and numbers, so each fault is tried once in
each *context*: the event that the node handles, what it has done since, and the two events that it will handle next.
These count because a fault shows in what comes after it: a fence that a crash has taken is missed when the late message
comes.

Each context is tried in the shortest run that shows it. Where a part has more than there is time for, a sample is
tried, spread over all, but the shorter the run, the likelier. It depends on the program alone, not on a seed.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple
from zlib import crc32

import msgspec

from distlab.core.values import MS, SECOND, Address
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Delay,
    Doing,
    Drop,
    Duplicate,
    FailSync,
    Fault,
    FillDisk,
    JumpClock,
    Nth,
    Pause,
    Plan,
    Survival,
    Trigger,
)
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import Lab, Part, Run
from distlab.grade.runs.perform import Performance
from distlab.grade.scenario import Scenario
from distlab.trace import Event, Kind

LATE = 400 * MS
"""How much later a message arrives, and how long a node stands still: whoever waited has decided."""

BACK = 30 * MS
"""From a power cut to the node's next start."""

AN_HOUR = 3600 * SECOND

FULL = 20 * MS
"""How long a disk is full."""

WELL = 100 * MS
"""From the end of the last fault to the plan's end, where the schedule's own plan does not end later."""

ENOUGH_EVENTS = 40_000
"""Events that all these runs of a part may take together: about a second."""

_MORE = "one more fault"
"""Key in the shape of these scenarios."""

POINTS = frozenset((Kind.SEND, Kind.DELIVER, Kind.TIMER, Kind.WRITE))
"""Kinds of events that points and contexts need besides those that every run records."""

_HANDLED = frozenset(
    (Kind.DELIVER, Kind.TIMER, Kind.START, Kind.CRASH, Kind.JOB_END, Kind.SYNC_FAILED)
)
"""Kinds of events that a node handles; all others are what it does."""

_WITH_VERB = frozenset((Kind.WRITE, Kind.STORE))
"""Kinds of events whose ``what`` begins with a verb."""


def stated(run: Run, key: str) -> Any:
    """What the schedule's author expects of its run, as its shape says: ``fine=True``. None with one more fault."""
    shape = run.scenario.shape
    return None if _MORE in shape else shape.get(key)


class Point(NamedTuple):
    """A fault that can be added to a run."""

    context: tuple[object, ...]
    """Equal for faults that differ only in names and numbers."""
    fault: Fault
    begins: int
    """The time at which the run starts to differ from the original, in microseconds."""
    ends: int
    """The time at which the fault has ended."""


def end_of_faults(run: Run) -> int:
    """The time at which the last fault of the run ends by itself; 0 if there is none."""
    struck = run.trace.of(Kind.FAULT)
    return max((e.time + (getattr(e.what, "duration", 0) or 0) for e in struck), default=0)


def with_added_faults(run: Run, points: Sequence[Point]) -> Scenario:
    """The run's scenario with these faults. The plan heals only after they have ended."""
    plan = run.scenario.plan
    heal_at = plan.heal_at or end_of_faults(run) + WELL
    heal_at = max(heal_at, *(point.ends + WELL for point in points))
    return msgspec.structs.replace(
        run.scenario,
        plan=Plan((*plan.faults, *(point.fault for point in points)), heal_at),
        shape={**run.scenario.shape, _MORE: True},
    )


class OneMoreFault:
    """The scenarios that follow from the runs shown so far."""

    def __init__(
        self,
        faults: frozenset[FaultKind],
        programs: frozenset[str],
        callers: frozenset[str] = frozenset(),
    ) -> None:
        self._faults = faults
        self._programs = programs
        """Modules with the student's nodes; faults strike only these, and messages from and to them."""
        self._callers = callers
        """Modules with the nodes that stand in for them, where the student's modules have functions only."""
        self._found: dict[tuple[object, ...], tuple[str, Scenario, int]] = {}
        """Context -> name in reports, scenario, and about how many events its run handles."""
        self._fewest: dict[tuple[object, ...], int] = {}
        """Context of an event -> events of the shortest run in which all its faults were found."""

    @staticmethod
    def of(lab: Lab, part: Part) -> OneMoreFault:
        """An instance that targets the nodes which run the part's modules."""
        own, all_parts = (
            frozenset(f"{lab.package}.{module}" for each in parts for module in each.modules)
            for parts in ((part,), lab.parts)
        )
        return OneMoreFault(part.faults, own, all_parts)

    def note(self, found: str, performance: Performance) -> None:
        """Find the points of a run that ended well, with :data:`POINTS` in its trace."""
        run = performance.run
        assert run is not None
        for point in self.points(performance):
            known = self._found.get(point.context)
            if known is None or known[2] > performance.events:
                name, scenario = f"{found}, and one more fault", with_added_faults(run, [point])
                self._found[point.context] = name, scenario, performance.events

    def targets(self, run: Run) -> set[Address]:
        """The nodes that run the student's code."""
        return _nodes(run, self._programs) or _nodes(run, self._callers)

    def scenarios(self, share: float = 1) -> Iterator[tuple[str, Scenario]]:
        """(name in reports, scenario): as many as this share of :data:`ENOUGH_EVENTS` allows."""
        left = int(share * ENOUGH_EVENTS)

        def place(context: tuple[object, ...]) -> int:
            return crc32(repr(context).encode()) * self._found[context][2]

        for context in sorted(self._found, key=place):
            found, scenario, events = self._found[context]
            left -= events
            if left < 0:
                return
            yield found, scenario

    def points(self, performance: Performance) -> Iterator[Point]:
        """The faults that can be added to a run, in the order of its events.

        Events whose faults were all found in a run that is no longer are passed over.
        """
        run, clocks_read = performance.run, performance.clocks_read
        assert run is not None
        if self._faults <= {FaultKind.REDELIVERY}:
            return
        nodes = self.targets(run)
        times = defaultdict[tuple[str, ...], int](int)
        """How often each effect has happened, in the terms of the triggers."""
        wrote: dict[str, tuple[int, Doing | None]] = {}
        """Node -> time of its last append, and the first sync since at the same time: it parts two appends."""
        for event, context in _in_context(run, nodes):
            full: Trigger | None = None
            if event.kind == Kind.SEND:
                message = type(event.what).__name__
                times[event.node, event.peer, message] += 1
                times[event.node, message] += 1
            elif event.kind == Kind.SYNC:
                for path in event.what:
                    times["sync", event.node, path] += 1
                if wrote.get(event.node) == (event.time, None):
                    path = event.what[0]
                    parts = Doing(event.node, "sync", path, times["sync", event.node, path])
                    wrote[event.node] = event.time, parts
            elif event.kind == Kind.WRITE and event.what[0] == "append":
                at, sync = wrote.get(event.node, (-1, None))
                full = At(event.time) if at < event.time else sync
                wrote[event.node] = event.time, None
            elif event.kind == Kind.STORE:
                times["store", event.node] += 1
            if context is None:
                continue
            is_own, reads_clock = event.node in nodes, event.node in clocks_read
            has_all = is_own, reads_clock, full is None, context
            if self._fewest.get(has_all, performance.events + 1) <= performance.events:
                continue
            self._fewest[has_all] = performance.events
            for fault_kind, when, do, lasts in _points(event, times, full):
                if fault_kind not in self._faults:
                    continue
                if fault_kind is not FaultKind.MESSAGES and not is_own:
                    continue
                if fault_kind is FaultKind.CLOCK and not reads_clock:
                    continue
                yield Point((_kind(do), *context), Fault(when, do), event.time, event.time + lasts)


def _points(
    event: Event, times: Mapping[tuple[str, ...], int], full: Trigger | None
) -> Iterator[tuple[FaultKind, Trigger, AnyAction, int]]:
    """(kind of fault, when, what, how long) for all that can go wrong at an event; ``full``: when the disk fills."""
    node, what = event.node, event.what
    no_power = Crash(node, BACK, Survival.NOTHING)
    match event.kind:
        case Kind.SEND:
            message = type(what).__name__
            this = Nth(node, event.peer, times[node, event.peer, message], message)
            yield FaultKind.MESSAGES, this, Drop(), 0
            yield FaultKind.MESSAGES, this, Delay(LATE), LATE
            yield FaultKind.MESSAGES, this, Duplicate(LATE // 2), LATE
            sends = Doing(node, "send", message, times[node, message])
            yield FaultKind.POWER, sends, no_power, BACK
        case Kind.SYNC:
            for path in what:
                syncs = Doing(node, "sync", path, times["sync", node, path])
                yield FaultKind.POWER, syncs, no_power, BACK
                yield FaultKind.DISK, syncs, FailSync(node), 0
        case Kind.WRITE if what[0] == "append" and full is not None:
            yield FaultKind.DISK, full, FillDisk(node, FULL), FULL
        case Kind.STORE if what[0] != "get":
            stores = Doing(node, "store", "", times["store", node])
            yield FaultKind.POWER, stores, no_power, BACK
        case Kind.TIMER:
            yield FaultKind.PAUSE, At(max(0, event.time - 1)), Pause(node, LATE), LATE
    if event.kind in (Kind.TIMER, Kind.DELIVER):
        for by in (AN_HOUR, -AN_HOUR):
            yield FaultKind.CLOCK, At(max(0, event.time - 1)), JumpClock(node, by), 0


def _kind(action: AnyAction) -> str:
    if isinstance(action, JumpClock):
        return "clock forth" if action.by > 0 else "clock back"
    return type(action).__name__


def _nodes(run: Run, modules: frozenset[str]) -> set[Address]:
    """The nodes whose program, or a class above it, is in one of these modules."""
    return {
        address
        for address, member in run.cluster.members.items()
        if _is_of(member.program, modules)
    }


@cache
def _is_of(program: type, modules: frozenset[str]) -> bool:
    return any(cls.__module__ in modules for cls in program.__mro__)


def _in_context(run: Run, nodes: set[Address]) -> Iterator[tuple[Event, tuple[object, ...] | None]]:
    """Each event with its context, which is equal for events that differ in names and numbers only.

    The context says where a node stands in its story: what it handles, and what it has done since. Only events of
    ``nodes`` have one, and messages that are sent to them.
    """
    stories: dict[str, list[str]] = {node: [] for node in nodes}
    """Node -> labels of all events that it handles."""
    events = run.trace.events
    labels = [_label(event) if event.node in nodes else "" for event in events]
    for event, label in zip(events, labels, strict=True):
        if label and event.kind in _HANDLED:
            stories[event.node].append(label)
    places = dict.fromkeys(stories, 0)
    done: dict[str, dict[str, int]] = {node: {} for node in nodes}
    """Node -> label -> how often it has done that since the last event that it handled."""
    for event, label in zip(events, labels, strict=True):
        is_message = event.kind == Kind.SEND
        if not label and not (is_message and event.peer in nodes):
            yield event, None
            continue
        node, does = (event.node, label) if label else (event.peer, _label(event))
        place, times = places[node], done[node].get(does, 0)
        story = stories[node][place - 1 if place else 0 : place if is_message else place + 2]
        yield event, (role_of(node), does, times, *story)
        if label and event.kind in _HANDLED:
            places[node], done[node] = place + 1, {}
        elif label:
            done[node][does] = times + 1


def _label(event: Event) -> str:
    kind, what = event.kind, event.what
    if kind in _WITH_VERB:
        return f"{kind} {what[0]}"
    return f"{kind} {type(what[1] if kind == Kind.JOB_END else what).__name__}"


@cache
def role_of(node: str) -> str:
    """A node's address without its number: ``s`` for ``s2``."""
    return re.sub(r"[-_]?\d+$", "", node)
