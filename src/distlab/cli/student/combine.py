"""``distlab combine``: runs a capstone on the student's own earlier labs, and suggests which lab causes a failure."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

import click

from distlab.cli.program import FAILED, PASSED, usage
from distlab.cli.targets import single_option
from distlab.cli.terminal.screen import Screen, styled, wrapped
from distlab.grade.lab import Lab, Part
from distlab.grade.loading.required_modules import unusable
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.commands import adapt_commands
from distlab.grade.project.layout import NoSuchThing, lab_argument
from distlab.grade.runs.earlier_labs import earlier_labs
from distlab.grade.solution import SOLUTIONS, load_definition, load_whole, written
from distlab.grader.engine.combination import Failed, tests_of
from distlab.grader.processes.children import Children, open_children
from distlab.grader.processes.request import Combine
from distlab.grader.reports.result import Frame

_WHOSE = {"own": "your code", "reference": "our solution", "alternative": "our second solution"}


@click.command()
@single_option("--lab", "which capstone: 11 or 12")
@single_option("--part", "run only this part of the capstone")
@click.option("--solution", default="own", help="whose code of the capstone to run: own, reference")
@click.option(
    "--earlier",
    default="own",
    help="whose code of the earlier labs to run: own, reference, alternative",
)
def combine(lab: str, part: str, solution: str, earlier: str) -> int:
    """Run a capstone on your own earlier labs. This earns no points."""
    if not lab:
        usage("which lab? Add LAB=11, for example")
    for name in (solution, earlier):
        if name not in SOLUTIONS:
            raise NoSuchThing("solution", name, SOLUTIONS)
    capstone, screen = load_definition(lab), Screen()
    if not capstone.is_capstone:
        usage(
            f"{capstone.name} is not a capstone; to test it, run make grade LAB={lab_argument(capstone.name)}"
        )
    runnable = [each for each in capstone.parts if tests_of(each)]
    selected = [
        each for each in runnable if part.upper() in ("", each.code, capstone.name_of(each))
    ]
    if not selected:
        usage(f"PART must be one of {', '.join(each.code.lower() for each in runnable)}")
    try:
        load_whole(capstone, solution)
    except NotImplementedError as error:
        screen.say(adapt_commands(f"{capstone.name} cannot start: {error}"), "bad")
        return FAILED
    labs = earlier_labs(capstone)
    for each in labs:
        load_whole(each, earlier, is_prior=True)  # refuses a solution that this release lacks
    screen.say(f"{capstone.name} on the earlier labs (no points)", "head")
    needed = {name for each in capstone.parts for name in each.earlier_parts}
    for each in labs:
        parts = [one for one in each.parts if each.name_of(one) in needed]
        _say(screen, f"{each.name}: {_authors(each, parts, earlier)}")
    _say(screen, f"{capstone.name}: {_authors(capstone, capstone.parts, solution)}")
    chosen = {
        each.name: earlier
        for each in labs
        if earlier == "alternative" or (earlier == "own" and written(each))
    }
    with open_children() as children:
        runner = _Runner(children, screen, capstone, solution, labs)
        results = [runner.report(each, chosen) for each in selected]
    screen.say(*(("passed", "good") if all(results) else ("FAILED", "bad")))
    return PASSED if all(results) else FAILED


def _say(screen: Screen, text: str, style: str = "", indent: str = "  ") -> None:
    lines = wrapped(adapt_commands(text), screen.width, indent + "  ", indent)
    screen.lines(styled(line, style) for line in lines)


def _authors(lab: Lab, parts: Sequence[Part], solution: str) -> str:
    """Describe whose code runs these parts of a lab."""
    if solution != "own":
        return _WHOSE[solution]
    missing, withheld = unusable(lab), withholding(lab).withheld
    groups: dict[str, list[str]] = {}
    for part in parts:
        author = "your code" if part not in missing else "our solution"
        if part in missing and part.code in withheld:
            author = "your unfinished code"
        groups.setdefault(author, []).append(lab.name_of(part))
    return "; ".join(f"{author} for {', '.join(names)}" for author, names in groups.items())


@dataclass
class _Runner:
    """In each method, ``chosen`` maps the names of earlier labs to solutions. The other labs run the reference."""

    children: Children
    screen: Screen
    capstone: Lab
    solution: str
    labs: Sequence[Lab]

    def run(
        self,
        part: Part,
        chosen: Mapping[str, str],
        tests: Sequence[int],
        advance: Callable[[int], None] = lambda steps: None,
    ) -> Failed | None:
        """Run the tests in a new process, and return the first failure."""
        finished = 0

        def progressed(done: int, of: int) -> None:
            nonlocal finished
            advance(done - finished)
            finished = done

        ask = Combine(self.capstone.name, part.code, self.solution, dict(chosen), tuple(tests))
        frames: list[Frame] = []
        answer = self.children.ask(ask, "0", progressed, last_frames=frames)
        if answer is None:
            reason = "The process ended or stopped responding."
            return Failed(tests[min(finished, len(tests) - 1)], reason, tuple(frames))
        return answer if isinstance(answer, Failed) else None

    def report(self, part: Part, chosen: Mapping[str, str]) -> bool:
        """Run the part, and explain its first failure. Return whether it passed."""
        tests, name = tests_of(part), f"{self.capstone.name_of(part)} {part.title}"
        is_hidden = not self.screen.is_terminal
        with click.progressbar(length=len(tests), label=name, width=20, hidden=is_hidden) as bar:
            failure = self.run(part, chosen, range(len(tests)), bar.update)
        if failure is None:
            kind = "schedules" if part.schedules else "unit tests"
            _say(self.screen, f"ok    {name}: {len(tests)} {kind}", "good")
            return True
        _say(self.screen, f"FAIL  {name}: {tests[failure.test].name!r}", "bad")
        self.detail(failure.reason)
        for frame in failure.frames[-1:]:
            self.detail(f"at {frame.file}:{frame.line}")
        self.detail(self.diagnose(part, chosen, failure.test), "odd")
        return False

    def detail(self, text: str, style: str = "") -> None:
        _say(self.screen, text, style, " " * 8)

    def diagnose(self, part: Part, chosen: Mapping[str, str], test: int) -> str:
        """Repeat the failed test with our solutions in place of the chosen ones, and return a conclusion."""

        def passes(kept: Sequence[Lab], label: str) -> bool:
            is_passed = not self.run(part, {lab.name: chosen[lab.name] for lab in kept}, [test])
            self.detail(f"{label}: {'passes' if is_passed else 'fails'}", "dim")
            return is_passed

        fixed = [lab for lab in self.labs if withholding(lab).withheld]
        replaceable = [lab for lab in self.labs if lab.name in chosen and lab not in fixed]
        if not replaceable or not passes([], "with our earlier labs"):
            grade = f"make grade LAB={lab_argument(self.capstone.name)} PART={part.code.lower()}"
            if fixed:
                return (
                    f"The fault is in the capstone's code or in {_named(fixed, 'or')}, for which this release "
                    f"lacks our solution. Run {grade}"
                )
            return f"It fails on our earlier labs, so the capstone's code is at fault. Run {grade}"
        if test and passes(replaceable, "in a new process"):
            return "It fails only after other runs. Look for global or class variables that keep state."
        suspects = replaceable
        if len(replaceable) > 1:
            suspects = [
                lab
                for lab in replaceable
                if passes([x for x in replaceable if x is not lab], f"with our lab {lab.number}")
            ]
        if suspects:
            finding = f"The failure disappears with our solution of {_named(suspects, 'or')}."
        else:
            suspects = [
                lab
                for lab in replaceable
                if not passes([lab], f"with ours for all but lab {lab.number}")
            ] or replaceable
            finding = f"No single replacement helps. Suspect {_named(suspects, 'and')}."
        commands = " and ".join(f"make grade LAB={lab_argument(lab.name)}" for lab in suspects)
        return (
            f"{finding} This is only a hint, because a replacement also changes the timing, which can hide "
            f"a bug elsewhere. Run {commands}"
        )


def _named(labs: Sequence[Lab], conjunction: str) -> str:
    return f" {conjunction} ".join(f"lab {lab.number}" for lab in labs)
