"""Searches, replays or runs live one protocol test."""

from __future__ import annotations

import math
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, NamedTuple

from msgspec import UNSET
from msgspec.structs import replace

from distlab.check import History
from distlab.core import SECOND
from distlab.core.cluster import Cluster
from distlab.core.errors import DistlabError, HarnessBug, ScenarioError
from distlab.faults import Crash, Fault, Plan, Survival
from distlab.grade.failure_model import Calls
from distlab.grade.lab import RECORD_MESSAGES, Lab, Part, Run, Schedule, Solution, Stage
from distlab.grade.runs.perform import judge, operation_of, perform
from distlab.grade.scenario import Scenario
from distlab.grade.stability import quiet_from
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.counterexample import Counterexample, known, load, with_model
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.protocols import PROTOCOL
from distlab.grader.protocols.attacks import WorkloadAttacks
from distlab.grader.protocols.checking import END, IS_FAIR, MONITOR, Checking, Summary
from distlab.grader.protocols.output import muted_logging
from distlab.grader.protocols.scenarios import Scenarios, with_earlier_triggers
from distlab.grader.protocols.sweeps import Sweeps, with_milder_faults
from distlab.grader.protocols.walks import Walks
from distlab.grader.reports.result import Break
from distlab.grader.reports.sources import Source, read_label
from distlab.grader.stages.determinism import first_difference, varying
from distlab.grader.stages.stage import SearchStage, Subject
from distlab.grader.stages.surveys import Place
from distlab.hosted.members import programs_of, source_files
from distlab.sim import stream
from distlab.trace import NOTICED, Kind

FAULT_FREE_RUNS, REPEATED_RUNS, SAVED_RUNS = 3, 20, 20
FIRST_ROUND, LONGEST_ROUND = 12, 200


class Budget(NamedTuple):
    """The size of a search, and its optional stages."""

    runs: int
    seconds: float | None
    walks: bool
    adversary: bool

    def rounds(self) -> Iterator[int]:
        """Yield the number of random runs in each round of all stages. Short rounds come first, so every stage runs."""
        left = self.runs if self.seconds is None else sys.maxsize
        size = FIRST_ROUND if self.seconds else LONGEST_ROUND
        yield min(size, left)
        while (left := left - size) > 0:
            size = min(2 * size, LONGEST_ROUND)
            yield min(size, left)


class _OutOfTime(Exception):
    """Ends a search that has used its CPU time."""


def lab_with(part: Part) -> Lab:
    return Lab(number=0, name=PROTOCOL, title="Your protocol", parts=(part,))


