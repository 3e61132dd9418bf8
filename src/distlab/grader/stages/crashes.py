"""Decides which promises fail when a run ends with an exception, a hung handler or an unimplemented function.

In short, a crash fails the promises that its run tests. The other promises are graded on the runs that completed,
provided that most runs did.

A crashed run is never evidence for a promise, and its situations do not count as reached. It also hides what the
program would have done next, and crashing must never earn more points than a wrong result. A crash therefore
fails:

- the liveness promises (such as ``MR-L1``), and every promise that the run violated before the crash;
- the promises that a known mutant violates in the same schedule, because the schedule tests them;
- the promises that need a situation which the run had reached (:attr:`~distlab.grade.lab.Promise.needs`);
- the promises that need no situation and have no unit tests;
- the only safety promise of a part with an adversary (such as ``DP-S1``), because every attack aims at it.

A random run reaches many situations, and most of them are unrelated to its crash. Runs that crashed at the same
lines are therefore compared. If one of them reached only a subset of another's situations, only that subset
counts.

A promise is spared if no program could violate it in the scenarios that crashed (:mod:`.relevance`), such as a limit
for fault-free runs after a crash under faults. If these rules would fail no promise, the crash fails the one with the
most points, preferably among those that its run tests.

If fewer than half of the runs completed, the part earns no points, even for unit tests. Fixing a crash never
lowers a grade, because it replaces runs that count against promises with runs that may count for them.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from copy import copy
from types import MappingProxyType

from msgspec import Struct

from distlab.grade.lab import Part, Promise, Run
from distlab.grade.limits.cpu_limit import Stuck
from distlab.grade.scenario import Scenario
from distlab.grader.reports.result import Problem, State
from distlab.grader.stages.relevance import can_break

FIRST = 20
"""Grading stops if this many runs at the start have all crashed."""

MOST_STUCK = 2
"""Grading stops after this many hung runs, because each one takes seconds."""

Place = tuple[str, ...]
"""A key that identifies a crash by its kind and source lines. Runs with the same bug have the same key."""


class CrashedRun(Struct, frozen=True):
    """A run that crashed."""

    problem: Problem
    found: str
    scenario: Scenario
    lost: frozenset[str]
    """The codes of the promises that this run fails in any case."""
    at_stake: frozenset[str]
    """The codes of the promises whose situations the run reached. They fail unless a similar run reached fewer."""
    untested: frozenset[str] = frozenset()
    """The codes of the promises that the run could not have violated, however it had continued."""


class CrashedRuns:
    """The crashed runs of a part, and the number of runs that completed normally."""

    def __init__(
        self, part: Part, planned: int, tested: Mapping[str, frozenset[str]] = MappingProxyType({})
    ) -> None:
        self._judged = [promise for promise in part.promises if promise.judge is not None]
        safety = {p.code for p in self._judged if p.code.rpartition("-")[2].startswith("S")}
        self._attacked = safety if part.adversary and len(safety) == 1 else set()
        self._planned = planned
        self._tested = tested
        """The codes of the promises that each schedule tests, by the schedule's label."""
        self._by_place: dict[Place, list[CrashedRun]] = {}
        self._stuck = 0
        self.crashed = 0
        self.completed = 0

    def copy(self) -> CrashedRuns:
        """Return an independent copy."""
        other = copy(self)
        other._by_place = {place: list(crashes) for place, crashes in self._by_place.items()}
        return other

    def note(
        self,
        problem: Problem,
        found: str,
        scenario: Scenario,
        run: Run | None,
        intended: Scenario | None = None,
    ) -> None:
        """Add a crashed run; ``run`` is its record up to the crash. For ``intended``, see ``Trial``."""
        untested = frozenset(
            p.code for p in self._judged if run and not can_break(p, intended or scenario, run)
        )
        tested = self._tested.get(found, frozenset()) - untested
        lost = {p.code for p in self._judged if p.code in tested or (run and _breaks(run, p))}
        at_stake = {p.code for p in self._judged if run is None or _reaches(run, p)}
        at_stake |= self._attacked
        crash = CrashedRun(problem, found, scenario, frozenset(lost), frozenset(at_stake), untested)
        self._by_place.setdefault(_place(problem), []).append(crash)
        self._stuck += problem.state is State.STUCK
        self.crashed += 1

    @property
    def are_hopeless(self) -> bool:
        """Return whether grading should stop, because further runs cannot earn points or would take too long."""
        if self.crashed and not self.completed:
            only_crashes = all(one.problem.state is State.CRASHED for one in self._all())
            return not only_crashes or self.crashed >= FIRST
        return self._stuck >= MOST_STUCK or 2 * self.crashed > self._planned

    @property
    def are_most(self) -> bool:
        """Return whether more runs crashed than completed, or too many runs hung."""
        return self._stuck >= MOST_STUCK or self.crashed > self.completed

    def costs(self) -> list[tuple[CrashedRun, list[str]]]:
        """Return the codes of the failed promises, grouped by the crashed run that is reported for them."""
        lost: dict[str, CrashedRun] = {}
        for crashes in self._by_place.values():
            sets = {crash.at_stake for crash in crashes}
            simplest = {one for one in sets if not any(other < one for other in sets)}
            at_stake = frozenset[str]().union(*simplest)
            costs = [
                (code, crash)
                for crash in crashes
                for code in sorted(
                    crash.lost
                    | (crash.at_stake - crash.untested if crash.at_stake in simplest else set())
                )
            ]
            # A run that does not test a promise must not excuse another run that does.
            costs += [(code, one) for one in crashes for code in sorted(at_stake - one.untested)]
            for code, crash in costs or [(self._dearest(crashes[0]), crashes[0])]:
                lost.setdefault(code, crash)
        codes_of = {id(crash): (crash, list[str]()) for crash in lost.values()}
        for code, crash in lost.items():
            codes_of[id(crash)][1].append(code)
        return list(codes_of.values())

    def first(self) -> CrashedRun | None:
        return next(self._all(), None)

    def labels_by_crash(self) -> dict[str, tuple[str, ...]]:
        """Return a mapping from a short description of each crash to the names of the runs that ended with it."""
        labels: dict[str, tuple[str, ...]] = {}
        for crashes in self._by_place.values():
            if crashes[0].problem.state is State.NOT_STARTED:  # a stub is not an error
                continue
            words = _words(crashes[0].problem)
            labels[words] = (*labels.get(words, ()), *(crash.found for crash in crashes))
        return labels

    def _dearest(self, crash: CrashedRun) -> str:
        tested = [p for p in self._judged if p.code not in crash.untested] or self._judged
        return max(tested, key=lambda p: p.points).code if tested else ""

    def _all(self) -> Iterator[CrashedRun]:
        for crashes in self._by_place.values():
            yield from crashes


def _reaches(run: Run, promise: Promise) -> bool:
    """Return whether the run had reached a situation that is relevant to the promise before it crashed."""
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
    """Return whether the run violated the promise before it crashed."""
    assert promise.judge is not None
    try:
        return promise.judge(run).is_broken
    except Exception:  # the judge needs a complete run
        return False


def _place(problem: Problem) -> Place:
    # Count each line only once, because the depth of a recursion varies.
    lines = dict.fromkeys(f"{frame.file}:{frame.line}" for frame in problem.frames)
    return (problem.state.value, problem.kind, *lines)


def _words(problem: Problem) -> str:
    """Describe a crash briefly, such as ``KeyError in on_done (labs/lab1_mapreduce/master.py:88)``."""
    what = problem.text.partition(":")[0] if problem.state is State.CRASHED else problem.text
    if problem.state is State.STUCK and problem.kind == Stuck.__name__:
        what = "a timeout"
    if not problem.frames:
        return what
    last = problem.frames[-1]
    if last.function:  # a syntax error has none
        what += f" in {last.function}"
    return f"{what} ({last.file}:{last.line})"
