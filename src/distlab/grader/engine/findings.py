"""Collects the evidence about each promise during grading, and derives the promise's result from it."""

from __future__ import annotations

import copy
from collections import Counter
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from distlab.grade.lab import Part, Promise
from distlab.grade.scenario import Scenario
from distlab.grader.failures.explain import Found
from distlab.grader.reports.result import Break, Problem, PromiseResult, State
from distlab.grader.reports.sources import Source, label


class Findings:
    """The state of the promises that are graded. The dictionaries are keyed by promise code."""

    def __init__(self, part: Part, promises: Sequence[Promise]) -> None:
        self.part = part
        self.promises = promises
        self.broken: dict[str, Found] = {}
        self.judged: Counter[str] = Counter()
        """The number of tests that have judged the promise."""
        self.passed_unit_tests: list[str] = []
        self.unseen = {p.code: {situation.name for situation in p.needs} for p in promises}
        """The situations that the promise needs and that no test has reached."""
        self.skipped: set[str] = set()
        """The promises that this grading cannot check."""
        self.sources: dict[str, Source] = {}
        """The kind of each test, by its label."""

    def copy(self) -> Findings:
        other = copy.copy(self)
        other.broken, other.judged = self.broken.copy(), self.judged.copy()
        other.unseen = {code: set(names) for code, names in self.unseen.items()}
        return other

    def label(self, source: Source, name: str | int = "") -> str:
        """Return the label of a test for reports, and record the kind of the test."""
        found = label(source, name)
        self.sources[found] = source
        return found

    def unbroken(self) -> list[Promise]:
        """Return the promises that have a judge and have not been violated yet."""
        return [p for p in self.promises if p.code not in self.broken and p.judge is not None]

    def lost(self) -> tuple[str, ...]:
        """Return the codes of the failed promises, except those that failed on unimplemented code."""
        return tuple(code for code, found in self.broken.items() if _is_started(found.shown))

    def lose(
        self, codes: Collection[str], problem: Problem, found: str, scenario: Scenario | None
    ) -> None:
        """Mark these promises as failed because of ``problem``, unless they have already failed."""
        is_shown = problem.state is not State.NOT_STARTED
        lost = Found(Break(problem.text, found, problem=problem), scenario if is_shown else None)
        for promise in self.promises:
            if promise.code in codes:
                self.broken.setdefault(promise.code, lost)

    def lose_all(self, problem: Problem, found: str, scenario: Scenario | None) -> None:
        self.lose([promise.code for promise in self.promises], problem, found, scenario)

    def result(self, promise: Promise, explained: Break | None, like: str) -> PromiseResult:
        """Return the promise's result. If given, ``explained`` replaces the failure as it was first found."""
        found = explained
        if found is None and promise.code in self.broken:
            found = self.broken[promise.code].shown
        unseen = tuple(sorted(self.unseen[promise.code]))
        if found is not None:
            found = replace(found, found_in=self.sources.get(found.found))
            state = found.problem.state if found.problem is not None else State.FAILED
            unseen = ()
        elif promise.code in self.skipped:
            state = State.SKIPPED
        elif unseen or not self.judged[promise.code]:
            state = State.UNKNOWN
        else:
            state = State.PASSED
        return PromiseResult(
            promise.code,
            promise.title,
            promise.points,
            state,
            0 if promise.code in self.skipped else self.judged[promise.code],
            found,
            unseen,
            self.part.page_of(promise),
            like,
        )


def _is_started(shown: Break) -> bool:
    return shown.problem is None or shown.problem.state is not State.NOT_STARTED
