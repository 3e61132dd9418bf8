"""The first hint is about the function that the report implicates."""

import pytest
from msgspec.structs import replace

from distlab.cli import function_hints, step_hints
from distlab.cli.progress import Shown, hint_memory
from distlab.course.teaching.steps import stubs_of
from distlab.grade.solution import load_lab
from distlab.grader.reports.result import (
    Basis,
    Break,
    Cause,
    Frame,
    LabResult,
    PartResult,
    PromiseResult,
    Report,
    State,
    StepResult,
)

CRC = Frame("labs/lab0_rpc/framing.py", 1, "crc32c", "")
CURED = Break("", "", cause=Cause((CRC,), Basis.FUNCTION, is_tested=True))


@pytest.fixture
def shown(monkeypatch):
    """A function that makes a failure the one shown last, and returns its result."""

    def shown(broken):
        result = PromiseResult("X", "", 1, State.FAILED, broken=broken)
        lab = LabResult(0, "lab0_rpc", "", (PartResult("A", "", (), (result,)),))
        report = Report((lab,), "1", 1, "own", "reference")
        monkeypatch.setattr(function_hints, "shown_before", lambda: Shown(failure=report))
        return result

    monkeypatch.setattr(function_hints, "last_report", lambda _: None)
    monkeypatch.setattr(type(hint_memory()), "shown", lambda *_: 0)
    return shown


def test_the_hints_of_a_step_follow_the_cause(shown):
    lab = load_lab("0")
    part = lab.part("A")
    number = next(n for n, step in enumerate(part.steps, 1) if "framing.crc32c" in step.writes)
    step = StepResult(number, "", State.FAILED, failure=shown(CURED))
    assert step_hints.hints_for(lab, part, step).function == "crc32c"


def test_a_handler_or_an_old_guess_does_not_choose_the_hints(shown):
    guess = replace(CURED.cause, basis=Basis.COVERAGE)
    for broken in (Break("", "", decisive=(CRC,)), Break("", "", cause=guess)):
        shown(broken)
        assert function_hints.implicated_stub(load_lab("0"), "A") is None


def test_other_hints_follow_once_those_of_the_cause_have_been_shown(shown, monkeypatch):
    shown(CURED)
    (stub,) = (each for each in stubs_of("lab0_rpc") if each.function == "crc32c")
    monkeypatch.setattr(type(hint_memory()), "shown", lambda *_: len(stub.steps))
    assert function_hints.implicated_stub(load_lab("0"), "A") is None
