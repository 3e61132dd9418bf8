"""Finds what a class found difficult: how many students broke each promise, and their most common failure."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from msgspec import Struct

from distlab.course.classroom.course import Record
from distlab.grader.reports.exports import parts_of_all
from distlab.grader.reports.result import PromiseResult, State

_UNTRIED = (State.NOT_STARTED, State.UNKNOWN, State.SKIPPED)


class Failed(Struct, frozen=True):
    """A student's broken promise."""

    student: Record
    promise: PromiseResult

    @property
    def reason(self) -> str:
        """The promise's state and the failure message, such as ``crashed: KeyError: 7``."""
        broken = self.promise.broken
        return self.promise.state.value + (f": {broken.reason}" if broken else "")

    @property
    def kind(self) -> str:
        """A key that is equal for failures that differ only in numbers or match the same known bug."""
        return self.promise.like or re.sub(r"[0-9]+", "#", self.reason)

    @property
    def size(self) -> int:
        """The number of operations and faults in the failing run."""
        size = self.promise.broken.size if self.promise.broken else ""
        return sum(map(int, re.findall(r"(\d+) (?:operation|fault|step)", size)))


class Difficulty(Struct, frozen=True):
    """A promise and the students who broke it."""

    part: str
    promise: PromiseResult
    """Any student's result for the promise, which supplies its code and title."""
    failed: tuple[Failed, ...]
    of: int
    """Students who have begun the part."""
    untried: int
    """The number of those students whose programs did not get far enough to test the promise."""

    @property
    def typical(self) -> tuple[Failed, int]:
        """The smallest failure of the most common kind, and the number of students with that kind."""
        kinds = Counter(one.kind for one in self.failed)
        kind, count = min(kinds.items(), key=lambda one: (-one[1], one[0]))
        return min(
            (one for one in self.failed if one.kind == kind), key=lambda one: one.size
        ), count


class Spread(Struct, frozen=True):
    """The distribution of a class's points in one part."""

    part: str
    title: str
    all: int
    """The number of students with full points. The next fields count partial points, no points and not started."""
    some: int
    none: int
    not_begun: int
    mean: float
    """The mean points of the students who have started the part."""
    points: int


def difficulties(records: Iterable[Record]) -> list[Difficulty]:
    """Return the broken promises, starting with the one that most students broke."""
    results: dict[tuple[str, str], list[Failed]] = defaultdict(list)
    for record in records:
        for name, part in record.parts.items():
            for promise in () if part.is_not_started else part.promises:
                results[name, promise.code].append(Failed(record, promise))
    found = []
    for (name, _), of_all in results.items():
        failed = [one for one in of_all if one.promise.state not in (State.PASSED, *_UNTRIED)]
        untried = sum(one.promise.state in _UNTRIED for one in of_all)
        if failed:
            found.append(Difficulty(name, failed[0].promise, tuple(failed), len(of_all), untried))
    return sorted(found, key=lambda one: (-len(one.failed) / one.of, one.part, one.promise.code))


def spreads(records: Sequence[Record]) -> list[Spread]:
    """Return the distribution of points for each part."""
    reports = [record.report for record in records if record.report]
    found = []
    for name, known in parts_of_all(reports).items():
        parts = [part for report in reports if (part := parts_of_all([report]).get(name))]
        begun = [part for part in parts if not part.is_not_started]
        earned = [part.earned for part in begun]
        found.append(
            Spread(
                part=name,
                title=known.title,
                all=earned.count(known.points),
                some=sum(0 < points < known.points for points in earned),
                none=earned.count(0),
                not_begun=len(parts) - len(begun),
                mean=sum(earned) / max(1, len(earned)),
                points=known.points,
            )
        )
    return found
