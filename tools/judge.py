"""Tests the graders of the lab parts that a change can affect, using both solutions, the mutants and the variants.

To save time, it uses few random runs, and checks each mutant only against the promise that should catch it. `make
check` runs this tool, whereas CI and `make verify-graders` test all parts.
"""

import argparse
import contextlib
import sys
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from distlab.course.assignments.loading import load_lab
from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import lab_names
from distlab.grade.solution import load_solution
from distlab.grader.processes.request import (
    Answer,
    Ask,
    Graded,
    GradePart,
    MutantsVerified,
    VerifyMutants,
)
from distlab.grader.processes.runner import answers
from distlab.grader.selfcheck.verify import correct_solutions, variants_of
from tools.cache import folder_for, inputs_of
from tools.steps import PARTLY
from tools.touched import changed_files, touched_by

FEW = 5
"""The number of random runs for each correct solution."""
TOGETHER = 6
"""The number of mutants that one process grades."""


def asks(name: str, touched: dict[str, int]) -> dict[Ask, tuple[Path, ...]]:
    """Return a lab's grading requests: the solutions, then the mutants closest to the change, then the variants.

    Each request maps to the marker files that record its success. Requests that already have them are omitted.
    """
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    mutants = lab.mutants()
    parts = [part for part in lab.parts if _is_touched(lab, part, touched)]
    codes, far = {part.code for part in parts}, len(touched)
    near = {m.name: touched.get(getattr(m.by, "__module__", ""), far) for m in mutants}
    wanted = [m.name for m in mutants if m.part in codes or near[m.name] < far]
    marks = folder_for(f"judged/{name}", inputs_of(name))
    wanted = [m for m in sorted(wanted, key=near.__getitem__) if not (marks / m).exists()]

    def gradings(solutions: Callable[[Part], list[str]]) -> dict[Ask, tuple[Path, ...]]:
        return {
            GradePart(name, part.code, solution, runs=FEW, keep=False): (mark,)
            for part in parts
            for solution in solutions(part)
            if not (mark := marks / f"{part.code} {solution}").exists()
        }

    found = gradings(lambda part: correct_solutions(lab))
    for first in range(0, len(wanted), TOGETHER):
        few = tuple(wanted[first : first + TOGETHER])
        found[VerifyMutants(name, few, quick=True)] = tuple(marks / mutant for mutant in few)
    return found | gradings(lambda part: variants_of(lab, part))


def _is_touched(lab: Lab, part: Part, touched: dict[str, int]) -> bool:
    """Return whether the part's definition or its solution imports a changed module."""
    homes = {
        name: sum(isinstance(value, Part) for value in vars(module).values())
        for name, module in sys.modules.items()
        if name.startswith(f"grading.{lab.name}")
        and any(value is part for value in vars(module).values())
    }
    home = min(homes, key=homes.__getitem__, default=f"grading.{lab.name}")
    return home in touched or any(f"{lab.package}.{name}" in touched for name in part.modules)


def faults_in(answer: Answer, ask: Ask) -> list[str]:
    """Return a message for each unexpected grading result."""
    if isinstance(answer, Graded) and isinstance(ask, GradePart):
        return [  # unknown verdicts are ignored, because there are few random runs
            f"{ask.lab} {ask.part}: {ask.solution} breaks {promise.code}: {promise.broken.reason}"
            for promise in answer.result.promises
            if promise.broken is not None
        ]
    if isinstance(answer, MutantsVerified) and isinstance(ask, VerifyMutants):
        return [
            f"{ask.lab} {kill.part}: {kill.mutant} is to be caught by {kill.expected}, and is by "
            f"{', '.join(kill.caught_by) or 'nothing'}{kill.accident and '; '}{kill.accident}"
            for kill in answer.kills
            if not kill.is_as_expected
        ]
    return [f"{answer} is no answer to {ask}"]


def main() -> int:
    """Return 0 if all checks passed, PARTLY if the tool was stopped before any failed, and 1 otherwise."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--since", default="")
    touched = touched_by(changed_files(parser.parse_args().since))
    seen = {".".join(module.split(".")[:2]) for module in touched}
    names = [
        name for name in lab_names(with_drafts=True) if {f"grading.{name}", f"labs.{name}"} & seen
    ]
    todo = {ask: marks for name in names for ask, marks in asks(name, touched).items()}
    of, done, faults = Counter[str](), Counter[str](), list[str]()
    for ask, marks in todo.items():
        of[_kind(ask)] += len(marks)
    with contextlib.suppress(KeyboardInterrupt):
        for ask, answer in answers(todo):
            wrong = faults_in(answer, ask)
            faults += wrong
            done[_kind(ask)] += len(todo[ask])
            for mark in todo[ask] if not wrong else ():
                mark.touch()
    said = ", ".join(f"{done[kind]} of {count} {kind}" for kind, count in of.items())
    print(*faults, said or "nothing is left to judge", sep="\n")
    return 1 if faults else PARTLY if done != of else 0


def _kind(ask: Ask) -> str:
    return "gradings of correct solutions" if isinstance(ask, GradePart) else "mutants"


if __name__ == "__main__":
    sys.exit(main())
