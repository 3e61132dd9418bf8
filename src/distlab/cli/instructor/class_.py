"""``distlab class``: grades a folder of submissions, each in a sandbox, and writes a page, tables and results."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource
from msgspec.structs import replace

from distlab.cli.paths import Typed
from distlab.cli.program import PASSED, usage
from distlab.cli.targets import (
    chosen,
    lab_option,
    list_option,
    part_option,
    single_option,
    split,
)
from distlab.cli.terminal.screen import Screen
from distlab.cli.views.class_run import ClassProgress, say_changes, say_estimate, say_summary, warn
from distlab.cli.views.intake_table import IntakeTable
from distlab.course.assignments.loading import load_course
from distlab.course.classroom import executors
from distlab.course.classroom.course import Plan
from distlab.course.classroom.file_names import readably
from distlab.course.classroom.regrading.settings import RUNNING, added_since
from distlab.course.classroom.seeds import Seeds
from distlab.course.gradebook.assignment import assignment_of, default_assignment
from distlab.course.gradebook.intake import found_in, require_sandbox
from distlab.course.gradebook.job import ClassJob
from distlab.course.gradebook.results import ClassResults
from distlab.course.gradebook.run import ClassRun
from distlab.course.gradebook.settings import (
    RunSettings,
    forgotten_options,
    stored_settings,
)
from distlab.grade.limits.signals import uninterrupted
from distlab.grader.processes import hypothesis_version


@click.command("class")
@click.argument("submissions", type=Typed(exists=True, path_type=Path))
@click.option(
    "--out", type=Typed(file_okay=False, path_type=Path), help="directory for the results"
)
@single_option("--assignment", "the assignment of course.toml: hw1")
@click.option(
    "--dry-run", is_flag=True, help="show which files belong to which student, without grading"
)
@click.option("--fresh", is_flag=True, help="run every program again, instead of reusing results")
@click.option(
    "--roster", type=Typed(exists=True, dir_okay=False, path_type=Path),
    help="the class list, such as your platform's gradebook; grades are written to a copy",
)  # fmt: skip
@click.option("--column", default="", help="the column of the class list that receives the grades")
@click.option(
    "--groups", type=Typed(exists=True, dir_okay=False, path_type=Path),
    help="with --roster: a table with the columns name and group, such as Canvas's group export",
)  # fmt: skip
@click.option(
    "--encoding", default="", help="encoding of tables that are not Unicode, such as cp1250"
)
@click.option(
    "--late", type=Typed(exists=True, dir_okay=False, path_type=Path),
    help="a table with the columns name, days late, extension; it overrides the timestamps",
)  # fmt: skip
@click.option("--penalty", type=click.IntRange(0, 100), help="percent deducted per late day")
@click.option("--free-days", type=click.IntRange(0), help="late days without a penalty")
@click.option(
    "--max-days", type=click.IntRange(0), help="work that is later than this earns nothing"
)
@click.option(
    "--due", default="", help="the deadline for the platform's timestamps: 2027-02-05T23:59-06:00"
)
@click.option("--own-tests/--no-own-tests", help="extra points for students' own tests")
@click.option(
    "--student",
    default="",
    help="only the student with this name; late options then apply to no other",
)
@click.option("--anonymous/--no-anonymous", help="no names in difficulties.html")
@lab_option
@part_option
@click.option(
    "--prior",
    default="",
    help="code for the other parts: reference or own; default: reference, or with course.toml the better one",
)
@click.option(
    "--runs", type=click.IntRange(1), help="random schedules per part, instead of the default"
)
@click.option("--seed", default=1, help="public seed, the same for all students")
@click.option(
    "--secret", type=Typed(exists=True, dir_okay=False, path_type=Path),
    help="derive a secret seed from this file",
)  # fmt: skip
@click.option("--per-student/--no-per-student", help="derive the seed from the student's name too")
@click.option("--executor", type=click.Choice(executors.NAMES), default="local", show_default=True)
@click.option("--address", default="", help="address of a running Dask scheduler or Ray cluster")
@click.option(
    "--jobs",
    type=click.IntRange(0),
    default=0,
    help="submissions to grade in parallel; 0: one per CPU",
)
@click.option(
    "--partial-sandbox",
    "--partly-sealed",
    is_flag=True,
    help="grade even if this machine supports only part of the sandbox",
)
@click.option(
    "--time-limit", type=click.IntRange(0), default=0,
    help="seconds for each submission, shared among its parts; 0: no limit",
)  # fmt: skip
@click.option("--memory-limit", type=click.IntRange(384), help="megabytes for each submission")
@list_option("--forget", "do not reuse these options of earlier runs: late,secret or all")
def class_(
    submissions: Path,
    out: Path | None,
    dry_run: bool,
    student: str,
    lab: str,
    part: str,
    executor: str,
    address: str,
    jobs: int,
    partial_sandbox: bool,
    assignment: str = "",
    forget: str = "",
    fresh: bool = False,
    **options: Any,
) -> int:
    """Grade SUBMISSIONS: a download from a learning platform, or a folder with one folder or archive per student.

    Options that affect grades are stored with the results, and later runs with the same --out reuse them.
    """
    source = click.get_current_context().get_parameter_source
    given = {k: v for k, v in options.items() if source(k) != ParameterSource.DEFAULT and v != ""}
    forgotten = forgotten_options(split(forget))
    if warning := hypothesis_version.mismatch():
        click.echo(f"warning: {warning}", err=True)
    has_course, screen = load_course() is not None, Screen()
    click.get_current_context().with_resource(screen.working("working on the class"))
    stored = stored_settings(out, forgotten)
    is_unselected = not (has_course or lab or part or "lab" in forgotten)
    if is_unselected and len(stored) == 1 and (labs := stored[0].limited_to()):
        lab, part = ",".join(labs), stored[0].part
        what = stored[0].name if stored[0].labs else f"{len(labs)} labs"
        screen.say(f"  grading {what}, as before; to grade all labs, add --forget lab")
    if "roster" in given or not dry_run:
        assignment = default_assignment(assignment, lab, part)
    request = chosen(lab, part, "", 1, "own", "reference", assignment=assignment)
    selection = Plan(Seeds(), request.labs, request.part, assignment=assignment_of(request))
    if not (has_course or "lab" in forgotten) and (added := added_since(stored, selection)):
        if selected := ", ".join(name for name in added if name in selection.parts):
            screen.say(f"  leaving out {selected}, as before; to grade that too, add --forget lab")
        selection = replace(selection, omitted=added)
    forgotten |= set(RUNNING) if dry_run else set()  # no program runs
    earlier = ClassResults(out, selection).stored() if out else []
    settings = RunSettings(out, earlier, selection, given, forgotten, student)
    if reused := settings.describe():
        screen.say(f"  reused from earlier runs: {readably(reused)}; --forget NAME clears one")
    job = ClassJob(selection, settings, names_parts=bool(part))
    if out is not None and not dry_run:
        require_sandbox(partial_sandbox)
    found, ignored = found_in(submissions, out, job.plan.labs)
    screen.say_all(ignored)
    job.match(found)
    if dry_run:
        found = job.submissions
        known = ClassResults(out, job.plan).under_known_names(found) if out else found
        screen.show(IntakeTable(known))
        say_estimate(screen, job.plan, known, jobs)
        warn(screen, job.warnings)
        return PASSED
    if out is None:
        usage("name a folder for the results: --out FOLDER")
    run = ClassRun(job, out, earlier, student)
    try:
        with (
            ClassProgress(screen, len(run.submissions)) as progress,
            executors.open_executor(executor, jobs, address) as pool,
        ):
            run.grade(pool, progress.done, is_fresh=fresh)
    except KeyboardInterrupt:
        with uninterrupted():
            say_changes(screen, run.grades_before, run.abort())
        raise
    code = say_summary(screen, run, run.finish())
    screen.say_all(run.export(submissions))
    warn(screen, run.warnings)
    say_changes(screen, run.grades_before, run.grades())
    return code
