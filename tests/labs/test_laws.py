"""Each Hypothesis law accepts both solutions and rejects a known bug."""

import pytest

import labs  # noqa: F401
from distlab.grade.solution import load_solution
from tests.labs.solutions import lab_and_part

LAWS = [
    ("1A", "any key can be partitioned", "hash-of-the-process"),
    ("2A", "the log matches a model across crashes", "file-without-name"),
    ("2F", "the partition of any key", "abs-for-mask"),
    ("2G1", "every partition has exactly one owner in generated groups", "deals-to-everybody"),
    ("3B", "any container sizes", "asset-fairness"),
    ("5A1", "key_by with arbitrary keys", "modulo-parallelism"),
    ("5B2", "window assignment for arbitrary timestamps", "remainder-for-modulo"),
    ("6A1", "short generated sequences of writes", "still-owns-the-deleted"),
]


@pytest.mark.parametrize(("part_name", "test_name", "mutant"), LAWS)
def test_a_law_accepts_both_solutions_and_rejects_a_mutant(part_name, test_name, mutant):
    lab, part = lab_and_part(part_name)
    tests = [t for promise in part.promises for t in promise.unit_tests if t.name == test_name]

    def is_broken(name):
        solution = load_solution(lab, part, name)
        return any(test.check(solution).is_broken for test in tests)

    assert [*map(is_broken, ("reference", "alternative", f"mutant:{mutant}"))] == [
        False,
        False,
        True,
    ]
