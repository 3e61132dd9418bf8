"""Decides whether two runs show the same failure. One promise may be violated in several unrelated ways."""

from __future__ import annotations

import re
from collections.abc import Iterator

from distlab.faults import Crash, Cut, Drop, Partition
from distlab.grade.failure_model.model import NOISE
from distlab.grade.scenario import Scenario

SHARED_WORDS = 0.7
"""The share of the shorter reason's words that the other one must have. Judges add clauses, and use plurals."""

_DATA = re.compile(r"(?<!\w)'[^']*'|\"[^\"]*\"|\([^()]*\)|\[[^][]*]|\{[^{}]*}|[\w-]*\d[\w-]*")


def is_same_violation(reason: str, other: str) -> bool:
    """Return whether two verdicts' reasons say the same, apart from their nodes, numbers and values.

    >>> is_same_violation("Server s1 lost 3 entries of 'x'.", "Server s2 lost 1 entry of 'y'.")
    True
    >>> is_same_violation("Server s1 lost 3 entries.", "Server s1 voted twice in term 3.")
    False
    """
    fewer, more = sorted(map(_words, (reason, other)), key=len)
    return len(fewer & more) >= SHARED_WORDS * len(fewer)


def _words(reason: str) -> set[str]:
    count = 1
    while count:
        reason, count = _DATA.subn(" ", reason)
    return {word[:4] for word in re.findall(r"[a-z]+", reason.lower())}


def kinds_of_faults(scenario: Scenario) -> set[tuple[str, str]]:
    """Return each kind of fault in the scenario or its noise, with the kind of node that it strikes.

    Losses, cuts and partitions are one kind, because the minimizer merges them.
    """
    return set(_kinds(scenario))


def _kinds(scenario: Scenario) -> Iterator[tuple[str, str]]:
    for rate, action in NOISE.items():
        if getattr(scenario.noise, rate):
            yield action.__name__, ""
    for fault in scenario.plan.faults:
        kind = Drop if isinstance(fault.do, Cut | Partition) else type(fault.do)
        role = re.sub(r"[-_]?\d+$", "", getattr(fault.do, "node", ""))
        yield kind.__name__, role
        if isinstance(fault.do, Crash) and fault.do.restart_after is not None:
            yield "restart", role
