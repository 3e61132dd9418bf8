"""Explains a failure: minimizes its scenario, finds the responsible source line, and records the run for diagrams.

The verdict is final before this begins. Minimization has a budget of runs and events, rather than seconds, unless
the user has set a time. It returns the smallest scenario found. The original scenario is saved first. If anything fails
here, the report shows the original and says that the fault is ours. The points do not change.
"""

from __future__ import annotations

import copy
from collections.abc import Callable
from contextlib import suppress

import msgspec
from msgspec import Struct

from distlab.check import Verdict
from distlab.core.errors import EndlessPrints, HarnessBug
from distlab.grade.lab import Lab, Part, Promise, UnitTest
from distlab.grade.limits.cpu_limit import BUSY_LIMIT, RETRY_LIMIT, RUN_LIMIT, Stuck
from distlab.grade.rules.own_invariants import watching
from distlab.grade.runs.perform import Performance, judge, perform, with_last_answer
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.failures.cause.locator import Locator
from distlab.grader.failures.cause.suppliers import suppliers
from distlab.grader.failures.counterexample import Counterexample, forget, load, save, trace_file
from distlab.grader.failures.failure_location import (
    decisive_line,
    earlier_step,
    located,
    shown_by,
    standing,
    stopped_before,
    troubled_by,
)
from distlab.grader.failures.minimise import BUDGET
from distlab.grader.failures.own_errors import attempting, collected_errors
from distlab.grader.failures.prints import printed_in_run
from distlab.grader.failures.recording import record
from distlab.grader.failures.second_opinion import SecondOpinion
from distlab.grader.failures.shrinking import Shrinking, Symptom, is_same_violation
from distlab.grader.failures.story import with_story
from distlab.grader.reports.result import Break, Frame, Problem, State
from distlab.grader.reports.sources import Source, label
from distlab.hosted.decoding.paths import shown_performance
from distlab.sim import Runaway

EVENTS = 1_000_000
"""The largest event budget for minimizing one scenario. Most scenarios need far fewer events."""
EVENTS_OF_SCRIPTS = 150_000
"""The same for a script, whose events take several times as long as a node's."""
FEWEST_EVENTS = 70_000
"""The smallest budget, for parts whose grading takes few events."""

CAUSE_SECONDS = 3
"""With a time limit, the cause is looked for only if this much is left."""


class Found(Struct, frozen=True):
    """A broken promise, or a crashed run."""

    shown: Break
    scenario: Scenario | None = None
    """The scenario to minimize. It is None for a unit test, and for a failure that is already explained."""
    promise: Promise | None = None
    """The broken promise; None for a crash."""
    is_smallest: bool = False
    """Whether the scenario comes from an exhaustive search, and is therefore already the shortest."""
    unit_test: tuple[Promise, UnitTest] | None = None
    """The unit test that failed without a crash, and its promise."""


