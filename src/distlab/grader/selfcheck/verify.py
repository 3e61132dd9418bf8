"""Tests the graders: correct solutions must pass, each mutant must be caught; and writes the kill matrix."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec import Struct

from distlab.grade.lab import Lab, Part
from distlab.grade.problems import ACCEPTED
from distlab.grade.project.layout import NoSuchThing, solutions_folder
from distlab.grade.project.scripts import SCRIPT
from distlab.grade.solution import find_mutant, load_definition, load_solution
from distlab.grader.planted.verify_mutant import Kill
from distlab.grader.planted.verify_names import Naming, sample
from distlab.grader.planted.verify_steps import SKELETON, StepsVerified
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import (
    Graded,
    GradePart,
    MutantsNamed,
    MutantsVerified,
    NameMutants,
    VerifyMutants,
    VerifySteps,
)
from distlab.grader.processes.runner import parts_of
from distlab.grader.reports.result import PartResult, PromiseResult, State
from distlab.grader.reports.sources import Source, read_label

TOGETHER = 30
"""Mutants for each child process."""


class SolutionResult(Struct, frozen=True):
    """Result of a correct solution in one part. If it does not pass, the grader or the solution is wrong."""

    lab: str
    part: str
    solution: str
    result: PartResult
    is_brief: bool = False
    """Whether the solution was graded like a variant."""

    @property
    def accusations(self) -> list[PromiseResult]:
        """The promises that did not pass. A variant may leave promises untested, because it gets fewer runs."""
        has_fewer_runs = self.is_brief or self.solution.startswith("variant:")
        untested = (State.UNKNOWN,) if has_fewer_runs else ()
        return [p for p in self.result.promises if p.state not in (*ACCEPTED, *untested)]

    @property
    def is_clean(self) -> bool:
        return not self.accusations


def verify(
    lab_names: Sequence[str],
    *,
    part: str = "",
    mutant: str = "",
    runs: int | None,
    seed: int = 1,
    record: bool = False,
    quick: bool = False,
    isolation: str = "plain",
    most_variants: int | None = None,
    jobs: int = 0,
    brief: Collection[str] = (),
) -> Iterator[SolutionResult | Kill | StepsVerified]:
    """Grade each lab's correct programs, with ``runs`` random runs per part, and all of its mutants.

    ``part`` selects one part, and ``mutant`` selects one mutant. With ``quick``, a mutant's grading stops when
    the expected promise breaks, and variants get only unit tests and scripted schedules. ``most_variants``
    selects the last variants of each part. ``jobs`` child processes run in parallel, and results are yielded as
    they are ready. The solutions named in ``brief`` are graded like variants.

    The steps of each selected part are tested with all of its correct programs, whatever the other options are.
    """
    asks: list[VerifyMutants | GradePart | VerifySteps] = []
    for lab in map(load_definition, lab_names):
        load_solution(lab, lab.parts[0], "reference")
        parts, names = scope(lab, part)
        if mutant:
            if (name := find_mutant(lab, mutant).name) not in names:
                raise NoSuchThing(f"mutant of part {part} called", mutant, names)
            parts, names = (), [name]
        asks += [
            VerifyMutants(
                lab.name, tuple(names[first : first + TOGETHER]), seed, record, quick, isolation
            )
            for first in range(0, len(names), TOGETHER)
        ]
        few = 0 if quick else runs
        for one in parts:
            budgets = {name: few if name in brief else runs for name in correct_solutions(lab)}
            budgets |= dict.fromkeys(variants_of(lab, one)[::-1][:most_variants], few)
            asks += [
                GradePart(lab.name, one.code, name, seed=seed, runs=budget, isolation=isolation)
                for name, budget in budgets.items()
            ]
            if one.steps:
                programs = [*correct_solutions(lab), *variants_of(lab, one)]
                if "reference" in programs:  # A packed reference has no markers.
                    programs.append(SKELETON)
                asks.append(VerifySteps(lab.name, one.code, tuple(programs)))
    for ask, answer in answers(asks, jobs):
        match ask, answer:
            case GradePart(), Graded():
                is_brief = ask.solution in brief
                yield SolutionResult(ask.lab, ask.part, ask.solution, answer.result, is_brief)
            case _, MutantsVerified():
                yield from answer.kills
            case _, StepsVerified():
                yield answer


def names_of_mutants(
    lab_names: Sequence[str], *, part: str = "", count: int, seed: int = 1, jobs: int = 0
) -> Iterator[Naming]:
    """Yield the known bug that the grader names for each of ``count`` mutants, which are spread over all parts."""
    found: list[tuple[float, str, str]] = []
    for lab in map(load_definition, lab_names):
        load_solution(lab, lab.parts[0], "reference")
        codes = [known.code for known in parts_of(lab, part)]
        bugs = sample(lab, codes, seed)
        found += [(place / len(codes), lab.name, bug) for place, bug in enumerate(bugs)]
    chosen = sorted(found)[:count]
    asks = [
        NameMutants(lab, of_lab[first : first + TOGETHER], seed)
        for lab in lab_names
        if (of_lab := tuple(bug for _, owner, bug in chosen if owner == lab))
        for first in range(0, len(of_lab), TOGETHER)
    ]
    for _, answer in answers(asks, jobs):
        assert isinstance(answer, MutantsNamed)
        yield from answer.names


def scope(lab: Lab, part: str = "") -> tuple[Sequence[Part], list[str]]:
    """Return the parts that ``part`` selects, and the names of their mutants. Raises ``NoSuchThing``."""
    parts = parts_of(lab, part)
    codes = {known.code for known in parts}
    return parts, [mutant.name for mutant in lab.mutants() if mutant.part in codes]


def correct_solutions(lab: Lab) -> list[str]:
    """Return the names of the lab's solutions that must get full points."""
    names = ("reference", "alternative")
    return [name for name in names if (solutions_folder(lab.name) / name).is_dir()]


