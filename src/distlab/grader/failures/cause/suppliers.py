"""Finds the student's lines that supplied the values with which provided code raised an exception."""

from __future__ import annotations

from collections.abc import Iterator

from distlab.grade.lab import Part
from distlab.grade.runs.perform import definition, frame_at
from distlab.grade.solution import Solution
from distlab.grader.failures.activity import Activities
from distlab.grader.failures.cause.locator import MOST_PLACES
from distlab.grader.failures.own_errors import attempting
from distlab.grader.failures.recording import Recording
from distlab.grader.failures.story_events import HANDLED
from distlab.grader.reports.result import Basis, Cause, Frame, State
from distlab.trace import Event, Kind
from distlab.trace.labels import milliseconds

_SHORT_VALUE = 40

Supplier = tuple[Frame, str, int]
"""A line, a sentence about what it supplied, and the ID of the event in which it did."""


def suppliers(
    part: Part, solution: Solution, recording: Recording
) -> tuple[Cause | None, list[int]]:
    """Return the lines and their events. There are none if the exception was raised by the student's own code."""
    with attempting("look for the cause", solution):
        return _suppliers(part, solution, recording)
    return None, []


def _suppliers(
    part: Part, solution: Solution, recording: Recording
) -> tuple[Cause | None, list[int]]:
    problem, run = recording.performance.problem, recording.performance.run
    if run is None or problem is None or problem.state is not State.CRASHED:
        return None, []
    crash = run.trace.by_id().get(problem.event)
    if crash is None or not part.modules or solution.is_sandboxed:
        return None, []
    life = [
        event
        for event in run.trace.events
        if (event.node, event.incarnation) == (crash.node, crash.incarnation)
        and event.kind in HANDLED
    ]
    activities = Activities(part, solution, run.scenario, {event.id for event in life})
    if crash.id not in activities.of or not activities.of[crash.id].raised_in_provided_code:
        return None, []
    found: list[Supplier] = []
    for returned in activities.of[crash.id].returned[-1:]:
        note = "It was the last of your functions to return before the error."
        found += [(frame, note, crash.id) for frame in definition(returned, solution)]
    if crash.kind == Kind.DELIVER and (calls := recording.performance.calls.get(crash.cause)):
        note = f"It sent the {type(crash.what).__name__} that {crash.node} was handling."
        found.append((frame_at(*calls[-1]), note, crash.cause))
    for field in reversed(activities.of[crash.id].reads):
        found += _last_write(field, life, activities, recording)
    if not found:
        return None, []
    places, notes, events = zip(*found[:MOST_PLACES], strict=True)
    return Cause(places, Basis.VALUE, notes=notes), list(events)


def _last_write(
    field: str, life: list[Event], activities: Activities, recording: Recording
) -> Iterator[Supplier]:
    for step in reversed(life):
        activity = activities.of.get(step.id)
        if activity is None or not (field in activity.assigned or field in activity.used):
            continue
        before, after = recording.states.get(str(step.id), ({}, {}))
        changed = {name.partition(".")[0] for name in after if before.get(name) != after[name]}
        line = activity.assigned.get(field) or (field in changed and activity.used.get(field))
        if line:
            verb = "set" if field in activity.assigned else "used"
            note = f"It {verb} {field} on {step.node} at {milliseconds(step.time)} ms"
            if 0 < len(after.get(field, "")) <= _SHORT_VALUE:
                note += f"; after that step, the value was {after[field]}"
            yield frame_at(*line), f"{note}.", step.id
            return
