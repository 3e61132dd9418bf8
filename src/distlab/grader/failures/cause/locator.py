"""Finds the function that most likely caused a failure.

The functions that the failing test executes are ranked by their coverage in a sample of passing and failing tests. Then
the test is repeated with the reference's version of each module, and of each function in order of rank. A replacement
is a *cure* if the test then keeps all promises. A replacement that changes nothing clears the student's version, and
one that crashes proves nothing, because the two programs may represent their state differently. A replacement
that also changes the messages of a correct run may avoid the bug by chance, so it must cure unrelated tests too.

If there is no cure, or no reference or ``fork`` to find one, the suspects come from coverage, the lab's narrator and
the run's faults (:mod:`.leads`). A sandboxed program runs in another process, so only its recorded run and the text of
its files are used. All budgets count events, and the failures of one part share them.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from functools import cached_property, partial
from itertools import chain, zip_longest
from pathlib import Path
from types import ModuleType
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from distlab.check import Verdict
from distlab.core.overlay import is_there
from distlab.faults import QUIET
from distlab.grade.lab import Part, Promise, Step, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.limits.garbage import uncollected
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.layout import solutions_folder
from distlab.grade.runs.perform import frame_at, judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.coverage import (
    Coverage,
    Function,
    definitions,
    refers,
    with_helpers,
)
from distlab.grader.failures.cause.first_turn import first_different, observe
from distlab.grader.failures.cause.leads import FailedRun, Leads
from distlab.grader.failures.cause.ranking import (
    MOST_GUESSES,
    Sample,
    shortlist,
    suspicious_line,
    telling_block,
    weights,
)
from distlab.grader.failures.cause.substitution import Reference
from distlab.grader.failures.cause.syntax import syntax_of
from distlab.grader.failures.failure_location import decisive_event
from distlab.grader.failures.own_errors import attempting
from distlab.grader.failures.recording import Recording, record
from distlab.grader.failures.story import narrator_of
from distlab.grader.failures.story_events import step_of
from distlab.grader.reports.result import Basis, Cause, Frame, State
from distlab.grader.sandbox.copies import HAS_COPIES, Copy
from distlab.sim import Simulation, stream
from distlab.trace import EVERYTHING, Kind

T = TypeVar("T")
Test = Scenario | UnitTest

MOST_PLACES = 3
SAMPLE_EVENTS = 45_000
"""The budget for measuring the coverage of other tests."""
TRIAL_EVENTS = 85_000
"""The budget for repeating tests with replacements."""
EVENTS_AFTER_CURE = 20_000
"""The part of ``TRIAL_EVENTS`` that may be spent on finding more replacements that fix a failure after the first."""
COVERAGE_ONLY_EVENTS = 150_000
"""The budget for measuring coverage if no replacements can be tried."""
RUN_COST, UNIT_TEST_COST, FORK_COST = 500, 750, 1_000
"""The fixed overheads of a run, a unit test and a fork, expressed as numbers of events."""
BLOCKS_PER_EVENT = 30
"""The number of executed blocks that cost as much as one event."""
NEIGHBORS = 6
"""The maximum number of sampled scenarios that are the failing scenario minus one call or fault."""
CONFIRMATIONS = 3
"""The maximum number of other failing tests on which a successful replacement is confirmed."""
INDEPENDENT_CURES = 2
"""The number of other failing tests that a replacement must fix if it changes the timing of correct runs."""
CLEARED, UNHELPFUL = 0.001, 0.2
"""The weight factors for a function whose replacement leaves the failure identical, or merely changes it."""
IN_STEP = 10
"""The weight factor for the functions of the step whose check has failed, and for their helpers."""

_CRASH = frozenset({""})


class _Result(NamedTuple):
    """The result of one test."""

    broken: frozenset[str]
    fingerprint: object
    """A value that is equal for two executions that behave identically."""
    cost: int


class _Measured(NamedTuple):
    test: Test
    sample: Sample
    result: _Result


class Locator:
    """Locates the causes of the failures of one part."""

    def __init__(
        self,
        part: Part,
        solution: Solution,
        progress: Callable[[], None] = lambda: None,
        *,
        uses_reference: bool = True,
    ) -> None:
        self._part, self._solution, self._progress = part, solution, progress
        held = withholding(solution.lab)
        # A replacement cannot use the fakes, so the reference must have every part that runs.
        is_complete = not (held.of_reference(part) or held.fakes(part, is_own=False))
        self._uses_reference = uses_reference and is_complete
        self._measured: list[_Measured] = []
        self._trial_budget = TRIAL_EVENTS
        self._cures: list[Function] = []
        """The functions whose replacement fixed the previous failure. They often explain the next failure too."""

    def cause(
        self,
        promise: Promise,
        test: Test,
        observed: Sequence[Frame] = (),
        recording: Recording | None = None,
    ) -> Cause | None:
        """Return the cause of the test's failure, or None if it cannot be located.

        ``observed`` is the student's stack where the failure became visible. ``recording`` is the scenario's run.
        """
        if self._solution.name != "own" or self._part.has_free_design:
            return None
        with attempting("look for the cause", self._solution):
            if self._solution.is_sandboxed:
                return self._from_run(promise, recording) if recording else None
            return self._locate(promise, test, observed, recording)
        return None

    def _locate(
        self, promise: Promise, test: Test, observed: Sequence[Frame], recording: Recording | None
    ) -> Cause | None:
        failure = self._measure(test)
        if not failure.sample.broken or failure.sample.broken == _CRASH:
            return None
        self._measure_others(promise, test)
        samples = [each.sample for each in self._measured]
        stack = {(Path(frame.file).name, frame.function) for frame in observed}
        running = [f for f in self._coverage.sources if (Path(f.file).name, f.short_name) in stack]
        weight = {
            function: value
            for function, value in weights(failure.sample, samples, running).items()
            if self._coverage.sources[function] != self._reference.source(function)
            and not self._is_for_printing(function)
        }
        for function in self._of_step(test) & weight.keys():
            weight[function] *= IN_STEP
        untried = dict(weight)
        files, cures = self._try_replacements(failure, weight) if HAS_COPIES else ([], [])
        cleared = {f for f in weight if weight[f] <= untried[f] * CLEARED}
        ranked = sorted(weight, key=lambda function: (-weight[function], function))
        leads: Leads = {}
        suspects: list[Function] = []
        if recording is not None:
            verdict = judge(promise, recording.performance)
            run = FailedRun(recording.performance, self._coverage.sources)
            leads = run.unsynced_writers() if cures else run.leads()
            suspects = self._suspects(promise, recording, verdict, self._coverage.sources)
        if cures:
            # The reference's function may have fixed the test just by not calling the student's faulty helper,
            # or by doing what the student's design leaves to a helper, such as a sync.
            involved = weight.keys() & {*leads, *(suspects if cures[0] in suspects else ())}
            helpers = [f for f in self._with_helpers(cures[:1]) if f in involved]
            helpers += [f for f in ranked if f not in cures and self._is_bypassed(f, cures[0])]
            chosen = list(dict.fromkeys([*cures[:2], *helpers, *cures[2:]]))
            basis = Basis.FUNCTION if len(chosen) == 1 else Basis.FUNCTIONS
        elif len(files) == 1:
            chosen, basis = [f for f in ranked if f.module in files], Basis.FILE
        else:
            chosen, basis = ranked, Basis.COVERAGE
        if not cures:
            telling = [f for f in chosen if telling_block(f, failure.sample, samples)]
            leads = {f: note for f, note in leads.items() if f in chosen and f not in cleared}
            remaining = [f for f in chosen if f not in cleared]
            chosen = shortlist(
                {f: weight[f] for f in chosen},
                telling,
                self._with_helpers(suspects),
                list(leads),
            )
            overlooked = self._overlooked(chosen, remaining)
            chosen += overlooked
            leads = overlooked | leads
        chosen = chosen[:MOST_PLACES]
        places = tuple(
            frame_at(f.file, suspicious_line(f, failure.sample, samples), f.short_name)
            for f in chosen
        )
        event = 0
        if basis is Basis.FUNCTION and recording is not None:
            event = self._first_difference(cures[0], recording)
        turn: tuple[str, ...] = ()
        if cures and isinstance(test, UnitTest) and not test.is_of_speed and not test.is_search:
            turn = self._first_different_turn(cures[0], test)
        notes = tuple(leads.get(f, "") for f in chosen)
        return Cause(places, basis, event, notes, turn) if places else None

    def _steps_until(self, test: Test) -> Sequence[Step]:
        """Return the steps up to the one that has this unit test, or none."""
        for number, step in enumerate(self._part.steps, 1):
            if test in step.checks:
                return self._part.steps[:number]
        return ()

    def _of_step(self, test: Test) -> set[Function]:
        steps = self._steps_until(test)
        if not steps:
            return set()
        package = self._solution.lab.package
        names = {f"{package}.{name}" for name in steps[-1].writes}
        written = [f for f in self._coverage.sources if f"{f.module}.{f.name}" in names]
        return set(self._with_helpers(written))

    def _is_for_printing(self, function: Function) -> bool:
        """Return whether this is a helper that only prints. A required function that does so lacks its work."""
        is_required = function.short_name.startswith("on_") or self._reference.source(function)
        return self._coverage.sources[function].only_prints and not is_required

    def _from_run(self, promise: Promise, recording: Recording) -> Cause | None:
        """Return the suspects that the run itself points to. The part's files are parsed, but not imported."""
        files = (self._solution.folders[0] / f"{module}.py" for module in self._part.modules)
        package = self._solution.lab.package
        sources = {
            Function(f"{package}.{file.stem}", name, str(file), node.lineno): syntax_of(node)
            for file in files
            if file.is_file() and not file.is_symlink()
            for name, node in definitions(ast.parse(file.read_bytes()))
        }
        performance = recording.performance
        verdict = judge(promise, performance)
        run = FailedRun(performance, sources, is_sandboxed=True)
        leads = run.leads()
        chosen = [*self._suspects(promise, recording, verdict, sources)[:2], *leads]
        count = min(max(len(set(chosen)), MOST_GUESSES), MOST_PLACES)
        if not verdict.is_absence:
            chosen += run.behind([decisive_event(performance, verdict)[0], *verdict.events[-1:]])
        chosen = list(dict.fromkeys(chosen))[:count]
        places = tuple(frame_at(f.file, f.line, f.short_name) for f in chosen)
        notes = tuple(leads.get(f, "") for f in chosen)
        return Cause(places, Basis.RUN, notes=notes) if places else None

    def _suspects(
        self, promise: Promise, recording: Recording, verdict: Verdict, among: Collection[Function]
    ) -> list[Function]:
        """Return the methods that the lab's narrator suspects, in its order."""
        run = recording.performance.run
        assert run is not None
        narrator = narrator_of(self._solution.lab, self._part, run.scenario)
        names: dict[str, None] = {}
        with attempting("describe the run in this lab's terms", self._solution):
            names = dict.fromkeys(narrator(run, promise.code, verdict).suspected_methods())
        return [f for name in names for f in among if name in (f.short_name, f.name)]

    def _with_helpers(self, functions: Sequence[Function]) -> list[Function]:
        return with_helpers(functions, self._coverage.sources)

    def _overlooked(self, chosen: Sequence[Function], among: Sequence[Function]) -> Leads:
        """Return suspects that coverage misses, because they execute the same lines in passing tests.

        These are the helper to which the first suspect leaves most changes of state, and functions that omit a change.
        """
        sources = self._coverage.sources
        others = [f for f in among if f not in chosen]
        found: Leads = {}
        for caller in chosen[:1]:
            helpers = [f for f in others if refers(sources[caller], f)]
            helper = max([caller, *helpers], key=lambda f: len(sources[f].changed))
            if helper != caller:
                found[helper] = f"It changes state for {caller.short_name}."
        for function in others:
            if self._reference.omits_change(function, sources):
                found.setdefault(function, "It reads a field that it may also need to change.")
        return found

    # -- coverage -------------------------------------------------------------------------------------------------

    @cached_property
    def _modules(self) -> list[ModuleType]:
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
    def _coverage(self) -> Coverage:
        return Coverage(self._modules)

    def _measure(self, test: Test) -> _Measured:
        for known in self._measured:
            if known.test == test:
                return known
        with self._coverage.measured() as hits:
            result = self._run(test)
        result = result._replace(
            cost=result.cost + max(hits.values(), default=0) // BLOCKS_PER_EVENT
        )
        self._measured.append(_Measured(test, Sample(hits, result.broken), result))
        self._progress()
        return self._measured[-1]

    def _measure_others(self, promise: Promise, test: Test) -> None:
        part = self._part
        unit_tests = [each for p in (promise, *part.promises) for each in p.unit_tests]
        unit_tests = [each for each in unit_tests if not each.is_of_speed]
        schedules = [schedule.scenario for schedule in part.schedules]
        others: Iterator[Test | None]
        if steps := self._steps_until(test):
            # Later tests fail because code is missing, which would cast suspicion on everything that they run.
            checks = chain.from_iterable(step.checks for step in reversed(steps))
            others = (
                each for each in checks if isinstance(each, UnitTest) and not each.is_of_speed
            )
        elif isinstance(test, UnitTest):
            others = chain(unit_tests, schedules, self._random_scenarios())
        else:
            mixed = zip_longest(schedules, self._random_scenarios(), unit_tests)
            others = chain(_neighbors(test), chain.from_iterable(mixed))
        budget = SAMPLE_EVENTS if HAS_COPIES and self._reference.files else COVERAGE_ONLY_EVENTS
        for other in others:
            if sum(each.result.cost for each in self._measured) >= budget:
                break
            if other is not None:
                self._measure(other)

    def _random_scenarios(self) -> Iterator[Scenario]:
        if self._part.generate is not None:
            for number in range(self._part.runs):
                yield self._part.generate(stream(1, "cause", self._part.code, number))

    @uncollected()
    def _run(self, test: Test) -> _Result:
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
                    broken = _CRASH
                return _Result(broken, (verdict.reason, verdict.got), cost)
            performance = perform(part, solution, test)
            cost = RUN_COST + performance.events
            if performance.problem is not None:
                is_stuck = performance.problem.state is State.STUCK
                return _Result(_CRASH, None, COVERAGE_ONLY_EVENTS if is_stuck else cost)
            judged = (p for p in part.promises if p.judge is not None)
            broken = frozenset(p.code for p in judged if judge(p, performance).is_broken)
            return _Result(broken, performance.digest, cost)
        except (Exception, SystemExit):
            return _Result(_CRASH, None, UNIT_TEST_COST)
        except Stuck:
            return _Result(_CRASH, None, COVERAGE_ONLY_EVENTS)

    # -- replacements ---------------------------------------------------------------------------------------------

    @cached_property
    def _reference(self) -> Reference:
        return Reference(self._solution, self._modules, self._uses_reference)

    def _try_replacements(
        self, failure: _Measured, weight: dict[Function, float]
    ) -> tuple[list[str], list[Function]]:
        """Return the modules and functions whose replacement fixes the failure, and lower the weights of the others."""
        if self._cures and all(f in weight and self._cures_it(f, failure) for f in self._cures):
            return [], self._cures
        modules = sorted({f.module for f in weight} & self._reference.files.keys())
        files = [m for m in modules if self._trial_budget > 0 and self._cures_it(m, failure)]
        if len(files) > 1:
            files = self._confirmed(files, failure)
        cures = []
        reserve = 0
        for function in sorted(weight, key=lambda function: (-weight[function], function)):
            if files and function.module not in files:
                weight[function] *= CLEARED
            elif self._trial_budget > reserve and self._reference.source(function) is not None:
                result = self._trial(function, failure)
                if not result.broken and self._may_be_chance(function, failure):
                    continue
                if not result.broken:
                    cures.append(function)
                    reserve = max(reserve, self._trial_budget - EVENTS_AFTER_CURE)
                elif result.fingerprint == failure.result.fingerprint:
                    weight[function] *= CLEARED
                elif result.broken & failure.result.broken:
                    weight[function] *= UNHELPFUL
        self._cures = self._confirmed(cures, failure)
        return files, self._cures

    def _confirmed(self, cures: list[T], failure: _Measured) -> list[T]:
        """Return the replacements that also fix other tests which violate the same promise.

        This check is needed because a replacement may shift the timing of one run so that it happens to avoid the
        bug.
        """
        others = self._alike(failure)
        cured = [
            sum(self._cures_it(cure, other) for other in others)  # type: ignore[arg-type]
            for cure in cures[: MOST_PLACES + 1]
        ]
        needed = max([*cured, (len(others) + 1) // 2])
        return [cure for cure, count in zip(cures, cured, strict=False) if count == needed]

    def _alike(self, failure: _Measured) -> list[_Measured]:
        """Return a few other tests that violate the same promise."""
        alike = [
            each
            for each in self._measured
            if each is not failure and each.result.broken & failure.result.broken
        ]
        # Use the last samples, because the first ones are small variations of the failing scenario.
        return alike[-CONFIRMATIONS:]

    def _may_be_chance(self, cure: Function, failure: _Measured) -> bool:
        """Return whether the replacement may have fixed the run only by changing its timing.

        That is so if it changes the traffic of a correct run, and fixes too few other failing tests.
        """
        test = failure.test
        if isinstance(test, UnitTest):
            return False
        if not any(self._changes_traffic(cure, each) for each in self._controls(test)):
            return False
        others = [each for each in self._alike(failure) if each.test not in _neighbors(test)]
        return len(others) < INDEPENDENT_CURES or not all(self._cures_it(cure, o) for o in others)

    def _controls(self, failing: Scenario) -> list[Scenario]:
        """Return the failing scenario without its faults if that passes, or else the busiest passing samples."""
        calm = replace(failing.with_faults(()), noise=QUIET)
        if not self._measure(calm).result.broken:
            return [calm]
        passing = (each.test for each in self._measured if not each.result.broken)
        samples = [test for test in passing if isinstance(test, Scenario)]
        samples.sort(key=lambda each: len(each.calls) * len(each.plan.faults))
        return samples[-CONFIRMATIONS:]

    def _changes_traffic(self, cure: Function, scenario: Scenario) -> bool:
        """Return whether the replacement changes which classes of messages are sent on which links, or their order."""

        def traffic() -> list[tuple[str, str, str]]:
            run = perform(self._part, self._solution, scenario, record=EVERYTHING).run
            sends = run.trace.of(Kind.SEND) if run else ()
            return [(send.node, send.peer, type(send.what).__name__) for send in sends]

        self._trial_budget -= FORK_COST + 2 * self._measure(scenario).result.cost
        return self._with_replacement(cure, traffic) != traffic()

    def _cures_it(self, target: str | Function, failure: _Measured) -> bool:
        return not self._trial(target, failure).broken

    def _trial(self, target: str | Function, failure: _Measured) -> _Result:
        result = self._with_replacement(target, lambda: self._run(failure.test))
        result = result or _Result(_CRASH, None, 0)
        self._trial_budget -= FORK_COST + max(result.cost, failure.result.cost)
        return result

    def _with_replacement(self, target: str | Function, work: Callable[[], T]) -> T | None:
        """Return the result of ``work`` in a forked process in which ``target`` is replaced, or None if that fails."""

        def answer(_: None) -> T | None:
            try:
                with self._solution.limited():
                    self._reference.substitute(target)
                return work()
            except (Exception, SystemExit, Stuck):
                return None

        self._progress()
        with closing(Copy(lambda: answer)) as copy:
            try:
                result: T | None = copy.ask(None)
            except (EOFError, OSError):
                return None
        return result

    def _is_bypassed(self, helper: Function, cure: Function) -> bool:
        """Return whether the student's version of ``cure`` refers to the helper, but the reference's version does
        not.
        """
        sources = self._coverage.sources
        callers = [f for f in sources if self._reference.source(f) is None]
        callers = [cure, *(f for f in callers if refers(sources[cure], f))]
        is_used = any(refers(sources[caller], helper) for caller in callers)
        return is_used and not refers(self._reference.source(cure), helper)

    def _first_difference(self, cure: Function, recording: Recording) -> int:
        """Return the ID of the first step whose effects change when ``cure`` is replaced, or 0 if it is unknown."""
        run = recording.performance.run
        assert run is not None
        cured = self._with_replacement(
            cure, lambda: _steps(record(self._part, self._solution, run.scenario))
        )
        pairs = zip(_steps(recording).items(), (cured or {}).values(), strict=False)
        step = next((number for (number, ours), other in pairs if ours != other), 0)
        event = run.trace.by_id().get(step)
        # Two correct versions often differ from the start, for example in how they set their timers.
        return 0 if event is None or (event.kind == Kind.START and not event.incarnation) else step

    def _first_different_turn(self, cure: Function, test: UnitTest) -> tuple[str, ...]:
        """Describe the first handler of the test's nodes whose result changes when ``cure`` is replaced."""
        decode = narrator_of(self._solution.lab, self._part).decode
        turns = partial(observe, self._part, self._solution, test, decode)
        ours = turns()
        return first_different(ours, self._with_replacement(cure, turns) or ()) if ours else ()


def _steps(recording: Recording) -> dict[int, list[str]]:
    """Return, for each step of the run, its event, its effects except log lines, and the resulting node state."""
    assert recording.performance.run is not None
    steps: dict[int, list[str]] = {}
    for event in recording.performance.run.trace.events:
        if event.kind not in (Kind.LOG, Kind.PROBE):
            text = repr((event.node, event.kind, event.peer, event.what))
            steps.setdefault(step_of(event), []).append(text)
    for number, texts in steps.items():
        texts.append(repr(recording.states.get(str(number), ("", ""))[1]))
    return steps


def _neighbors(scenario: Scenario) -> list[Scenario]:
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
