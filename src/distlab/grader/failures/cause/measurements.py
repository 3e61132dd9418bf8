"""Runs a part's tests on the student's code, and keeps the result, the cost and the coverage of each.

All costs are numbers of events, so that the search for a cause does not depend on the machine.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, zip_longest
from pathlib import Path
from types import ModuleType
from typing import NamedTuple

from msgspec.structs import replace

from distlab.core.overlay import is_there
from distlab.grade.lab import Part, Promise, Step, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.limits.garbage import uncollected
from distlab.grade.project.layout import solutions_folder
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.coverage import Coverage, Function, with_helpers
from distlab.grader.failures.cause.ranking import Sample
from distlab.grader.reports.result import State
from distlab.sim import Simulation, stream

Test = Scenario | UnitTest

SAMPLE_EVENTS = 45_000
"""The budget for measuring the coverage of other tests."""
STUCK_COST = 150_000
"""The cost of a test that hangs, which exceeds every budget."""
RUN_COST, UNIT_TEST_COST = 500, 750
"""The fixed overheads of a run and of a unit test."""
BLOCKS_PER_EVENT = 30
"""The number of executed blocks that cost as much as one event."""
NEIGHBORS = 6
"""The maximum number of sampled scenarios that are the failing scenario minus one call or fault."""

CRASH = frozenset({""})
"""Stands for the broken promises of a test that gave no verdict."""


class Result(NamedTuple):
    """The result of one test."""

    broken: frozenset[str]
    fingerprint: object
    """A value that is equal for two executions that behave identically."""
    cost: int
    reasons: Mapping[str, str] = {}
    """The verdict's reason for each broken promise."""
    struck: int = 0
    """The number of faults that took effect."""


class Measured(NamedTuple):
    test: Test
    sample: Sample
    result: Result


class Measurements:
    """The tests of one part that have been measured so far."""

    def __init__(self, part: Part, solution: Solution, progress: Callable[[], None]) -> None:
        self._part, self._solution, self._progress = part, solution, progress
        self.measured: list[Measured] = []

    @cached_property
    def modules(self) -> list[ModuleType]:
        """Return the loaded modules that the student wrote: those of the lab's parts, and any helper modules."""
        lab, folder = self._solution.lab, self._solution.folders[0]
        written = {module for part in lab.parts for module in part.modules}
        ours = solutions_folder(lab.name) / "reference"
        return [
            module
            for name, module in sorted(sys.modules.items())
            if name.startswith(f"{lab.package}.")
            and (file := Path(getattr(module, "__file__", None) or "")).is_relative_to(folder)
            and (file.stem in written or not is_there(ours / file.name))
        ]

    @cached_property
    def coverage(self) -> Coverage:
        return Coverage(self.modules)

    def with_helpers(self, functions: Sequence[Function]) -> list[Function]:
        return with_helpers(functions, self.coverage.sources)

    def measure(self, test: Test) -> Measured:
        """Run the test with coverage, unless that has been done already."""
        for known in self.measured:
            if known.test == test:
                return known
        with self.coverage.measured() as hits:
            result = self.run(test)
        result = result._replace(
            cost=result.cost + max(hits.values(), default=0) // BLOCKS_PER_EVENT
        )
        self.measured.append(Measured(test, Sample(hits, result.broken), result))
        self._progress()
        return self.measured[-1]

    def measure_others(self, promise: Promise, test: Test) -> None:
        """Measure the tests with which to compare this failing one, until ``SAMPLE_EVENTS`` is spent."""
        part = self._part
        unit_tests = [each for p in (promise, *part.promises) for each in p.unit_tests]
        unit_tests = [each for each in unit_tests if not each.is_of_speed]
        schedules = [schedule.scenario for schedule in part.schedules]
        others: Iterator[Test | None]
        if steps := self.steps_until(test):
            # Later tests fail because code is missing, which would cast suspicion on everything that they run.
            checks = chain.from_iterable(step.checks for step in reversed(steps))
            others = (
                each for each in checks if isinstance(each, UnitTest) and not each.is_of_speed
            )
        elif isinstance(test, UnitTest):
            others = chain(unit_tests, schedules, self._random_scenarios())
        else:
            mixed = zip_longest(schedules, self._random_scenarios(), unit_tests)
            others = chain(neighbors(test), chain.from_iterable(mixed))
        for other in others:
            if sum(each.result.cost for each in self.measured) >= SAMPLE_EVENTS:
                break
            if other is not None:
                self.measure(other)

    def steps_until(self, test: Test) -> Sequence[Step]:
        """Return the steps up to the one that has this unit test, or none."""
        for number, step in enumerate(self._part.steps, 1):
            if test in step.checks:
                return self._part.steps[:number]
        return ()

    def _random_scenarios(self) -> Iterator[Scenario]:
        if self._part.generate is not None:
            for number in range(self._part.runs):
                yield self._part.generate(stream(1, "cause", self._part.code, number))

    @uncollected()
    def run(self, test: Test) -> Result:
        """Run a test, and check it against all promises. A test that hangs uses up the whole budget."""
        part, solution = self._part, self._solution
        try:
            if isinstance(test, UnitTest):
                before = Simulation.total_processed
                with solution.limited(solution.unit_test_limit(test)):
                    verdict = test.check(solution)
                cost = UNIT_TEST_COST + Simulation.total_processed - before
                codes = [p.code for p in part.promises if test in p.unit_tests] or [test.name]
                broken = frozenset(codes if verdict.is_broken else ())
                if not verdict.is_broken and not verdict.is_kept:
                    broken = CRASH
                return Result(broken, (verdict.reason, verdict.got), cost)
            performance = perform(part, solution, test)
            cost = RUN_COST + performance.events
            if performance.problem is not None:
                is_stuck = performance.problem.state is State.STUCK
                return Result(CRASH, None, STUCK_COST if is_stuck else cost)
            verdicts = {p.code: judge(p, performance) for p in part.promises if p.judge is not None}
            reasons = {code: each.reason for code, each in verdicts.items() if each.is_broken}
            struck = len(performance.applied)
            return Result(frozenset(reasons), performance.digest, cost, reasons, struck)
        except Exception, SystemExit:
            return Result(CRASH, None, UNIT_TEST_COST)
        except Stuck:
            return Result(CRASH, None, STUCK_COST)


def neighbors(scenario: Scenario) -> list[Scenario]:
    """Return copies of the scenario that each lack one fault or call.

    If the scenario is minimal, these copies pass, and have almost the same coverage.
    """
    faults, calls = scenario.plan.faults, scenario.calls
    plans = [
        replace(scenario.plan, faults=faults[:n] + faults[n + 1 :]) for n in range(len(faults))
    ]
    fewer = [calls[:n] + calls[n + 1 :] for n in reversed(range(len(calls)))]
    return [
        *(replace(scenario, plan=plan) for plan in plans),
        *(replace(scenario, calls=each) for each in fewer),
    ][:NEIGHBORS]
