"""Repeats a failing test with the reference's version of a module or of functions, and finds those that cure it.

A replacement is a *cure* if the test then keeps all promises. One that leaves the same failure *clears* the student's
version. One that crashes or fails differently proves nothing, because the two programs may represent their state
differently. A cure may also change only the timing, so cures are compared on other failing tests.

All budgets count events, and the failures of one part share them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from typing import TypeVar

from msgspec.structs import replace

from distlab.faults import QUIET
from distlab.grade.lab import Part, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.calls import Switch
from distlab.grader.failures.cause.coverage import Function
from distlab.grader.failures.cause.deciding_call import DecidingCall, Switched, deciding_call
from distlab.grader.failures.cause.measurements import (
    CRASH,
    Measured,
    Measurements,
    Result,
    neighbors,
)
from distlab.grader.failures.cause.substitution import Between, Reference, Target
from distlab.grader.failures.shrinking import is_same_violation
from distlab.grader.sandbox.copies import Copy
from distlab.trace import EVERYTHING, Kind

T = TypeVar("T")
R = TypeVar("R", str, Function)

MOST_CURES = 4
"""The maximum number of cures that are compared with each other."""
TRIAL_EVENTS = 85_000
"""The budget for repeating tests with replacements."""
EVENTS_IN_FILE = 100_000
"""The budget that is added once if a file's replacement cures a run that is too long to try all of its functions."""
EVENTS_AFTER_CURE = 20_000
"""The part of ``TRIAL_EVENTS`` that may be spent on finding more replacements that fix a failure after the first."""
CALL_EVENTS = 100_000
"""The budget for finding the deciding calls."""
FORK_COST = 1_000
"""The fixed overhead of a fork."""
CONFIRMATIONS = 3
"""The maximum number of other failing tests on which a successful replacement is confirmed."""
INDEPENDENT_CURES = 2
"""The number of other failing tests that a replacement must fix if it changes the timing of correct runs."""
FIRST_TRIALS = 2
"""The number of functions that are tried alone, before groups are tried to save budget."""


