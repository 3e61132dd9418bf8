"""The judges of part 13A. They know the client's history and the faults, but none of the servers' messages."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import SECOND
from distlab.grade.facts import ms
from distlab.grade.lab import Run, Situation
from distlab.grade.runs.connectivity import majority_periods, outages, stalled_since
from distlab.grade.stability import quiet_from
from distlab.hosted.labs import Dial, Frames, Packet, Segment
from distlab.trace import Event, Kind
from grading.lab13_design.replication.cluster import CLIENT, DEADLINE
from labs.lab13_design.client import Append, Get

MESSAGES_PER_SECOND, MESSAGES_PER_OPERATION = 400, 40
"""The messages that each server may send in a run without faults."""


def described(entry: Entry) -> str:
    operation = entry.operation
    if isinstance(operation, Append):
        return f"request {entry.ticket} (append {operation.value!r} to {operation.key!r})"
    if not isinstance(operation, Get):
        return f"{entry.client}'s {operation!r}"
    return f"request {entry.ticket} (read {operation.key!r})"


def avoids_the_store(run: Run) -> Verdict:
    for event in run.trace.of(Kind.STORE):
        reason = f"{event.node} used self.store. A server may keep data only in its memory and on its own disk."
        return broken(reason, event.id)
    return kept()


def is_linearizable(run: Run) -> Verdict:
    """Every reply shows a whole list, so these direct checks decide linearizability without a search."""
    for key in dict.fromkeys(entry.operation.key for entry in run.history):
        entries = [entry for entry in run.history if entry.operation.key == key]
        for verdict in _violations(entries):
            return verdict
    return kept()


def _violations(entries: list[Entry]) -> Iterator[Verdict]:
    called = {e.operation.value: e.call for e in entries if isinstance(e.operation, Append)}
    longest: list[Entry] = []
    """The replies that were longer than all before them, in order."""
    for entry in sorted((e for e in entries if e.ret), key=lambda e: e.ret):
        values = entry.value
        said = f"The reply to {described(entry)}"
        for value, count in Counter(values).items():
            if called.get(value, entry.ret) >= entry.ret:
                yield broken(f"{said} has {value!r}, which the client had not appended.", entry.ret)
            if count > 1:
                yield broken(f"{said} has {value!r} more than once.", entry.ret, got=str(values))
        if isinstance(entry.operation, Append) and entry.operation.value not in values:
            yield broken(f"{said} lacks that value.", entry.ret, got=str(values))
        for other in longest:
            if any(a != b for a, b in zip(values, other.value, strict=False)):
                reason = f"{said} contradicts the reply to {described(other)}: neither list begins with the other."
            elif other.ret < entry.call and len(values) < len(other.value):
                lacking = other.value[len(values)]
                reason = f"{said} is stale: it lacks {lacking!r}, which the earlier reply to {described(other)} had."
            else:
                continue
            expected = f"a list that is consistent with {other.value}"
            yield broken(reason, other.ret, entry.ret, expected=expected, got=str(values))
        if not longest or len(values) > len(longest[-1].value):
            longest.append(entry)


def _finishes(run: Run, entry: Entry, start: int, condition: str) -> Verdict:
    if (run.time if entry.ended is None else entry.ended) <= start + DEADLINE:
        return kept()
    deadline = f"{ms(start + DEADLINE)}, {DEADLINE // SECOND} s after {condition}"
    reason = f"No reply to {described(entry)} had arrived by {deadline}."
    return never(reason, entry.call)


def finishes_after_faults(run: Run) -> Verdict:
    start, condition = quiet_from(run.scenario), "the last fault and the last call"
    late = (v for entry in run.history if not (v := _finishes(run, entry, start, condition)))
    return next(late, kept())


def may_have_a_long_outage(run: Run) -> bool:
    """Return whether the scenario leaves room for one of the ``majority_periods``."""
    noise = run.scenario.noise
    return not (noise.loss or noise.straggle or 0 < run.well_from < DEADLINE)


def finishes_without_a_minority(run: Run) -> Verdict:
    condition = "its call, although a majority of the servers could communicate"
    for entry in run.history:
        if (since := stalled_since(run, entry, "server", DEADLINE)) is not None:
            return _finishes(run, entry, since, condition)
    return kept()


def counted_sends(run: Run) -> list[Event]:
    """Return the servers' messages. On TCP, those are each new connection, and what one step writes to it."""
    sends: dict[object, Event] = {}
    for event in run.trace.of(Kind.SEND):
        if isinstance(event.what, Frames) and event.what.frames:
            sends[event.cause, event.what.end] = event
        elif isinstance(event.what, Dial) or not isinstance(event.what, Segment):
            sends[event.id] = event
    return [event for event in sends.values() if event.node != CLIENT]


def _kind(message: object) -> str:
    if isinstance(message, Packet):
        return "like " + re.sub(r"\d+", "N", message.caption())
    return type(message).__name__


def sends_few_messages(run: Run) -> Verdict:
    sends = counted_sends(run)
    each = MESSAGES_PER_SECOND * run.time // SECOND + MESSAGES_PER_OPERATION * len(run.history)
    limit = (each + MESSAGES_PER_OPERATION) * len(run.cluster.with_role("server"))
    if len(sends) <= limit:
        return kept()
    name, count = Counter(_kind(event.what) for event in sends).most_common(1)[0]
    reason = f"The servers sent {len(sends):,} messages in {ms(run.time)} without faults, {count:,} of them {name}."
    return broken(reason, expected=f"at most {limit:,}", got=f"{len(sends):,}")


MINORITY_OUT = Situation(
    "a minority of the servers was out for longer than the deadline",
    lambda run: bool(outages(run)) and any(majority_periods(run, "server", CLIENT, DEADLINE)),
)