class Explainer:
    """Explains the failures of one part of one solution."""

    def __init__(
        self,
        lab: Lab,
        part: Part,
        solution: Solution,
        seed: int,
        prior: str,
        still_there: Callable[[], None],
    ) -> None:
        self.lab, self.part, self.solution = lab, part, solution
        self.seed, self.prior = seed, prior
        self._still_there = still_there
        """Called after each run, to report progress."""
        self._reference = SecondOpinion(lab, part)
        self._locator = Locator(part, solution, still_there)
        self._most_events = (
            EVENTS_OF_SCRIPTS if any(map(solution.is_script, part.modules)) else EVENTS
        )
        self._event_budget = self._most_events
        self._counts_runs = True
        self._seconds_left: Callable[[], float] | None = None

    def limit_time(self, seconds_left: Callable[[], float], *, alone: bool = False) -> None:
        """Limit the time too, or ``alone``. Minimizing uses most of what is left."""
        self._counts_runs = not alone
        self._seconds_left = seconds_left

    def limit_events(self, events: int) -> None:
        """Set the event budget for minimizing each scenario, within the limits above."""
        self._event_budget = min(max(events, FEWEST_EVENTS), self._most_events)

    def close(self) -> None:
        self._reference.close()

    def as_found(self, found: Found) -> Break:
        """Save the scenario without minimizing it, and return the failure for the report."""
        if found.scenario is None:
            return found.shown
        may_shrink = _can_be_smaller(found) and not found.is_smallest
        saved = self.save(found, found.scenario, found.shown.reason, may_shrink=may_shrink)
        size = found.shown.size or found.scenario.size()
        return msgspec.structs.replace(
            found.shown, counterexample=saved.id, size=size, was=size, may_shrink=may_shrink
        )

    def deferred(self, found: Found) -> Break:
        """Return the failure as it was found, for :meth:`resumed`. An unwritten function is explained at once."""
        problem = found.shown.problem
        has_work = found.unit_test is not None or (found.scenario and _can_be_smaller(found))
        if not has_work or (problem is not None and problem.state is State.NOT_STARTED):
            return self.smaller(found)
        plain = self.as_found(found)
        # An existing trace shows an earlier version of the code.
        trace_file(plain.counterexample).unlink(missing_ok=True)
        return msgspec.structs.replace(plain, deferred=True, event_budget=self._event_budget)

    def resumed(self, code: str, broken: Break) -> Break:
        """Explain the failure of the promise ``code`` that :meth:`deferred` returned."""
        # A step that needs no promise yet reports its crash under a code that the part lacks.
        promise = next((each for each in self.part.promises if each.code == code), None)
        self.limit_events(broken.event_budget or EVENTS)
        shown = msgspec.structs.replace(broken, deferred=False, event_budget=0)
        if not broken.counterexample:
            assert promise is not None
            tests = {label(Source.UNIT_TEST, test.name): test for test in promise.unit_tests[::-1]}
            test = tests[broken.found]
            with (
                suppress(Exception, SystemExit, Stuck),
                self.solution.limited(self.solution.unit_test_limit(test)),
            ):
                test.check(self.solution)  # loads the modules that the test uses
            return self.smaller(Found(shown, unit_test=(promise, test)))
        scenario = load(broken.counterexample).scenario
        is_smallest = broken.problem is None and broken.source is Source.EXHAUSTIVE
        if not is_smallest:
            shown = msgspec.structs.replace(shown, size="")
        return self.smaller(
            Found(shown, scenario, None if broken.problem else promise, is_smallest)
        )

    def smaller(self, found: Found) -> Break:
        """Minimize and save the scenario, and return the failure. If minimization fails, keep the original scenario."""
        shown = self.as_found(found)
        with collected_errors() as errors, attempting("explain this run", self.solution):
            shown = self._explained(found, shown)
        return msgspec.structs.replace(shown, unexplained=tuple(errors))

    def _explained(self, found: Found, plain: Break) -> Break:
        if found.unit_test is not None:
            return self._locator.located(plain, *found.unit_test)
        if found.scenario is None:
            return plain
        if not _can_be_smaller(found):
            trace_file(plain.counterexample).unlink(missing_ok=True)  # that of earlier code
            return plain
        if found.promise is None:
            small = self._smaller_problem(found, found.scenario)
        else:
            explainer = copy.copy(self)
            explainer.part = watching(self.part, found.promise.code)
            small = explainer._smaller_break(found, found.promise, found.scenario)
        if small.counterexample != plain.counterexample:
            forget(plain.counterexample)
        return small

    def _smaller_problem(self, found: Found, scenario: Scenario) -> Break:
        problem = found.shown.problem
        assert problem is not None
        budget, limit = _effort_for(problem)
        if problem.state is State.STUCK and self.solution.is_sandboxed:
            budget = 4  # each hung run needs a new sandbox process
        wanted = _signature(problem)

        def same(performance: Performance) -> bool:
            other = performance.problem
            return other is not None and _signature(other) == wanted

        if problem.kind == Runaway.__name__ and self._counts_runs:
            # Each attempt would take seconds, and the report ends where the livelock begins.
            smallest, may_shrink = scenario, bool(scenario.calls or scenario.plan.faults)
        else:
            smallest, may_shrink = self._smallest(scenario, Symptom(same, limit=limit), budget)
        recording = record(self.part, self.solution, smallest, limit)
        repeated = located(recording.performance) or problem
        # The shorter limit can end a run before its livelock shows. That does not make it a hang.
        is_cut_short = problem.kind == Runaway.__name__ and repeated.kind == Stuck.__name__
        problem = with_last_answer(
            problem if is_cut_short else repeated,
            self.solution,
            lambda other: perform(self.part, other, smallest, limit=limit),
        )
        saved = self.save(found, smallest, problem.text, may_shrink=may_shrink)
        cause, also = suppliers(self.part, self.solution, recording)
        recording = with_story(self.lab, self.part, self.solution, recording, None, also)
        recording.save(saved.id, troubled_by(recording.performance))
        return msgspec.structs.replace(
            found.shown,
            reason=problem.text,
            problem=problem,
            cause=cause,
            counterexample=saved.id,
            size=smallest.size(recording.performance.operations),
            may_shrink=may_shrink,
            was="" if smallest == scenario else scenario.size(),
            printed=printed_in_run(recording.performance),
        )

    def _smaller_break(self, found: Found, promise: Promise, scenario: Scenario) -> Break:
        def same(performance: Performance) -> bool:
            if performance.problem is not None:
                return False
            verdict = judge(promise, performance)
            return verdict.is_broken and is_same_violation(verdict.reason, original.reason)

        smallest, may_shrink = scenario, False
        if not found.is_smallest:
            original = judge(promise, perform(self.part, self.solution, scenario))
            smallest, may_shrink = self._smallest(scenario, Symptom(same, promise))
        recording = record(self.part, self.solution, smallest)
        performance = recording.performance
        final = judge(promise, performance)
        if not final.is_broken:
            raise HarnessBug(
                f"{promise.code}: the minimized scenario passes when everything is recorded"
            )
        saved = self.save(found, smallest, final.reason, performance.digest, may_shrink)
        shown = msgspec.structs.replace(
            as_break(final, found.shown.found),
            counterexample=saved.id,
            size=found.shown.size or smallest.size(performance.operations),
            may_shrink=may_shrink,
            was="" if smallest == scenario else scenario.size(),
            decisive=decisive_line(performance, final, self.solution),
            earlier_step=earlier_step(performance, final, self.solution),
            standing=standing(shown_performance(performance), final),
            printed=printed_in_run(performance),
        )
        failure, has_line = performance.job_failure, bool(shown.decisive)
        has_time = self._seconds_left is None or self._seconds_left() > CAUSE_SECONDS
        if has_time and failure is None:
            shown = self._locator.located(shown, promise, smallest, recording)
        also = [shown.cause.event] if shown.cause else []
        recording = with_story(self.lab, self.part, self.solution, recording, promise, also)
        recording.save(saved.id, shown_by(performance, final))
        if failure is None:
            assert performance.run is not None
            if not has_line and (stop := stopped_before(performance.run)):
                reason = f"{shown.reason.removesuffix('.')}. Before that, {stop}"
                return msgspec.structs.replace(shown, reason=reason)
            return shown
        reason = f"{shown.reason.removesuffix('.')}. Before that, a job raised {failure.text}"
        return msgspec.structs.replace(
            shown, reason=reason, decisive=failure.frames, standing=(), is_traceback=True
        )

    def _smallest(
        self, scenario: Scenario, symptom: Symptom, most_runs: int = 2 * BUDGET
    ) -> tuple[Scenario, bool]:
        """Return the smallest scenario found, and whether the budget ended the search."""
        reserve = min(self._seconds_left() * 0.4, 4 * CAUSE_SECONDS) if self._seconds_left else 0

        def is_spent(runs: int, events: int) -> bool:
            if self._seconds_left is not None and self._seconds_left() <= reserve:
                return True
            return self._counts_runs and (events > self._event_budget or runs >= most_runs)

        return Shrinking(
            self.part, self.solution, scenario, symptom, self._reference, self._still_there
        ).run(is_spent)

    def save(
        self,
        found: Found,
        scenario: Scenario,
        reason: str,
        digest: int = 0,
        may_shrink: bool = False,
    ) -> Counterexample:
        """Write the counterexample file."""
        assert found.scenario is not None
        promise = found.promise
        counterexample = Counterexample(
            lab=self.lab.name,
            part=self.part.code,
            promise=promise.code if promise is not None else "",
            title=promise.title if promise is not None else "",
            scenario=scenario,
            reason=reason,
            found=found.shown.found,
            was=found.scenario.size(),
            solution=self.solution.name,
            prior=self.prior,
            seed=self.seed,
            digest=digest,
            may_shrink=may_shrink,
        )
        save(counterexample)
        return counterexample


