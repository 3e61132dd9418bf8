"""Grade variants of the reference that replace one definition. Most of them are unusual but correct."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from distlab.grade.lab import Lab
from distlab.grade.solution import load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import PartResult, State
from tests.labs.late import put


def graded(
    lab: Lab, code: str, replaces: str, variant: Callable[[Any], Any], *, runs: int, seed: int = 1
) -> PartResult:
    """Grade the part with ``module:name`` replaced by ``variant`` applied to the reference's definition."""
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    module, _, name = replaces.partition(":")
    put(lab, code, replaces, variant(getattr(solution.module(module), name)))
    return Grading(lab, part, solution, seed=seed, runs=runs, keep=False).grade()


def missed(result: PartResult) -> dict[str, Any]:
    """Return the promises that lose points, with the reasons."""
    return {
        p.code: (p.broken.found, p.broken.reason, p.broken.expected, p.broken.got)
        if p.broken is not None
        else p.unseen
        for p in result.promises
        if p.state is not State.PASSED
    }
