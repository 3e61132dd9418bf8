"""Describes the states of promises and labs, for the pages and the terminal."""

from __future__ import annotations

from collections.abc import Iterable

from distlab.course.messages import plural
from distlab.course.publish.first_task import own_progress
from distlab.course.teaching.route import in_route_order
from distlab.grade.problems import ACCEPTED, why_not_graded
from distlab.grader.reports.result import (
    NO_ANSWER,
    LabResult,
    PartResult,
    PromiseResult,
    Report,
    State,
    failing_together,
)
from distlab.grader.reports.sources import Source

WORDS = {
    State.PASSED: ("ok", "good"),
    State.FAILED: ("FAIL", "bad"),
    State.CRASHED: ("CRASH", "bad"),
    State.STUCK: ("STUCK", "bad"),
    State.NOT_DETERMINISTIC: ("VARIES", "bad"),
    State.UNKNOWN: ("unknown", "odd"),
    State.NOT_STARTED: ("to do", "dim"),
    State.SKIPPED: ("skipped", "dim"),
    State.NOT_GRADED: ("later", "dim"),
}
"""The label and style of each state. *Not started* is not a failure, so it is not red."""

BROKEN = (State.FAILED, State.CRASHED, State.STUCK, State.NOT_DETERMINISTIC)


def broken(lab: LabResult | PartResult) -> list[PromiseResult]:
    """Return the broken promises, in order."""
    return [p for p in _promises(lab) if p.state in BROKEN]


def failures_to_show(part: PartResult) -> list[PromiseResult]:
    """Return a part's failures in the order in which a student should fix them."""
    first = part.step_failures
    others = [p for p in part.easiest_first() if p.state in BROKEN]
    if part.shows_only_steps:
        return first
    if any(p.replacement_advice for p in others):  # that also explains the step's failure
        return others
    return [*first, *(p for p in others if all(p.code != one.code for one in first))]


def steps_done(part: PartResult) -> str:
    steps = part.steps or ()
    return f"{sum(step.state in ACCEPTED for step in steps)} of {plural(len(steps), 'step')}"


def is_begun(part: PartResult) -> bool:
    return part.has_begun_steps or bool(own_progress(part).passed) or not part.is_not_started


def in_working_order(labs: Iterable[LabResult]) -> list[tuple[LabResult, PartResult]]:
    """Return the parts in the order in which to continue: those that are begun, and then along the route."""
    parts = [(lab, part) for lab in labs for part in in_route_order(lab.parts, lab.name_of)]
    # The parts with steps are those of the core path, so they precede the electives.
    return sorted(parts, key=lambda each: (not is_begun(each[1]), not each[1].steps))


def with_state(lab: LabResult | PartResult, state: State) -> list[PromiseResult]:
    return [p for p in _promises(lab) if p.state is state]


def is_done(lab: LabResult | PartResult) -> bool:
    """Return whether every promise passed and, for a lab, its parts do not fail when they run together."""
    fails_together = isinstance(lab, LabResult) and bool(failing_together(lab))
    return all(p.state in ACCEPTED for p in _promises(lab)) and not fails_together


def is_graded_apart(report: Report, lab: LabResult) -> bool:
    """Return whether all parts of the lab pass, but were graded only with the reference versions of the other parts."""
    is_theirs = report.solution == "own" and report.prior != "own"
    is_unchecked = any(part.together is None and part.substituted != () for part in lab.parts)
    has_several = len({part.modules for part in lab.parts}) > 1
    return is_theirs and is_done(lab) and has_several and is_unchecked


def is_settled(report: Report) -> bool:
    """Return whether every promise has passed, or is not graded yet."""
    return all(part.is_settled for lab in report.labs for part in lab.parts)


def _promises(of: Report | LabResult | PartResult) -> list[PromiseResult]:
    if isinstance(of, Report):
        return [promise for lab in of.labs for promise in _promises(lab)]
    parts = of.parts if isinstance(of, LabResult) else (of,)
    return [promise for part in parts for promise in part.promises]


def short_name(lab: LabResult) -> str:
    """Return the lab's display name, such as ``lab1 mapreduce``."""
    return lab.name.replace("_", " ", 1)


