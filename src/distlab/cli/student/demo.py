"""``distlab demo``: grades a Raft with a known bug, grades the fix, and runs the fix as a live cluster.

The demo keeps its files in temporary directories, so that it changes neither ``labs/`` nor the student's saved state.
"""

from __future__ import annotations

import contextlib
import difflib
import tempfile
from collections.abc import Iterator
from pathlib import Path

import click
from msgspec.structs import replace

from distlab.cli.clusters.preparation import prepare_machine
from distlab.cli.clusters.screens import Ending, Head, painter
from distlab.cli.program import FAILED, PASSED, NotReady
from distlab.cli.progress import evidence_for, of_one_promise
from distlab.cli.student.grade import all_passed
from distlab.cli.terminal.grading_bars import Progress
from distlab.cli.terminal.screen import Screen, rule, styled
from distlab.cli.views.failure import FailureScreen
from distlab.cli.views.lab_page import PartPage
from distlab.core.errors import HarnessBug
from distlab.core.overlay import is_packed
from distlab.course.assignments.loading import course_points, load_lab
from distlab.course.museum.difference import ADDED, GONE, SAME, differences
from distlab.course.publish.course import as_project, installed_course
from distlab.grade.lab import Lab
from distlab.grade.live import live_module, perform, staged
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import is_in_project, lab_names, root
from distlab.grade.solution import find_mutant, layers_of, load_whole
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import Report, State

LAB = "lab2_log"
PART = "D1"
LIVE_PART = "D"
BUG = "mutant:stale-votes"
PROMISE = "RF-S1"
"""The promise that :data:`BUG` breaks."""

_GRADE_BUG = f"make grade LAB=2 PART={PART.lower()} PROMISE={PROMISE} SOLUTION={BUG}"
_DIFF_STYLES = {SAME: "", GONE: "good", ADDED: "bad"}


@click.command()
def demo() -> int:
    """Catch a bug in Raft, grade the fix, and run a live cluster. Your work is not changed."""
    if is_in_project():
        code = _run_demo()
        steps = [
            ("To get a failure report that you can replay and view as a diagram:", _GRADE_BUG),
            (
                "To crash and partition this Raft yourself, in a browser:",
                "make play LAB=2 SCENE=raft",
            ),
            ("To start with the tutorial:", "make grade LAB=tutorial"),
        ]
    else:
        with installed_course():
            code = _run_demo()
        steps = [("To get the labs and their handouts:", "distlab init my-course")]
    screen = Screen()
    if code != PASSED:
        screen.say(adapt_commands("To check this machine: make doctor"), "bad")
        return code
    for purpose, command in steps:
        screen.say(purpose)
        screen.lines([styled(f"  {adapt_commands(command)}", "link")])
    return code


def _run_demo() -> int:
    if LAB not in lab_names(with_drafts=True):
        advice = ". To see a live cluster now, run: make live LAB=0 SOLUTION=reference"
        raise NotReady(
            "the demo uses the Raft of lab 2, which is not in this release"
            + ("" if withholding(load_lab("0")).withheld else advice)
        )
    screen, lab = Screen(), load_lab(LAB)
    if embargo := withholding(lab).of_lab():
        raise NotReady(
            f"the demo runs our solution of lab 2, which becomes available with {embargo}"
        )
    prepare_machine(LAB)
    for step, problem in (
        (_catch_bug, "the grader did not catch the bug"),
        (_grade_fix, "the fixed Raft did not pass"),
        (_run_live, "the live run did not pass"),
    ):
        is_passed = step(screen, lab)
        screen.say("")
        if not is_passed:
            screen.say(f"The demo failed: {problem}.", "bad")
            return FAILED
    screen.say("The grader caught the bug, the fix passed, and the live cluster survived.", "good")
    return PASSED


