"""A crash fails the promises that it affects. It costs at least as much as a wrong result, but never all points."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from distlab.check import broken, kept
from distlab.faults import Noise
from distlab.grade.lab import Part, Promise, Situation, UnitTest
from distlab.grade.limits.cpu_limit import processor_time
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import Frame, PartResult, Problem, State
from distlab.grader.stages.adversary import Adversary
from distlab.grader.stages.adversary.outages import brief_loss, outage
from distlab.grader.stages.crashes import FIRST, MOST_STUCK, CrashedRuns


def graded(
    code: str, module: str, line: str, instead: str, *, runs: int = 60, only: str | None = None
) -> PartResult:
    """Part of lab 0, with the reference changed in one line."""
    lab = load_lab("lab0")
    part = lab.part(code)
    solution = load_solution(lab, part, "reference")
    loaded = solution.module(module)
    assert loaded.__file__ is not None
    source = Path(loaded.__file__).read_text()
    assert line in source
    exec(compile(source.replace(line, instead, 1), loaded.__file__, "exec"), vars(loaded))
    return Grading(lab, part, solution, keep=False, runs=runs, only=only).grade()


def earned(result: PartResult) -> dict[str, int]:
    return {promise.code: promise.earned for promise in result.promises}


NEXT_ID = "self.last_id += 1"
LEAST_ID = "self.last_id = min(set(range(1, 99)) - set(self.asked)"


def test_a_wrong_program_keeps_its_passed_promises_whether_or_not_it_crashes() -> None:
    wrong = graded("A", "echo", NEXT_ID, f"{LEAST_ID}, default=7)")
    crashes = graded("A", "echo", NEXT_ID, f"{LEAST_ID})")
    assert earned(wrong) == earned(crashes) == {"RPC-S1": 4, "OP-S3": 5, "RPC-S2": 0, "RPC-L1": 0}
    (how,) = crashes.troubles
    assert how.startswith("ValueError in on_ask (solutions/lab0_rpc/reference/echo.py:")
    assert crashes.troubles[how][0] == "directed: 300 questions are asked concurrently"


def test_a_crash_fails_only_the_affected_promises() -> None:
    result = graded("A", "echo", "pop(frame.id, None)", "pop(frame.id)")
    assert earned(result) == {"RPC-S1": 4, "OP-S3": 5, "RPC-S2": 0, "RPC-L1": 0}


def test_a_promise_gets_the_same_verdict_alone_and_with_others() -> None:
    for code, points in (("RPC-S2", 0), ("OP-S3", 5)):
        result = graded("A", "echo", "pop(frame.id, None)", "pop(frame.id)", only=code)
        assert earned(result) == {code: points}


ONCE = "        if call.id.number not in session.answers:\n"


def in_place_of_a_second_answer(what: str) -> PartResult:
    """Make the server execute ``what`` when it receives a duplicate of a completed call."""
    return graded(
        "B", "server", ONCE, f"        if call.id.number in session.answers: {what}\n{ONCE}"
    )


def test_crashing_earns_no_more_than_a_wrong_reply() -> None:
    wrong = in_place_of_a_second_answer("session.answers.clear()")
    crashes = in_place_of_a_second_answer('raise ValueError("this cannot happen")')
    assert earned(wrong)["RPC-S3"] == earned(crashes)["RPC-S3"] == 0
    assert 0 <= crashes.earned <= wrong.earned


def test_an_intermittently_hanging_handler_is_not_awaited_repeatedly(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(processor_time, "share", 0.2)  # ends a hang sooner
    result = in_place_of_a_second_answer("\n            while True: pass")
    assert sum(map(len, result.troubles.values())) == MOST_STUCK
    assert result.earned == 0


@pytest.mark.parametrize(
    ("code", "module", "line"),
    [("A", "echo", NEXT_ID), ("B", "server", "session = self.session_of(call)")],
)
def test_a_program_that_always_crashes_earns_nothing_and_is_soon_known(
    code: str, module: str, line: str
) -> None:
    result = graded(code, module, line, '{}["w1"]')
    assert (result.earned, result.runs) == (0, FIRST)
    assert {promise.state for promise in result.promises} == {State.CRASHED}


def test_crashing_on_every_restart_fails_the_restart_promises() -> None:
    result = graded("B", "server", "self.session_of(entry.call)", '{}["w1"]')
    assert earned(result)["RPC-S3"] == 0
    assert 0 < result.earned < result.points


def test_unwritten_code_is_detected_after_one_run() -> None:
    result = graded("A", "echo", NEXT_ID, 'raise NotImplementedError("0A: remember the ticket")')
    assert result.is_not_started
    assert result.runs == 1


# -- unit tests of the affected promises -------------------------------------------------------------------------------


def about(code: str, points: int, *situations: str, unit_tests: int = 0) -> Promise:
    """Return a promise that holds unless the run, a set of strings, contains "not CODE"."""

    def judge(run: Any) -> Any:
        return broken("so it is") if f"not {code}" in run else kept()

    needs = [Situation(name, lambda run, name=name: name in run) for name in situations]  # type: ignore[misc]
    unit_test = UnitTest("a unit test", lambda solution: kept())
    return Promise(
        code, code, points, judge=judge, needs=needs, unit_tests=(unit_test,) * unit_tests
    )


PROMISES = (
    about("X-S1", 5, "a crash"),
    about("X-S2", 3, "a loss", "a crash"),
    about("X-S3", 4, unit_tests=1),
)


def costs(*runs: set[str], more: tuple[Promise, ...] = ()) -> set[str]:
    """Return the promises that fail if these runs all crash at the same line."""
    part = Part(code="A", title="", modules=(), promises=(*PROMISES, *more))
    troubles = CrashedRuns(part, 100)
    problem = Problem(State.CRASHED, "KeyError: 1", frames=(Frame("a.py", 1, "f", ""),))
    for number, run in enumerate(runs):
        troubles.note(problem, f"run {number}", Scenario(), run)  # type: ignore[arg-type]
    return {code for _, codes in troubles.costs() for code in codes}


def test_a_crash_fails_the_promises_whose_situations_the_run_reached() -> None:
    assert costs({"a loss"}) == {"X-S2"}
    assert costs({"a crash"}) == {"X-S1", "X-S2"}


def test_the_simplest_crashing_runs_determine_the_affected_promises() -> None:
    assert costs({"a crash", "a loss"}, {"a loss"}) == {"X-S2"}


def test_a_promise_already_violated_in_a_crashing_run_fails() -> None:
    assert costs({"a crash", "not X-S1"}, {"a loss"}) == {"X-S1", "X-S2"}


def test_a_crash_always_fails_liveness_and_otherwise_untested_promises() -> None:
    assert costs(set(), more=(about("X-L1", 1, "a loss"),)) == {"X-L1"}
    assert costs(set(), more=(about("X-C1", 1),)) == {"X-C1"}


def test_a_crash_in_a_mutants_schedule_fails_that_mutants_promises() -> None:
    part = Part(code="A", title="", modules=(), promises=PROMISES)
    troubles = CrashedRuns(part, 100, {"directed: full": frozenset({"X-S3", "of another part"})})
    for found in ("directed: full", "directed: empty"):
        troubles.note(Problem(State.CRASHED, "KeyError: 1"), found, Scenario(), {"a loss"})  # type: ignore[arg-type]
    assert [codes for _, codes in troubles.costs()] == [["X-S2", "X-S3"]]


def test_every_crash_costs_points() -> None:
    assert costs(set()) == {"X-S1"}


@pytest.mark.parametrize(
    ("lab_name", "code", "limit"),
    [("13", "A", "DP-C1"), ("2", "G2", "CG-L2"), ("5", "A2", "SM-L1")],
)
def test_only_a_crash_without_faults_costs_a_promise_about_such_runs(
    lab_name: str, code: str, limit: str
) -> None:
    lab = load_lab(lab_name)
    part = lab.part(code)
    solution, crashes = load_solution(lab, part, "reference"), CrashedRuns(part, 100)
    for loss in (0.1, 0):
        scenario = replace(part.schedules[0].scenario, noise=Noise(loss=loss))
        crashes.note(
            Problem(State.CRASHED, ""), "", scenario, perform(part, solution, scenario).run
        )
        lost = {code for _, codes in crashes.costs() for code in codes}
        assert lost
        assert (limit in lost) == (not loss)


@pytest.mark.parametrize("recipe", [outage, brief_loss])
def test_cutting_an_outage_short_with_a_crash_costs_its_promise(
    recipe: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    lab = load_lab("13")
    part = lab.part("A")
    solution = load_solution(lab, part, "reference")
    monkeypatch.setattr(
        solution.module("kv").Server, "on_request", lambda node, *_: node.send(0, 0)
    )
    grading = Grading(lab, part, solution, keep=False)
    grading._judging.test(Adversary(part, solution).attack(1, 1, recipe), lambda: None)
    ((_, lost),) = grading._crashes.costs()
    assert "DP-S1" in lost  # although the run has not reached its situation
    assert ("DP-L2" in lost) == (recipe is outage)


def test_a_few_crashes_do_not_excuse_a_program_from_the_attacks() -> None:
    lab = load_lab("13")
    crashes = Grading(lab, lab.part("A"), load_solution(lab, lab.part("A"), "reference"))._crashes
    crashes.crashed, crashes.completed = 16, 30
    assert not crashes.are_hopeless


def test_a_stage_sets_the_number_of_events_that_counts_as_a_livelock() -> None:
    lab = load_lab("lab0")
    part = lab.part("B")
    solution, scenario = load_solution(lab, part, "reference"), part.schedules[0].scenario
    limited = replace(part, cluster=lambda *given: replace(part.cluster(*given), event_limit=3))
    assert perform(part, solution, scenario).problem is None
    assert perform(limited, solution, scenario).problem.state is State.STUCK
