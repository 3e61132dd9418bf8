"""``distlab replay``: runs a saved counterexample on the current code, either in full or event by event."""

from __future__ import annotations

import sys
from pathlib import Path

import click

from distlab.cli.paths import expanded
from distlab.cli.program import FAILED, PASSED, NotReady, usage
from distlab.cli.progress import (
    evidence_for,
    last_failure_of,
    note_shown,
    of_one_promise,
    shown_before,
)
from distlab.cli.protocol_replay import replay_in_test
from distlab.cli.student.grade import grade
from distlab.cli.student.search import parse_duration
from distlab.cli.student.stepper import step_through
from distlab.cli.terminal.grading_bars import Progress
from distlab.cli.terminal.screen import Screen
from distlab.cli.views.failure import FailureScreen, is_program_error
from distlab.cli.views.replayed import ReplayVerdict, as_report
from distlab.core.errors import HarnessBug
from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab, Part
from distlab.grade.limits.debugging import is_editor_attached
from distlab.grade.project.layout import NoSuchThing, root
from distlab.grader.engine.replay import NEIGHBOURS, Outcome, Replayed
from distlab.grader.engine.stops import FailedTest, Stop
from distlab.grader.failures.counterexample import Counterexample, known, load
from distlab.grader.lints.lint import find_breakpoints
from distlab.grader.processes.children import open_children
from distlab.grader.processes.request import FindStop, Replay
from distlab.grader.processes.runner import Step
from distlab.grader.protocols import PROTOCOL
from distlab.grader.protocols.search import lab_with
from distlab.grader.reports.result import PromiseResult, Report
from distlab.grader.reports.sources import Source
from distlab.trace.files import read

DECISIVE = "decisive"


@click.command()
@click.option(
    "--id",
    "name",
    default="",
    help="which one: its id, the beginning of it, a file, or a broken promise; default: the one shown last",
)
@click.option(
    "--debug",
    is_flag=False,
    flag_value=DECISIVE,
    metavar="[EVENT]",
    help="stop in pdb at the event with this number (see --step); default: the decisive event",
)
@click.option(
    "--step", default="", help="1: event by event, with each node's state before and after"
)
@click.option("--world", type=click.Choice(["sim", "live"]), default="sim", help="where it runs")
@click.option("--solution", default="", help="whose code; default: the same as when it was found")
@click.option(
    "--neighbours",
    type=click.IntRange(0),
    default=NEIGHBOURS,
    help="number of similar runs to try if it passes now",
)
@click.option("--minimize", default="", help="make the run smaller for this long, such as 60s")
def replay(
    name: str,
    debug: str | None,
    step: str,
    world: str,
    solution: str,
    neighbours: int,
    minimize: str = "",
) -> int:
    """Run a saved counterexample on your current code."""
    seconds = parse_duration(minimize, "--minimize") if minimize else 0
    if seconds and step:
        usage("minimize the run first, and then step through the smaller one")
    if world == "live":
        raise NotReady(
            "replay in the live world is not built yet; WORLD=sim replays it in the simulator"
        )
    if debug is not None and debug != DECISIVE and not (debug.isdecimal() and len(debug) < 10):
        usage(f"--debug takes the number of an event or {DECISIVE!r}, not {debug!r}")
    failure = last_failure_of(name) if name else shown_before().failure
    if failure is not None:
        its_lab, part, promise = of_one_promise(failure)
        assert promise.broken is not None
        name, solution = promise.broken.counterexample, solution or failure.solution
        if not name:
            found = promise.broken.found
            test = FailedTest(its_lab.name, part.code, promise.code, solution, failure.prior, found)
            _debug_if_wanted(test, debug)
            return _grade_again(failure, solution)
    saved, screen = find(name), Screen()
    if not name.endswith(".json"):
        note_shown(saved.id)
    lab = lab_of(saved)
    if saved.lab == PROTOCOL and debug is not None:
        usage("put breakpoint() into your node and run its test, which tries this run first")
    if seconds and saved.test is not None and saved.lab != PROTOCOL:
        usage(f"only your test can judge {saved.id}; run pytest, which minimizes it")
    solution = solution or saved.solution
    test = FailedTest(
        saved.lab, saved.part, saved.promise, solution, saved.prior, saved.found, saved.scenario
    )
    if saved.lab != PROTOCOL:
        _debug_if_wanted(test, debug)
    with Progress(screen) as progress:
        answer = ask_again(lab, saved, solution, 0 if step else neighbours, progress, seconds)
    if seconds and answer.broken:
        saved = load(answer.broken.counterexample or saved.id)
        note_shown(saved.id)
    if step and step not in ("0", "no", "false"):
        if not answer.trace:
            raise NotReady("the program fails before its first event")
        trace, head = read(Path(answer.trace).read_bytes())
        step_through(screen, trace, head)
        screen.show(ReplayVerdict(saved, answer))
    else:
        _show(screen, lab, saved, answer)
    return FAILED if answer.outcome in (Outcome.BROKEN, Outcome.MOVED) else PASSED