def variants_of(lab: Lab, part: Part) -> list[str]:
    """Return the names of the part's script and variants, which must get full points. Load the reference first."""
    names = [f"variant:{variant.name}" for variant in lab.variants() if variant.part == part.code]
    return [SCRIPT, *names] if part.accepts_script else names


def kill_matrix_page(
    kills_by_lab: Iterable[tuple[Lab, Sequence[Kill]]], *, whole: bool = True, before: str = ""
) -> str:
    """Return the kill matrix page, which shows the test that caught each mutant (row) for each promise (column).

    The summary and the sections of other labs are copied from the page ``before``.
    """
    lines = [
        "---\nsearch:\n  boost: 0.1\n---",  # the page matches most searches, so rank it last
        "# Kill matrix",
        "",
        "Every known bug of every lab, put into the reference solution one at a time, and graded like a",
        "student's submission. A cell says how the promise first saw the bug: *schedule* by one that was written",
        "for it, *unit test* without a run, a number by that random run. Bold is the promise meant to catch it.",
    ]
    summary, marker, _ = before.partition(_SUMMARY)
    if marker:
        lines[:2] = [f"{summary}{marker}\n", "## Full results"]
    sections = {int(one[2]): one[1] for one in _SECTION.finditer(before)}
    for lab, kills in kills_by_lab:
        sections[lab.number] = _section(lab, kills, whole)
    return "\n\n".join(["\n".join(lines), *(sections[n] for n in sorted(sections))]) + "\n"


_SUMMARY = "<!-- kill matrix summary -->"
_SECTION = re.compile(r"^(## Lab (\d+): .*?)\s*(?=^## Lab |\Z)", re.MULTILINE | re.DOTALL)


def _section(lab: Lab, kills: Sequence[Kill], whole: bool) -> str:
    """Return the page's section for one lab."""
    lines = [f"## Lab {lab.number}: {lab.title}", ""]
    if not whole:
        lines += ["Each bug was shown only to the promise that is meant to catch it.", ""]
    for part in lab.parts:
        of_part = [kill for kill in kills if kill.part == part.code]
        if not of_part:
            continue
        codes = [promise.code for promise in part.promises]
        lines += [f"### {lab.number}{part.code} {part.title}", ""]
        lines += [
            "| bug | kind | " + " | ".join(codes) + " |",
            "|---|---|" + "---|" * len(codes),
        ]
        for kill in of_part:
            cells = [_cell(kill, code) for code in codes]
            lines.append(f"| {_bug(kill)} | {kill.kind} | " + " | ".join(cells) + " |")
        lines.append("")
    return "\n".join(lines).rstrip()


def _bug(kill: Kill) -> str:
    code = f" ({kill.code})" if kill.code else ""
    return f"**{kill.mutant}**{code}: {kill.story}<br>*{kill.source}*"


def _cell(kill: Kill, code: str) -> str:
    found = kill.caught_by.get(code, "")
    source, name = read_label(found)
    short = name if source in (Source.RANDOM_RUN, Source.FIXED_RUN, Source.OTHER) else source.value
    return f"**{short}**" if short and code == kill.expected else short
