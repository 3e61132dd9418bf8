"""Grades the parts that failed on our modules again, on the student's own modules.

In a release without solutions, students can run a part only on their own versions of the other parts. A failure that
occurs only with our versions is invisible to them, so it must not cost points.
"""

from __future__ import annotations

import time

from msgspec.structs import replace

from distlab.core.overlay import text_of
from distlab.course.assignments.loading import load_lab
from distlab.course.classroom.time_limits import grade_within
from distlab.grade.lab import Lab
from distlab.grade.loading.required_modules import written_for
from distlab.grade.project.layout import root
from distlab.grade.solution import layers_of, unwritten
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.exports import parts_of_all
from distlab.grader.reports.result import PartResult, Report, State

SHORTEST = 5
"""The minimum number of seconds for which a second grading is started."""


def graded_again(first: Report, request: Request, deadline: float | None) -> dict[str, PartResult]:
    """Return the second results that pass a promise which the first ones do not, by part name.

    ``deadline`` is a value of ``time.monotonic``. A result with an error of distlab is returned too.
    """
    wanted = {
        lab.name_of(part): lab.name
        for lab in first.labs
        for part in lab.parts
        if _may_differ(load_lab(lab.name), part)
    }
    seconds = None if deadline is None else deadline - time.monotonic()
    if not wanted or (seconds is not None and seconds < SHORTEST):
        return {}
    labs = tuple(dict.fromkeys(wanted.values()))
    request = replace(request, labs=labs, part=",".join(wanted), prior="own")
    second = grade(request) if seconds is None else grade_within(request, seconds)
    before = parts_of_all([first])
    return {
        name: part
        for name, part in parts_of_all([second]).items()
        if part.fault or passed(part) - passed(before[name])
    }


def passed(part: PartResult) -> set[str]:
    """Return the codes of the promises that passed."""
    return {promise.code for promise in part.promises if promise.state is State.PASSED}


def _may_differ(lab: Lab, result: PartResult) -> bool:
    """Return whether the part failed, and the student has written a module that ours replaced.

    The sandbox does not report which modules a program imports, so every module of the lab counts.
    """
    part = lab.part(result.code)
    if result.is_passed or result.fault or (result.is_not_started and part in unwritten(lab)):
        return False
    ours, folder = layers_of(lab, part, "own", "reference").pins, root() / "labs" / lab.name
    return any(
        (folder / f"{module}.py").read_text(errors="replace", encoding="utf-8")
        != text_of(ours[module])
        for module in written_for(lab, part) & ours.keys()
    )
