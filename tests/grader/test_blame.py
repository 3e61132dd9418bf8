"""An exception in a grader is an internal error if the part's reference causes it too, whatever else is withheld."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from distlab.check import kept
from distlab.core.errors import HarnessBug
from distlab.course.classroom.course import Origin, Record
from distlab.course.pages.class_page import _row
from distlab.grade.lab import Promise, Situation, UnitTest
from distlab.grade.loading import withholding
from distlab.grade.project.released import Embargo
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.exports import WRITERS, to_gradescope
from distlab.grader.reports.result import LabResult, Report
from distlab.grader.sandbox.solution import load_sandboxed


def faulty(*_):
    return {}["a typo"]


PROMISE = Promise("X", "It must hold.", 1, judge=lambda run: kept())
FAULTS = {
    "judge": {"promises": [replace(PROMISE, judge=faulty)]},
    "unit test": {"promises": [replace(PROMISE, unit_tests=[UnitTest("a test", faulty)])]},
    "situation": {"promises": [replace(PROMISE, needs=[Situation("it occurs", faulty)])]},
    "cluster": {"promises": [PROMISE], "cluster": faulty},
}


@pytest.fixture
def grade(monkeypatch):
    """Grade a correct 0B as a student's, with changes to the grader, while one part is withheld."""

    def graded(changes, withheld, load=load_solution):
        lab = load_lab("0")
        part = lab.part("B")
        part = replace(
            part, schedules=part.schedules[:1], faults=frozenset(), exhaustive=(), **changes
        )
        with closing(load(lab, part, "reference")) as solution:
            solution.name = "own"
            embargoes = {withheld: Embargo("hw1", "later", 0)}
            monkeypatch.setattr(withholding, "withheld_parts", lambda project: embargoes)
            return Grading(lab, part, solution, runs=0, keep=False).grade()

    return graded


@pytest.mark.system
@pytest.mark.parametrize("load", [load_solution, load_sandboxed])
@pytest.mark.parametrize("place", FAULTS)
def test_the_error_is_ours_although_another_part_is_withheld(grade, place, load):
    with pytest.raises((HarnessBug, KeyError), match="a typo"):
        grade(FAULTS[place], "0D", load)


@pytest.mark.system
@pytest.mark.parametrize("load", [load_solution, load_sandboxed])
@pytest.mark.parametrize("place", FAULTS)
def test_without_the_parts_reference_the_cause_is_unknown(grade, place, load):
    (promise,) = grade(FAULTS[place], "0B", load).promises
    assert promise.has_unknown_cause
    assert promise.earned == 0


def only_with_the_students_code(solution):
    return faulty() if solution.name == "own" else kept()


STUDENTS = replace(PROMISE, code="Y", unit_tests=[UnitTest("a test", only_with_the_students_code)])


def test_the_error_is_the_students_if_the_reference_does_not_cause_it(grade):
    (promise,) = grade({"promises": [STUDENTS]}, "0D").promises
    assert promise.broken.reason.startswith("Your code returned an invalid value")


def test_a_students_error_does_not_hide_ours_at_the_same_line(grade):
    with pytest.raises(HarnessBug):
        grade({"promises": [STUDENTS, replace(PROMISE, judge=faulty)]}, "0D")


def test_the_instructor_learns_of_an_unknown_cause(grade):
    lab = LabResult(0, "lab0_rpc", "", (grade(FAULTS["judge"], "0B"),))
    report = Report((lab,), "1", 1, "own", "reference")
    for write in WRITERS.values():
        assert "cause is unknown" in write(report)
    origin = Origin("1", "seed 1", "plain", "reference")
    assert "0B: no points for X" in _row(Record("ada", "ada", "", report), ["0B"], origin)
    assert "0B: no points for X" not in to_gradescope(report, is_hidden=True)
