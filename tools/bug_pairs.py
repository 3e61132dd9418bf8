"""Applies known bugs on top of correct variants, and lists the pairs that still get full points.

Such a pair usually shows a test that reaches its situation only with the reference's timing. It is added to the
tests in tests/labs/bug_pairs.txt. If the variant really makes the bug harmless, move the pair to
tests/labs/harmless_pairs.txt, with the reason.
"""

import argparse
import gc
import random
import sys
from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from distlab.grade.lab import Edits, Lab
from distlab.grade.problems import ACCEPTED
from distlab.grade.runs.perform import perform
from distlab.grade.solution import (
    Solution,
    find_mutant,
    load_definition,
    load_mutant,
    load_solution,
)
from distlab.grader.engine.grading import Grading, quick_scenarios
from distlab.grader.planted.verify_names import changes_of, combined
from distlab.grader.planted.witnesses import load_witness
from distlab.grader.processes.runner import parts_of
from distlab.grader.sandbox.copies import in_copy
from tools.steps import FOUND

HARMLESS = Path(__file__).resolve().parents[1] / "tests/labs/harmless_pairs.txt"
KEPT = HARMLESS.with_name("bug_pairs.txt")
_COMPARED_RUNS = 12


class Pair(NamedTuple):
    lab: str
    part: str
    bug: str
    variant: str

    def __str__(self) -> str:
        return " ".join(self)


@cache
def _loaded(number: str) -> tuple[Lab, Solution]:
    """Load the reference once. Only forks of this process change or run it."""
    lab = load_definition(number)
    reference = load_solution(lab, lab.parts[0], "reference")
    lab.mutants()
    lab.variants()
    gc.freeze()
    return lab, reference


def pairs_of(number: str, part: str) -> Iterator[Pair]:
    """Yield the pairs in which neither change replaces the other's code."""
    lab, _ = _loaded(number)
    codes = {each.code for each in parts_of(lab, part) if each.cluster}
    bugs = lab.mutants()
    for variant in lab.variants():
        for bug in bugs if variant.part in codes else ():
            is_separate = bug.part == variant.part and not changes_of(bug) & changes_of(variant)
            if is_separate and isinstance(bug.by, Edits) == isinstance(variant.by, Edits):
                yield Pair(number, bug.part, bug.name, variant.name)


def _digests(number: str, code: str, variant: str) -> list[int]:
    lab, solution = _loaded(number)
    if variant:
        solution = load_mutant(lab, find_mutant(lab, f"variant:{variant}"))
    part = lab.part(code)
    scenarios = quick_scenarios(Grading(lab, part, solution), _COMPARED_RUNS)
    return [perform(part, solution, scenario).digest for _, scenario in scenarios]


@cache
def _behavior(number: str, code: str, variant: str) -> list[int]:
    return in_copy(_digests, number, code, variant)


def changes_timing(pair: Pair) -> bool:
    """Return whether the variant's runs differ from the reference's."""
    return _behavior(pair.lab, pair.part, pair.variant) != _behavior(pair.lab, pair.part, "")


def gets_full_points(pair: Pair) -> bool:
    lab, solution = _loaded(pair.lab)
    bug = find_mutant(lab, pair.bug)
    for change in combined(bug, find_mutant(lab, f"variant:{pair.variant}")):
        solution = load_mutant(lab, change)
    witness = load_witness(lab, bug)
    # The test that catches the bug in the reference decides most pairs at once.
    for only in (bug.breaks, None):
        grading = Grading(lab, lab.part(pair.part), solution, keep=False, only=only)
        result = grading.grade(first=witness.found if witness else "")
        if any(promise.state not in ACCEPTED for promise in result.promises):
            return False
    return True


def keep(pair: Pair, file: Path) -> None:
    """Add a finding to the stored cases, unless it is one of them."""
    lines = file.read_text().splitlines()
    if str(pair) not in lines:
        file.write_text("".join(f"{line}\n" for line in (*lines, pair)))


def _try_lab(number: str, asked: argparse.Namespace) -> list[bool]:
    """Grade a sample of the lab's pairs. Return for each whether it passed without being known as harmless."""
    harmless = {line.partition("#")[0].strip() for line in HARMLESS.read_text().splitlines()}
    pairs = [pair for pair in pairs_of(number, asked.part) if asked.only in str(pair)]
    random.Random(asked.seed).shuffle(pairs)
    missed: list[bool] = []
    for pair in filter(changes_timing, pairs):
        passes = in_copy(gets_full_points, pair)
        missed.append(passes and str(pair) not in harmless)
        if passes:
            print(pair if missed[-1] else f"{pair}  # harmless", flush=True)
        if missed[-1]:
            keep(pair, KEPT)
        if len(missed) == asked.count:
            break
    print(f"# lab {number}: {len(missed)} pairs", flush=True)
    return missed


def main(arguments: Sequence[str]) -> int:
    """Return ``FOUND`` if a pair has wrongly got full points, 1 if no pair was selected, and 0 otherwise."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("labs", nargs="*", default=list("123459"), help="the labs' numbers")
    parser.add_argument("--part", default="")
    parser.add_argument(
        "--only", default="", help="only the pairs whose line has this text, such as 'BUG VARIANT'"
    )
    parser.add_argument("--count", type=int, default=100, help="pairs for each lab")
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**9), help="chooses the sample"
    )
    asked = parser.parse_args(arguments)
    missed: list[bool] = []
    for number in asked.labs:
        missed += in_copy(_try_lab, number, asked)
    print(
        f"{len(missed)} pairs with seed {asked.seed}; full points, but not known as harmless: {sum(missed)}"
    )
    if not missed:
        return 1
    return FOUND if any(missed) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
