"""Explains the failures that a grading has deferred, one at a time.

An explanation can cost several times as much as the grading, and a report shows only one. The terminal commands
therefore print the points first, and then ask for the explanation that they show. It never changes a state or points.
"""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from distlab.grader.processes.children import Children
from distlab.grader.processes.request import Explain, Explained
from distlab.grader.processes.result_cache import ResultCache
from distlab.grader.reports.result import Break, PartResult, Report


class Explanations:
    """A report whose failures are explained on request."""

    def __init__(
        self, report: Report, children: Children, isolation: str, cache: ResultCache | None = None
    ) -> None:
        self.report = report
        """The report with the explanations so far."""
        self._children = children
        self._isolation = isolation
        self._cache = cache

    def explain(self, lab: str, part: str, promise: str, broken: Break) -> Break:
        """Return a deferred failure with its explanation. If the child dies, it stays as it was found, and says so."""
        report = self.report
        ask = Explain(
            lab, part, promise, broken, report.solution, report.prior, report.seed, self._isolation
        )
        answer = self._children.ask(ask, "0")
        shown = (
            answer.broken if isinstance(answer, Explained) else broken.after_death_of_explainer()
        )
        change = partial(with_break, broken, shown)
        labs = (
            replace(each, parts=tuple(change(p) if p.code == part else p for p in each.parts))
            if each.name == lab
            else each
            for each in report.labs
        )
        self.report = replace(report, labs=tuple(labs))
        if self._cache is not None and isinstance(answer, Explained):
            self._cache.amend(lab, part, change)
        return shown


def with_break(old: Break, new: Break, part: PartResult) -> PartResult:
    """Replace a failure in every promise that has it. One crash can fail several promises."""
    promises = (replace(p, broken=new) if p.broken == old else p for p in part.promises)
    steps = []
    for step in part.steps or ():
        if step.failure and step.failure.broken == old:
            step = replace(step, failure=replace(step.failure, broken=new))
        steps.append(step)
    return replace(part, promises=tuple(promises), steps=tuple(steps) or part.steps)