def how_looked(promise: PromiseResult) -> str:
    """Return how a promise was tested, such as ``600 runs``, ``run 37`` or ``not tested``."""
    if promise.has_unknown_cause:
        return "cause unknown"
    if promise.state is State.SKIPPED:
        return "not checked"
    if promise.state in BROKEN and promise.broken is not None:
        known = {
            Source.SCHEDULE: "by a schedule",
            Source.UNIT_TEST: "by a unit test",
            Source.EXHAUSTIVE: "exhaustive",
            Source.IMPORT: "on import",
        }
        state = (
            "two runs differ" if promise.state is State.NOT_DETERMINISTIC else promise.state.value
        )
        return known.get(promise.broken.source, promise.broken.found or state)
    if promise.state is State.UNKNOWN:
        return "not tested"
    if promise.state in (State.NOT_STARTED, State.NOT_GRADED):
        return "not started" if promise.state is State.NOT_STARTED else "later"
    return plural(promise.runs, "run")


def earned_of(promise: PromiseResult) -> str:
    return f"{'-' if promise.state is State.NOT_GRADED else promise.earned}/{promise.points}"


def _later(graded: Report | LabResult | PartResult) -> int:
    return sum(each.points for each in _promises(graded) if each.state is State.NOT_GRADED)


def not_graded_in(graded: Report | LabResult | PartResult) -> str:
    """Return what follows a sum that includes such points, as in ``, 12 not graded yet``."""
    return f", {later} {State.NOT_GRADED}" if (later := _later(graded)) else ""


def points_of(graded: Report | LabResult | PartResult, where: str = "") -> str:
    """Return the points, such as ``18/18 points, 12 not graded yet``. Those of later weeks are not lost."""
    later = _later(graded)
    points = f"{graded.earned}/{graded.points - later} points{where}"
    if later and later == graded.points:
        return f"{later} points{where} {State.NOT_GRADED}"
    return points + not_graded_in(graded)


def why_unknown(promise: PromiseResult) -> str:
    """Return why an unknown promise, or one that is not graded yet, has no verdict."""
    if promise.state is State.NOT_GRADED:
        return why_not_graded(promise.unseen)
    if unanswered := [text for text in promise.unseen if NO_ANSWER in text]:
        return f"not checked: {unanswered[0]}"
    if promise.unseen:
        return "never happened: " + "; ".join(promise.unseen)
    return "no run got far enough to check it"


def named_parts(parts: list[PartResult]) -> str:
    return f"part{'s' * (len(parts) > 1)} {', '.join(part.code for part in parts)}"


def status(lab: LabResult, is_apart: bool = False) -> tuple[str, str]:
    """Return a short description of the lab's state, and its style."""
    if is_apart:
        return "each part passes separately", "good"
    if is_done(lab):
        return "done", "good"
    todo = [part for part in lab.parts if not is_begun(part)]
    if len(todo) == len(lab.parts):
        file = _unwritten_file(todo[0]) if todo else ""
        return f"not started ({file})" if file else "not started", "dim"
    in_steps = [part for part in lab.parts if part.shows_only_steps and is_begun(part)]
    said = [f"{steps_done(part)} of part {part.code}" for part in in_steps]
    style = "odd"
    if bad := [p for part in lab.parts if part not in in_steps for p in broken(part)]:
        said.append(f"{plural(len(bad), 'promise')} broken")
        style = "bad"
    if steps := [part for part in lab.parts if part.is_passed and part.step_failures]:
        said.append(f"a step of {named_parts(steps)} fails")
    if apart := failing_together(lab):
        said.append(f"not done: your parts fail together, in the tests of {named_parts(apart)}")
        style = "bad"
    if unsure := with_state(lab, State.UNKNOWN):
        said.append(f"{len(unsure)} unknown")
    if later := with_state(lab, State.NOT_GRADED):
        said.append(f"{plural(len(later), 'promise')} {State.NOT_GRADED}")
    if todo:
        said.append(
            f"part{'s' * (len(todo) > 1)} {', '.join(part.code for part in todo)} not started"
        )
    elif begun := with_state(lab, State.NOT_STARTED):
        said.append(f"{len(begun)} not started")
    return ", ".join(said), style


def _unwritten_file(part: PartResult) -> str:
    """Return the part's first file in which grading stopped at an unwritten function, or by default its first file."""
    problems = (promise.broken.problem for promise in part.promises if promise.broken)
    files = {problem.frames[-1].file for problem in problems if problem and problem.frames}
    return min(part.modules, key=lambda module: module not in files, default="")
