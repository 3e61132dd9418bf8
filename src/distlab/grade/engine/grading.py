"""Grades one part: exams, written schedules, exhaustive searches, random runs; then explains what is broken.

Theory of operation. Each run is judged by all promises that are not broken yet. Cheap and deterministic tests come
first; written schedules are run again with one more fault each. A promise that survives the whole budget is *passed*
if all situations that it needs have occurred, and *unknown* otherwise. What a crashed run costs is decided in
:mod:`~distlab.grade.runs.crashes`. If the program is not deterministic, or breaks out of its process, the whole part
earns nothing.

Random runs of seed 1 that show a known bug are run with every seed, so that no known bug passes by luck.

Budgets count runs, never seconds, and all randomness comes from the seed: so the result is the same on every machine.
The verdict is final before scenarios are minimised (:mod:`~distlab.grade.failures.explain`).
"""

from __future__ import annotations

import copy
import zlib
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from functools import partial
from itertools import chain

import msgspec

from distlab.check.verdict import Finding as Answer
from distlab.core.errors import HarnessBug, ScenarioError, headline
from distlab.grade.failures.explain import Explainer, Found, as_break
from distlab.grade.failures.known_bugs import likeness
from distlab.grade.lab import Lab, Part, Promise, Run, UnitTest
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.limits.garbage import uncollected
from distlab.grade.reports.result import Break, PartResult, Problem, PromiseResult, State
from distlab.grade.reports.sources import Source, label
from distlab.grade.runs.blame import blamed, last_returned
from distlab.grade.runs.crashes import CrashedRuns
from distlab.grade.runs.exhaustive import Searched, search
from distlab.grade.runs.hidden_state import DIFFERENT, SHARED_MEMORY, HiddenStateCheck
from distlab.grade.runs.known_failures import telling_runs, tested_by_schedules
from distlab.grade.runs.one_more_fault import POINTS, OneMoreFault
from distlab.grade.runs.perform import (
    Performance,
    definition,
    judge,
    perform,
    problem_of,
    with_last_answer,
)
from distlab.grade.runs.redelivery import Redelivery
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, root
from distlab.grade.unit_tests import Bench, last_story
from distlab.sim import stream
from distlab.trace import EVERYTHING, NOTICED

Progress = Callable[[int, int], None]
"""Called with (runs done, runs to do)."""

GUARD_RUNS = 3
"""Runs performed twice, to check that the program is deterministic; and the same number of crashed ones."""

SAMPLE = 6
"""Runs whose digests are compared with those under another PYTHONHASHSEED."""


