"""Crashes: which promises are lost if a run ends with an exception, a hanging handler, or an unwritten function.

In one sentence, for students: *a crash costs what should still have happened, and what its schedule was there to test;
all else stands on the runs that ended well, if most did.*

Theory of operation. A run that crashes proves nothing from then on: no promise passes because of it, and no situation
counts as seen. But it hides what the program would have done next, and a crash must never cost less than the wrong
answer in its place. So it counts against

- promises of liveness (``MR-L1``), and all others that the run breaks before the crash;
- promises that a mutant breaks in the same written schedule: the schedule tests these;
- promises about a situation that the run had reached (:attr:`~distlab.grade.lab.Promise.needs`), or about none in
  particular, unless exams test them, too.

A random run reaches many situations, and few of them have to do with its crash. So runs that crashed at the same lines
are compared: if one of them had reached fewer situations, only these count. Each crash costs something: if it would
cost nothing by these rules, it costs the promise with the most points.

If less than half of the runs ended well, the part has shown nothing, exams included. Fixing a crash never lowers a
grade: it removes runs that count against promises, and adds some that may count for them.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from copy import copy
from types import MappingProxyType

from msgspec import Struct

from distlab.grade.lab import Part, Promise, Run
from distlab.grade.reports.result import Problem, State
from distlab.grade.scenario import Scenario

FIRST = 20
"""Number of first runs after which grading stops if all of them crashed."""

MOST_STUCK = 2
"""Hanging runs, which take seconds each, after which grading stops."""

Place = tuple[str, ...]
"""Key of a crash: its kind and its source lines. Equal for equal mistakes."""


class CrashedRun(Struct, frozen=True):
    """A run that crashed."""

    problem: Problem
    found: str
    scenario: Scenario
    lost: frozenset[str]
    """Codes of the promises that it costs."""
    at_stake: frozenset[str]
    """Codes of promises whose situations it had reached: lost unless a similar run shows otherwise."""


class CrashedRuns:
    """The crashed runs of a part, and the number of those that ended well."""

    def __init__(
        self, part: Part, planned: int, tested: Mapping[str, frozenset[str]] = MappingProxyType({})
    ) -> None:
        self._judged = [promise for promise in part.promises if promise.judge is not None]
        self._dearest = max(self._judged, key=lambda p: p.points).code if self._judged else ""
        self._planned = planned
        self._tested = tested
        """Schedule -> codes of the promises that it tests."""
        self._by_place: dict[Place, list[CrashedRun]] = {}
        self._stuck = 0
        self.bad = 0
        self.well = 0

    def copy(self) -> CrashedRuns:
        """An independent copy."""
        other = copy(self)
        other._by_place = {place: list(crashes) for place, crashes in self._by_place.items()}
        return other

    def note(self, problem: Problem, found: str, scenario: Scenario, run: Run | None) -> None:
        """Add a crashed run; ``run`` is its record up to the crash."""
        tested = self._tested.get(found, frozenset())
        lost = {p.code for p in self._judged if p.code in tested or (run and _breaks(run, p))}
        at_stake = {p.code for p in self._judged if run is None or _reaches(run, p)}
        crash = CrashedRun(problem, found, scenario, frozenset(lost), frozenset(at_stake))
        self._by_place.setdefault(_place(problem), []).append(crash)
        self._stuck += problem.state is State.STUCK
        self.bad += 1

    @property
    def are_hopeless(self) -> bool:
        """Whether to stop: further runs can earn nothing, or take too long."""
        if self.bad and not self.well:
            only_crashes = all(one.problem.state is State.CRASHED for one in self._all())
            return not only_crashes or self.bad >= FIRST
        return self._stuck >= MOST_STUCK or 2 * self.bad > self._planned

    @property
    def are_most(self) -> bool:
        """Whether less than half of the runs ended well."""
        return self._stuck >= MOST_STUCK or self.bad > self.well

    def costs(self) -> list[tuple[CrashedRun, list[str]]]:
        """(crashed run, codes of the promises that it costs), with the clearest run for each crash."""
        lost: dict[str, CrashedRun] = {}
        for crashes in self._by_place.values():
            sets = {crash.at_stake for crash in crashes}
            simplest = {one for one in sets if not any(other < one for other in sets)}
            costs = [
                (code, crash)
                for crash in crashes
                for code in sorted(
                    crash.lost | (crash.at_stake if crash.at_stake in simplest else set())
                )
            ]
            for code, crash in costs or [(self._dearest, crashes[0])]:
                lost.setdefault(code, crash)
        codes_of = {id(crash): (crash, list[str]()) for crash in lost.values()}
        for code, crash in lost.items():
            codes_of[id(crash)][1].append(code)
        return list(codes_of.values())

    def first(self) -> CrashedRun | None:
        return next(self._all(), None)

    def told(self) -> dict[str, tuple[str, ...]]:
        """Crash in a few words -> names of the runs that ended with it."""
        told: dict[str, tuple[str, ...]] = {}
        for crashes in self._by_place.values():
            words = _words(crashes[0].problem)
            told[words] = (*told.get(words, ()), *(crash.found for crash in crashes))
        return told

    def _all(self) -> Iterator[CrashedRun]:
        for crashes in self._by_place.values():
            yield from crashes


def _reaches(run: Run, promise: Promise) -> bool:
    """Whether the run had reached a situation of the promise before the crash."""
    if promise.is_liveness or not (promise.needs or promise.unit_tests):
        return True
    for situation in promise.needs:
        try:
            if situation.seen(run):
                return True
        except Exception:  # the check needs a complete run
            return True
    return False


def _breaks(run: Run, promise: Promise) -> bool:
    """Whether the run breaks the promise before the crash."""
    assert promise.judge is not None
    try:
        return promise.judge(run).is_broken
    except Exception:  # the judge needs a complete run
        return False


def _place(problem: Problem) -> Place:
    # Each line once, since the depth of a recursion varies.
    lines = dict.fromkeys(f"{frame.file}:{frame.line}" for frame in problem.frames)
    return (problem.state.value, problem.kind, *lines)


def _words(problem: Problem) -> str:
    """``KeyError in on_done (labs/lab1_mapreduce/master.py:88)``."""
    what = problem.text.partition(":")[0] if problem.state is State.CRASHED else problem.text
    if not problem.frames:
        return what
    last = problem.frames[-1]
    return f"{what} in {problem.frames[0].function} ({last.file}:{last.line})"