def _debug_if_wanted(test: FailedTest, event: str | None) -> None:
    """Run the test in this process first, if a debugger can stop in it. The verdict comes from a later run."""
    part = load_lab(test.lab).part(test.part)
    if part.runs_scripts(test.lab, test.solution) and not is_editor_attached():
        if event is not None:
            Screen().say("The debugger cannot stop in a whole program: use make play.", "odd")
        return
    stop = None
    if event is not None:
        stop = _find_stop(test, None if event == DECISIVE else int(event))
    elif not is_editor_attached():
        found = find_breakpoints(root() / "labs" / test.lab) if test.solution == "own" else []
        if not (found and sys.stdin.isatty() and sys.stdout.isatty()):
            # A test without a scenario is graded again, which prints the warnings.
            for finding in found if test.scenario is not None else ():
                Screen().say(f"warning {finding}", "odd")
            return
    from distlab.cli.student.debugger import debug  # imports pdb

    debug(test, stop)
    click.echo()


def _find_stop(test: FailedTest, event: int | None) -> Stop | None:
    with open_children() as children:
        stop = children.ask(FindStop(test.lab, test, event), "0", lambda done, of: None)
    if isinstance(stop, Stop) and stop.entry is not None:
        return stop
    reason = stop.text if isinstance(stop, Stop) else "The program does not respond."
    Screen().say(f"{reason} The debugger stops only at a breakpoint().", "odd")
    return None


def _grade_again(failure: Report, solution: str) -> int:
    """Repeat a failure that has no run to replay, by grading its promise again (or its whole part, after a crash)."""
    lab, part, promise = of_one_promise(failure)
    click.echo(f"{why_no_run(promise)} This is its result for your current code:\n")
    code: int = click.get_current_context().invoke(
        grade,
        lab=lab.name,
        part=part.code,
        promise="" if is_program_error(promise) or promise.is_step else promise.code,
        seed=failure.seed,
        solution=solution,
        prior=failure.prior,
        details=True,
    )
    return code


def why_no_run(promise: PromiseResult) -> str:
    """Return a sentence that explains why this failure has no run to replay."""
    if promise.broken is not None and promise.broken.source is Source.UNIT_TEST:
        return "The last failure was in a unit test, which has no run to replay."
    return (
        "The last failure has no run: the program did not get that far, or no single run shows it."
    )


def find(name: str) -> Counterexample:
    """Return the counterexample with this ID, or by default the last one shown. Raises ``NoSuchThing``."""
    ids = known()
    if not name:
        if not ids:
            usage("no counterexample has been saved yet: run make grade first")
        last = shown_before().counterexample
        return load(last if last in ids else ids[0])
    if name.endswith(".json"):
        return load(expanded(name))
    matching = [one for one in ids if one.startswith(name.lower())]
    if len(matching) > 1:
        usage(f"{name} is ambiguous: it matches {', '.join(matching)}")
    if not matching:
        raise NoSuchThing("counterexample", name, ids[:10])
    return load(matching[0])


def lab_of(saved: Counterexample) -> Lab:
    """Return a counterexample's lab. That of a user's own protocol has only what reports need."""
    if saved.lab == PROTOCOL:
        return lab_with(Part(code=saved.part, title="", modules=(), promises=()))
    return load_lab(saved.lab)


def ask_again(
    lab: Lab,
    saved: Counterexample,
    solution: str,
    neighbours: int,
    progress: Progress,
    minimize: float = 0,
) -> Replayed:
    """Run a counterexample in a child process, on the current code of ``solution``."""
    if saved.lab == PROTOCOL:
        if solution != saved.solution:
            usage(f"{saved.id} is a run of your own protocol, which has no other solution")
        with Screen(sys.stderr).working("running the test"):
            return replay_in_test(saved, neighbours, minimize)
    ask = Replay(saved.lab, saved.part, saved, solution, saved.prior, neighbours, minimize)

    def progressed(done: int, of: int) -> None:
        progress(Step(lab.name, saved.part, done, of))

    with open_children() as children:
        answer = children.ask(ask, "0", progressed)
    if answer is None:
        raise NotReady("the replay process was killed because the program stopped responding")
    if not isinstance(answer, Replayed):
        raise HarnessBug(f"unexpected answer {answer}")
    return answer


def _show(screen: Screen, lab: Lab, saved: Counterexample, answer: Replayed) -> None:
    if answer.broken is not None:
        report, lab_result, part, promise = as_report(lab, saved, answer)
        run = Path(answer.trace) if answer.outcome is Outcome.BROKEN and answer.trace else None
        evidence = evidence_for(lab_result, part, promise, run)
        screen.show(FailureScreen(report, lab_result, part, promise, evidence, is_whole=True))
        screen.say("")
    screen.show(ReplayVerdict(saved, answer))
