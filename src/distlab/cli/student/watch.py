"""``distlab watch``: on every save, replays the last counterexample and then grades with a few random runs.

While a part's steps show that it cannot pass, only they are checked.

The command polls the sizes and modification times of the lab's files four times per second, which is the only
portable method. Editors save in several steps, so grading starts only when nothing has changed for :data:`CALM`
seconds and all files parse. Each grading uses a new child process, so that no student code stays loaded. The last
result stays on the screen until the next one. Without a terminal, results are printed until Ctrl-C.
"""

from __future__ import annotations

import ast
import contextlib
import time
from pathlib import Path

import click
from msgspec.structs import replace

from distlab import __version__
from distlab.cli.earlier_parts import outdated_parts
from distlab.cli.program import PASSED, NotReady, usage
from distlab.cli.progress import forget_mended, note_open_steps, remember, stub_behind
from distlab.cli.results_screen import Failure as Failure
from distlab.cli.results_screen import failures_of, show_results
from distlab.cli.student.grade import options
from distlab.cli.student.hint import hint
from distlab.cli.student.replay import replay
from distlab.cli.student.show import show
from distlab.cli.targets import chosen
from distlab.cli.terminal.grading_bars import show_suspicion
from distlab.cli.terminal.keys import Keys
from distlab.cli.terminal.screen import Screen, plural, seconds
from distlab.cli.untouched_steps import with_untouched_steps
from distlab.core import source
from distlab.core.errors import DistlabError
from distlab.course.assignments.loading import load_course
from distlab.course.pages.states import is_settled
from distlab.course.publish.first_task import with_untouched_parts
from distlab.grade.loading.offered import example_arguments
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import root
from distlab.grader.engine.replay import Outcome, Replayed
from distlab.grader.failures.counterexample import Counterexample, known, load
from distlab.grader.processes.children import Children, open_children
from distlab.grader.processes.explanations import Explanations
from distlab.grader.processes.request import Replay
from distlab.grader.processes.runner import Request, grade, parts_of
from distlab.grader.processes.step_runner import only_steps
from distlab.grader.reports.result import LabResult, Report, State

QUICK_RUNS = 60
"""Random schedules per part on every save."""
LOOK_EVERY = 0.25
CALM = 0.15
"""Seconds without a change after which a save counts as complete."""
KEYS = "h hint   n next failure   d picture   r replay   a all runs   q quit"
FOOTER = 3
"""The rows for the status, the keys and the cursor."""

Stamp = dict[str, tuple[int, int]]


@click.command()
@options
def watch(
    assignment: str, lab: str, part: str, promise: str, seed: int, solution: str, prior: str
) -> int:
    """Grade quickly on every save, last counterexample first."""
    if not (assignment or lab or part):
        if (course := load_course()) is not None:
            examples = f"ASSIGNMENT={course.assignments[0].id} or {example_arguments()[0]}"
            usage(f"which assignment or lab? Add {examples}, for example")
        usage("which lab? Add LAB=1, for example")
    if solution != "own":
        usage("watch grades your own work; make grade takes SOLUTION=")
    request = chosen(
        lab,
        part,
        promise,
        seed,
        solution,
        prior,
        runs=QUICK_RUNS,
        or_tutorial=True,
        assignment=assignment,
    )
    with Keys() as keys, open_children(show_suspicion) as children:
        _Watch(replace(request, defers=True), Screen(), keys, children).run()
    return PASSED


