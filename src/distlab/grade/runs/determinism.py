"""Checks that a program behaves the same when a scenario is run twice."""

from __future__ import annotations

from distlab.grade.lab import Part
from distlab.grade.runs.perform import Performance, perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.trace import EVERYTHING


def first_difference(
    part: Part, solution: Solution, scenario: Scenario, performance: Performance
) -> str:
    """Run the scenario again. Returns the first difference from ``performance`` in words, or an empty string."""
    again = perform(part, solution, scenario)
    if again.digest == performance.digest:
        return ""
    first = perform(part, solution, scenario, record=EVERYTHING).run
    second = perform(part, solution, scenario, record=EVERYTHING).run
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
