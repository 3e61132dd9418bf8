"""Finds the call of a faulty function that decides a failure.

Two correct versions of a function often differ in harmless ways, so the first difference says little. Instead, the test
is repeated with the student's version for the first calls, and ours for the rest. Bisection finds a call such that the
test passes if ours takes over at that call, but fails if ours takes over after it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from distlab.grader.failures.cause.calls import Call
from distlab.grader.failures.cause.contrast import Difference, described, differences

MOST_FIELDS = 4
"""The number of differing fields for which an experiment decides whether they matter."""


class Switched(NamedTuple):
    """The result of a test in which our version takes over at some call."""

    passes: bool
    has_same_failure: bool
    total: int
    """The number of calls."""
    calls: Mapping[int, Call]


Experiment = Callable[[int, Mapping[str, bytes]], Switched | None]
"""Runs the test with a :class:`.calls.Switch`. It returns None if that fails, or the budget is spent."""


class DecidingCall(NamedTuple):
    call: Call
    """The student's version."""
    account: str
    contrast: str
    media: frozenset[str]
    """The media of the differences."""

    def involves(self, helper: str) -> bool:
        """Return whether the helper ran in this call. It does not count if both versions agree on its effects."""
        used = {medium for name, medium in self.call.media if name == helper}
        is_unrelated = used and self.media and self.media.isdisjoint({"", *used})
        return helper in self.call.functions and not is_unrelated


def deciding_call(experiment: Experiment) -> DecidingCall | None:
    """Return the call, or None if the experiments do not establish one."""
    failed = experiment(1 << 62, {})
    if failed is None or not failed.has_same_failure or not failed.total:
        return None
    low, high = 0, failed.total
    cured = None
    while high - low > 1:
        middle = (low + high) // 2
        if (result := experiment(middle, {})) is None:
            return None
        if result.passes:
            low, cured = middle, result
        else:
            high, failed = middle, result
    cured = cured or experiment(low, {})
    if low not in failed.calls:
        failed = experiment(high, {})
    # Any other failure may be due to mixing two versions that represent their state differently.
    if not (cured and cured.passes and failed and failed.has_same_failure):
        return None
    theirs, ours = failed.calls.get(low), cured.calls.get(low)
    if theirs is None or ours is None:  # a crash of the node interrupted the call
        return None
    found = _without_harmless(differences(theirs, ours), theirs, low, experiment)
    return DecidingCall(
        theirs, *described(theirs, ours, found), frozenset(each.medium for each in found)
    )


def _without_harmless(
    found: list[Difference], theirs: Call, number: int, experiment: Experiment
) -> list[Difference]:
    """Drop each field that may have the student's value after our call, while the test still passes."""
    harmless: dict[str, bytes] = {}
    fields = dict.fromkeys(each.field for each in found if each.field in theirs.saved)
    for field in list(fields)[:MOST_FIELDS]:
        result = experiment(number, trial := harmless | {field: theirs.saved[field]})
        if result is not None and result.passes:
            harmless = trial
    return [each for each in found if each.field not in harmless]
