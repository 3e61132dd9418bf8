"""Deep search: combines up to five extra faults in one run, guided by the coverage of states.

Grading adds one fault to each schedule. This search starts from a schedule or a random scenario and keeps adding
faults, each at a point of the previous run that comes after the previous fault. A later fault therefore hits the
recovery from an earlier one.

Coverage is measured in the *contexts* of :mod:`~distlab.grader.stages.one_more_fault`: the event that a node handles,
what it does in response, and the events that it handles next. The search prefers the contexts that it has tried least
often, and it returns to runs that reached a new one. The sequence of runs depends only on the program and the seed;
the time limit decides where the sequence ends.

If the part has an adversary, its attacks get most of the simulated events, and they include one-way outages.
Where grading has none, waiting in such an outage costs no points. That finding must not hide the bugs that do, so it
is reported only if the search finds nothing else, and not at all if an optional step already shows it.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import NamedTuple

import msgspec
from msgspec import Struct

from distlab.core.errors import HarnessBug
from distlab.faults import Delay
from distlab.grade.lab import Lab, Part, Promise, Run
from distlab.grade.limits.garbage import uncollected
from distlab.grade.rules.own_invariants import invariants_promise
from distlab.grade.runs.allowed import outlasts_healing, why_not
from distlab.grade.runs.blame import blamed
from distlab.grade.runs.perform import Performance, judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.engine.invariant_runs import InvariantRuns
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.failures.explain import Explainer, Found, as_break
from distlab.grader.failures.second_opinion import SecondOpinion
from distlab.grader.reports.result import Break, PartResult, Problem, PromiseResult, State
from distlab.grader.reports.sources import Source, label
from distlab.grader.stages.adversary import Adversary, aimed_at
from distlab.grader.stages.adversary.recipes import KINDS, recipe_of
from distlab.grader.stages.one_more_fault import POINTS, OneMoreFault, Point, with_added_faults
from distlab.grader.stages.redelivery import allows_redelivery, redeliveries
from distlab.sim import Simulation, stream
from distlab.trace import NOTICED

ADDED_FAULTS = (3, 5)
"""The minimum and maximum number of faults that are added to a scenario."""

MAX_CORPUS = 2_000
"""The number of promising scenarios that are kept. A new one replaces a random one."""

ATTACK_SHARE = 0.75
"""The share of the simulated events that goes to the adversary, if the part has one."""

INVARIANT_BATCH = 5
"""The number of runs that share a fork, in which the student's own invariants are checked."""

ONE_WAY = "one-way outage"

MAX_FINDINGS = 5
"""The search of a part ends after this many different findings."""


class SearchResult(Struct, frozen=True, tag=True):
    """The result of the deep search of one part."""

    runs: int
    seconds: float
    """CPU time, not counting the minimization of findings."""
    contexts: int
    findings: tuple[tuple[str, Break], ...]
    """The code of each broken promise (empty for a crash), with its minimized failure."""


class _Candidate(NamedTuple):
    """A scenario that the search can extend."""

    origin: str
    scenario: Scenario
    added: int = 0
    """The number of faults that the search has added."""
    since: int = 0
    """The time of the last added fault. An earlier fault would move the triggers of the later ones."""


