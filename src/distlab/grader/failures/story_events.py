"""Chooses the events that explain a failure, and groups them into steps. A step is one handler with its effects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from distlab.trace import Event, Kind
from distlab.trace.causality import past
from distlab.trace.relevance import Relevance

ENOUGH_STEPS = 10
"""Causal predecessors are added until the explanation has this many steps. Evidence and faults are always shown."""
NEAREST_CAUSES = 4
"""The number of causal steps to follow back from evidence that belongs to no client operation."""

EFFECTS = frozenset(
    (Kind.SEND, Kind.WRITE, Kind.SYNC, Kind.JOB, Kind.STORE, Kind.RETURN, Kind.LOG, Kind.STOP)
)
HANDLED = frozenset(
    (
        Kind.START,
        Kind.CALL,
        Kind.DELIVER,
        Kind.TIMER,
        Kind.JOB_END,
        Kind.CONNECT,
        Kind.DISCONNECT,
        Kind.SYNC_FAILED,
    )
)
"""The kinds of events for which a node runs a handler."""
FAULTS = frozenset((Kind.FAULT, Kind.CRASH, Kind.HEAL, Kind.DROP, Kind.SYNC_FAILED))
DISK = frozenset((Kind.WRITE, Kind.SYNC))
_OUTCOMES = (Kind.SYNCED, Kind.DROP)


def step_of(event: Event) -> int:
    """Return the ID of the event whose handler caused this effect, or the event's own ID if it is not an effect."""
    is_effect = event.kind in EFFECTS or event.kind == Kind.CALL  # a handler may begin an operation
    return event.cause if is_effect and event.cause else event.id


def handler_of(event: Event, events: Mapping[int, Event]) -> Event:
    """Return the event whose handler led to this effect, completed sync or lost message. Others return themselves."""
    while event.cause in events and (step_of(event) != event.id or event.kind in _OUTCOMES):
        event = events[event.cause]
    return event


def marked_event(evidence: Sequence[Event], events: Mapping[int, Event]) -> Event | None:
    """Return the last piece of evidence for which code ran. A sync or a lost message counts where it was requested."""
    for event in reversed(evidence):
        if handler_of(event, events).kind in HANDLED:
            return events[event.cause] if event.kind in _OUTCOMES else event
    return None


class Steps:
    """The chosen events of a story, by step. A job runs between handlers, so each of its moments is a step."""

    def __init__(self, events: Mapping[int, Event]) -> None:
        self._events = events
        self._chosen: dict[int, dict[int, Event]] = {}
        self._moments: dict[tuple[int, int], int] = {}
        for event in events.values():
            if (job := events.get(step_of(event))) and job.kind == Kind.JOB:
                self._moments.setdefault((job.id, event.time), event.id)

    def __len__(self) -> int:
        return len(self._chosen)

    def __contains__(self, step: int) -> bool:
        return step in self._chosen

    def beginning(self, event: Event) -> Event:
        """Return the first event of this event's step."""
        step = step_of(event)
        return self._events.get(self._moments.get((step, event.time), step), event)

    def add(self, *events: Event) -> None:
        for event in events:
            if event.kind != Kind.PROBE:
                first = self.beginning(event)
                step = self._chosen.setdefault(first.id, {})
                step[event.id] = event
                if first.node == event.node and first.kind not in EFFECTS:
                    step[first.id] = first

    def add_calls(self, evidence: Sequence[Event]) -> None:
        """Add the invocations of the operations whose outcomes are in the evidence."""
        tickets = {event.ticket for event in evidence if event.kind == Kind.RETURN}
        self.add(*(e for e in self._events.values() if e.kind == Kind.CALL and e.ticket in tickets))

    def add_causes(self, evidence: Sequence[Event], end: int) -> None:
        """Add the causal predecessors of the evidence, up to the event ``end``, until there are enough steps."""
        for event in _causes([*self._events.values()], evidence):
            is_step = event.kind not in (Kind.FAULT, Kind.LOG, Kind.SYNCED)
            if len(self) < ENOUGH_STEPS and event.id <= end and is_step:
                self.add(event)

    def in_order(self) -> dict[int, list[Event]]:
        """Return the chosen events by the ID of their step's beginning. This order puts causes before effects."""
        return {first: sorted(step.values()) for first, step in sorted(self._chosen.items())}


def _causes(events: Sequence[Event], evidence: Sequence[Event]) -> Iterator[Event]:
    """Yield the events that led to the evidence, most relevant first.

    A delivery is accompanied by its send only if the sender's step is chosen anyway, because both show the same
    message.
    """
    by_id = {event.id: event for event in events}
    ids = [event.id for event in evidence]
    rank = Relevance(events, ids).rank
    distance = past(events, ids)
    near = [n for n, far in distance.items() if far <= NEAREST_CAUSES]
    ranked = sorted((n for n in rank if rank[n] < 1), key=rank.__getitem__)
    for event in (by_id[n] for n in (*ranked, *near)):
        is_first_start = event.kind == Kind.START and not event.incarnation
        is_injected_drop = event.kind == Kind.DROP and event.loss_reason == "drop"
        if not is_first_start and not is_injected_drop:
            yield event
