"""Finds the steps that produced the state from which a failure was computed, without knowing the protocol.

A step depends on the step that sent its message, and on the steps that last changed the fields that it read. Nearly
every step is an indirect dependency of the failure, so each dependency has a length, and the nearest steps win. A
field that rarely changes, such as the one that makes a node the leader, is nearer than one that every heartbeat sets.
"""

from __future__ import annotations

import heapq
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from math import log2

from distlab.grader.failures.story_events import handler_of
from distlab.trace import Event, Kind, Trace

MESSAGE, FIELD, TIMER = 0.5, 1.0, 2.0
"""The lengths of the dependencies."""
GAINS_VALUE, LOSES_VALUE, IS_COPY = 1.0, 2.0, 2.0
"""How much nearer a step counts if its node gains or loses a disputed value, or if a duplicate changes its state."""
IS_ALIKE = 0.75
"""How much farther a step counts for each nearer one in which the same message changed the same fields."""

States = Mapping[int, Sequence[Mapping[str, str]]]
"""For each step, the fields of its node before and after it."""


class Dataflow:
    """The dependencies between the steps of one run. A step that ``reads`` does not list has read every field."""

    def __init__(
        self,
        trace: Trace,
        states: States,
        reads: Mapping[int, Collection[str]],
        disputed: Collection[str],
    ) -> None:
        self._events, self._reads = trace.by_id(), reads
        self._writers = defaultdict[str, dict[str, list[int]]](dict)
        """For each node and field, the steps that changed it."""
        self._movers = defaultdict[tuple[str, str], list[int]](list)
        """For each node and field, the steps that added or removed a disputed value."""
        self.changed: dict[int, list[str]] = {}
        """The fields that each step changed, if it changed any. A restart is compared with the state at the crash."""
        self._bonus = defaultdict[int, float](float)
        latest: dict[str, Mapping[str, str]] = {}
        for step, (before, after) in sorted(states.items()):
            event = self._events[step]
            old = latest.get(event.node, after) if event.kind == Kind.START else before
            self._note(event, old, after, disputed)
            latest[event.node] = after
        for step in trace.duplicates():
            self._bonus[step] += IS_COPY

    def _note(
        self, step: Event, old: Mapping[str, str], new: Mapping[str, str], disputed: Collection[str]
    ) -> None:
        for name in (name for name in new if old.get(name) != new[name]):
            self.changed.setdefault(step.id, []).append(name)
            self._writers[step.node].setdefault(name, []).append(step.id)
            for value in disputed:
                if old.get(name, "").count(value) != new[name].count(value):
                    self._movers[step.node, name].append(step.id)
                    had, has = (any(value in text for text in s.values()) for s in (old, new))
                    bonus = GAINS_VALUE / 2 if had == has else GAINS_VALUE if has else LOSES_VALUE
                    self._bonus[step.id] = max(self._bonus[step.id], bonus)

    def nearest(self, steps: Iterable[int], with_final_state: bool) -> list[int]:
        """Return the state changes on which ``steps``, and optionally the final state, depend. The nearest is first."""
        heap = [(0.0, step) for step in steps]
        if with_final_state:
            end = max(self._events, default=0) + 1
            for node, fields in self._writers.items():
                heap += self._sources(node, fields, end)
        heapq.heapify(heap)
        distance: dict[int, float] = {}
        while heap:
            far, step = heapq.heappop(heap)
            if step not in distance:
                distance[step] = far
                for length, earlier in self._dependencies(self._events[step]):
                    heapq.heappush(heap, (far + length, earlier))
        found = distance.keys() & self.changed.keys()
        rank = {step: distance[step] - self._bonus[step] for step in found}
        alike = Counter[tuple[object, ...]]()
        for step in sorted(found, key=lambda step: (rank[step], -step)):
            event = self._events[step]
            key = (event.kind, event.peer or event.node, repr(event.what), *self.changed[step])
            rank[step] += IS_ALIKE * alike[key]
            alike[key] += 1
        return sorted(found, key=lambda step: (rank[step], -step))

    def judged_writes(self, violation: Event) -> list[int]:
        """For each field that an invariant reads, return its last change on another node, other than by a restart."""
        last = {
            name: step
            for step, names in self.changed.items()
            for name in names
            if step < violation.id
            and name.partition(".")[0] in self._reads.get(0, ())
            and self._events[step].node != violation.node
            and self._events[step].kind != Kind.START
        }
        return sorted({*last.values()})

    def _dependencies(self, step: Event) -> Iterator[tuple[float, int]]:
        if cause := self._events.get(step.cause):
            yield TIMER if step.kind == Kind.TIMER else MESSAGE, handler_of(cause, self._events).id
        read = self._reads.get(step.id)
        fields = [
            name
            for name in self._writers[step.node]
            if read is None or name.partition(".")[0] in read
        ]
        yield from self._sources(step.node, {*fields, *self.changed.get(step.id, ())}, step.id)

    def _sources(self, node: str, fields: Iterable[str], at: int) -> Iterator[tuple[float, int]]:
        for name in fields:
            writers, movers = self._writers[node].get(name, []), self._movers[node, name]
            if count := bisect_left(writers, at):
                yield FIELD + log2(count) / 4, writers[count - 1]
            if count := bisect_left(movers, at):
                yield FIELD, movers[count - 1]


def states_from_messages(events: Iterable[Event]) -> States:
    """Estimate the states of sandboxed nodes: a node remembers the latest message of each class from each peer."""
    latest = defaultdict[str, dict[str, str]](dict)
    states = {}
    for event in events:
        if event.kind == Kind.DELIVER:
            old = latest[event.node]
            new = {**old, f"{type(event.what).__name__} {event.peer}": repr(event.what)}
            states[event.id], latest[event.node] = (old, new), new
    return states
