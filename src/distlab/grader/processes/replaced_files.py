"""Finds the failures that occur only because our modules have replaced the student's.

A student who moves a duty from one part's file to another's has a correct program, but no correct parts. The report
of such a failure describes code that they have never seen, so it must name the replacement.

Most failures are ordinary bugs, and their reports must not take twice as long. The first failure is therefore repeated
alone on the student's modules, and the whole part only if that failure disappears.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from distlab.grade.lab import Lab
from distlab.grade.loading.required_modules import written_for
from distlab.grader.processes.request import GradePart
from distlab.grader.reports.result import PartResult, State

_FAILURES = (State.FAILED, State.CRASHED, State.STUCK)


def with_replaced_files(
    lab: Lab, ask: GradePart, result: PartResult, run: Callable[[GradePart], PartResult]
) -> PartResult:
    """Return the result of ``ask``, with ``passes_with`` set in the promises that fail only on our modules."""
    failed = [promise for promise in result.promises if promise.state in _FAILURES]
    if not failed or not result.substituted:
        return result
    modules = written_for(lab, lab.part(result.code)).intersection(result.substituted)
    if not modules:
        return result
    on_own = replace(ask, prior="own", keep=False, defers=False)
    again = run(replace(on_own, only=failed[0].code))
    if not again.is_passed:
        return result
    if len(failed) > 1:
        again = run(on_own)
    passed = {promise.code for promise in again.promises if promise.state is State.PASSED}
    files = tuple(f"{module}.py" for module in sorted(modules))
    promises = []
    for promise in result.promises:
        if promise in failed and promise.code in passed:
            promise = replace(promise, passes_with=files)
        promises.append(promise)
    return replace(result, promises=tuple(promises))
