"""Grades beginners' mistakes (slips) in parallel, either in all functions that students write or in a sample.

Each child process grades a batch of mistakes for one lab (:mod:`distlab.grader.planted.grade_slips`).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from distlab.grade.solution import load_definition
from distlab.grader.planted.grade_slips import Mistake, SlipResult
from distlab.grader.planted.omissions import Omission, omissions_of
from distlab.grader.planted.slips import Slip, slips_of
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import Tried, TrySlips
from distlab.grader.processes.runner import parts_of
from distlab.sim import stream

TOGETHER = 20
"""The number of mistakes per child process."""


def chosen(lab_names: Sequence[str], part: str = "", count: int = 0, seed: int = 1) -> list[Slip]:
    """Return a random sample of ``count`` mistakes in these labs, or all of them if ``count`` is 0."""
    slips: list[Slip] = []
    for lab in map(load_definition, lab_names):
        modules = {module for known in parts_of(lab, part) for module in known.modules}
        slips += [slip for slip in slips_of(lab) if slip.function.module in modules]
    return stream(seed, "slips").sample(slips, min(count, len(slips))) if count else slips


def chosen_omissions(
    lab_names: Sequence[str], part: str = "", solution: str = "reference"
) -> list[Omission]:
    """Return an :class:`Omission` for each removable statement in these parts."""
    found: list[Omission] = []
    for lab in map(load_definition, lab_names):
        modules = {module for known in parts_of(lab, part) for module in known.modules}
        found += [o for o in omissions_of(lab, solution) if o.function.module in modules]
    return found


def try_slips(
    slips: Sequence[Mistake],
    jobs: int = 0,
    solution: str = "reference",
    parts: tuple[str, ...] = (),
    together: int = TOGETHER,
) -> Iterator[SlipResult]:
    """Grade these mistakes, and yield the results as they are ready."""
    by_lab: dict[str, list[Mistake]] = defaultdict(list)
    for slip in slips:
        by_lab[slip.function.lab].append(slip)
    asks = [
        TrySlips(lab, tuple(of_lab[first : first + together]), solution, parts)
        for lab, of_lab in by_lab.items()
        for first in range(0, len(of_lab), together)
    ]
    for _, answer in answers(asks, jobs):
        assert isinstance(answer, Tried)
        yield from answer.told
