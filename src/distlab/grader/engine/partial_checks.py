"""Finds the tests that pass in an unfinished part that has no steps.

A grading abandons a promise at its first unwritten function, so it says nothing about the promise's other tests.
"""

from __future__ import annotations

from collections.abc import Callable, Collection

from distlab.grade.lab import Lab, Part, Schedule, UnitTest
from distlab.grade.solution import Solution
from distlab.grader.engine.direct_tests import import_problem
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.reports.result import SoFar, State
from distlab.sim import Simulation

MOST_EVENTS = 60_000
MOST_STOPPED_RUNS = 8
"""Later schedules have more faults, so they rarely pass when this many have not."""


def results_so_far(
    lab: Lab,
    part: Part,
    solution: Solution,
    promises: Collection[str],
    known: SoFar,
    progress: Callable[[], None] = lambda: None,
) -> SoFar:
    """Run the quick tests of the promises with these codes, each on its own, unless they are known to pass."""
    if import_problem(part, solution):
        return SoFar()
    checks = StepChecks(lab, part, solution, progress)
    last_event = Simulation.total_processed + MOST_EVENTS
    passed, failed = list(known.passed), []
    stopped_runs = 0
    for test in _quick_tests(part, promises):
        if Simulation.total_processed > last_event or stopped_runs == MOST_STOPPED_RUNS:
            break
        if test.name in passed:
            continue
        failure = checks.failure_of(test)
        if failure is None:
            passed.append(test.name)
            continue
        result, _ = failure
        if isinstance(test, Schedule):
            stopped_runs += 1
        elif result.broken and result.state is not State.NOT_STARTED:
            failed.append(f"{test.name}: {result.broken.reason}")
        if result.state is State.STUCK:
            break
    return SoFar(tuple(passed), tuple(failed))


def _quick_tests(part: Part, codes: Collection[str]) -> list[UnitTest | Schedule]:
    promises = [promise for promise in part.promises if promise.code in codes]
    tests: list[UnitTest | Schedule] = []
    for promise in promises:
        tests += (test for test in promise.unit_tests if not (test.is_of_speed or test.is_search))
    if any(promise.judge for promise in promises):
        tests += part.schedules
    return tests
