"""Composes the screen of ``distlab grade`` and ``distlab watch``: the parts, and then the one thing to do next."""

from __future__ import annotations

from msgspec import Struct
from msgspec.structs import replace
from rich.text import Text

from distlab.cli.progress import evidence_for, note_failure
from distlab.cli.terminal.screen import Screen, View
from distlab.cli.views.failure import FailureScreen
from distlab.cli.views.lab_page import LabPage, PartPage
from distlab.cli.views.missing_files import MissingFiles, missing_files
from distlab.cli.views.overview import FailsTogether, Substitutes
from distlab.course.pages.states import BROKEN, failures_to_show, in_working_order, with_state
from distlab.grade.rules import own_invariants
from distlab.grader.engine.together import failures_together
from distlab.grader.processes.explanations import Explanations, with_break
from distlab.grader.reports.result import LabResult, PartResult, PromiseResult, Report, State


class Failure(Struct, frozen=True):
    """A promise that is broken, or that no run has tested."""

    report: Report
    lab: LabResult
    part: PartResult
    promise: PromiseResult


def failures_of(report: Report) -> list[Failure]:
    """Return the failures in the order in which a student should fix them."""
    found = _broken(report) or _broken(failures_together(report))
    # A broken invariant of the student's own is the first wrong step, rather than its symptom.
    # But a failed step stays ahead, because the invariant's run may need what later steps add.
    found.sort(key=lambda one: not _is_own_invariant(one.promise) or _follows_a_step(one))
    return found or _untested(report) or _broken(report, with_full_points=True)


def _broken(report: Report, *, with_full_points: bool = False) -> list[Failure]:
    return [
        Failure(report, lab, part, promise)
        for lab in report.labs
        for part in lab.parts
        if with_full_points == (bool(part.promises) and part.is_passed)
        for promise in failures_to_show(part)
    ]


def _untested(report: Report) -> list[Failure]:
    """Return the unknown promises of finished parts."""
    return [
        Failure(report, lab, part, promise)
        for lab in report.labs
        for part in lab.parts
        if not (part.fault or part.unstarted or part.shows_only_steps)
        for promise in with_state(part, State.UNKNOWN)
    ]


def _follows_a_step(failure: Failure) -> bool:
    steps = failure.part.step_failures
    return bool(steps) and failure.promise is not steps[0]


def _is_own_invariant(promise: PromiseResult) -> bool:
    titles = own_invariants.TITLE, own_invariants.TITLE_WITH_OURS
    return promise.state is State.FAILED and promise.title in titles


def show_results(
    screen: Screen,
    report: Report,
    failure: Failure | None,
    explanations: Explanations | None,
    *,
    is_whole: bool = False,
    rows: int | None = None,
) -> None:
    """Show the parts, and then the failure. With ``rows``, a failure's screen has that height and no commands."""
    views = _summary(report, failure, is_whole, is_brief=rows is not None)
    if files := missing_files(report):
        views.append(MissingFiles(files))
    lines = [line for view in views for line in (Text(), *view.render(screen.width))][1:]
    if failure is not None and rows is None:
        lines.append(Text())
    screen.lines(lines)
    if failure is not None:
        entry = explained(screen, explanations, failure.lab, failure.part, failure.promise)
        view = failure_screen(
            failure.report, *entry, is_whole=is_whole, above=len(lines), rows=rows
        )
        screen.show(view)


def _summary(report: Report, failure: Failure | None, is_whole: bool, is_brief: bool) -> list[View]:
    parts = in_working_order(report.labs)
    views: list[View] = []
    if is_whole or (len(parts) > 1 and not (is_brief and failure)):
        views += (LabPage(lab, is_whole=is_whole) for lab in report.labs)
    if report.solution == report.prior == "own":
        views += (Substitutes(lab) for lab in report.labs if any(p.substituted for p in lab.parts))
    if failure is not None and failure.report is not report:
        if not views:
            views += (PartPage(*each) for each in parts if each[1].code == failure.part.code)
        return [*views, FailsTogether(failure.lab, failure.part)]
    unfinished = [(lab, part) for lab, part in parts if not (part.is_settled or part.fault)]
    focus = [(failure.lab, failure.part)] if failure else parts if len(parts) == 1 else unfinished
    return views if is_whole else [*views, *(PartPage(*each) for each in focus[:1])]


def explained(
    screen: Screen,
    explanations: Explanations | None,
    lab: LabResult,
    part: PartResult,
    promise: PromiseResult,
) -> tuple[LabResult, PartResult, PromiseResult]:
    """Return a promise's result with the explanation of its failure, which is computed now if it was deferred."""
    if explanations is None or promise.broken is None or not promise.broken.deferred:
        return lab, part, promise
    with screen.working(f"explaining {promise.code}"):
        broken = explanations.explain(lab.name, part.code, promise.code, promise.broken)
    return lab, with_break(promise.broken, broken, part), replace(promise, broken=broken)


def failure_screen(
    report: Report,
    lab: LabResult,
    part: PartResult,
    promise: PromiseResult,
    *,
    is_whole: bool = False,
    above: int = 0,
    rows: int | None = None,
) -> FailureScreen:
    """Return the failure screen for a promise, after reading its trace."""
    also = []
    if promise.broken and promise.broken.problem and promise.state is not State.NOT_STARTED:
        also = [
            p.code for p in part.promises if p.broken == promise.broken and p.code != promise.code
        ]
    if promise.state in BROKEN:
        note_failure(report, lab, part, promise)
    return FailureScreen(
        *(report, lab, part, promise, evidence_for(lab, part, promise), also),
        shows_next_steps=rows is None,
        is_whole=is_whole,
        above=above,
        rows=rows,
    )
