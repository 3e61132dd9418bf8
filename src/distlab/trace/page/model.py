"""Computes the data for a run's interactive page: diagram rows, causes, node states and source lines.

:func:`as_plain` defines the format, and ``model.js`` reads it.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from itertools import zip_longest
from typing import Any

from msgspec import Struct

from distlab.trace.causality import host
from distlab.trace.event import Event, Kind, Trace
from distlab.trace.files import Head
from distlab.trace.labels import cut, event_words, plain
from distlab.trace.layout import Life, Mark, Scene, Shape, compose
from distlab.trace.story import story_of

ROWS = 60
"""The maximum number of rows shown initially. Clicking a gap reveals the less important rows."""

_AFTERWARDS = 20
"""The maximum number of rows shown initially after the point where two compared runs diverge."""

_LETTER = {Life.UP: "u", Life.DOWN: "d", Life.PAUSED: "p"}
_LONG = 2_000
"""The maximum number of characters kept for one field or state value."""


class Run(Struct, frozen=True):
    """One run that a page shows."""

    trace: Trace
    head: Head = Head()
    """The trace's header. Its ``about`` may hold the recorded ``states`` and source ``lines`` for each event."""
    name: str = ""
    """The run's label on a page with several runs, such as ``yours`` or ``reference``."""


def steps(trace: Trace) -> list[Event]:
    """Return the events that a reader can step through, which are all except the final probes."""
    return [event for event in trace.events if event.kind != Kind.PROBE]


def as_plain(run: Run) -> dict[str, Any]:
    """Convert a run to the data that the page's script reads.

    ``marks`` holds the diagram's rows, and ``events`` holds ``[id, host, cause, time, words]`` for every event.
    ``states`` describes each handler's state change: ``set`` has the changed fields, and ``before`` has the
    previous state if the page cannot derive it.
    """
    trace, head = run.trace, run.head
    draw = partial(compose, trace, nodes=head.nodes, evidence=head.evidence)
    story = story_of(head)
    scene = draw(writes=True, story=story)
    first = {(mark.event, mark.time, mark.words) for mark in draw(rows=ROWS).marks}
    known = trace.by_id()
    if story is not None and story.rows:
        told = {row.event for row in story.rows}
        sent = {event.id for event in trace.of(Kind.SEND) if event.cause in told}
        told |= {e.id for e in trace.of(Kind.DELIVER, Kind.DROP) if e.cause in sent}
        marks = (mark for mark in scene.marks if mark.event in told or mark.faults)
        first = {(mark.event, mark.time, mark.words) for mark in marks}
    lines = head.about.get("lines", {})
    return {
        "name": run.name,
        "columns": scene.columns,
        "leftOut": scene.left_out,
        "differs": None,
        "marks": [
            _mark(mark, scene, known) | {"first": (mark.event, mark.time, mark.words) in first}
            for mark in scene.marks
        ],
        "events": [
            [
                event.id,
                host(event),
                event.cause,
                event.time,
                f"{event.node} {event_words(event)}".strip(),
            ]
            for event in steps(trace)
        ],
        "states": _states(head.about.get("states", {}), known),
        "lines": {event: line for event, line in lines.items() if int(event) in known},
    }


def set_beside(one: dict[str, Any], other: dict[str, Any]) -> None:
    """Align two runs: show the same rows of both up to their first difference, and the rows that follow it."""
    # A story adds points without words of their own, which the other run does not have.
    ours, theirs = ([m for m in run["marks"] if m["words"] or m["name"]] for run in (one, other))
    pairs = zip_longest(ours, theirs)
    place = next((n for n, (a, b) in enumerate(pairs) if _said(a) != _said(b)), None)
    for run, marks in ((one, ours), (other, theirs)):
        if place is not None:
            run["differs"] = (
                run["marks"].index(marks[place]) if marks[place:] else len(run["marks"])
            )
    alike = len(theirs) if place is None else place
    for n, mark in enumerate(theirs):
        mark["first"] = ours[n]["first"] if n < alike else n < alike + _AFTERWARDS
    for mark in ours[alike : alike + 1]:
        mark["first"] = True


def _said(mark: dict[str, Any] | None) -> Any:
    return mark and [mark[part] for part in ("shape", "at", "from", "name", "words", "fields")]


def _mark(mark: Mark, scene: Scene, known: dict[int, Event]) -> dict[str, Any]:
    column = {name: place for place, name in enumerate(scene.columns)}
    event = known.get(mark.event)
    sent = event.cause if event is not None and mark.shape is Shape.LOST else mark.event
    return {
        "event": mark.event,
        "anchor": sent,  # a lost message has the same causes as its send
        "time": mark.time,
        "shape": mark.shape.value.replace(" ", "-"),
        "at": column.get(mark.node, -1),
        "from": column.get(mark.source, -1),
        "sent": mark.sent,
        "name": mark.name,
        "symbol": mark.symbol,
        "words": mark.words,
        "said": mark.said,
        "fields": _fields(event),
        "faults": mark.faults,
        "decisive": mark.decisive,
        "lives": "".join(_LETTER[life] for life in mark.lives),
    }


def _fields(event: Event | None) -> list[tuple[str, str]]:
    """Return every field of the event's message, timer or operation as a (name, text) pair."""
    if event is None:
        return []
    what = plain(event.what)
    if event.kind in (Kind.DROP, Kind.JOB_END):
        what = what[0]
    elif event.kind in (Kind.CALL, Kind.RETURN):
        what = what[1]
    if not isinstance(what, dict):
        return []
    return [(name, _text(value)) for name, value in what.items() if name != "type"]


def _text(value: Any) -> str:
    match value:
        case dict():
            inner = ", ".join(
                f"{name}={_text(item)}" for name, item in value.items() if name != "type"
            )
            return cut(f"{value.get('type', '')}({inner})", _LONG)
        case list():
            return cut(f"[{', '.join(map(_text, value))}]", _LONG)
        case str():
            return cut(value, _LONG) if value.isprintable() and value else repr(cut(value, _LONG))
        case _:
            return str(value)


def _states(states: dict[str, Any], known: dict[int, Event]) -> dict[int, dict[str, Any]]:
    """Return, for each event, only the fields of its node's state that changed."""
    current: dict[str, dict[str, str]] = {}
    told: dict[int, dict[str, Any]] = {}
    for number, (before, after) in sorted(states.items(), key=lambda item: int(item[0])):
        event = known.get(int(number))
        if event is None:
            continue
        node, old, new = event.node, _cut(before), _cut(after)
        entry: dict[str, Any] = {"node": node}
        if current.get(node) != old:
            entry["before"] = old
        entry["set"] = {name: text for name, text in new.items() if old.get(name) != text}
        current[node] = new
        told[event.id] = entry
    return told


def _cut(state: Sequence[Any] | dict[str, str]) -> dict[str, str]:
    return {name: cut(text, _LONG) for name, text in dict(state).items()}
