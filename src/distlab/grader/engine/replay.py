"""Replays a saved counterexample on the current code.

A scenario triggers faults on messages and effects, rather than at program-specific times, so it can run on
changed code. A replay has one of four outcomes:

- *Broken*: the promise is violated again.
- *Void*: the trigger of a fault never occurred, so the run proves nothing.
- *Moved*: the scenario passes, but one of its *neighbors* fails. A neighbor is the same scenario with different
  message delays and slightly shifted times. Many changes only alter the timing that exposes a bug.
  A neighbor does not count if it exceeds the failure model, or if the reference fails it too (:mod:`.similar_runs`).
- *Fixed*: every fault took effect, and the scenario and all its neighbors pass.

This module runs student code, so call it only in a child process of the grader.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from enum import StrEnum

import msgspec
from msgspec import Struct

from distlab.core.errors import HarnessBug
from distlab.faults import At, Doing, Fault, Nth
from distlab.grade.lab import Lab, Part, Promise, Run
from distlab.grade.rules.own_invariants import watching
from distlab.grade.runs.perform import Performance, judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.engine.grading import GUARD_RUNS, Grading
from distlab.grader.engine.similar_runs import SHIFT as SHIFT
from distlab.grader.engine.similar_runs import is_as_fair
from distlab.grader.engine.similar_runs import neighbour as neighbour
from distlab.grader.failures.cause.locator import Locator
from distlab.grader.failures.cause.suppliers import suppliers
from distlab.grader.failures.counterexample import Counterexample, save, trace_file
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.failures.failure_location import (
    decisive_line,
    earlier_step,
    located,
    shown_by,
    standing,
    troubled_by,
)
from distlab.grader.failures.own_errors import collected_errors
from distlab.grader.failures.prints import printed_in_run
from distlab.grader.failures.recording import record
from distlab.grader.failures.second_opinion import SecondOpinion
from distlab.grader.failures.story import with_story
from distlab.grader.reports.result import Break
from distlab.hosted.decoding.paths import ProgramPaths, shown_performance
from distlab.sim import stream
from distlab.trace import Kind

NEIGHBOURS = 200


class Outcome(StrEnum):
    """Outcome of a replay."""

    BROKEN = "broken"
    FIXED = "fixed"
    MOVED = "moved"
    """The scenario passes, but a version with slightly different timing fails."""
    VOID = "void"
    """A fault never took effect."""


class Replayed(Struct, frozen=True, tag=True):
    """Result of a replay."""

    outcome: Outcome
    broken: Break | None = None
    """The failure of the scenario or of one of its neighbors, if any."""
    neighbours: int = 0
    """The number of neighbors (timing variations of the scenario) that were run."""
    missed: tuple[str, ...] = ()
    """A description of each fault that never took effect."""
    trace: str = ""
    """The file with the recorded run (:mod:`distlab.grader.failures.recording`)."""
    digest: int = 0
    """The digest of the run, if it failed."""


def replay(
    lab: Lab,
    part: Part,
    solution: Solution,
    saved: Counterexample,
    *,
    neighbours: int = NEIGHBOURS,
    minimize: float = 0,
    progress: Callable[[int, int], None] = lambda done, of: None,
) -> Replayed:
    """Run a counterexample again, and record it. If it still fails, minimize it for ``minimize`` seconds."""
    watched = watching(part, saved.promise)
    if minimize and (smaller := _minimized(lab, watched, solution, saved, minimize, progress)):
        return Replayed(Outcome.BROKEN, smaller)
    with collected_errors() as errors:
        recording = record(watched, solution, saved.scenario)
        performance = recording.performance
        broken, evidence = _judged(part, solution, saved, performance)
        promise = next((p for p in part.promises if p.code == saved.promise), None)
        cause, also = suppliers(part, solution, recording)
        if broken is not None and broken.problem is None and promise is not None:
            locator = Locator(part, solution, lambda: progress(0, neighbours))
            broken = locator.located(broken, promise, saved.scenario, recording)
            cause = broken.cause
            also = [cause.event] if cause else []
        recording = with_story(lab, watched, solution, recording, promise, also)
    trace = ""
    if performance.run is not None:
        whose = "today" if solution.name == saved.solution else solution.name.replace(":", "-")
        file = trace_file(saved.id).with_name(f"{saved.id}.{whose}.trace.jsonl")
        recording.save(saved.id, evidence, file)
        trace = str(file)
    if broken is not None:
        printed = printed_in_run(performance)
        broken = msgspec.structs.replace(
            broken,
            cause=cause,
            printed=printed,
            may_shrink=saved.may_shrink,
            unexplained=tuple(errors),
        )
        return Replayed(Outcome.BROKEN, broken, trace=trace, digest=performance.digest)
    assert performance.run is not None
    if missed := _missed(saved.scenario, performance):
        paths = ProgramPaths(performance.run.cluster, performance.run.trace)
        words = tuple(trigger_words(paths.in_trigger(fault)) for fault in missed)
        return Replayed(Outcome.VOID, missed=words, trace=trace)
    result = _run_neighbors(lab, part, solution, saved, performance.run, neighbours, progress)
    return msgspec.structs.replace(result, trace=trace)


def _run_neighbors(
    lab: Lab,
    part: Part,
    solution: Solution,
    saved: Counterexample,
    original: Run,
    count: int,
    progress: Callable[[int, int], None],
) -> Replayed:
    """Run up to ``count`` neighbors of a scenario that passes, until one fails through the program's fault."""
    watched = watching(part, saved.promise)
    promises = [p for p in part.promises if p.judge and saved.promise in ("", p.code)]
    grading = Grading(
        lab,
        part,
        solution,
        seed=saved.seed,
        prior=saved.prior,
        runs=0,
        only=saved.promise or None,
    )
    counted = 0
    with closing(SecondOpinion(lab, part)) as reference:
        for number in range(1, count + 1):
            progress(number - 1, count)
            random = stream(saved.seed, "neighbour", saved.id, number)
            scenario = neighbour(saved.scenario, random, part)
            performance = perform(watched, solution, scenario)
            fails = _fails(promises, performance)
            if fails:
                if performance.run is not None and not is_as_fair(part, performance.run, original):
                    continue
                # A student's test may assert something that is true only of their own design.
                if saved.test is None and not all(
                    reference.keeps(p, scenario)[0] for p in promises
                ):
                    continue
            counted += 1
            if (
                fails or counted <= GUARD_RUNS
            ):  # the grading also checks the first runs for determinism
                found = grading.look(f"neighbour {number} of {saved.id}", scenario)
                if found is not None:
                    return Replayed(Outcome.MOVED, found, number)
    return Replayed(Outcome.FIXED, neighbours=counted)


