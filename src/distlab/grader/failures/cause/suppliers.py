"""Finds the student's lines that supplied the values with which provided code raised an exception.

A value counts only if the statements in the traceback use it, directly or through local variables.
"""

from __future__ import annotations

import ast
import linecache
from collections.abc import Iterator
from pathlib import Path

from distlab.core.overlay import is_there, text_of
from distlab.grade.lab import Part
from distlab.grade.project.layout import root, solutions_folder
from distlab.grade.runs.perform import definition, frame_at
from distlab.grade.solution import Solution
from distlab.grader.failures.activity import Activities
from distlab.grader.failures.cause.coverage import definitions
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
    activity = activities.of[crash.id]
    used = {name for file, line, _ in activity.raised_at for name in _inputs(file, line)}
    found: list[Supplier] = []
    for returned in [code for code in activity.returned if code.co_name in used][-1:]:
        note = "The code that raised the error used its result."
        found += [(frame, note, crash.id) for frame in definition(returned, solution)]
    calls = recording.performance.calls.get(crash.cause)
    if (
        crash.kind == Kind.DELIVER
        and calls
        and used & {*getattr(crash.what, "__struct_fields__", ())}
    ):
        note = f"It sent the {type(crash.what).__name__} that {crash.node} was handling."
        found.append((frame_at(*calls[-1]), note, crash.cause))
    for field in reversed(activity.reads):
        if field in used:
            found += _last_write(field, life, activities, recording)
    found = [each for each in found if not _is_provided(each[0], solution)]
    if not found:
        return None, []
    places, notes, events = zip(*found[:MOST_PLACES], strict=True)
    return Cause(places, Basis.VALUE, notes=notes, is_tested=True), list(events)


def _inputs(file: str, line: int) -> set[str]:
    """Return the names and attributes in the statement at this line, and in the assignments of its variables."""
    functions = (node for _, node in definitions(ast.parse("".join(linecache.getlines(file)))))
    function = next((f for f in functions if f.lineno <= line <= (f.end_lineno or 0)), None)
    if function is None:
        return set()
    statements = [node for node in ast.walk(function) if isinstance(node, ast.stmt)]
    heads = [
        [
            node
            for part in ast.iter_child_nodes(each)
            if isinstance(part, ast.expr)
            for node in ast.walk(part)
        ]
        for each in sorted(statements, key=lambda each: -each.lineno)
        if each.lineno <= line
    ]
    names: set[str] = set()
    for number, nodes in enumerate(heads):
        stored = {n.id for n in nodes if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store)}
        if number == 0 or stored & names:
            names |= {node.id for node in nodes if isinstance(node, ast.Name)}
            names |= {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    return names


def _is_provided(frame: Frame, solution: Solution) -> bool:
    """Return whether the line is in a file that is still as we provided it."""
    ours = solutions_folder(solution.lab.name) / "reference" / Path(frame.file).name
    text = text_of(ours) if is_there(ours) else ""
    return bool(text) and text == "".join(linecache.getlines(str(root() / frame.file)))


def _last_write(
    field: str, life: list[Event], activities: Activities, recording: Recording
) -> Iterator[Supplier]:
    """Yield the student's assignment of the field, unless a later step before the crash has changed the value."""
    for step in reversed(life):
        before, after = recording.states.get(str(step.id), ({}, {}))
        if step.id in activities.of and (line := activities.of[step.id].assigned.get(field)):
            note = f"It set {field} on {step.node} at {milliseconds(step.time)} ms"
            if 0 < len(after.get(field, "")) <= _SHORT_VALUE:
                note += f"; after that step, the value was {after[field]}"
            yield frame_at(*line), f"{note}.", step.id
            return
        changed = {name.partition(".")[0] for name in after if before.get(name) != after[name]}
        if field in changed and step is not life[-1]:
            return
