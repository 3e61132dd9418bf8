"""Views of a course: its assignments with their deadlines, and a student's points in each."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import UTC, datetime

from msgspec.structs import replace
from rich.text import Text

from distlab.cli.graded_files import have_changed
from distlab.cli.terminal.screen import joined, plural, seconds, styled, wrapped
from distlab.cli.views.overview import progress_lines
from distlab.course.assignments.deadlines import (
    describe_due,
    describe_late_policy,
    describe_time_left,
)
from distlab.course.assignments.model import Assignment, Course
from distlab.course.pages.states import broken, is_done, not_graded_in, points_of, status
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import TUTORIAL, is_displaced
from distlab.grader.reports.result import LabResult, Report, failing_together


def results_of(assignment: Assignment, report: Report | None) -> LabResult:
    """Return the report's results for the assignment as if it were a lab. Its parts have full names such as 2D1."""
    parts = tuple(
        replace(part, code=name, together=part.together and replace(part.together, code=name))
        for lab in (report.labs if report else ())
        for part in lab.parts
        if (name := lab.name_of(part)) in assignment.parts and not is_displaced(lab.name)
    )
    return LabResult(0, assignment.id, assignment.title, parts)


def deadline(assignment: Assignment) -> str:
    """Return a phrase such as ``due Fri 2027-02-05 23:59 CST (in 3 days)``."""
    now = datetime.now(UTC)
    verb = "was due" if assignment.due < now else "due"
    return f"{verb} {describe_due(assignment.due)} ({describe_time_left(assignment.due, now)})"


def heading(assignment: Assignment) -> str:
    """Return the assignment's ID, followed by its title if it has one."""
    return (
        assignment.id
        if assignment.title == assignment.id
        else f"{assignment.id}: {assignment.title}"
    )


def _lines(text: str, width: int, style: str = "", indent: str = "") -> list[Text]:
    return [styled(line, style) for line in wrapped(text, width, indent)]


class CoursePage:
    """View of all assignments, for ``make course``."""

    def __init__(
        self,
        course: Course,
        available: Sequence[Assignment],
        solutions: Collection[str],
        report: Report | None,
    ) -> None:
        self.course, self.available, self.solutions, self.report = (
            course,
            available,
            solutions,
            report,
        )

    def render(self, width: int) -> list[Text]:
        assignments = self.course.assignments
        lines = _lines(self.course.name, width, "head")
        for assignment in assignments:
            lines += [Text(), *_lines(heading(assignment), width, "head")]
            for label, text in self._facts(assignment):
                lines += map(styled, wrapped(text, width, " " * 11, f"  {label:<9}"))
        summary = plural(len(assignments), "assignment")
        if all(each.total is not None for each in assignments):
            summary += f", {plural(sum(each.total or 0 for each in assignments), 'point')}"
        return [*lines, Text(), styled(summary)]

    def _facts(self, assignment: Assignment) -> list[tuple[str, str]]:
        parts = ", ".join(
            f"{name} ({sum(assignment.points[name].values())})"
            if assignment.total is not None
            else f"lab {name}"
            if name.isdecimal()
            else name
            for name in assignment.parts
        )
        left = describe_time_left(assignment.due, datetime.now(UTC))
        facts = [
            ("parts", parts),
            ("points", "" if assignment.total is None else str(assignment.total)),
            ("due", f"{describe_due(assignment.due)} ({left})"),
            ("if late", describe_late_policy(assignment.late)),
            ("status", self._status(assignment)),
        ]
        if free := [
            f"{code} in {name}"
            for name, promises in assignment.points.items()
            for code, points in promises.items()
            if not points
        ]:
            facts.insert(2, ("note", f"no points for {', '.join(free)}"))
        return [fact for fact in facts if fact[1]]

    def _status(self, assignment: Assignment) -> str:
        if assignment not in self.available:
            return "not released yet"
        said = ["past due" if assignment.due < datetime.now(UTC) else "open"]
        if assignment.id in self.solutions:
            said.append("solutions are published")
        if (results := results_of(assignment, self.report)).parts:
            said.append(
                f"last graded here: {results.earned}/{assignment.total} points{not_graded_in(results)}"
            )
            if have_changed(results.parts):
                said.append("your files have changed since then")
        return "; ".join(said)


class CourseOverview:
    """View of the graded assignments, for ``make grade``: the points and deadline of each, and what to do next."""

    def __init__(self, course: Course, report: Report) -> None:
        self.course, self.report = course, report

    def render(self, width: int) -> list[Text]:
        report, assignments = self.report, self.course.assignments
        graded = [
            (each, found) for each in assignments if (found := results_of(each, report)).parts
        ]
        whose = "" if report.solution == "own" else f", solution: {report.solution}"
        title = (
            f"{self.course.name}  {plural(len(graded), 'assignment')}, seed {report.seed}{whose}"
        )
        lines = _lines(title, width, "head")
        for assignment, results in graded:
            lines += [
                Text(),
                *_lines(f"{heading(assignment)}, {deadline(assignment)}", width, "", "  "),
            ]
            lines += progress_lines(results, "    ", *status(results), width)
        points = f"  {report.earned}/{report.points} points in {seconds(report.seconds)}{not_graded_in(report)}."
        lines += [Text(), joined((points, "head"), f"  {self._next(graded)}")]
        if later := [each.id for each in assignments if not results_of(each, report).parts]:
            text = f"Not released yet: {', '.join(later)}. All deadlines: make course"
            lines += _lines(adapt_commands(text), width, "dim", "  ")
        return lines

    def _next(self, graded: Sequence[tuple[Assignment, LabResult]]) -> str:
        """Suggest the unfinished assignment with the nearest deadline, or else the last one that is past due."""
        now = datetime.now(UTC)
        unfinished = [each for each, results in graded if not is_done(results)]
        if not unfinished:
            return "All promises kept: no counterexample found."
        chosen = next((each for each in unfinished if each.due >= now), unfinished[-1])
        return adapt_commands(f"Next: make grade ASSIGNMENT={chosen.id}")


class Standing:
    """View: what the graded parts contribute to each assignment, and which of them do not count."""

    def __init__(self, course: Course, report: Report) -> None:
        self.course, self.report = course, report

    def render(self, width: int) -> list[Text]:
        lines = []
        for assignment in self.course.assignments:
            results = results_of(assignment, self.report)
            if not results.parts:
                continue
            is_partial = len(results.parts) < len(assignment.parts)
            where = f" in {', '.join(part.code for part in results.parts)}" * is_partial
            text = f"{assignment.id}: {points_of(results, where)}"
            if is_partial:
                text += (
                    " (not released yet, so the points may change)"
                    if assignment.total is None
                    else f" (of {assignment.total} in {assignment.id})"
                )
            is_broken = broken(results) or failing_together(results)
            style = "good" if is_done(results) else "bad" if is_broken else ""
            lines += _lines(f"{text}, {deadline(assignment)}", width, style, "  ")
        if extra := [
            lab.name_of(part)
            for lab in self.report.labs
            for part in lab.parts
            if lab.name != TUTORIAL and self.course.assignment_of(lab.name_of(part)) is None
        ]:
            text = f"These parts are in no assignment, so their points do not count: {', '.join(extra)}"
            lines += _lines(text, width, "dim", "  ")
        return lines