class _Watch:
    """The watch loop and the state of its screen."""

    def __init__(self, request: Request, screen: Screen, keys: Keys, children: Children) -> None:
        self.children = children
        self.request = request
        self.screen = screen
        self.keys = keys
        self.folders = [root() / "labs" / name for name in request.labs]
        self.report: Report | None = None
        self.status = ""
        """What the last grading ran, and how long it took."""
        self.failures: list[Failure] = []
        self.edited: set[str] = set()
        """The files that the last save has changed."""
        self.at = 0
        """Index of the failure shown."""
        self.is_whole = False
        """Whether the last grading had all runs. A quick one leaves many results unknown, so it is not saved."""
        for folder in self.folders:
            if not folder.is_dir():
                raise NotReady(f"there is no folder {folder}")

    def run(self) -> None:
        """Run until ``q`` or Ctrl-C."""
        seen: Stamp = {}
        while True:
            now = stamp(*self.folders)
            if now != seen:
                time.sleep(CALM)
                if stamp(*self.folders) != now:
                    continue
                self.edited = {file for file in seen if seen[file] != now.get(file)}
                seen = now
                self._saved()
            if self._key(self.keys.wait(LOOK_EVERY)):
                return

    def _saved(self) -> None:
        if broken := next(filter(None, map(unparsed, self.folders)), ""):
            self.screen.say(f"  waiting: {broken}", "odd")
            return
        began = time.monotonic()
        self._clear()
        if report := self._open_steps():
            self.is_whole = False
            self._finished(report, "only these steps", began)
        else:
            self._last_counterexample()
            self._grade(self.request, began)

    def _open_steps(self) -> Report | None:
        """Return the steps of the edited part, if it cannot have full points. A grading would only take time."""
        if self.request.promise:
            return None
        labs = map(self.request.lab, self.request.labs)
        parts = [(lab, part) for lab in labs for part in parts_of(lab, self.request.part)]
        for lab, part in parts:
            files = {str(root() / "labs" / lab.name / f"{module}.py") for module in part.modules}
            if not part.steps or (len(parts) > 1 and files.isdisjoint(self.edited)):
                continue
            with self.screen.working("checking the steps"):
                result = only_steps(self.children, lab, part, self.request.prior)
            # A hang would only cost its time limit again.
            if any(one.costs_points or one.state is State.STUCK for one in result.steps or ()):
                graded = LabResult(lab.number, lab.name, lab.title, (result,))
                return Report((graded,), __version__, self.request.seed, "own", self.request.prior)
        return None

    def _last_counterexample(self) -> None:
        """Replay the labs' newest counterexample, which gives the fastest feedback."""
        saved = last_of(*self.request.labs)
        if saved is None:
            return
        ask = Replay(saved.lab, saved.part, saved, "own", saved.prior, 0)
        with contextlib.suppress(DistlabError):
            answer = self.children.ask(ask, "0")
            if isinstance(answer, Replayed):
                told = {
                    Outcome.BROKEN: ("still broken", "bad"),
                    Outcome.FIXED: ("passes now", "good"),
                    Outcome.VOID: ("no longer applies", "odd"),
                }
                word, style = told.get(answer.outcome, (answer.outcome.value, "odd"))
                self.screen.say(
                    f"  last counterexample {saved.id} ({saved.promise or 'error'}): {word}", style
                )

    def _grade(self, request: Request, began: float) -> None:
        try:
            with self.screen.working("running the tests"):
                # After an error, a grading closes its children, so it has its own.
                report = with_untouched_parts(grade(request))
        except DistlabError as error:
            self.screen.say(f"  not graded: {str(error).splitlines()[0]}", "bad")
            return
        self.is_whole = request.runs is None
        if self.is_whole:
            remember(report)
        runs = (
            "all runs" if request.runs is None else f"quick: {plural(request.runs, 'run')} per part"
        )
        self._finished(report, runs, began)
        if self.is_whole and not request.promise and (others := outdated_parts(request, report)):
            self._grade_again(others, began)

    def _grade_again(self, request: Request, began: float) -> None:
        """Grade the parts whose files have changed since they passed. If one fails now, show it instead."""
        with contextlib.suppress(DistlabError):
            with self.screen.working("grading the earlier parts"):
                report = grade(request)
            remember(report)
            if not is_settled(report):
                self._finished(report, "another part that uses your files", began)

    def _finished(self, report: Report, runs: str, began: float) -> None:
        forget_mended(report)
        self.report, self.at = report, 0
        self.status = f"{runs}, {seconds(time.monotonic() - began)}"
        self._show()

    def _show(self) -> None:
        """Show the last results, with the chosen failure. On a terminal, nothing scrolls out of view."""
        assert self.report is not None
        screen, report = self.screen, with_untouched_steps(self.report)
        note_open_steps(report)
        self.failures = self._failures(report)
        self.at %= len(self.failures) or 1
        rows = None
        if screen.is_terminal:
            self._clear()
            rows = screen.console.height - FOOTER
        if report.fault:
            screen.say(f"  not graded: {report.fault.splitlines()[0]}", "bad")
        explanations = Explanations(self.report, self.children, self.request.isolation)
        failure = self.failures[self.at] if self.failures else None
        show_results(screen, report, failure, explanations, rows=rows)
        if explanations.report is not self.report:
            self.report = explanations.report
            self.failures = self._failures(with_untouched_steps(self.report))
            if self.is_whole:
                remember(self.report)
        if not self.is_whole and report.points and is_settled(report):
            screen.say(adapt_commands("  next     Try all runs: press a, or run make grade"))
        which = f"failure {self.at + 1} of {len(self.failures)}; " * (len(self.failures) > 1)
        screen.say(f"  {which}{self.status}. Waiting for a save.", "dim")
        if screen.is_terminal:
            screen.say(f"  {KEYS}", "dim")

    def _failures(self, report: Report) -> list[Failure]:
        """A quick grading leaves promises unknown that a whole one would test, so those are no failures."""
        return [one for one in failures_of(report) if self.is_whole or one.promise.broken]

    def _clear(self) -> None:
        if self.screen.is_terminal:
            self.screen.console.clear()
        else:
            self.screen.say("")

    # -- keys -----------------------------------------------------------------------------------------------------

    def _key(self, key: str) -> bool:
        """Run the command for a key, and return True if the loop should quit."""
        one = self.failures[self.at] if self.failures else None
        name = one.promise.broken.counterexample if one and one.promise.broken else ""
        match key:
            case "q":
                return True
            case "a":
                self._clear()
                self._grade(replace(self.request, runs=None), time.monotonic())
            case "n" if self.failures:
                self.at += 1
                self._show()
            case "h" if one and (one.promise in one.part.step_failures or _has_function_hints(one)):
                self._command(hint, ["--lab", one.lab.name, "--part", one.part.code])
            case "h":
                arguments = ["--lab", one.lab.name if one else self.request.labs[0]]
                if not one and len(self.request.labs) == 1:
                    arguments += ["--part", self.request.part]
                self._command(hint, [*arguments, *(["--promise", one.promise.code] if one else [])])
            case "d" if name:
                self._command(show, ["--id", name, "--open"])
            case "r" if one and one.promise.broken:
                self._command(replay, ["--id", name])
        return False

    def _command(self, command: click.Command, arguments: list[str]) -> None:
        """Run another command; its errors are printed, and the loop goes on."""
        self.screen.say("")
        try:
            command.main(arguments, standalone_mode=False)
        except (DistlabError, click.ClickException) as error:
            text = error.format_message() if isinstance(error, click.ClickException) else str(error)
            self.screen.say(f"  {text}", "odd")


def stamp(*folders: Path) -> Stamp:
    """Return the modification time and size of each source file."""
    found: Stamp = {}
    for file in (file for folder in folders for file in source.source_files(folder)):
        with contextlib.suppress(OSError):  # editors rename files, so it may be gone
            status = file.stat()
            found[str(file)] = status.st_mtime_ns, status.st_size
    return found


def unparsed(folder: Path) -> str:
    """Return the name and error of the first file that does not parse, or an empty string."""
    for file in source.source_files(folder):
        try:
            ast.parse(file.read_bytes())
        except (OSError, SyntaxError, ValueError) as error:
            found = source.explained(error, [file])
            if isinstance(found, SyntaxError):
                return f"{file.name}, line {found.lineno}: {found.msg}"
            return f"{file.name}: {found}"
    return ""


def last_of(*labs: str) -> Counterexample | None:
    """Return the newest counterexample for the student's own code in these labs."""
    for name in known():
        with contextlib.suppress(DistlabError):
            saved = load(name)
            if saved.lab in labs and saved.solution == "own":
                return saved
    return None


def _has_function_hints(failure: Failure) -> bool:
    broken = failure.promise.broken
    return bool(broken and stub_behind(broken, failure.lab.name, failure.part.code))
