"""Grades the parts that passed earlier again, if the work on another part has changed their files."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.cli.graded_files import have_changed
from distlab.cli.progress import last_report, remember
from distlab.cli.results_screen import failures_of, show_results
from distlab.cli.terminal.grading_bars import Progress
from distlab.cli.terminal.screen import Screen
from distlab.course.pages.states import broken
from distlab.grader.processes.children import Children
from distlab.grader.processes.explanations import Explanations
from distlab.grader.processes.result_cache import ResultCache
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import PartResult, Report


def grade_outdated_parts(
    screen: Screen,
    request: Request,
    report: Report,
    children: Children,
    cache: ResultCache | None = None,
) -> bool:
    """Grade and show those parts, after ``request`` has led to ``report``. Return whether they all still hold."""
    outdated = _outdated(request, report)
    if outdated is None:
        return True
    names = outdated.part.replace(",", ", ")
    screen.say("")
    screen.say(f"Grading {names} again, because of your changes to the files that the tests use.")
    with Progress(screen, keeps_finished=False) as progress:
        again = grade(outdated, progress, cache=cache, children=children)
    remember(again)
    explanations = Explanations(again, children, outdated.isolation, cache)
    holds = all(part.is_settled for lab in again.labs for part in lab.parts)
    failure = None if holds else next(iter(failures_of(again)), None)
    show_results(screen, again, failure, explanations)
    if explanations.report is not again:
        remember(explanations.report)
    return holds


def _outdated(request: Request, report: Report) -> Request | None:
    """Return a request for the other parts of the report's labs whose good results may no longer hold.

    A part that shares a file with the graded ones stays due until it passes again. A student who is still at work
    on the graded parts should not wait for others, so then there are none.
    """
    last = last_report()
    if last is None or not all(part.is_settled for lab in report.labs for part in lab.parts):
        return None
    graded = {lab.name: {part.code for part in lab.parts} for lab in report.labs}
    files = {file for lab in report.labs for part in lab.parts for file in part.modules}

    def is_due(part: PartResult) -> bool:
        if part.is_settled:
            return have_changed([part])
        is_finished = not (part.unstarted or part.shows_only_steps)
        return is_finished and bool(broken(part)) and not files.isdisjoint(part.modules)

    names = {
        lab.name_of(part): lab.name
        for lab in last.labs
        for part in lab.parts
        if lab.name in graded and part.code not in graded[lab.name] and is_due(part)
    }
    if not names:
        return None
    return replace(
        request, labs=tuple(dict.fromkeys(names.values())), part=",".join(names), parts=()
    )
