"""The lab 3 judges accept unusual but correct implementations."""

from __future__ import annotations

import pytest

from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from tests.labs.variants import missed

FOR_BOTH = (
    "grants-in-its-answer",
    "grants-only-when-asked",
    "registers-with-the-next-beat",
    "knows-the-last-word",
    "writes-everything-down",
    "starts-in-bursts",
)
RIGHT = (
    *((code, name) for code in ("A", "E1") for name in FOR_BOTH),
    ("E1", "looks-before-each-answer"),
    ("C", "the-oldest-go"),
    ("F", "has-attempts-on-its-disk"),
)


@pytest.mark.repetitive
@pytest.mark.parametrize(("code", "name"), RIGHT)
def test_unusual_correct_implementations_get_full_points(code: str, name: str) -> None:
    lab = load_lab("lab3")
    part = lab.part(code)
    solution = load_solution(lab, part, f"variant:{name}")
    assert missed(Grading(lab, part, solution, runs=50, keep=False).grade()) == {}
