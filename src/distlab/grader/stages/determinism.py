"""Checks that a program behaves the same when a scenario is run twice."""

from __future__ import annotations

from typing import Any

from distlab.grade.lab import Part
from distlab.grade.problems import Problem, State
from distlab.grade.runs.perform import Performance, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.hosted.decoding.paths import shown_performance
from distlab.hosted.node import Program
from distlab.sim import Simulation
from distlab.trace import EVERYTHING
from distlab.trace.phrases import a_few

SCRIPT_ADVICE = (
    "Clocks, random numbers and the order of threads are simulated, and repeat. Look for hash() of a string, "
    "an object's default repr, or a change to a standard module, which outlives the process."
)


def varying(
    part: Part, solution: Solution, scenario: Scenario, text: str, kind: str = ""
) -> Problem:
    """Return the problem of a scenario whose runs differ. That of an ordinary program has its own advice."""
    advice = ""
    if any(map(solution.is_script, part.modules)):
        advice = SCRIPT_ADVICE
    elif part.failure_model and part.failure_model.programs:
        advice = SCRIPT_ADVICE
        if names := _shared_libraries(part, solution, scenario):
            advice = (
                f"All processes and runs share the state of {a_few(names, 8)}. Give each process its own copy "
                f"of a library, as in program(..., packages={names[:8]}). {advice}"
            )
    return Problem(State.NOT_DETERMINISTIC, text, kind=kind, advice=advice)


def _shared_libraries(part: Part, solution: Solution, scenario: Scenario) -> list[str]:
    started: list[Any] = []

    def prepare(simulation: Simulation) -> None:
        planned = simulation.before_start

        def before_start(process: Any) -> None:
            started.append(process)
            if planned is not None:
                planned(process)

        simulation.before_start = before_start

    perform(part, solution, scenario, prepare=prepare)
    programs = (each.node for each in started if isinstance(each.node, Program))
    processes = (node._process for node in programs if "_process" in vars(node))
    return sorted({name for each in processes for name in each.modules.shared_libraries()})


def first_difference(
    part: Part, solution: Solution, scenario: Scenario, performance: Performance
) -> str:
    """Run the scenario again. Describe the first difference from ``performance``, or return "" if there is none."""
    again = perform(part, solution, scenario)
    if again.digest == performance.digest:
        return ""
    first = shown_performance(perform(part, solution, scenario, record=EVERYTHING)).run
    second = shown_performance(perform(part, solution, scenario, record=EVERYTHING)).run
    if first is None or second is None:
        return "The same scenario ended differently when it was run a second time."
    for before, after in zip(first.trace.events, second.trace.events, strict=False):
        if (before.kind, before.node, repr(before.what)) != (
            after.kind,
            after.node,
            repr(after.what),
        ):
            return (
                f"Two runs of the same scenario diverged: event {before.id} was {before.kind} "
                f"{before.what!r} on {before.node} in the first run, but {after.kind} {after.what!r} on "
                f"{after.node} in the second."
            )
    return "The same scenario produced a different result when it was run a second time."