def as_break(verdict: Verdict, found: str) -> Break:
    """Convert a failing verdict to a :class:`Break` for the report."""
    return Break(verdict.reason, found, verdict.expected, verdict.got, plot=verdict.plot)


def _can_be_smaller(found: Found) -> bool:
    """Return whether to minimize. That is pointless for nondeterministic programs and for sandbox violations."""
    problem = found.shown.problem
    if problem is None:
        return True
    return problem.state is not State.NOT_DETERMINISTIC and not problem.breaks_isolation


def _effort_for(problem: Problem) -> tuple[int, float]:
    """Return the number of runs for minimizing a problem, and the CPU time limit of each."""
    if problem.state is not State.STUCK:
        return 200, RUN_LIMIT
    if problem.kind == EndlessPrints.__name__:
        # A shorter limit could expire during the printing, which would look like a hang.
        return 4, RUN_LIMIT
    # A hung handler, which has stack frames, shows up quickly. A livelock takes longer to detect.
    return 16, RETRY_LIMIT if problem.frames else BUSY_LIMIT


def _signature(problem: Problem) -> tuple[State, str, Frame | None]:
    frame = problem.frames[-1] if problem.frames else None
    if frame is not None and problem.kind == Stuck.__name__:
        frame = Frame(frame.file, 0, frame.function, "")  # the timer strikes at any line of a loop
    return problem.state, problem.kind, frame
