"""Lets students state invariants of their own design, which cost no points.

They list them as ``ALWAYS`` in the module of their node, in the notation of :mod:`distlab.grade.runs.invariants`.
A part may provide further ones for programs that opt in, also for scripts.
Only the runs of :func:`watching` call them, and those never decide points.
A sandbox hides the nodes' fields, so they are not checked there.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache, partial

from msgspec.structs import replace

from distlab.check import Verdict, broken, kept
from distlab.core.errors import ScenarioError
from distlab.grade.lab import Part, Promise, Run, Solution, Stage
from distlab.grade.runs.invariants import Claim, Monitor, claims
from distlab.grade.scenario import Scenario

__all__ = ["separately", "with_own_invariants"]

TITLE = "Your own invariants, if you state any, must hold after every step."
SECONDS = 1.0
"""The CPU time for the invariants in one run. Its later steps go unchecked, so that it stays within its own limit."""

_MONITOR, _MISTAKE = "own invariants", "faulty invariants"

Provided = Callable[[Solution], Sequence[Callable[..., object]]]


class _AllHold:
    """The judge of the promise. It finds no violation in a run that was not watched."""

    def __init__(self, role: str, provided: Provided) -> None:
        self.role = role
        self.provided = provided

    def __call__(self, run: Run) -> Verdict:
        return _all_hold(run)


def with_own_invariants(
    part: Part, code: str, role: str = "server", provided: Provided = lambda solution: ()
) -> Part:
    """Return the part with a promise for the invariants over the nodes with this role.

    ``provided`` returns the part's own invariants for a program.
    """
    assert part.cluster is not None
    promise = Promise(code, TITLE, 0, "invariants", judge=_AllHold(role, provided))
    return replace(part, promises=(*part.promises, promise))


def invariants_promise(promises: Iterable[Promise]) -> Promise | None:
    """Return the promise that stands for the student's invariants, if it is one of these."""
    return next((each for each in promises if isinstance(each.judge, _AllHold)), None)


def can_be_checked(part: Part, promise: Promise, solution: Solution) -> bool:
    """Return False for a program in the sandbox, and for a script to which no provided invariant applies."""
    assert isinstance(promise.judge, _AllHold)
    if solution.is_sandboxed:
        return False
    return not any(map(solution.is_script, part.modules)) or bool(promise.judge.provided(solution))


def watching(part: Part, code: str | None = None) -> Part:
    """Return the part with runs that check the invariants, unless ``code`` is given and is not their promise's."""
    promise = invariants_promise(part.promises)
    if promise is None or code not in (None, promise.code):
        return part
    assert part.cluster is not None
    assert isinstance(promise.judge, _AllHold)
    build = part.cluster
    role, provided = promise.judge.role, promise.judge.provided

    @lru_cache(maxsize=1)  # a claim remembers across runs that it does not return
    def stated(program: type, solution: Solution) -> Sequence[Claim]:
        return claims([*_listed_for(program), *provided(solution)], "invariant")

    def cluster(solution: Solution, scenario: Scenario) -> Stage:
        stage = build(solution, scenario)
        if solution.is_sandboxed:
            return stage
        try:
            found = stated(
                stage.cluster.members[stage.cluster.with_role(role)[0]].program, solution
            )
        except ScenarioError as error:
            return replace(stage, notes={**stage.notes, _MISTAKE: f"In ALWAYS, {error}."})
        return _watched(stage, found, role) if found else stage

    return replace(part, cluster=cluster)


def are_stated(run: Run) -> bool:
    """Return whether the program of a watched run lists any invariants."""
    return _MONITOR in run.notes or _MISTAKE in run.notes


def separately(promise: Promise, run: Run) -> list[Promise]:
    """Return a promise for each invariant that this promise stands for, or else the promise itself."""
    if not isinstance(promise.judge, _AllHold) or _MONITOR not in run.notes:
        return [promise]
    return [
        Promise(claim.name, claim.title, 0, judge=partial(_all_hold, only=claim))
        for claim in run.notes[_MONITOR].invariants
    ]


def _listed_for(program: type) -> list[object]:
    for cls in program.__mro__:
        for place in (cls, sys.modules.get(cls.__module__)):
            value = getattr(place, "__dict__", {}).get("ALWAYS")
            listed = list(value) if isinstance(value, Iterable) else [value]
            if value == [] or any(map(callable, listed)):  # the name may also have another use
                return listed
    return []


def _watched(stage: Stage, invariants: Sequence[Claim], role: str) -> Stage:
    monitor = Monitor(invariants, members=stage.cluster.with_role(role), seconds=SECONDS)
    return replace(stage, notes={**stage.notes, _MONITOR: monitor}, observe=monitor.attach)


def _all_hold(run: Run, only: Claim | None = None) -> Verdict:
    if _MISTAKE in run.notes:
        return broken(run.notes[_MISTAKE])
    monitor: Monitor | None = run.notes.get(_MONITOR)
    for claim, result in monitor.violations.items() if monitor else ():
        if only in (None, claim):
            return replace(result.verdict, reason=f"{claim.name} fails. {result.verdict.reason}")
    return kept()