def _catch_bug(screen: Screen, lab: Lab) -> bool:
    """Show the bug and its failure report. Returns whether the grader caught it."""
    _introduce(
        screen,
        "Step 1 of 3: grade a Raft with a classic bug",
        "A Raft candidate becomes the leader when a majority votes for it in its current term. "
        "This candidate also counts delayed votes from earlier terms.",
    )
    is_release = any(
        map(is_packed, layers_of(lab, lab.part(PART), "reference", "reference").folders)
    )
    if is_release:
        screen.say("The source is not shown, because it is part of the solution to lab 2.", "dim")
    else:
        _show_difference(screen, lab)
    screen.say("")
    screen.say(
        "The grader runs it in a simulator that delays messages and crashes servers. "
        "A mock peer is a server that the grader plays. "
        "A pre-vote is a poll before an election, in which a server asks whether it could win."
    )
    screen.say("")
    with _temporary_project():
        report = _grade(screen, Request(labs=(LAB,), part=PART, promise=PROMISE, solution=BUG))
        result, part, promise = of_one_promise(report)
        if promise.broken is not None:
            # The failure becomes visible in correct code of another file, which would distract from the bug.
            promise = replace(promise, broken=replace(promise.broken, decisive=()))
        evidence = evidence_for(result, part, promise)
    screen.show(FailureScreen(report, result, part, promise, evidence, shows_next_steps=False))
    return promise.state is State.FAILED


def _grade_fix(screen: Screen, lab: Lab) -> bool:
    """Grade the reference solution. Returns whether it passed."""
    _introduce(
        screen,
        "Step 2 of 3: grade the fix",
        "The fixed candidate ignores votes from other terms. "
        "The grader now checks every promise about leader election.",
    )
    with _temporary_project():
        report = _grade(screen, Request(labs=(lab.name,), part=PART, solution="reference"))
    (result,) = report.labs
    screen.show(*(PartPage(result, part, is_whole=True) for part in result.parts))
    return all_passed(report)


def _run_live(screen: Screen, lab: Lab) -> bool:
    """Run the reference solution as real processes. Returns whether the run passed."""
    _introduce(
        screen,
        "Step 3 of 3: run the fix as a live cluster",
        "The same code now runs as real processes, with real files and sockets. "
        "The cluster must lose no acknowledged write when a server is killed.",
    )
    module = live_module(lab, LIVE_PART)
    assert module is not None
    solution, _ = load_whole(lab, "reference")
    with tempfile.TemporaryDirectory(prefix="distlab-demo-") as folder:
        stage = staged(module, solution, None, Path(folder))
        screen.show(Head("Raft live", "reference", stage.head))
        with painter(screen) as paint:
            report = perform(stage, Path(folder), paint)
    screen.show(Ending(report, None))
    return report.is_passed


def _introduce(screen: Screen, title: str, text: str) -> None:
    screen.lines(rule(title, "distlab demo", screen.width))
    screen.say("")
    screen.say(text)
    screen.say("")


def _show_difference(screen: Screen, lab: Lab) -> None:
    load_whole(lab, "reference")  # mutants import it
    for change in differences(lab, find_mutant(lab, BUG)):
        screen.say(f"  {change.place} ({GONE} correct, {ADDED} with the bug)", "dim")
        # The mutant is in another module, so it writes ``election.f()`` where the reference writes ``f()``.
        prefix = change.place.partition(".")[0] + "."
        code = [(sign, text) for sign, text in change.lines if not text.lstrip().startswith("#")]
        lines = [(sign, text.replace(prefix, "")) for sign, text in code]
        correct = [text for sign, text in lines if sign != ADDED]
        wrong = [text for sign, text in lines if sign != GONE]
        for line in difflib.ndiff(correct, wrong):
            if line[0] in _DIFF_STYLES:
                screen.lines([styled(f"  {line}", _DIFF_STYLES[line[0]])])


def _grade(screen: Screen, request: Request) -> Report:
    with Progress(screen) as progress:
        report = grade(replace(request, points=course_points(request.labs)), progress)
    if report.fault:
        raise HarnessBug(report.fault)
    return report


@contextlib.contextmanager
def _temporary_project() -> Iterator[None]:
    """Work in a temporary directory that links to the project's files but has its own ``.distlab``.

    Grading saves its counterexamples there. In the real project, ``replay`` and ``watch`` would pick them up.
    """
    with tempfile.TemporaryDirectory(prefix="distlab-demo-") as folder:
        for entry in root().iterdir():
            if not entry.name.startswith("."):
                Path(folder, entry.name).symlink_to(entry)
        with as_project(Path(folder)):
            yield
