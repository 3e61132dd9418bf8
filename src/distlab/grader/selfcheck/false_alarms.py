"""Looks for runs that a part's failure model allows, and in which a judge blames a correct solution."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec import Struct

from distlab.faults import Delay
from distlab.grade.lab import Lab, Part
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grader.selfcheck.model_scenarios import ModelScenarios
from distlab.sim import stream
from distlab.trace import Kind


class FalseAlarm(Struct, frozen=True):
    """A run that shows a bug in the solution, in a judge or in the failure model."""

    seed: int
    scenario: Scenario
    promise: str
    """The code of the broken promise. It is empty if the solution raised an exception."""
    reason: str


def false_alarms(
    lab: Lab, part: Part, solution: Solution, seeds: Iterable[int]
) -> Iterator[FalseAlarm]:
    """Run one scenario of the part's model for each seed, and yield the failures."""
    scenarios = ModelScenarios(part, solution)
    for seed in seeds:
        scenario = scenarios.draw(stream(seed, "failure model", lab.name, part.code))
        yield from (FalseAlarm(seed, scenario, *each) for each in blames(part, solution, scenario))


def blames(part: Part, solution: Solution, scenario: Scenario) -> Iterator[tuple[str, str]]:
    """Yield the code of each promise that the run breaks, with the reason.

    No model allows a run in which other faults postpone a delayed message until after the healing.
    """
    performance = perform(part, solution, scenario)
    if (run := performance.run) is not None and run.well_from:
        delays = (e for e in run.trace.of(Kind.FAULT) if isinstance(e.what, Delay))
        if any(event.time + event.what.by > run.well_from for event in delays):
            return
    if performance.problem is not None:
        yield "", performance.problem.text
        return
    for promise in part.promises:
        if promise.judge is not None and (verdict := judge(promise, performance)).is_broken:
            yield promise.code, verdict.reason