class Grading:
    """The grading of one part of one solution."""

    def __init__(
        self,
        lab: Lab,
        part: Part,
        solution: Solution,
        *,
        seed: int = 1,
        prior: str = "reference",
        runs: int | None = None,
        only: str | None = None,
        keep: bool = True,
        guard_runs: int = GUARD_RUNS,
        progress: Progress = lambda done, of: None,
        on_lost: Callable[[tuple[str, ...]], None] = lambda promises: None,
    ) -> None:
        self.lab = lab
        self.part = part
        self.solution = solution
        self.seed = seed
        self.prior = prior
        self.runs = part.runs if runs is None else runs
        self.keep = keep
        """Whether to explain and save failures. The kill matrix needs the verdicts only."""
        self._guard_runs = guard_runs
        self._progress = progress
        self._on_lost = on_lost
        """Called with the codes of all broken promises, soon after one more is broken."""
        self._lost: tuple[str, ...] = ()
        self._promises = [
            p for p in part.promises if only is None or p.code.lower() == only.lower()
        ]
        self._broken: dict[str, Found] = {}
        self._shown: dict[str, Break] = {}
        """Code of a broken promise -> its explained break."""
        self._sources: dict[str, Source] = {}
        """Label of a test -> its kind."""
        self._like: dict[str, str] = {}
        """Code of a broken promise -> story and name of the known bug that the program behaves like."""
        self._crashes = CrashedRuns(part, len(part.schedules) + self.runs, tested_by_schedules(lab))
        self._telling = telling_runs(lab, part) if self.runs else []
        self._judged: Counter[str] = Counter()
        self._unseen = {p.code: {s.name for s in p.needs} for p in self._promises}
        self._seen: Counter[str] = Counter()
        self._digest = 0
        self._performed = 0
        self._more = 0
        """Runs with one more fault so far: their number is not known in advance."""
        self.events = Counter[str]()
        """For each name of a run: the number of events that it took."""
        self.sample: list[tuple[str, int]] = []
        """(name, digest) of the first runs."""
        self._one_more_fault = OneMoreFault.of(lab, part)
        self._redelivery = Redelivery(part)
        self._hidden_state = HiddenStateCheck(stream(seed, "lives", lab.name, part.code))
        self._explainer = Explainer(lab, part, solution, seed, prior, self._progressed)

    # -- the whole of it --------------------------------------------------------------------------------------------

    def grade(
        self, first: str = "", on_verdict: Callable[[PartResult], None] = lambda result: None
    ) -> PartResult:
        """Run all tests, cheapest first; then explain the failures.

        ``first`` is the name in reports of a schedule or a run that goes first. ``on_verdict`` gets the result before
        the failures are explained; states and points do not change after it.
        """
        self._look_everywhere(first)
        if self.keep:
            self._shown = self._explained(self._explainer.as_found)
            on_verdict(self._result())
            self._shown = self._explained(self._explainer.smaller)
            is_whole = any(
                self.part is part for part in self.lab.parts
            )  # one schedule tells little
            if is_whole and any(found.promise is not None for found in self._broken.values()):
                alike = likeness(self.lab, self.part, self.solution)
                if (bug := alike.bug()) is not None:
                    self._like = dict.fromkeys(alike.promises, f"{bug.story} ({bug.bug})")
        return self._result()

    def _look_everywhere(self, first: str) -> None:
        if (problem := self._import_problem()) is not None:
            self._decide_all(problem, self._label(Source.IMPORT), None)
        else:
            for found, scenario in self.scenarios() if first else ():
                if found == first:
                    self._look(found, scenario)
                    break
            self.run_fixed_tests()
            self._look_at_random_runs()
            if self.solution.is_sandboxed:
                self._compare_lives()

    def run_fixed_tests(self) -> None:
        """Run the tests that do not depend on the seed: exams, written schedules, exhaustive searches."""
        self._run_unit_tests()
        for schedule, (found, scenario) in zip(
            self.part.schedules, self._schedules(), strict=False
        ):
            if self._is_open():
                finds_points = bool(self.part.faults) and not schedule.is_exact
                self._look(found, scenario, finds_points=finds_points)
        if self._is_open():
            self._search_scopes()
        share = self.runs / self.part.runs if self.part.runs else 1
        added = chain(self._one_more_fault.scenarios(share), self._redelivery.scenarios(share))
        for found, scenario in added:
            if not self._is_open():
                break
            self._more += 1
            self._sources[found] = Source.SCHEDULE
            self._look(found, scenario)

    def _look_at_random_runs(self) -> None:
        for found, scenario in self._sweep():
            if not self._is_open():
                break
            self._look(found, scenario)
        self._settle()

    def result_with_seed(self, seed: int) -> PartResult:
        """The result of the whole grading with this seed, after ``run_fixed_tests``. Changes nothing here."""
        other = copy.copy(self)
        other.seed = seed
        other._broken, other._judged = self._broken.copy(), self._judged.copy()
        other._seen, other._crashes = self._seen.copy(), self._crashes.copy()
        other._unseen = {code: set(names) for code, names in self._unseen.items()}
        other._look_at_random_runs()
        return other._result()

    def scenarios(self) -> Iterator[tuple[str, Scenario]]:
        """(name in reports, scenario): first the written schedules, then the random ones."""
        yield from self._schedules()
        yield from self._sweep()

    def _schedules(self) -> Iterator[tuple[str, Scenario]]:
        if self.part.cluster is not None:
            for schedule in self.part.schedules:
                yield self._label(Source.SCHEDULE, schedule.name), schedule.scenario

    def _sweep(self) -> Iterator[tuple[str, Scenario]]:
        if self.part.cluster is not None and self.part.generate is not None:
            for number in range(1, self.runs + 1):
                found = self._label(Source.RANDOM_RUN, number)
                yield found, random_scenario(self.lab, self.part, self.seed, number)
            for number in self._of_seed_1():
                found = self._label(Source.FIXED_RUN, number)
                yield found, random_scenario(self.lab, self.part, 1, number)

    def _label(self, source: Source, name: str | int = "") -> str:
        """Make the label of a test, and record its kind for the result."""
        found = label(source, name)
        self._sources[found] = source
        return found

    def _of_seed_1(self) -> list[int]:
        """Numbers of the runs that show known bugs, and that this seed and budget would leave out."""
        done = self.runs if self.seed == 1 else 0
        return [number for number in self._telling if number > done]

    def _open(self) -> list[Promise]:
        """The promises that are not broken yet, and that runs can judge."""
        return [p for p in self._promises if p.code not in self._broken and p.judge is not None]

    def _is_open(self) -> bool:
        """Whether a further run can change the result."""
        return bool(self._open()) and not self._crashes.are_hopeless

    # -- ways to look -----------------------------------------------------------------------------------------------

    def _import_problem(self) -> Problem | None:
        for module in filter(self.solution.has, self.part.modules):
            try:
                with self.solution.limited():
                    self.solution.module(module)
            except (Exception, SystemExit, Stuck) as error:
                again = partial(Solution.module, name=module)
                problem = problem_of(error, self.solution, again=again)
                if problem is None:
                    raise
                return problem
        return None

    def _run_unit_tests(self) -> None:
        for promise in self._promises:
            for unit_test in promise.unit_tests:
                if promise.code in self._broken:
                    break
                self._judged[promise.code] += 1
                found = self._label(Source.UNIT_TEST, unit_test.name)
                # An exam without a node must not tell the story of the one before.
                Bench.latest = None
                try:
                    with self.solution.limited(self.solution.unit_test_limit(unit_test)):
                        verdict = unit_test.check(self.solution)
                except (HarnessBug, ScenarioError):
                    raise
                except (Exception, SystemExit, Stuck) as error:
                    problem = problem_of(error, self.solution, again=unit_test.check)
                    if problem is None:
                        raise
                    problem = with_last_answer(problem, self.solution, unit_test.check)
                    self._broken[promise.code] = Found(
                        Break(
                            problem.text,
                            found,
                            problem=problem,
                            module=self._file_of(unit_test),
                            story=last_story(),
                        )
                    )
                else:
                    if verdict.finding is Answer.UNKNOWN:  # never counted as kept
                        self._unseen[promise.code].add(f"{unit_test.name} ({verdict.reason})")
                    elif verdict.is_broken:
                        shown = msgspec.structs.replace(
                            as_break(verdict, found),
                            module=self._file_of(unit_test),
                            story=last_story(),
                        )
                        self._broken[promise.code] = Found(self._with_last_call(shown, unit_test))
            self._tell_lost()

    def _with_last_call(self, shown: Break, unit_test: UnitTest) -> Break:
        """The break with the student's function that the exam called last; a node's own story tells more than that."""
        asked = last_returned(self.solution, unit_test.check) if self.keep else None
        if asked is None:
            return shown
        known = () if shown.story else asked.account
        decisive = definition(asked.function, self.solution)
        return msgspec.structs.replace(shown, decisive=decisive, asked=known)

    def _file_of(self, unit_test: UnitTest) -> str:
        return _relative_source(self.solution, unit_test.module) if unit_test.module else ""

    def _search_scopes(self) -> None:
        """Run the exhaustive searches of promises that are not broken yet."""
        for exhaustive in self.part.exhaustive:
            promise = next((p for p in self._open() if p.code == exhaustive.promise), None)
            if promise is None:
                continue
            found = self._label(Source.EXHAUSTIVE, exhaustive.name)
            try:
                searched = search(self.part, self.solution, exhaustive)
            except (HarnessBug, ScenarioError):
                raise
            except (Exception, SystemExit, Stuck) as error:
                again = partial(search, self.part, exhaustive=exhaustive)
                problem = problem_of(error, self.solution, again=again)
                if problem is None:
                    raise
                self._broken[promise.code] = Found(Break(problem.text, found, problem=problem))
                continue
            if searched.answer is Answer.UNKNOWN:
                self._unseen[promise.code].add(
                    f"{exhaustive.name}, searched whole ({searched.reason})"
                )
                continue
            self._judged[promise.code] += 1
            if searched.answer is Answer.BROKEN:
                self._broken[promise.code] = self._shown_by_a_run(promise, found, searched)

    def _shown_by_a_run(self, promise: Promise, found: str, searched: Searched) -> Found:
        """Convert a violation found by a search: its scenario is run and judged like any other."""
        assert searched.result is not None
        if searched.scenario is not None:
            performance = perform(self.part, self.solution, searched.scenario)
            if (problem := performance.problem) is not None:
                return Found(Break(problem.text, found, problem=problem), searched.scenario)
            verdict = judge(promise, performance)
            if verdict.is_broken:
                size = f"{len(searched.result.trace)} steps, the fewest there can be"
                shown = msgspec.structs.replace(as_break(verdict, found), size=size)
                return Found(shown, searched.scenario, promise, is_smallest=True)
        # The promise's judge accepts the run: an invariant also checks state that cannot be seen from outside.
        steps = "; ".join(map(str, searched.result.trace))
        return Found(Break(searched.reason, found, got=steps))

    def look(self, found: str, scenario: Scenario) -> Break | None:
        """Run and judge one more scenario; returns the first break so far, if any."""
        self._look(found, scenario)
        self._settle()
        explained = self._explained(self._explainer.smaller if self.keep else _as_it_is)
        return next(iter(explained.values()), None)

    def _progressed(self) -> None:
        random_runs = self.runs + len(self._of_seed_1())
        self._progress(self._performed, len(self.part.schedules) + self._more + random_runs)
        self._tell_lost()

    def _tell_lost(self) -> None:
        lost = tuple(code for code, found in self._broken.items() if _is_started(found.shown))
        if lost != self._lost:
            self._lost = lost
            self._on_lost(lost)

    @uncollected()
    def _look(self, found: str, scenario: Scenario, *, finds_points: bool = False) -> None:
        record = NOTICED | self.part.record | POINTS if finds_points else None
        performance = perform(self.part, self.solution, scenario, record=record)
        self._performed += 1
        self.events[found] += performance.events
        self._digest = zlib.crc32(performance.digest.to_bytes(4, "big"), self._digest)
        if len(self.sample) < SAMPLE:
            self.sample.append((found, performance.digest))
        self._progressed()
        problem = performance.problem
        if problem is not None and problem.breaks_isolation:
            self._decide_all(problem, found, scenario)
            return
        if self._is_checked(problem) and (difference := self._differs(scenario, performance)):
            self._decide_all(Problem(State.NOT_DETERMINISTIC, difference), found, scenario)
            return
        if problem is not None:
            self._crashes.note(problem, found, scenario, performance.run)
            return
        self._crashes.well += 1
        run = performance.run
        assert run is not None
        if self.solution.is_sandboxed:
            self._hidden_state.offer(found, scenario, performance, self._sources.get(found))
        if finds_points:
            self._one_more_fault.note(found, performance)
            self._redelivery.note(found, performance, self._one_more_fault.targets(run))
        self._seen.update({what: 1 for what, times in run.tally.items() if times})
        for promise in self._open():
            try:
                verdict = judge(promise, performance)
                reached = self._newly_seen(promise, run)
            except HarnessBug as error:
                again = partial(self._judge_anew, promise, scenario)
                problem = blamed(error.__cause__ or error, self.solution, again)
                if problem is None:
                    raise
                problem = with_last_answer(problem, self.solution, again)
                self._broken[promise.code] = Found(Break(problem.text, found, problem=problem))
                continue
            self._judged[promise.code] += 1
            if verdict.is_broken:
                self._broken[promise.code] = Found(as_break(verdict, found), scenario, promise)
            else:
                self._unseen[promise.code] -= reached
        run.trace.facts.clear()  # they know the run: leave no cycle behind

    def _judge_anew(self, promise: Promise, scenario: Scenario, solution: Solution) -> None:
        performance = perform(self.part, solution, scenario)
        judge(promise, performance)
        assert performance.run is not None
        self._newly_seen(promise, performance.run)

    def _newly_seen(self, promise: Promise, run: Run) -> set[str]:
        """The promise's situations that occur in this run for the first time."""
        unseen = [s for s in promise.needs if s.name in self._unseen[promise.code]]
        try:
            return {situation.name for situation in unseen if situation.seen(run)}
        except Exception as error:
            raise HarnessBug(f"a situation of {promise.code}: {headline(error)}") from error

    def _is_checked(self, problem: Problem | None) -> bool:
        """Whether to repeat the last run. Not if it hung: where the time limit strikes varies."""
        if problem is None:
            return self._crashes.well < self._guard_runs
        return problem.state is not State.STUCK and self._crashes.bad < GUARD_RUNS

    def _compare_lives(self) -> None:
        if len(self._broken) < len(self._promises):
            for found, scenario in self._hidden_state.differing(self.part, self.solution):
                problem = Problem(State.NOT_DETERMINISTIC, DIFFERENT, kind=SHARED_MEMORY)
                self._decide_all(problem, found, scenario)
                return

    def _differs(self, scenario: Scenario, performance: Performance) -> str:
        """Run the scenario again; returns the first difference in words, or nothing."""
        again = perform(self.part, self.solution, scenario)
        if again.digest == performance.digest:
            return ""
        first = perform(self.part, self.solution, scenario, record=EVERYTHING).run
        second = perform(self.part, self.solution, scenario, record=EVERYTHING).run
        if first is None or second is None:
            return "the same scenario ended differently when it was run again"
        for before, after in zip(first.trace.events, second.trace.events, strict=False):
            if (before.kind, before.node, repr(before.what)) != (
                after.kind,
                after.node,
                repr(after.what),
            ):
                return (
                    f"event {before.id} was {before.kind} {before.what!r} on {before.node} in one run, "
                    f"and {after.kind} {after.what!r} on {after.node} in the next"
                )
        return "the same scenario gave another result when it was run again"

    # -- what was found -----------------------------------------------------------------------------------------------

    def _decide_all(self, problem: Problem, found: str, scenario: Scenario | None) -> None:
        """Give all promises that are not broken yet the state of this problem."""
        self._lose([p.code for p in self.part.promises], problem, found, scenario)

    def _settle(self) -> None:
        """Break the promises that crashed runs cost (:meth:`CrashedRuns.costs`)."""
        if self._crashes.are_most and (first := self._crashes.first()) is not None:
            self._decide_all(first.problem, first.found, first.scenario)
        for crash, codes in self._crashes.costs():
            self._lose(codes, crash.problem, crash.found, crash.scenario)

    def _lose(
        self, codes: Sequence[str], problem: Problem, found: str, scenario: Scenario | None
    ) -> None:
        is_shown = problem.state is not State.NOT_STARTED
        lost = Found(Break(problem.text, found, problem=problem), scenario if is_shown else None)
        for promise in self._promises:
            if promise.code in codes:
                self._broken.setdefault(promise.code, lost)

    def _explained(self, explain: Callable[[Found], Break]) -> dict[str, Break]:
        """Explain each break once: a crash may have broken several promises."""
        explained: dict[int, Break] = {}
        with closing(self._explainer):
            for found in self._broken.values():
                if id(found) not in explained:
                    explained[id(found)] = explain(found)
        return {code: explained[id(found)] for code, found in self._broken.items()}

    def _result(self) -> PartResult:
        return PartResult(
            code=self.part.code,
            title=self.part.title,
            modules=tuple(_relative_source(self.solution, m) for m in self.part.modules),
            promises=tuple(map(self._promise_result, self._promises)),
            runs=self._performed,
            seen=dict(sorted(self._seen.items())),
            digest=self._digest,
            troubles=self._crashes.told(),
        )

    def _promise_result(self, promise: Promise) -> PromiseResult:
        found = self._shown.get(promise.code)
        if found is None and promise.code in self._broken:
            found = self._broken[promise.code].shown
        unseen = tuple(sorted(self._unseen[promise.code]))
        if found is not None:
            found = msgspec.structs.replace(found, found_in=self._sources.get(found.found))
            state = found.problem.state if found.problem is not None else State.FAILED
            unseen = ()
        elif unseen or not self._judged[promise.code]:
            state = State.UNKNOWN
        else:
            state = State.PASSED
        return PromiseResult(
            promise.code,
            promise.title,
            promise.points,
            state,
            self._judged[promise.code],
            found,
            unseen,
            self.part.page_of(promise),
            self._like.get(promise.code, ""),
        )


def random_scenario(lab: Lab, part: Part, seed: int, number: int) -> Scenario:
    """Random scenario ``number`` of this seed: the same on every machine."""
    assert part.generate is not None
    return part.generate(stream(seed, "sweep", lab.name, part.code, number))


def _is_started(shown: Break) -> bool:
    return shown.problem is None or shown.problem.state is not State.NOT_STARTED


def _as_it_is(found: Found) -> Break:
    return found.shown


def _relative_source(solution: Solution, module: str) -> str:
    file = solution.source_of(module)
    return str(file.relative_to(root())) if file.is_relative_to(root()) else str(file)


def quick_scenarios(grading: Grading, count: int) -> Sequence[tuple[str, Scenario]]:
    """The first ``count`` scenarios, for checks that need a sample."""
    found: list[tuple[str, Scenario]] = []
    for scenario in grading.scenarios():
        if len(found) == count:
            break
        found.append(scenario)
    return found
