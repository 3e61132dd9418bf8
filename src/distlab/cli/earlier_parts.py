"""Grades the parts that passed earlier again, if the work on another part has changed their files."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from distlab.cli.graded_files import have_changed
from distlab.cli.progress import last_report, remember
from distlab.cli.results_screen import failures_of, show_results
from distlab.cli.terminal.grading_bars import Progress
from distlab.cli.terminal.screen import Screen
from distlab.course.pages.states import broken, is_settled
from distlab.grade.project.commands import adapt_commands
from distlab.grader.processes.children import Children
from distlab.grader.processes.explanations import Explanations
from distlab.grader.processes.result_cache import ResultCache
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import LabResult, PartResult, Report


def check_other_parts(
    screen: Screen, request: Request, report: Report, children: Children, cache: ResultCache
) -> bool:
    """Grade and show those parts, after ``request`` has led to ``report``. Return whether the student may go on."""
    failing = [(lab, part) for lab, part in _at_stake(request, report) if not have_changed([part])]
    for lab, part in failing:
        command = f"make grade LAB={lab.argument} PART={part.code.lower()}"
        screen.say(adapt_commands(f"  {lab.name_of(part)} still fails: {command}"), "bad")
    outdated = outdated_parts(request, report)
    if outdated is None:
        return not failing
    names = outdated.part.replace(",", ", ")
    screen.say("")
    screen.say(f"Grading {names} again, because of your changes to the files that the tests use.")
    with Progress(screen, keeps_finished=False) as progress:
        again = grade(outdated, progress, cache=cache, children=children)
    remember(again)
    explanations = Explanations(again, children, outdated.isolation, cache)
    failure = None if is_settled(again) else next(iter(failures_of(again)), None)
    show_results(screen, again, failure, explanations)
    if explanations.report is not again:
        remember(explanations.report)
    return is_settled(again) and not failing


def outdated_parts(request: Request, report: Report) -> Request | None:
    """Return a request for the other parts of the report's labs whose results may no longer hold, if there are any."""
    names = {
        lab.name_of(part): lab.name
        for lab, part in _at_stake(request, report)
        if have_changed([part])
    }
    labs = tuple(dict.fromkeys(names.values()))
    return replace(request, labs=labs, part=",".join(names), parts=()) if names else None


def _at_stake(request: Request, report: Report) -> Iterator[tuple[LabResult, PartResult]]:
    """Yield the stored results of the passed parts whose files have changed, and of broken ones that these build on.

    A student who is still at work on the graded parts should not wait for others, so then there are none.
    """
    last = last_report() if is_settled(report) else None
    stored = {lab.name: lab for lab in last.labs} if last else {}
    for graded in (lab for lab in report.labs if lab.name in stored and lab.parts):
        order = [part.code for part in request.lab(graded.name).parts]
        codes = {part.code for part in graded.parts}
        earlier = order[: max(map(order.index, codes))]
        files = {file for part in graded.parts for file in part.modules}
        for part in stored[graded.name].parts:
            if part.code in codes or part.code not in order:
                continue
            is_broken = broken(part) and not (part.unstarted or part.shows_only_steps)
            is_built_on = part.code in earlier and not files.isdisjoint(part.modules)
            if (is_broken and is_built_on) or (part.is_settled and have_changed([part])):
                yield graded, part
