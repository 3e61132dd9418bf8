"""Unit tests check a program without a simulation. An inconclusive test does not count as passed."""

import time
from collections.abc import Callable
from itertools import islice

import pytest
from msgspec import structs

from distlab.check import Verdict, broken, kept, unknown
from distlab.grade.lab import Promise, UnitTest
from distlab.grade.limits.cpu_limit import RUN_LIMIT, processor_time
from distlab.grade.limits.machine_speed import slowness
from distlab.grade.runs.blame import last_returned
from distlab.grade.solution import Solution, load_lab, load_solution
from distlab.grade.unit_tests import Bench, last_story
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.stack import stack_of_unit_test
from distlab.grader.reports.result import PromiseResult, State
from tests.programs.echo import Server


@pytest.mark.parametrize(
    ("verdict", "state", "unseen"),
    [
        (kept(), State.PASSED, ()),
        (broken("wrong"), State.FAILED, ()),
        (unknown("no disk"), State.UNKNOWN, ("an exam (no disk)",)),
    ],
)
def test_an_inconclusive_unit_test_earns_nothing(
    verdict: Verdict, state: State, unseen: tuple[str, ...]
) -> None:
    lab = load_lab("lab0")
    unit_tests = (
        UnitTest("an exam", lambda solution: verdict),
        UnitTest("another", lambda solution: kept()),
    )
    promise = Promise("X", "it holds", 1, unit_tests=unit_tests)
    part = structs.replace(lab.parts[0], promises=(promise,), schedules=(), runs=0)
    grading = Grading(lab, part, load_solution(lab, part, "reference"), keep=False)
    found = grading.grade().promises[0]
    assert (found.state, found.unseen) == (state, unseen)


def graded_with(check: Callable[[Solution], Verdict]) -> PromiseResult:
    """Grade a correct student program with one unit test."""
    lab = load_lab("lab0")
    promise = Promise("X", "it holds", 1, unit_tests=(UnitTest("an example", check),))
    part = structs.replace(lab.parts[0], promises=(promise,), schedules=(), runs=0)
    solution = load_solution(lab, part, "reference")
    solution.name = "own"
    return Grading(lab, part, solution, keep=False).grade().promises[0]


def test_an_invalid_return_value_blames_the_students_function() -> None:
    def check(solution: Solution) -> Verdict:
        framing = solution.module("framing")
        if solution.name == "own":
            framing.unseal(b"")[0]  # it returned None
        return kept()

    found = graded_with(check)
    assert found.state is State.CRASHED
    assert found.broken is not None
    assert "returned an invalid value (TypeError" in found.broken.reason
    assert "unseal(), which returned None" in found.broken.reason
    assert found.broken.problem is not None
    assert found.broken.problem.frames[-1].code.startswith("def unseal(")


def test_a_unit_test_that_also_crashes_on_the_reference_is_an_internal_error() -> None:
    def check(solution: Solution) -> Verdict:
        solution.module("framing").unseal(b"")[0]
        return kept()

    with pytest.raises(TypeError):
        graded_with(check)


def test_a_failed_unit_test_shows_the_last_call_and_its_result() -> None:
    def check(solution: Solution) -> Verdict:
        solution.module("framing").unseal(b"no frame")
        return broken("wrong")

    lab = load_lab("lab0")
    promise = Promise("X", "it holds", 1, unit_tests=(UnitTest("an example", check),))
    part = structs.replace(lab.parts[0], promises=(promise,), schedules=(), runs=0)
    found = Grading(lab, part, load_solution(lab, part, "reference")).grade().promises[0].broken
    assert found is not None
    assert found.decisive[-1].code.startswith("def unseal(")
    assert found.asked == ("data = b'no frame'", "returned None")


LAZY_FUNCTIONS = """
import heapq, itertools

def numbers(count):
    yield from range(count)

def expression(count):
    return (n for n in heapq.merge(numbers(count), numbers(count), key=lambda n: n))

def wrapped(count):
    return itertools.takewhile(lambda n: n < 9, heapq.merge(numbers(count), numbers(count)))
"""


@pytest.mark.parametrize("taken", [1, 99])
@pytest.mark.parametrize("name", ["numbers", "expression", "wrapped"])
def test_the_last_call_is_the_one_that_returned_the_iterator(name: str, taken: int) -> None:
    lab = load_lab("lab0")
    solution = load_solution(lab, lab.parts[0], "reference")
    program = {}
    exec(compile(LAZY_FUNCTIONS, str(solution.folders[0] / "lazy.py"), "exec"), program)

    def check(solution: Solution) -> None:
        list(program["wrapped"](2))
        list(islice(program[name](3), taken))

    found = last_returned(solution, check)
    assert found is not None
    assert (found.function.co_name, found.account) == (name, ("count = 3", "returned an iterator"))


@pytest.mark.parametrize(
    ("body", "outcome"),
    [
        ("raise ValueError", "raised an exception"),
        ("try: int('x')\n    finally: pass", "raised an exception"),
        ("try: int('x')\n    except ValueError: pass", "returned None"),
        ("return None", "returned None"),
    ],
)
def test_a_call_that_raised_is_not_said_to_have_returned(body: str, outcome: str) -> None:
    lab = load_lab("lab0")
    solution = load_solution(lab, lab.parts[0], "reference")
    program = {}
    exec(compile(f"def f():\n    {body}", str(solution.folders[0] / "f.py"), "exec"), program)
    found = last_returned(solution, lambda _: program["f"]())
    assert found is not None
    assert (found.outcome, found.account) == (outcome, (outcome,))


def test_the_last_call_is_found_although_the_profiler_makes_a_check_too_slow(monkeypatch):
    lab = load_lab("lab0")
    solution = load_solution(lab, lab.parts[0], "reference")
    program = {}
    source = "def first(): pass\ndef last(): pass"
    exec(compile(source, str(solution.folders[0] / "f.py"), "exec"), program)
    monkeypatch.setattr(processor_time, "share", 0.02)

    def check(solution):
        until = time.process_time() + 5 * RUN_LIMIT * processor_time.share * slowness()
        while time.process_time() < until:
            program["first"]()
            sum(range(10_000))  # the limit omits the system time that reading the clock takes
        program["last"]()

    assert last_returned(solution, check).function.co_name == "last"
    stack = stack_of_unit_test(solution, UnitTest("slow", check))
    assert stack.tb_frame.f_code.co_name == "last"


def test_a_unit_test_without_a_node_does_not_tell_the_story_of_an_earlier_one() -> None:
    Bench(Server)
    assert last_story()
    found = graded_with(lambda solution: broken("wrong")).broken
    assert found is not None
    assert found.story == ()