def _fails(promises: list[Promise], performance: Performance) -> bool:
    if performance.problem is not None:
        return True
    try:
        return any(judge(promise, performance).is_broken for promise in promises)
    except HarnessBug:  # the grading finds out whose error it is
        return True


def _minimized(
    lab: Lab,
    part: Part,
    solution: Solution,
    saved: Counterexample,
    seconds: float,
    progress: Callable[[int, int], None],
) -> Break | None:
    end = time.monotonic() + seconds
    performance = perform(part, solution, saved.scenario)
    broken, _ = _judged(part, solution, saved, performance)
    if broken is None:
        return None
    judged = (p for p in part.promises if p.judge and saved.promise in ("", p.code))
    promise = None if broken.problem else next(p for p in judged if judge(p, performance).is_broken)
    explainer = Explainer(lab, part, solution, saved.seed, saved.prior, lambda: progress(0, 0))
    explainer.limit_time(lambda: end - time.monotonic(), alone=True)
    with closing(explainer):
        shown = msgspec.structs.replace(broken, size="", found=saved.found)
        smaller = explainer.smaller(Found(shown, saved.scenario, promise))
    if smaller.counterexample != saved.id:
        save(saved)  # the explainer has deleted it, but the user knows its ID
    return smaller


def _judged(
    part: Part, solution: Solution, saved: Counterexample, performance: Performance
) -> tuple[Break | None, tuple[int, ...]]:
    """Return the run's failure (or None) and the IDs of the events that demonstrate it."""
    found = f"replay of {saved.id}"
    size = saved.scenario.size(performance.operations)
    if performance.problem is not None:
        problem = located(performance)
        broken = Break(
            performance.problem.text, found, problem=problem, counterexample=saved.id, size=size
        )
        return broken, troubled_by(performance)
    for promise in part.promises:
        if promise.judge is None or saved.promise not in ("", promise.code):
            continue
        verdict = judge(promise, performance)
        if verdict.is_broken:
            line = decisive_line(performance, verdict, solution)
            shown = Break(
                verdict.reason,
                found,
                verdict.expected,
                verdict.got,
                None,
                saved.id,
                size,
                decisive=line,
                earlier_step=earlier_step(performance, verdict, solution),
                standing=standing(shown_performance(performance), verdict),
            )
            return shown, shown_by(performance, verdict)
    return None, ()


def _missed(scenario: Scenario, performance: Performance) -> list[Fault]:
    """Return the planned faults that never took effect."""
    assert performance.run is not None
    struck = Counter(repr(event.what) for event in performance.run.trace.of(Kind.FAULT))
    triggers = [fault.when for fault in performance.applied]
    missed = []
    for fault in scenario.plan.faults:
        if isinstance(fault.when, Nth):
            if struck[repr(fault.do)] <= 0:
                missed.append(fault)
            struck[repr(fault.do)] -= 1
        elif fault.when not in triggers:
            missed.append(fault)
    return missed


def trigger_words(fault: Fault) -> str:
    """Describe a fault and its trigger, such as ``Drop, at the 3rd Write from a to b``."""
    what = type(fault.do).__name__
    match fault.when:
        case At(time):
            return f"{what}, at {time / 1000:g} ms"
        case Nth(source, to, n, message):
            return f"{what}, at the {ordinal(n)} {message or 'message'} from {source} to {to}"
        case Doing(node, verb, thing, n):
            return f"{what}, when {node} does its {ordinal(n)} {verb} {thing}".rstrip()


def ordinal(number: int) -> str:
    """Return the number as an ordinal, such as ``1st``, ``2nd`` or ``11th``."""
    if number % 100 in (11, 12, 13):
        return f"{number}th"
    return f"{number}{({1: 'st', 2: 'nd', 3: 'rd'}).get(number % 10, 'th')}"
