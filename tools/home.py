"""Generates the parts of the home page that depend on the labs.

``<!-- broken run -->`` is replaced by a newly recorded run that breaks a promise. ``<!-- size: 0 -->`` is
replaced by the number of parts and points in that lab.
"""

import re
from html import escape

from distlab.course.assignments.loading import load_course, load_lab
from distlab.grade.lab import Lab
from distlab.grade.loading.withholding import withholding
from distlab.grade.runs.perform import judge
from distlab.grade.solution import load_solution
from distlab.grader.failures.recording import record
from distlab.grader.failures.story import tell
from distlab.trace.files import Head
from distlab.trace.phrases import counted
from distlab.trace.steps import roles, steps, to_html

LAB, PART, BUG, PROMISE = "lab0_rpc", "B", "mutant:no-table", "RPC-S3"
SCHEDULE = "the reply is lost"
HIDDEN = ("Flush",)
"""Timers that are omitted from the diagram because they are unrelated to the bug."""

_SIZE = re.compile(r"<!-- size: (\d+) -->")


def with_labs(markdown: str) -> str:
    """Return the page with its placeholders replaced."""
    markdown = _SIZE.sub(lambda found: _size(load_lab(found[1])), markdown)
    return re.sub("<!-- broken run -->", lambda _: broken_run(), markdown)


def broken_run() -> str:
    """Record a run in which a known bug breaks a promise, and return it as HTML."""
    lab = load_lab(LAB)
    part = lab.part(PART)
    if embargo := withholding(lab).of_bugs(part):
        return f"<p>A recorded failure appears here with {escape(str(embargo))}.</p>"
    promise = next(one for one in part.promises if one.code == PROMISE)
    scenario = next(one.scenario for one in part.schedules if one.name == SCHEDULE)
    solution = load_solution(lab, part, BUG)
    recording = record(part, solution, scenario)
    run = recording.performance.run
    assert run is not None
    verdict = judge(promise, recording.performance)
    nodes = tuple(run.cluster.addresses())
    story = tell(lab, part, solution, recording, PROMISE, verdict)
    marked = tuple(row.event for row in story.rows if row.is_decisive)
    head = Head(nodes=nodes, evidence=marked, about={"states": recording.states})
    names = roles(run.trace)
    columns = {str(node): names[node] for node in nodes}
    return to_html(steps(run.trace, head, HIDDEN), columns, promise.title, verdict.reason)


def _size(lab: Lab) -> str:
    course = load_course()
    parts = [p for p in lab.parts if course is None or course.assignment_of(lab.name_of(p))]
    points = sum(part.points for part in parts)
    return f"{counted(len(parts), 'part')}, {counted(points, 'point')}" if parts else "not assigned"
