"""Every known bug's story puts causes first, marks a handler, shows every fault, and agrees with its diagram."""

import gc
import re

import pytest

from distlab.faults import STEPS, Crash, Redeliver
from distlab.grade.solution import find_mutant, lab_names, load_lab, load_mutant, load_solution
from distlab.grader.engine.replay import _judged
from distlab.grader.failures.recording import record
from distlab.grader.failures.story import with_story
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.sandbox.copies import in_copy
from distlab.trace import Kind
from distlab.trace.layout import compose
from tests import sizes


def flaws(story, recording):
    trace = recording.performance.run.trace
    events, rows = trace.by_id(), story.rows
    place = {row.event: number for number, row in enumerate(rows)}
    for number, row in enumerate(rows):
        if any(place.get(cause.id, 0) > number for cause in trace.story(row.event)):
            yield f"before its cause: {row.caption}"
        if number and row.time < rows[number - 1].time:
            yield f"goes back in time: {row.caption}"
        if row.is_decisive and not runs_code(events[row.event], events):
            yield f"marked, but no handler: {row.caption}"
    marks = [m for m in compose(trace, story=story).marks if m.said or m.decisive]
    table = [(r.time, f"{n}. {r.caption}", r.is_decisive) for n, r in enumerate(rows, 1)]
    if [(mark.time, mark.said, mark.decisive) for mark in marks] != table:
        yield "the diagram differs"
    times = {row.time for row in rows if row.is_fault}
    covered = {*place, *story.unlisted, *(fault for row in rows for fault in row.merged)}
    for fault in trace.of(Kind.FAULT):
        is_its_delivery = isinstance(fault.what, Redeliver) and fault.time in times
        if not (fault.id in covered or is_its_delivery or isinstance(fault.what, Crash)):
            yield f"omitted: {fault.what}"


def runs_code(event, events):
    inputs = (
        "start",
        "call",
        "deliver",
        "timer",
        "job_end",
        "connect",
        "disconnect",
        "sync_failed",
    )
    return event.kind in inputs or Kind.JOB in (event.kind, events.get(event.cause, event).kind)


def flaws_of_mutant(lab_name, name):
    gc.freeze()  # a collection in this copy would write to every page of pytest's memory
    lab = load_lab(lab_name)
    mutant = find_mutant(lab, name)
    witness = load_witness(lab, mutant)
    part = lab.part(witness.part)
    solution = load_mutant(lab, mutant)
    promise = next((p for p in part.promises if p.code == witness.promise), None)
    recording = with_story(lab, part, solution, record(part, solution, witness.scenario), promise)
    if recording.story is None:
        return [] if recording.performance.problem else ["no story"]
    broken, _ = _judged(part, solution, witness, recording.performance)
    wrong_counts = miscounts(broken.size, witness.scenario, recording.performance.run)
    return [*flaws(recording.story, recording), *wrong_counts]


def miscounts(size, scenario, run):
    """Compare the size that a report announces with the saved scenario and with the events of its run."""
    stated = {noun: int(count) for count, noun in re.findall(r"(\d+) (operation|fault)", size)}
    calls = max(len(scenario.calls), len([*run.trace.of(Kind.CALL)]))
    if stated.get("operation") != (calls or None):
        yield f"{size}, but {calls} calls"
    planned = [fault for fault in scenario.plan.faults if not isinstance(fault.do, STEPS)]
    if not len([*run.trace.of(Kind.FAULT)]) <= stated["fault"] == len(planned):
        yield f"{size}, but other faults"
    for rate, name in (("loss", "loss"), ("duplicate", "duplication"), ("straggle", "long delays")):
        if bool(getattr(scenario.noise, rate)) != (name in size):
            yield f"{size}, but {rate}={getattr(scenario.noise, rate)}"


@pytest.mark.parametrize("name", lab_names())
def test_the_stories_of_the_known_bugs_are_in_order_and_count_rightly(name):
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    witnessed = [mutant.name for mutant in lab.mutants() if load_witness(lab, mutant)]
    found = {bug: in_copy(flaws_of_mutant, name, bug) for bug in witnessed[:: sizes.size(23, 1)]}
    assert found
    assert not {bug: each for bug, each in found.items() if each}
