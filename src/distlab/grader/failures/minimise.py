"""Minimizes a failing scenario to the fewest operations and faults that still violate the same promise.

The algorithm is delta debugging. It applies these greedy passes until none of them helps or the budget is spent:

1. End the run at the violation, and remove network noise.
2. Remove chunks of faults and operations: halves, then quarters, and so on, as in Zeller's ddmin.
3. Try the smaller cluster parameters that the part defines.
4. Merge losses into cuts and partitions, and turn the remaining noise into single faults (:mod:`.large_steps`).
5. If many steps remain, start again and remove the earliest chunks first.
6. Shorten and round times.

A candidate is accepted only if it violates the same promise in the same way, or raises the same exception. A node is
removed together with its faults, unless a call or another parameter refers to it. All passes are deterministic.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import pairwise

import msgspec
from msgspec.structs import replace

from distlab.core.errors import ScenarioError
from distlab.core.values import MS
from distlab.faults import QUIET, AnyAction, At, Cut, Drop, Fault, Partition, Redeliver
from distlab.grade.failure_model.model import NOISE
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import without_chunks
from distlab.grader.failures.large_steps import LargeSteps

StillBroken = Callable[[Scenario], bool]
Shapes = Callable[[Scenario], Iterable[Scenario]]
Nodes = Callable[[Scenario], Collection[str]]

BUDGET = 400
"""The maximum number of runs for minimizing one scenario."""
MANY_STEPS = 10
"""More calls or faults are swept without restarting after each success, which would take quadratic time."""
FEW_STEPS = 6
MOST_SINGLE_FAULTS = 5
"""The number of faults that may replace the noise. Beyond it, the noise is the simpler explanation."""
OTHER_SEEDS = 6
"""The number of seeds that are tried with less noise, because any change of the noise changes all of its draws."""


def minimise(
    scenario: Scenario,
    is_broken: StillBroken,
    *,
    budget: int = BUDGET,
    shapes: Shapes | None = None,
    nodes: Nodes = lambda scenario: (),
) -> Scenario:
    """Return the smallest scenario found for which ``is_broken`` is true. It must be true for ``scenario``.

    ``shapes`` yields smaller versions of a scenario. ``nodes`` returns the addresses of a scenario's nodes, or
    nothing if the scenario cannot be run.
    """
    minimizer = Minimizer(scenario, is_broken, shapes, nodes)
    return minimizer.run(lambda: minimizer.tries >= budget)


class _Spent(Exception):
    """The budget has run out."""


class Minimizer:
    """One minimization. ``observe`` runs a scenario for the passes that need its trace."""

    def __init__(
        self,
        scenario: Scenario,
        is_broken: StillBroken,
        shapes: Shapes | None,
        nodes: Nodes,
        observe: Callable[[Scenario], LargeSteps | None] = lambda scenario: None,
    ) -> None:
        self.tries = 0
        self.is_minimal = False
        """Whether the passes that remove something have ended by themselves."""
        self._best = scenario
        self._is_broken = is_broken
        self._shapes = shapes
        self._nodes = nodes
        self._observe = observe
        self._direction = 1
        self._rejected: set[str] = set()

    def run(self, is_spent: Callable[[], bool], others: Iterable[Scenario] = ()) -> Scenario:
        """Return the smallest scenario found before the budget is spent. ``others`` are better starts, if they fail."""
        self._is_spent = is_spent
        with suppress(_Spent):
            self._take_first(others)
            start = self._best
            self._shrink()
            self._replace_noise()
            if _steps(start) > MANY_STEPS and _steps(self._best) > FEW_STEPS:
                self._start_again(start)
            while self._repeat(_earlier) | self._repeat(_rounder):
                self._shrink()
        return self._best

    def _shrink(self) -> None:
        before = None
        while self._best != before:
            before = self._best
            if _steps(before) > MANY_STEPS and self._direction > 0:
                self._take_first(self._large(LargeSteps.ended))
            self._repeat(_quieter)
            self._sweep()
            for candidates in (_fewer_faults, _fewer_calls, self._smaller):
                self._repeat(candidates)
            self._merge()
        self.is_minimal = True

    def _start_again(self, start: Scenario) -> None:
        """A long run often fails in several places, and the first of them need not be the simplest."""
        first = self._best
        self._best, self._direction, self.is_minimal = start, -1, False
        try:
            self._shrink()
            self._replace_noise()
        finally:
            if _steps(self._best) >= _steps(first):
                self._best, self.is_minimal = first, True

    def _sweep(self) -> None:
        """Remove ever smaller chunks of calls and faults. The latest come first: they cannot affect earlier events."""
        if _steps(self._best) <= MANY_STEPS:
            return
        pieces = 1
        while pieces < 2 * max(len(self._best.calls), len(self._best.plan.faults)):
            for group in _chunks(self._best.plan.faults, pieces)[:: self._direction]:
                self._remove(group)
            for group in _chunks(self._best.calls, pieces)[:: self._direction]:
                self._remove([*group, *_requests(self._best, group)])
            if pieces == 2:  # a smaller cluster makes every later run cheaper
                self._repeat(self._smaller)
                self._take_first(self._large(LargeSteps.reconnected))
            elif pieces == 8:
                self._merge()
            pieces *= 2

    def _merge(self) -> None:
        if sum(isinstance(f.do, Drop | Cut | Partition) for f in self._best.plan.faults) > 2:
            self._repeat(lambda _: self._large(LargeSteps.merged))

    def _replace_noise(self) -> None:
        """Turn random losses, duplicates and delays into single faults, if a few of them suffice."""
        noisy = self._best
        if not any(getattr(noisy.noise, rate) for rate in NOISE):
            return
        try:
            if not self._take_first(self._large(lambda run: [run.without_noise()])):
                # With a constant latency, the single faults repeat the run exactly.
                steady = (
                    replace(noisy.noise, delay=QUIET.delay, seed=n) for n in range(OTHER_SEEDS)
                )
                if self._take_first(replace(noisy, noise=noise) for noise in steady):
                    self._take_first(self._large(lambda run: [run.without_noise()]))
            self._shrink()
        finally:
            if _steps(self._best) > _steps(noisy) + MOST_SINGLE_FAULTS:
                self._best, self.is_minimal = noisy, True

    def _large(self, step: Callable[[LargeSteps], Iterable[Scenario]]) -> Iterable[Scenario]:
        if self._is_spent():
            raise _Spent
        run = self._observe(self._best)
        return () if run is None else step(run)

    def _smaller(self, scenario: Scenario) -> Iterator[Scenario]:
        present = set(self._nodes(scenario))
        for candidate in self._shapes(scenario) if self._shapes else ():
            left = present.intersection(self._nodes(candidate))
            if left or not present:
                yield from _without_nodes(candidate, present - left)

    def _remove(self, group: Sequence[Call | Fault]) -> None:
        self._take_first([_without(self._best, group)])

    def _repeat(self, candidates: Shapes) -> bool:
        """Apply a pass until it fails, and return whether it has helped."""
        before = self._best
        while self._take_first(candidates(self._best)):
            pass
        return self._best is not before

    def _take_first(self, candidates: Iterable[Scenario]) -> bool:
        for candidate in candidates:
            if candidate == self._best or (key := repr(candidate)) in self._rejected:
                continue
            if self._is_spent():
                raise _Spent
            self.tries += 1
            with suppress(ScenarioError):  # the candidate cannot be run
                if self._is_broken(candidate):
                    self.is_minimal &= _steps(candidate) == _steps(self._best)
                    self._best = candidate
                    return True
            self._rejected.add(key)
        return False


def _steps(scenario: Scenario) -> int:
    return len(scenario.calls) + len(scenario.plan.faults)


def _requests(scenario: Scenario, calls: Sequence[Call | Fault]) -> Iterator[Fault]:
    """Yield the faults with which a recorded attack delivers the requests of these calls."""
    sent = {(call.client, call.at) for call in calls if isinstance(call, Call)}
    for fault in scenario.plan.faults:
        if isinstance(fault.do, Redeliver) and (fault.do.source, fault.do.sent_at) in sent:
            yield fault


def _chunks(steps: Sequence[Call | Fault], pieces: int) -> list[Sequence[Call | Fault]]:
    size = max(1, -(-len(steps) // pieces))
    return [steps[max(0, end - size) : end] for end in range(len(steps), 0, -size)]


def _without_nodes(scenario: Scenario, removed: set[str]) -> Iterator[Scenario]:
    """Yield the scenario without the faults that target the removed nodes, unless it still refers to one of them."""

    def names_one(value: object) -> bool:
        return not removed.isdisjoint(re.findall(r"[\w-]+", msgspec.json.encode(value).decode()))

    faults = []
    for fault in scenario.plan.faults:
        if isinstance(fault.do, Partition):
            groups = (
                tuple(node for node in group if node not in removed) for group in fault.do.groups
            )
            if len(left := tuple(filter(None, groups))) > 1:
                fault = Fault(fault.when, replace(fault.do, groups=left))
        if not names_one(fault):
            faults.append(fault)
    scenario = scenario.with_faults(tuple(faults))
    if not names_one(scenario):
        yield scenario


def _quieter(scenario: Scenario) -> Iterator[Scenario]:
    noise = scenario.noise
    if noise == QUIET:
        return
    yield replace(scenario, noise=QUIET)
    yield replace(scenario, noise=replace(QUIET, seed=noise.seed))
    for field in ("loss", "duplicate", "straggle", "delay", "sync", "job_step"):
        value = getattr(QUIET, field)
        if getattr(noise, field) != value:
            yield replace(scenario, noise=replace(noise, **{field: value}))


def _fewer_faults(scenario: Scenario) -> Iterator[Scenario]:
    for faults in without_chunks(scenario.plan.faults):
        yield scenario.with_faults(tuple(faults))


def _fewer_calls(scenario: Scenario) -> Iterator[Scenario]:
    for calls in without_chunks(scenario.calls):
        yield replace(scenario, calls=tuple(calls))


def _without(scenario: Scenario, steps: Sequence[Call | Fault]) -> Scenario:
    removed = set(map(id, steps))
    calls = tuple(call for call in scenario.calls if id(call) not in removed)
    faults = tuple(fault for fault in scenario.plan.faults if id(fault) not in removed)
    return replace(scenario, calls=calls).with_faults(faults)


def _earlier(scenario: Scenario) -> Iterator[Scenario]:
    """For each gap between events, yield a scenario in which that gap is halved and all later events are earlier."""
    times = sorted({*_times(scenario), 0})
    for before, after in pairwise(times):
        if after - before > 2 * MS:
            yield _shifted(scenario, after, (after - before) // 2 // MS * MS)


def _times(scenario: Scenario) -> Sequence[int]:
    return [c.at for c in scenario.calls] + [
        f.when.time for f in scenario.plan.faults if isinstance(f.when, At)
    ]


def _shifted(scenario: Scenario, since: int, by: int) -> Scenario:
    def shifted(action: AnyAction) -> AnyAction:
        if isinstance(action, Redeliver) and action.sent_at >= since:
            return replace(action, sent_at=action.sent_at - by)
        return action

    calls = tuple(replace(c, at=c.at - by) if c.at >= since else c for c in scenario.calls)
    faults = tuple(
        Fault(At(f.when.time - by), shifted(f.do))
        if isinstance(f.when, At) and f.when.time >= since
        else f
        for f in scenario.plan.faults
    )
    return replace(scenario, calls=calls).with_faults(faults)


def _rounder(scenario: Scenario) -> Iterator[Scenario]:
    """Yield scenarios in which the time of one fault or call is rounded down to a multiple of 10 ms."""
    unit = 10 * MS
    for index, fault in enumerate(scenario.plan.faults):
        if isinstance(fault.when, At) and fault.when.time % unit:
            rounded = Fault(At(fault.when.time // unit * unit), fault.do)
            faults = scenario.plan.faults
            yield scenario.with_faults((*faults[:index], rounded, *faults[index + 1 :]))
    for index, call in enumerate(scenario.calls):
        if call.at % unit:
            rounded_call = replace(call, at=call.at // unit * unit)
            calls = (*scenario.calls[:index], rounded_call, *scenario.calls[index + 1 :])
            yield replace(scenario, calls=calls)
