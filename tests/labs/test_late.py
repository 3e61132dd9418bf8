"""Unit tests and judges accept replies that are delayed by a few milliseconds."""

from __future__ import annotations

import pytest

from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from tests.labs.late import put_late
from tests.labs.solutions import lab_and_part

PARTS = (
    "0A", "0B", "0C", "0D", "1C", "2B", "2C", "2D2", "2D4", "2E", "2F", "2G2", "3A", "3E2", "3F", "4A", "4B", "4C",
    "4D", "4E1", "4F2", "5B1", "5C1", "5D1", "5D3", "5E1", "10C",
)  # fmt: skip


@pytest.mark.parametrize("name", PARTS)
def test_slightly_delayed_messages_pass(name: str) -> None:
    lab, part = lab_and_part(name)
    solution = load_solution(lab, part, "reference")
    put_late(lab, part, solution)
    result = Grading(lab, part, solution, keep=False, runs=7).grade()
    assert {p.code: p.broken.reason for p in result.promises if p.broken is not None} == {}


@pytest.mark.parametrize("code", ["3A", "3F", "5A2"])
def test_unit_tests_wait_for_slightly_delayed_messages(code: str) -> None:
    lab, part = lab_and_part(code)
    solution = load_solution(lab, part, "reference")
    put_late(lab, part, solution)
    unit_tests = [unit_test for promise in part.promises for unit_test in promise.unit_tests]
    verdicts = {unit_test.name: unit_test.check(solution) for unit_test in unit_tests}
    assert {name: v.reason for name, v in verdicts.items() if not v.is_kept} == {}


@pytest.mark.parametrize(
    ("code", "lost"),
    [
        ("A1", "CH-S2"),  # its source reads on, and holds more records than the handout allows
        ("A2", "SM-L1"),  # the handout names a shorter time
    ],
)
def test_delays_fail_only_the_promises_with_time_bounds(code: str, lost: str) -> None:
    lab = load_lab("5")
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    put_late(lab, part, solution)
    result = Grading(lab, part, solution, keep=False, runs=7).grade()
    assert [p.code for p in result.promises if p.broken is not None] == [lost]
