"""A program that does all that a known bug does is called by its name, and no other program is."""

from __future__ import annotations

from distlab.grade.failures.known_bugs import likeness
from distlab.grade.limits.copies import in_copy
from distlab.grade.selfcheck.verify_names import Naming, names_of
from distlab.grade.solution import load_lab, load_solution


def named(bug: str) -> Naming:
    lab = load_lab("0")
    load_solution(lab, lab.parts[0], "reference")
    return names_of(lab, bug, seed=1)


def test_a_known_bug_is_named_in_a_program_of_another_build() -> None:
    told = in_copy(named, "vector-replaced")
    assert told.variant
    assert (told.known, told.unknown) == ("vector-replaced", "")


def test_where_two_bugs_do_the_same_neither_is_named() -> None:
    told = in_copy(named, "life-not-synced")
    assert told.known == ""


def test_a_right_program_is_like_no_bug() -> None:
    lab = load_lab("0")
    part = lab.part("D")
    assert likeness(lab, part, load_solution(lab, part, "reference")).bug() is None
