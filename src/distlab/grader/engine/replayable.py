"""Looks for a short simulated run that breaks the same promise as a failed unit test.

A report of a run is more useful, because the run is minimized, and can be replayed, drawn and steered. The search
begins after the verdict, and considers only promises that have already failed, so it cannot change any points.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress

from distlab.core.errors import HarnessBug
from distlab.grade.costs import CostTest
from distlab.grade.lab import Promise
from distlab.grade.limits.garbage import uncollected
from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import Solution
from distlab.grader.engine.findings import Findings
from distlab.grader.failures.explain import Found, as_break
from distlab.grader.stages.stage import Trial
from distlab.trace import NOTICED

SHORT_RUN = 3_000
"""The most events that a run may have to replace a unit test."""
SEARCH_EVENTS, RUN_COST = 30_000, 500
"""The budget for the whole search, and the fixed overhead of a run, in events."""


def prefer_runs(
    findings: Findings, solution: Solution, trials: Iterable[Trial], on_run: Callable[[], None]
) -> None:
    """Replace each failure of a unit test with the first short trial that breaks the same promise, if there is one."""
    wanted = [p for p in findings.promises if _is_replaceable(p, findings.broken.get(p.code))]
    part, spent = findings.part, 0
    for trial in trials if wanted else ():
        with uncollected():
            performance = perform(part, solution, trial.scenario, record=NOTICED | part.record)
        on_run()
        if performance.problem is not None:  # further runs may hang, and events do not measure that
            return
        for promise in [*wanted] if performance.events <= SHORT_RUN else ():
            with suppress(HarnessBug):  # a judge may fail on what a faulty program returns
                if (verdict := judge(promise, performance)).is_broken:
                    findings.sources[trial.label] = trial.source
                    shown = as_break(verdict, trial.label)
                    findings.broken[promise.code] = Found(shown, trial.scenario, promise)
                    wanted.remove(promise)
        spent += RUN_COST + performance.events
        if not wanted or spent >= SEARCH_EVENTS:
            return


def _is_replaceable(promise: Promise, failure: Found | None) -> bool:
    """A measurement, and the arguments and result of a single call, say more than a run would."""
    if promise.judge is None or failure is None or failure.unit_test is None:
        return False
    shown = failure.shown
    is_measurement = isinstance(failure.unit_test[1], CostTest) or shown.plot is not None
    return not is_measurement and bool(shown.story or shown.steps or not shown.asked)