class DeepSearch:
    """The deep search of one part of one solution."""

    def __init__(
        self,
        lab: Lab,
        part: Part,
        solution: Solution,
        seed: int,
        progress: Callable[[int, int], None] = lambda done, of: None,
        *,
        shard: int = 0,
    ) -> None:
        self._lab, self._part, self._solution, self._seed = lab, part, solution, seed
        self._progress = progress
        self._random = stream(seed, "deep search", lab.name, part.code, *([shard] if shard else []))
        self._schedules = [schedule for schedule in part.schedules if not schedule.is_exact]
        self._corpus: list[_Candidate] = []
        self._tried = Counter[tuple[object, ...]]()
        """For each context that a run has reached: how often a fault was added there."""
        self._found: dict[tuple[str, str], Found] = {}
        self._ungraded: dict[tuple[str, str], Found] = {}
        """The finding that costs no points, once there is one."""
        self._runs = 0
        self._adversary = Adversary(part, solution)
        self._attack_seed = stream(seed, "deep attacks", shard).getrandbits(32)
        self._attacks = 0
        self._events = Counter[bool]()
        """The number of events so far in attacks (True), and in other runs (False)."""
        self._invariants: InvariantRuns | None = None
        promise = invariants_promise(part.promises)
        if promise is not None and not solution.is_sandboxed:
            samples = len(part.promises) > 1
            self._invariants = InvariantRuns(part, solution, promise, samples=samples)

    def run(self, seconds: float) -> SearchResult:
        """Search for this much CPU time, then minimize and save the findings."""
        began = time.process_time()
        while time.process_time() - began < seconds and len(self._found) < MAX_FINDINGS:
            self.extend_once()
        spent = time.process_time() - began
        explainer = Explainer(
            self._lab, self._part, self._solution, self._seed, "reference", self._report_progress
        )
        with closing(explainer):
            found = self._found | self._ungraded
            findings = [(code, explainer.smaller(one)) for (code, _), one in found.items()]
        return SearchResult(self._runs, spent, len(self._tried), tuple(findings))

    def find_first(
        self,
        until: float,
        prior: str,
        scratch: Path,
        on_found: Callable[[PartResult], None],
        explained_by: float | None = None,
    ) -> PartResult:
        """Search a student's program until the first failure, or until ``time.monotonic`` reaches ``until``.

        Each scenario is written to ``scratch`` before it runs. ``on_found`` gets the failure before it is
        minimized, which ends in time for ``explained_by``.
        """

        def before_run(scenario: Scenario) -> bool:
            scratch.write_bytes(msgspec.json.encode(scenario))
            return time.monotonic() < until

        part, found = self._part, None
        with closing(SecondOpinion(self._lab, part)) as reference:
            while found is None and time.monotonic() < until:
                self.extend_once(before_run)
                if self._found:
                    _, found = self._found.popitem()
                    assert found.scenario is not None
                    # Without a failure model, only the reference can tell whether a scenario is fair to a student.
                    is_doubtful = part.failure_model is None and self._solution.name == "own"
                    accused = found.promise if is_doubtful else None
                    if accused and not reference.keeps(accused, found.scenario)[0]:
                        found = None
        if found is None and self._ungraded and self._passes_optional_steps():
            _, found = self._ungraded.popitem()
        if found is None:
            return PartResult(part.code, part.title, (), (), self._runs)
        explainer = Explainer(
            self._lab, part, self._solution, self._seed, prior, self._report_progress
        )
        if explained_by is not None:
            explainer.limit_time(lambda: explained_by - time.monotonic())
        with closing(explainer):
            on_found(finding_as_result(part, found.promise, explainer.as_found(found), self._runs))
            return finding_as_result(part, found.promise, explainer.smaller(found), self._runs)

    def extend_once(self, before_run: Callable[[Scenario], bool] = lambda scenario: True) -> None:
        """Run an attack, or choose a scenario and add faults to it one run at a time while ``before_run`` is true."""
        before = Simulation.total_processed
        is_attack = (
            self._part.adversary is not None
            and self._events[True] <= ATTACK_SHARE * self._events.total()
        )
        (self._attack if is_attack else self._extend)(before_run)
        self._events[is_attack] += Simulation.total_processed - before + 1
        invariants = self._invariants
        if invariants is not None and len(invariants.pending) >= INVARIANT_BATCH:
            found = invariants.check(self._report_progress)
            # A failure without a scenario is a mistake in an invariant, and the search is for bugs of the program.
            if found is not None and found.scenario is not None:
                key = invariants.promise.code, _without_numbers(found.shown.reason)
                self._found.setdefault(key, found)

    @uncollected()
    def _attack(self, before_run: Callable[[Scenario], bool]) -> None:
        target = aimed_at(self._part, self._solution).adversary
        assert target is not None
        self._attacks += 1
        mix = target.mix if self._ungraded else {ONE_WAY: 1, **target.mix}
        recipe = recipe_of(mix, self._attacks)
        trial = self._adversary.attack(self._attack_seed, self._attacks, recipe)
        self._runs += 1
        self._report_progress()
        if trial.passes(self._part.promises):
            if self._invariants is not None:
                self._invariants.offer(trial.label, trial.scenario, None)
        elif before_run(trial.scenario):
            performance = perform(self._part, self._solution, trial.scenario)
            earlier = set(self._found)
            self._judge(trial.label, trial.scenario, performance)
            if recipe in KINDS[ONE_WAY] and ONE_WAY not in target.mix:
                for key in self._found.keys() - earlier:
                    if (promise := self._found[key].promise) and promise.is_liveness:
                        self._ungraded[key] = self._found.pop(key)

    def _passes_optional_steps(self) -> bool:
        checks = StepChecks(self._lab, self._part, self._solution)
        return not any(checks.first_failure(step) for step in self._part.steps if step.is_optional)

    def _extend(self, before_run: Callable[[Scenario], bool]) -> None:
        candidate: _Candidate | None = self._choose()
        depth = self._random.randint(*ADDED_FAULTS)
        while candidate is not None and candidate.added <= depth and before_run(candidate.scenario):
            candidate = self._step(candidate)

    def _choose(self) -> _Candidate:
        random, draw = self._random, self._part.generate
        source = random.random()
        if self._corpus and source < 0.4:
            return random.choice(self._corpus)
        if draw is None or (self._part.faults and self._schedules and source < 0.8):
            schedule = random.choice(self._schedules or self._part.schedules)
            return _Candidate(label(Source.SCHEDULE, schedule.name), schedule.scenario)
        return _Candidate("a random scenario", draw(random))

    @uncollected()
    def _step(self, candidate: _Candidate) -> _Candidate | None:
        """Run and check the candidate. Return it with one more fault, or None if it cannot be extended."""
        record = NOTICED | self._part.record | POINTS
        performance = perform(self._part, self._solution, candidate.scenario, record=record)
        self._runs += 1
        self._report_progress()
        run = performance.run
        if candidate.added and run is not None:
            is_late = performance.problem is None and outlasts_healing(run)
            if is_late or why_not(self._part, candidate.scenario, run.cluster):
                return None
        name = f"{candidate.origin}, and {candidate.added} more faults"
        if not self._judge(name, candidate.scenario, performance) or run is None:
            return None
        points = self._points(performance, run)
        new = [point.context for point in points if point.context not in self._tried]
        self._tried.update(dict.fromkeys(new, 0))
        # Two delays of one message would add up, and last until after the plan has healed.
        taken = {fault.when for fault in run.scenario.plan.faults if isinstance(fault.do, Delay)}
        later = [p for p in points if p.begins >= candidate.since and p.fault.when not in taken]
        if not later:
            return None
        if new and candidate.added < ADDED_FAULTS[1]:
            self._keep(candidate)
        point = self._least_tried(later)
        scenario = with_added_faults(run, [point])
        return _Candidate(candidate.origin, scenario, candidate.added + 1, point.begins)

    def _points(self, performance: Performance, run: Run) -> list[Point]:
        faults = OneMoreFault.of(self._lab, self._part)
        points = list(faults.points(performance))
        if allows_redelivery(self._part.faults, self._part.failure_model):
            points += redeliveries(run, faults.targets(run))
        return points

    def _least_tried(self, points: list[Point]) -> Point:
        """Return a least-tried injection point. Choose the fault type first, because message faults dominate."""
        random = self._random
        action = random.choice(sorted({type(point.fault.do).__name__ for point in points}))
        similar = [point for point in points if type(point.fault.do).__name__ == action]
        point = min(similar, key=lambda point: self._tried[point.context] + random.random())
        self._tried[point.context] += 1
        return point

    def _keep(self, candidate: _Candidate) -> None:
        if len(self._corpus) < MAX_CORPUS:
            self._corpus.append(candidate)
        else:
            self._corpus[self._random.randrange(MAX_CORPUS)] = candidate

    def _judge(self, name: str, scenario: Scenario, performance: Performance) -> bool:
        """Record any crash or violation in the run. Return whether the run satisfies every promise."""

        def record_crash(problem: Problem) -> None:
            crash = Found(Break(problem.text, name, problem=problem), scenario)
            self._found.setdefault(("", _without_numbers(problem.text)), crash)

        if performance.problem is not None:
            record_crash(performance.problem)
            return False
        for promise in self._part.promises:
            if promise.judge is None:
                continue
            try:
                verdict = judge(promise, performance)
            except HarnessBug as error:  # the program may have given the judge invalid data
                again = partial(self._judge_again, promise, scenario)
                problem = blamed(error.__cause__ or error, self._solution, again, self._part)
                if problem is None:
                    raise
                record_crash(problem)
                return False
            if verdict.is_broken:
                found = Found(as_break(verdict, name), scenario, promise)
                self._found.setdefault((promise.code, _without_numbers(verdict.reason)), found)
                return False
        if self._invariants is not None:
            self._invariants.offer(name, scenario, performance.digest)
        return True

    def _judge_again(self, promise: Promise, scenario: Scenario, solution: Solution) -> None:
        judge(promise, perform(self._part, solution, scenario))

    def _report_progress(self) -> None:
        self._progress(self._runs, 0)


def finding_as_result(
    part: Part, promise: Promise | None, broken: Break, runs: int = 0
) -> PartResult:
    """Return a result with only the violated promise, for display. A crash is listed under the first promise."""
    state = State.FAILED if broken.problem is None else broken.problem.state
    if state is State.NOT_STARTED:  # the part has full points, so unimplemented code is a crash
        state = State.CRASHED
    promise = promise or part.promises[0]
    result = PromiseResult(
        promise.code, promise.title, promise.points, state, runs, broken, page=part.page_of(promise)
    )
    return PartResult(part.code, part.title, (), (result,), runs)


def _without_numbers(text: str) -> str:
    """Return the first words of a failure message, so that failures which differ only in their data count once."""
    return " ".join(re.findall(r"\b[a-z]{3,}\b", text)[:6])