class ProtocolTest:
    """A cluster with its scenarios and its check. ``code`` tells its counterexamples from those of other tests."""

    def __init__(
        self,
        code: str,
        cluster: Cluster,
        scenarios: Scenarios,
        checking: Checking,
        settle: int,
        handwritten: Sequence[Schedule] = (),
    ) -> None:
        self._cluster, self._scenarios, self._settle = cluster, scenarios, settle
        self.checking, faults = checking, scenarios.faults
        any_call = Calls(" ".join(scenarios.operations), "value", may_repeat=True)
        faults.model.calls = faults.model.calls or [any_call]
        self.part = Part(
            code=code,
            title="",
            modules=(),
            promises=checking.promises(),
            schedules=handwritten,
            failure_model=faults.model,
            cluster=lambda solution, scenario: self._stage(scenario),
            generate=scenarios,
            simpler=self._simpler,
            faults=faults.aimed,
            targets=faults.targets,
            runs=100,
            stress_runs=50 if faults.aimed else 0,
            record=RECORD_MESSAGES,
            has_free_design=True,
        )
        self.on_progress: Callable[[float], None] = lambda seconds: None
        """A function that receives the CPU time of the search after each run."""
        self.lab = lab_with(self.part)
        modules = {c.__module__ for one in cluster.members.values() for c in one.program.__mro__}
        theirs = (sys.modules.get(m) for m in sorted(modules) if not m.startswith("distlab."))
        files = [Path(file) for m in theirs if (file := getattr(m, "__file__", None))]
        self.node_files = files
        files = [*files, *dict.fromkeys(source_files(cluster))]
        self.solution = Solution(self.lab, "own", files or [Path.cwd() / "<stdin>"])

    @muted_logging()
    def search(self, budget: Budget, seed: int) -> Break | None:
        """Return the first failure, minimized and saved. Handwritten and saved scenarios run first."""
        part, solution, began = self.part, self.solution, time.process_time()
        found = self._first_failure(
            [*part.schedules, *(self._saved() if budget.runs else ())], seed
        )
        if found is None and budget.runs:
            with suppress(_OutOfTime):
                found = self._search_in_rounds(budget, seed, began)
        self.checking.summary.seconds = time.process_time() - began
        if found is None:
            return None
        self.checking.summary = Summary()  # the runs that follow are not part of the search
        if read_label(found.shown.found)[0] is Source.WALK:
            found = self._shortened(found, time.process_time() + (budget.seconds or math.inf) / 3)
        if found.promise and (scenario := found.scenario):
            again = perform(part, solution, scenario)
            if text := first_difference(part, solution, scenario, again):
                problem = varying(part, solution, scenario, text)
                found = Found(Break(text, found.shown.found, problem=problem), scenario)
        with closing(Explainer(self.lab, part, solution, seed, "own", lambda: None)) as explainer:
            if budget.seconds:
                end = began + 2 * budget.seconds
                explainer.limit_time(lambda: end - time.process_time())
            return explainer.smaller(found)

    def repeat_with_logging(self, saved: Counterexample) -> None:
        """Run a failure once more, so that the user's log handlers get the records of its probes and its check."""
        performance = perform(self.part, self.solution, saved.scenario)
        for promise in self.part.promises:
            if promise.code == saved.promise and performance.problem is None:
                judge(promise, performance)

    def _simpler(self, scenario: Scenario) -> Iterator[Scenario]:
        yield from with_earlier_triggers(scenario)
        yield from with_milder_faults(scenario, self._scenarios.faults.model.programs)

    def _shortened(self, found: Found, until: float) -> Found:
        def fails(scenario: Scenario) -> bool:
            if found.promise is None or not self._scenarios.faults.allows(scenario):
                return False
            performance = perform(self.part, self.solution, scenario)
            return performance.problem is None and judge(found.promise, performance).is_broken

        shorter = self._walks.shortened(fails, until)
        return replace(found, scenario=shorter) if fails(shorter) else found

    def _search_in_rounds(self, budget: Budget, seed: int, began: float) -> Found | None:
        def progress(done: int, total: int) -> None:
            spent = time.process_time() - began
            self.on_progress(spent)
            if budget.seconds is not None and spent > budget.seconds and summary.runs:
                raise _OutOfTime

        summary = self.checking.summary
        swept = Counter[Place]()
        for number, runs in enumerate(budget.rounds()):
            own_seed = stream(seed, "round", number).getrandbits(30) if number else seed
            draws = (stream(own_seed, "calm", n) for n in range(FAULT_FREE_RUNS))
            fault_free = [
                Schedule(f"workload {n}", "", self._scenarios.fault_free(random))
                for n, random in enumerate(draws, 1)
            ]
            self._walks = Walks(self._stage, self.solution, self._scenarios, self.checking, runs)
            stages: list[SearchStage] = [self._walks] if budget.walks else []
            subject = Subject(self.lab, self.part, self.solution, runs)
            stages.append(Sweeps(subject, self._scenarios, own_seed, swept))
            if budget.adversary:
                stages.append(WorkloadAttacks(subject, self._cluster, self._scenarios, summary))
            found = self._first_failure(
                fault_free,
                own_seed,
                runs,
                guard_runs=0 if number else REPEATED_RUNS,
                progress=progress,
                more_stages=stages,
            )
            if found is not None:
                return found
        return None

    def _first_failure(
        self, schedules: Sequence[Schedule], seed: int, runs: int = 0, **options: Any
    ) -> Found | None:
        # A part's code seeds the search, and this one depends on the test's path.
        part = replace(self.part, code="", schedules=schedules)
        grading = Grading(
            self.lab, part, self.solution, seed=seed, runs=runs, keep=False, **options
        )
        try:
            return grading.find_failure()
        except HarnessBug as error:  # the grader takes the user's functions for its own judges
            raise error.__cause__ if isinstance(error.__cause__, ScenarioError) else error from None

    def run_live(self, seed: int) -> Run:
        """Run one scenario as real processes, with those of its faults that they can have."""
        from distlab.hosted.live import on_real_sockets, wait_for_interpreters
        from distlab.live import Live, unsupported

        scenario = self._scenarios(stream(seed, "live"))
        faults = (
            Fault(f.when, replace(f.do, unsynced=Survival.ALL)) if isinstance(f.do, Crash) else f
            for f in scenario.plan.faults
        )
        scenario = scenario.with_faults(tuple(f for f in faults if not unsupported(Plan((f,)))))
        stage, record = self._stage(scenario), NOTICED | RECORD_MESSAGES
        with Live(
            on_real_sockets(self._cluster), scenario.plan, scenario.noise, record=record
        ) as live:
            if programs_of(self._cluster):
                wait_for_interpreters(live)
            began = time.monotonic()
            for call in scenario.calls:
                live.run_for(max(0, call.at - int((time.monotonic() - began) * SECOND)))
                live.call(call.client, operation_of(call, stage))
            live.run_for(stage.until - max((call.at for call in scenario.calls), default=0))
            probes, store = live.probes(30 * SECOND), dict(live.store)
        events = live.trace.events
        history, tally, end = History.of(events), dict(live.tally), events[-1].time
        tally |= Counter(type(each.what).__name__.lower() for each in live.trace.of(Kind.FAULT))
        return Run(scenario, live.trace, history, store, probes, tally, end, self._cluster)

    def _stage(self, scenario: Scenario) -> Stage:
        end = quiet_from(scenario) + self._settle
        operations = [*self._scenarios.operations.values()]
        monitor = self.checking.monitor()
        return Stage(
            cluster=self._cluster,
            operations=operations,
            until=end,
            settle=None,
            notes={MONITOR: monitor, END: end, IS_FAIR: self._scenarios.faults.is_fair},
            observe=monitor.attach,
        )

    def _saved(self) -> list[Schedule]:
        """Return the latest counterexamples of this test that still fit its nodes and operations."""
        found: list[Schedule] = []
        for name in known():
            with suppress(DistlabError):
                saved = load(name)
                if (saved.lab, saved.part) != (PROTOCOL, self.part.code) or len(
                    found
                ) >= SAVED_RUNS:
                    continue
                # A run that only an earlier release allowed would fail a correct test forever. Those releases had
                # another model of crashes, and let faults add up.
                scenario = with_model(saved.scenario, UNSET)
                perform(self.part, self.solution, scenario)
                if not any(self._scenarios.faults.model.exceeded_together(scenario, self._cluster)):
                    found.append(Schedule(f"saved as {name}", "", scenario, is_exact=True))
        return found