class Experiments:
    """The replacements that have been tried for one part, and the budgets that are left."""

    def __init__(
        self,
        part: Part,
        solution: Solution,
        tests: Measurements,
        reference: Reference,
        progress: Callable[[], None],
    ) -> None:
        self._part, self._solution, self._progress = part, solution, progress
        self._tests, self._reference = tests, reference
        self._trial_budget = TRIAL_EVENTS
        self._extra_budget = EVENTS_IN_FILE
        self._call_budget = CALL_EVENTS
        self._trials: dict[tuple[Target, int], Result] = {}
        self._calls: dict[tuple[Function, int], DecidingCall | None] = {}
        """Both are kept by the identity of the measured test."""
        self._cures: list[Function] = []
        """The functions whose replacement fixed the previous failure. They often explain the next failure too."""

    def try_replacements(
        self, failure: Measured, ranked: Sequence[Function]
    ) -> tuple[list[str], list[Function]]:
        """Return the modules and the functions whose replacement cures the failure, the best function first."""
        if self._cures and all(f in ranked and self._cures_it(f, failure) for f in self._cures):
            return [], self._cures
        modules = sorted({f.module for f in ranked} & self._reference.files.keys())
        files = [m for m in modules if self._trial_budget > 0 and self._cures_it(m, failure)]
        if len(files) > 1:
            files = self._confirmed(files, failure)
        untried = [f for f in ranked if self._reference.source(f) is not None]
        untried = [f for f in untried if not files or f.module in files]
        if files and self._exceeds_budget(untried, failure):
            self._trial_budget += self._extra_budget
            self._extra_budget = 0
        cures: list[Function] = []
        doubtful: list[Function] = []
        reserve = 0
        for function in self._in_order(untried, failure, cures):
            # A caller cures the test too, if our version of it does not use the faulty function.
            is_helper = function in self._tests.with_helpers(cures[:1])
            if self._trial_budget <= (0 if is_helper else reserve):
                continue
            if not self._cures_it(function, failure):
                continue
            if self._may_be_chance(function, failure):
                doubtful.append(function)
            else:
                cures.append(function)
                reserve = max(reserve, self._trial_budget - EVENTS_AFTER_CURE)
        # A doubtful cure is no evidence if it just keeps a fault from striking.
        struck = failure.result.struck
        cures = cures or [f for f in doubtful if self._trial(f, failure).struck >= struck]
        cures = self._confirmed(cures, failure)
        self._cures = sorted(cures, key=lambda f: len({*self._tests.with_helpers([f])} & {*cures}))
        return files, self._cures

    def is_cleared(self, function: Function, failure: Measured) -> bool:
        """Return whether the failure stayed when the function was replaced, alone or with others."""
        return any(
            _is_same_failure(result, failure.result)
            for (target, test), result in self._trials.items()
            if test == id(failure) and not isinstance(target, str) and function in target
        )

    def deciding_call(self, cure: Function, failure: Measured) -> DecidingCall | None:
        """Return the call of the cure that matters, if the budget suffices to find it."""
        if (key := (cure, id(failure))) not in self._calls:
            self._calls[key] = self._find_deciding_call(cure, failure)
        return self._calls[key]

    def _in_order(
        self, untried: list[Function], failure: Measured, cures: Sequence[Function]
    ) -> Iterator[Function]:
        """Yield the functions by rank. If the budget does not suffice for all, narrow them down in groups first."""
        yield from untried[:FIRST_TRIALS]
        rest = untried[FIRST_TRIALS:]
        found = []
        if not cures and self._exceeds_budget(rest, failure):
            for function in self._in_curing_halves(rest, failure, cures):
                found.append(function)
                yield function
        yield from (function for function in rest if function not in found)

    def _in_curing_halves(
        self, group: list[Function], failure: Measured, cures: Sequence[Function]
    ) -> Iterator[Function]:
        """Bisect the group. The first half may change only the timing, so continue until a cure is certain."""
        if len(group) == 1:
            yield from group
            return
        for half in (group[: len(group) // 2], group[len(group) // 2 :]):
            if not cures and self._trial_budget > 0 and self._cures_it(frozenset(half), failure):
                yield from self._in_curing_halves(half, failure, cures)

    def _exceeds_budget(self, functions: Sequence[Function], failure: Measured) -> bool:
        cost = len(functions) * (FORK_COST + failure.result.cost)
        return bool(functions) and cost > self._trial_budget

    def _confirmed(self, cures: list[R], failure: Measured) -> list[R]:
        """Return the replacements that fix the most other tests which violate the same promise.

        This check is needed because a replacement may shift the timing of one run so that it happens to avoid the
        bug.
        """
        others = self._alike(failure)
        cured: list[int] = [
            sum(self._cures_it(cure, other) for other in others) for cure in cures[:MOST_CURES]
        ]
        needed = max([*cured, (len(others) + 1) // 2])
        return [cure for cure, count in zip(cures, cured, strict=False) if count == needed]

    def _alike(self, failure: Measured) -> list[Measured]:
        """Return a few other tests that violate the same promise."""
        alike = [
            each
            for each in self._tests.measured
            if each is not failure and each.result.broken & failure.result.broken
        ]
        # Use the last samples, because the first ones are small variations of the failing scenario.
        return alike[-CONFIRMATIONS:]

    def _may_be_chance(self, cure: Function, failure: Measured) -> bool:
        """Return whether the replacement may have fixed the run only by changing its timing.

        That is so if it changes the traffic of a correct run, and fixes too few other failing tests. Such a
        cure counts only if there is no better one.
        """
        test = failure.test
        if isinstance(test, UnitTest):
            return False
        if not any(self._changes_traffic(cure, each) for each in self._controls(test)):
            return False
        others = [each for each in self._alike(failure) if each.test not in neighbors(test)]
        return len(others) < INDEPENDENT_CURES or not all(self._cures_it(cure, o) for o in others)

    def _controls(self, failing: Scenario) -> list[Scenario]:
        """Return the failing scenario without its faults if that passes, or else the busiest passing samples."""
        fault_free = replace(failing.with_faults(()), noise=QUIET)
        if not self._tests.measure(fault_free).result.broken:
            return [fault_free]
        passing = (each.test for each in self._tests.measured if not each.result.broken)
        samples = [test for test in passing if isinstance(test, Scenario)]
        samples.sort(key=lambda each: len(each.calls) * len(each.plan.faults))
        return samples[-CONFIRMATIONS:]

    def _changes_traffic(self, cure: Function, scenario: Scenario) -> bool:
        """Return whether the replacement changes which classes of messages are sent on which links, or their order."""

        def traffic() -> list[tuple[str, str, str]]:
            run = perform(self._part, self._solution, scenario, record=EVERYTHING).run
            sends = run.trace.of(Kind.SEND) if run else ()
            return [(send.node, send.peer, type(send.what).__name__) for send in sends]

        self._trial_budget -= FORK_COST + 2 * self._tests.measure(scenario).result.cost
        return self._with_replacement(frozenset([cure]), traffic) != traffic()

    def _cures_it(self, target: Target | Function, failure: Measured) -> bool:
        return not self._trial(target, failure).broken

    def _trial(self, target: Target | Function, failure: Measured) -> Result:
        replaced = frozenset([target]) if isinstance(target, Function) else target
        if (key := (replaced, id(failure))) not in self._trials:
            result = self._with_replacement(replaced, lambda: self._tests.run(failure.test))
            result = self._trials[key] = result or Result(CRASH, None, 0)
            # The events of a complete run are known. Otherwise, assume the cost of the measured test.
            is_known = isinstance(failure.test, Scenario) and result.broken != CRASH
            cost = result.cost if is_known else max(result.cost, failure.result.cost)
            self._trial_budget -= FORK_COST + cost
        return self._trials[key]

    def _with_replacement(
        self, target: Target, work: Callable[[], T], between: Between | None = None
    ) -> T | None:
        """Return the result of ``work`` in a forked process in which ``target`` is replaced, or None if that fails."""

        def answer(_: None) -> T | None:
            try:
                with self._solution.limited():
                    self._reference.substitute(target, between)
                return work()
            except Exception, SystemExit, Stuck:
                return None

        self._progress()
        with closing(Copy(lambda: answer)) as copy:
            try:
                result: T | None = copy.ask(None)
            except EOFError, OSError:
                return None
        return result

    def _find_deciding_call(self, cure: Function, failure: Measured) -> DecidingCall | None:
        test = failure.test
        if isinstance(test, UnitTest) and test.is_of_speed:
            return None

        def experiment(at: int, restored: Mapping[str, bytes]) -> Switched | None:
            switch = Switch(self._part, self._solution, at, restored)

            def work() -> tuple[Switched, int]:
                result = self._tests.run(test)
                is_same = _is_same_failure(result, failure.result)
                return Switched(not result.broken, is_same, switch.count, switch.calls), result.cost

            if self._call_budget <= 0:
                return None
            found = self._with_replacement(frozenset([cure]), work, switch.between)
            switched, cost = found or (None, 0)
            self._call_budget -= FORK_COST + max(cost, failure.result.cost)
            return switched

        return deciding_call(experiment)


def _is_same_failure(result: Result, failure: Result) -> bool:
    if result.broken == CRASH or not result.broken:
        return False
    return result.fingerprint == failure.fingerprint or any(
        is_same_violation(reason, result.reasons[code])
        for code, reason in failure.reasons.items()
        if code in result.reasons
    )
