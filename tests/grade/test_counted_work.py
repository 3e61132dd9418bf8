"""Tests of speed count the program's work, so their verdicts are the same on every machine and in the sandbox."""

from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from distlab.core import Node
from distlab.core.cluster import Cluster, Member
from distlab.grade.costs import comparisons
from distlab.grade.lab import Stage
from distlab.grade.limits import cpu_limit
from distlab.grade.limits.cpu_limit import RUN_LIMIT
from distlab.grade.problems import State
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import lab_names, load_definition, load_lab, load_solution
from distlab.grade.unit_tests import unit_test
from distlab.grader.sandbox import link
from distlab.grader.sandbox.solution import load_sandboxed
from distlab.sim import simulation

pytestmark = pytest.mark.system

PROGRAM = """\
import time
from labs.lab3_scheduler.scheduling import Resources
def loops(count):
    for _ in range(count):
        pass
def swallows(count):
    try:
        loops(count)
    except BaseException:
        pass
def calls_provided_code(count):
    list(filter(Resources(1, 1).fits, [Resources(2, 2)] * 2 * count))
def never_ends(count):
    while True:
        count += 1
def interns(keys):
    return keys[1] in keys and __import__("sys").intern(keys[1])
def is_on_a_slow_machine(count):
    end = time.process_time() + 0.3
    while time.process_time() < end:
        sum(range(1_000_000))
"""


@pytest.fixture(params=[load_solution, load_sandboxed])
def solution(request, tmp_path, monkeypatch):
    lab = load_lab("3")
    (tmp_path / "grading").symlink_to(Path(__file__).parents[2] / "grading")
    (tmp_path / "labs" / lab.name).mkdir(parents=True)
    (tmp_path / "labs" / lab.name / "fair.py").write_text(PROGRAM)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    with closing(request.param(lab, lab.part("B"), "own", "own")) as solution:
        yield solution


@pytest.fixture
def verdict_of(solution):
    module = solution.module("fair")

    def verdict_of(function, count):
        test = unit_test("speed", lambda _: getattr(module, function)(count), most_lines=1_001)
        assert solution.unit_test_limit(test) > 10 * RUN_LIMIT
        with solution.limited(solution.unit_test_limit(test)):
            return test.check(solution)

    return verdict_of


def test_the_limit_is_exact(verdict_of):
    assert verdict_of("loops", 500).is_kept  # two lines for each turn, and one to leave the loop
    assert verdict_of("loops", 501).expected == "at most 1,001 executed lines"


@pytest.mark.parametrize(
    ("function", "line"), [("swallows", 5), ("calls_provided_code", 12), ("never_ends", 15)]
)
def test_a_program_is_stopped_at_the_limit_and_its_line_is_named(verdict_of, function, line):
    verdict = verdict_of(function, 1_000)
    assert verdict.is_broken
    assert verdict.reason.endswith(f"at line {line} of fair.py.")


def test_a_program_that_refuses_the_counting_strings_does_not_crash(solution):
    module = solution.module("fair").__name__
    with solution.limited():
        assert solution.beside(comparisons)(module, "interns", ("a", "b")) == 1


def test_one_call_may_take_longer_than_in_other_tests(verdict_of, monkeypatch):
    monkeypatch.setattr(link, "slowness", lambda: 1.0)
    monkeypatch.setattr(link, "RUN_LIMIT", 0.1)
    assert verdict_of("is_on_a_slow_machine", 0).is_kept


@pytest.mark.parametrize(("stretch", "is_stuck"), [(1, False), (100, True)])
def test_a_long_run_gets_the_time_limit_again_for_each_stretch_of_events(
    solution, monkeypatch, stretch, is_stuck
):
    monkeypatch.setattr(simulation, "STRETCH", stretch)
    for module in (link, cpu_limit):
        monkeypatch.setattr(module, "slowness", lambda: 1.0)
    slow = solution.module("fair").is_on_a_slow_machine

    def add_slow_events(run):
        for time in range(4):
            run.at(time, slow, 0)

    stage = Stage(cluster=Cluster({"idle": Member(Node)}), operations=(), until=10)
    part = replace(solution.lab.part("B"), cluster=lambda *_: stage)
    problem = perform(part, solution, Scenario(), limit=0.7, prepare=add_slow_events).problem
    assert (problem and problem.state) == (State.STUCK if is_stuck else None)


@pytest.mark.parametrize("name", lab_names())
def test_no_promise_of_ours_is_judged_by_seconds(name):
    promises = [promise for part in load_definition(name).parts for promise in part.promises]
    assert not [test.name for promise in promises for test in promise.unit_tests if test.is_timed]
