"""Checks a part's steps. They earn no points, so this runs apart from the grading.

A step's checks decide whether it passes. Its functions only decide how a step that does not pass is shown: unwritten
code must not look wrong to a student who works in another order, and one bug must not fail ten steps.

A step passes only if its situations arose. Otherwise, code that never compacts its log would pass a test of snapshots.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import closing, suppress
from pathlib import Path

from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from distlab.grade.lab import Lab, Part, Promise, Schedule, Step, UnitTest
from distlab.grade.problems import ACCEPTED, NO_ANSWER, OTHER_DESIGN, SETTLED
from distlab.grade.project.placeholders import placeholders
from distlab.grade.rules.own_invariants import invariants_promise
from distlab.grade.runs.perform import Performance
from distlab.grade.solution import Solution
from distlab.grader.engine.direct_tests import import_problem, relative_source, run_unit_tests
from distlab.grader.engine.findings import Findings
from distlab.grader.engine.judging import Judging
from distlab.grader.engine.waiting import Waiting
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.reports.result import (
    STEP_CODE,
    Break,
    Frame,
    PartResult,
    PromiseResult,
    State,
    StepResult,
)
from distlab.grader.reports.sources import Source, label
from distlab.grader.stages.stage import Subject, Trial

_Failure = tuple[PromiseResult, Found | None]


def with_step_promises(part: Part) -> Part:
    """Give each step a promise without points, so that its own unit tests are explained and debugged as usual."""
    promises = list(part.promises)
    for number, step in enumerate(part.steps, 1):
        graded = [test for promise in promises for test in promise.unit_tests]
        own = [one for one in step.checks if isinstance(one, UnitTest) and one not in graded]
        promises.append(
            Promise(f"{STEP_CODE}{number}", step.title, 0, step.section, unit_tests=own)
        )
    return replace(part, promises=promises)


def with_step_results(result: PartResult, steps: Sequence[StepResult]) -> PartResult:
    """A finished part keeps its steps only if one of them does not pass."""
    if result.promises and result.is_passed and all(step.state in ACCEPTED for step in steps):
        return result
    return replace(result, steps=tuple(steps))


class StepChecks:
    def __init__(
        self, lab: Lab, part: Part, solution: Solution, progress: Callable[[], None] = lambda: None
    ) -> None:
        self._subject = Subject(lab, part, solution, 0)
        self._part = part
        self._solution = solution
        self._progress = progress
        self._promises = with_step_promises(part).promises
        self._waiting = Waiting(lab, part, solution, part.promises)

    def results(
        self, explainer: Explainer | None = None, defers: bool = True
    ) -> tuple[StepResult, ...]:
        """Return a result for each step, or none if the part cannot be imported."""
        if import_problem(self._part, self._solution):
            return ()
        failures = self._run()
        stubs = self._stubs()
        results: list[StepResult] = []
        earlier: set[str] = set()
        has_failed = False
        for number, step in enumerate(self._part.steps, 1):
            new = set(step.writes) - earlier
            earlier |= new
            is_current = all(one.state in SETTLED for one in results)
            is_begun = not new or not new <= stubs.keys()
            unwritten = tuple(stubs[name] for name in (*step.writes, *step.calls) if name in stubs)
            result = StepResult(
                number, step.title, _state(step, failures), self._part.page_of(step), unwritten
            )
            failure = failures.get(step.section)
            later = self._waiting.names.get(step.section, ())
            later = later or (self._waiting.reached_in(failure[0]) if failure else ())
            if later and result.state not in SETTLED and stubs.keys().isdisjoint(step.writes):
                problem = failure[0].broken.problem if failure and failure[0].broken else None
                reached = problem.frames[-1:] if problem else ()
                result = replace(result, state=State.NOT_GRADED, unwritten=reached, unseen=later)
            elif failure and failure[0].state is State.UNKNOWN:
                result = replace(result, unseen=failure[0].unseen)
            elif failure and step.is_optional and failure[0].state is State.FAILED:
                motive = _explained(failure, explainer, defers).broken if is_current else None
                result = replace(result, motive=motive or UNSET)
            elif failure and result.state not in SETTLED:
                result = replace(result, costs_points=not failure[0].is_step)
                if is_begun and (is_current or (new and not has_failed)):
                    shown = replace(_explained(failure, explainer, defers), page=result.page)
                    result = replace(result, state=shown.state, failure=shown)
                    has_failed |= result.has_failed and not step.replaced_by
                # A later step's failure may only follow from this step's missing extension.
                has_failed |= not new and stubs.keys().isdisjoint(step.writes)
            if is_current and not is_begun and result.state is State.NOT_STARTED:
                result = replace(result, motive=self._motive(step, explainer, defers))
            results.append(result)
        return tuple(results)

    def _motive(self, step: Step, explainer: Explainer | None, defers: bool) -> Break | UnsetType:
        for test in step.motives:
            assert not isinstance(test, str)
            failure = self.failure_of(test)
            if failure and failure[0].state is State.FAILED:
                return _explained(failure, explainer, defers).broken or UNSET
        return UNSET

    def first_failure(self, step: Step) -> _Failure | None:
        """Run the step's checks until one fails. An inconclusive check counts only if no other fails."""
        inconclusive = None
        unseen = list(step.needs)

        def observe(performance: Performance) -> None:
            unseen[:] = [
                one for one in unseen if not (performance.run and one.seen(performance.run))
            ]

        for check in step.checks:
            assert not isinstance(check, str)
            failure = self.failure_of(check, step.not_yet, observe)
            if failure and failure[0].state is not State.UNKNOWN:
                return failure
            inconclusive = inconclusive or failure
        if unseen:
            names = tuple(situation.name for situation in unseen)
            return PromiseResult(STEP_CODE, step.title, 0, State.UNKNOWN, unseen=names), None
        return inconclusive

    def failure_of(
        self,
        check: UnitTest | Schedule,
        not_yet: Collection[str] = (),
        observe: Callable[[Performance], None] | None = None,
    ) -> _Failure | None:
        self._progress()
        if isinstance(check, UnitTest):
            return self._test(check)
        return self._simulate(check, not_yet, observe)

    def _run(self) -> dict[str, _Failure | None]:
        """Return the failures by section. Steps that would only take long to fail again are left out."""
        failures: dict[str, _Failure | None] = {}
        runs_fail = False
        for step in self._part.steps:
            is_slow = runs_fail and all(isinstance(check, Schedule) for check in step.checks)
            if is_slow or step.section in self._waiting.names:
                continue
            failure = failures[step.section] = self.first_failure(step)
            if failure and failure[0].broken:
                if failure[0].state is State.STUCK:
                    break
                is_later = self._waiting.reached_in(failure[0])
                runs_fail |= failure[0].broken.source is Source.SCHEDULE and not is_later
        return failures

    def _test(self, test: UnitTest) -> _Failure | None:
        owner = next(promise for promise in self._promises if test in promise.unit_tests)
        promise = replace(owner, unit_tests=[test], needs=())
        findings = Findings(self._part, [promise])
        run_unit_tests(promise, self._solution, findings, explain=True)
        result = findings.result(promise, None, "")
        return None if result.state is State.PASSED else (result, findings.broken.get(promise.code))

    def _simulate(
        self,
        schedule: Schedule,
        not_yet: Collection[str],
        observe: Callable[[Performance], None] | None,
    ) -> _Failure | None:
        promises = [one for one in self._waiting.graded if one.judge and one.code not in not_yet]
        # A crash needs a promise under which it is reported.
        findings = Findings(self._part, promises or [Promise(STEP_CODE, schedule.about, 0)])
        judging = Judging(self._subject, findings, seed=1, guard_runs=0, explains=False)
        name = label(Source.SCHEDULE, schedule.name)
        trial = Trial(Source.SCHEDULE, name, schedule.scenario, observe=observe)
        judging.test(trial, self._progress)
        if crash := judging.crashes.first():
            findings.lose_all(crash.problem, crash.found, crash.scenario)
        if findings.broken:  # an invariant may show the first wrong step of this run
            judging.check_invariants(self._progress)
        invariants = invariants_promise(findings.promises)
        for promise in sorted(findings.promises, key=lambda each: each is not invariants):
            if found := findings.broken.get(promise.code):
                return findings.result(promise, None, ""), found
        return None

    def _stubs(self) -> dict[str, Frame]:
        """Return the place of each unwritten function that the steps need, by its full name."""
        stubs = {}
        called = {name.partition(".")[0] for step in self._part.steps for name in step.calls}
        ours = {Path(file).stem for file in self._solution.others}
        for module in {*self._part.modules, *called} - ours:
            code = self._part.code if module in self._part.modules else ""
            file = self._solution.source_of(module)
            with suppress(OSError, SyntaxError):
                for name, stub in placeholders(file.read_bytes(), file, code).items():
                    place = relative_source(self._solution, module)
                    stubs[name] = Frame(place, stub.lineno, name.partition(".")[2], "")
        return stubs


def _state(step: Step, failures: dict[str, _Failure | None]) -> State:
    """Return whether the step has passed, does not apply to the student's design, or is still to do."""
    if step.section not in failures:
        return State.NOT_STARTED
    failure = failures[step.section]
    if failure is None:
        return State.PASSED
    result = failure[0]
    if result.state is State.UNKNOWN:
        return State.SKIPPED if any(map(_is_excused, result.unseen)) else State.NOT_STARTED
    # Another design may leave a stub, or crash on the skeleton's data. A wrong result is wrong in every design.
    is_replaced = step.replaced_by in failures and failures[step.replaced_by] is None
    is_other_design = result.state in (State.NOT_STARTED, State.CRASHED)
    return State.SKIPPED if is_replaced and is_other_design else State.NOT_STARTED


def _is_excused(reason: str) -> bool:
    return OTHER_DESIGN in reason or NO_ANSWER in reason


def _explained(failure: _Failure, explainer: Explainer | None, defers: bool) -> PromiseResult:
    result, found = failure
    if explainer is None or found is None or result.broken is None:
        return result
    with closing(explainer):
        broken = explainer.deferred(found) if defers else explainer.smaller(found)
    return replace(result, broken=replace(broken, found_in=result.broken.found_in))
