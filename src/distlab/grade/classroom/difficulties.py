"""What a class found difficult: how many broke each promise, and how most of them did."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from msgspec import Struct

from distlab.grade.classroom.course import Record
from distlab.grade.reports.exports import parts_of_all
from distlab.grade.reports.result import PromiseResult, State

_UNTRIED = (State.NOT_STARTED, State.UNKNOWN)


class Failed(Struct, frozen=True):
    """A student's broken promise."""

    student: Record
    promise: PromiseResult

    @property
    def reason(self) -> str:
        """Why, with the state: ``crashed: KeyError: 7``."""
        broken = self.promise.broken
        return self.promise.state.value + (f": {broken.reason}" if broken else "")

    @property
    def kind(self) -> str:
        """Equal for failures that differ in numbers alone, or are those of the same known bug."""
        return self.promise.like or re.sub(r"[0-9]+", "#", self.reason)

    @property
    def size(self) -> int:
        """Operations and faults of the run that shows it."""
        size = self.promise.broken.size if self.promise.broken else ""
        return sum(map(int, re.findall(r"\d+", size)))


class Difficulty(Struct, frozen=True):
    """A promise, and who broke it."""

    part: str
    promise: PromiseResult
    """Its text, from anybody's result."""
    failed: tuple[Failed, ...]
    of: int
    """Students who have begun the part."""
    untried: int
    """Those of them whose programs never came as far."""

    @property
    def typical(self) -> tuple[Failed, int]:
        """The smallest failure of the kind that most have, and how many have it."""
        kinds = Counter(one.kind for one in self.failed)
        kind, count = min(kinds.items(), key=lambda one: (-one[1], one[0]))
        return min(
            (one for one in self.failed if one.kind == kind), key=lambda one: one.size
        ), count


class Spread(Struct, frozen=True):
    """How a class did in a part."""

    part: str
    title: str
    all: int
    """Students with all points; then those with some, with none, and those who have not begun."""
    some: int
    none: int
    not_begun: int
    mean: float
    """Mean points of those who have begun."""
    points: int


def difficulties(records: Iterable[Record]) -> list[Difficulty]:
    """The broken promises, the most often broken first."""
    results: dict[tuple[str, str], list[Failed]] = defaultdict(list)
    for record in records:
        for name, part in parts_of_all([record.report] if record.report else []).items():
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
    """Points by part."""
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
