"""``distlab submit``: makes the file to hand in."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path

import click

from distlab.cli.graded_files import have_changed
from distlab.cli.paths import Typed
from distlab.cli.program import PASSED, NotReady
from distlab.cli.progress import last_report
from distlab.cli.state_folder import shown, spared, write
from distlab.cli.submission_archive import archive_of
from distlab.cli.targets import (
    assignment_option,
    available_assignments,
    find_assignments,
    lab_option,
    split,
)
from distlab.cli.terminal.screen import Screen, plural, styled, wrapped
from distlab.cli.views.assignments import deadline, heading, results_of
from distlab.core.ignored_files import LARGEST, work_files
from distlab.course.assignments.deadlines import describe_late_policy
from distlab.course.assignments.loading import load_course
from distlab.course.assignments.model import Assignment, Course
from distlab.course.classroom.submissions import ARCHIVES, read
from distlab.course.pages.states import not_graded_in
from distlab.course.publish.install import MANIFEST
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import find_lab_name, lab_of, root
from distlab.grader.lints.import_lint import submission_warnings
from distlab.grader.reports.result import Report

_CHANGED = "your files have changed since that grading"

_HEAD = b"\x1f\x8b\x08\0\0\0\0\0\x02\xff"
"""The first bytes of a submission: Python's gzip header, without a file name or timestamp."""


@click.command()
@assignment_option
@lab_option
@click.option(
    "--output",
    "--out",
    type=Typed(dir_okay=False, path_type=Path),
    help="default: submission.tar.gz",
)
def submit(assignment: str, lab: str, output: Path | None) -> int:
    """Create the file to hand in, from your files in labs/."""
    labs = root() / "labs"
    course, assignments = load_course(), find_assignments(assignment)
    names = set(map(find_lab_name, split(lab)))
    if course is not None and assignments:
        names |= _labs_up_to(course, assignments[-1])
    folders = sorted([labs / name for name in names] or filter(Path.is_dir, labs.glob("lab*_*")))
    files = [file for folder in folders for file in _files(folder)]
    if not files:
        raise NotReady(f"there is nothing to hand in below {shown(labs)}")
    target = spared(output, _HEAD) if output else root() / "submission.tar.gz"
    write(target, archive_of(files))
    report, screen = last_report(), Screen()
    screen.say(
        f"{shown(target)}: {plural(len(files), 'file')} of {', '.join(f.name for f in folders)}"
    )
    if not target.name.lower().endswith(ARCHIVES):
        screen.say(
            f"  rename it to {target.name}.tar.gz: the grader needs the file extension", "odd"
        )
    else:
        taken = read(target)
        if taken.refused:
            screen.say(f"  graders will refuse it: {taken.refused}", "bad")
        for text in taken.left_out:
            screen.say(f"  graders will leave out {text}", "odd")
    for text in submission_warnings(folders):
        screen.say(f"  {text}", "bad")
    if course is not None:
        for each in assignments or _current_assignments(course, [f.name for f in folders]):
            _describe(screen, each, report)
    elif report is None:
        screen.say(adapt_commands("  it has not been graded here; run make grade"), "odd")
    else:
        screen.say(
            f"  last graded here: {report.earned}/{report.points} points with practice seeds{not_graded_in(report)}",
            "dim",
        )
        if have_changed(part for each in report.labs for part in each.parts):
            screen.say(adapt_commands(f"  {_CHANGED}; run make grade"), "odd")
    return PASSED


def _labs_up_to(course: Course, assignment: Assignment) -> set[str]:
    """Return the labs of this assignment and of the earlier ones, whose parts its tests may run."""
    earlier = course.assignments[: course.assignments.index(assignment) + 1]
    return {find_lab_name(lab_of(name)) for each in earlier for name in each.points}


def _current_assignments(course: Course, labs: Sequence[str]) -> list[Assignment]:
    """Return the assignments that a submission of these labs is probably for: the last one due, and the next one."""
    packed = [
        each
        for each in available_assignments(course)
        if any(find_lab_name(lab_of(name)) in labs for name in each.parts)
    ]
    past = [each for each in packed if each.due < datetime.now(UTC)]
    return [*past[-1:], *packed[len(past) :][:1]]


def _describe(screen: Screen, assignment: Assignment, report: Report | None) -> None:
    """Print the assignment's deadline, a warning if it has passed, and the points of the last grading."""

    def say(text: str, style: str, indent: str = "    ") -> None:
        screen.lines(styled(line, style) for line in wrapped(text, screen.width, indent))

    say(f"{heading(assignment)}, {deadline(assignment)}", "", "  ")
    if assignment.due < datetime.now(UTC):
        policy = describe_late_policy(assignment.late)
        say(f"the deadline of {assignment.id} has passed. Late work: {policy}", "bad")
    results = results_of(assignment, report)
    graded = [part.code for part in results.parts]
    if graded:
        say(
            f"last graded here: {results.earned}/{assignment.total} points with practice seeds{not_graded_in(results)}",
            "dim",
        )
    command = adapt_commands(f"make grade ASSIGNMENT={assignment.id}")
    if have_changed(results.parts):
        say(f"{_CHANGED}; run {command}", "odd")
    if missing := [name for name in assignment.parts if name not in graded]:
        say(f"not graded here: {', '.join(missing)}; run {command}", "odd")


def _files(folder: Path) -> list[Path]:
    found = work_files(folder)
    for file in found:
        if file.stat().st_size > LARGEST:
            raise NotReady(
                f"{shown(file)} is larger than {LARGEST // 1024**2} MB: is it part of your work?"
            )
    return [file for file in found if file.name != MANIFEST]
