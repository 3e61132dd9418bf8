"""Tells judges what a drawn scenario leaves undisturbed. The answers stay true when the scenario is minimized."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS
from distlab.faults import (
    Crash,
    Drop,
    FailSync,
    FillDisk,
    JumpClock,
    Noise,
    Partition,
    Pause,
    SlowDisk,
    SlowNode,
)
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab4_transactions.shared.families import TIMED

NEVER = 10**15
Changes = Callable[[Any], list[tuple[Any, int]]]
"""A function that returns the accounts of an operation, each with the amount that it adds."""


def is_timed(run: Run) -> bool:
    """Return whether the scenario was drawn, and its faults are local: the network, nodes and disks stay fast."""
    noise, faults = run.scenario.noise, run.scenario.plan.faults
    is_local = not any(isinstance(f.do, Partition | SlowNode | SlowDisk | FailSync) for f in faults)
    return bool(stated(run, TIMED)) and is_local and noise == Noise(seed=noise.seed)


def is_calm(run: Run, *, losses: int = 0) -> bool:
    """Return whether the run has no fault, apart from this number of lost messages."""
    actions = [fault.do for fault in run.scenario.plan.faults]
    return is_timed(run) and actions in ([], [Drop()] * losses)


def is_spared(run: Run, *nodes: str) -> bool:
    """Return whether no fault strikes these nodes or a link between two of them, apart from jumps of clocks."""
    for fault in run.scenario.plan.faults:
        link: Any = fault.do if hasattr(fault.do, "to") else fault.when
        ends = {link.source, link.to} if hasattr(link, "to") else {getattr(fault.do, "node", "*")}
        if ends <= {*nodes, "*"} and not isinstance(fault.do, JumpClock):
            return False
    return is_timed(run)


def stays_up(run: Run, node: str, since: int, until: int) -> bool:
    """Return whether the node runs at full speed throughout this period."""
    slow = [x.do.node for x in run.scenario.plan.faults if isinstance(x.do, FillDisk | Pause)]
    turns = [e for e in run.trace.of(Kind.START, Kind.CRASH) if e.node == node and e.time <= until]
    is_up = bool(turns) and turns[-1].kind == Kind.START and turns[-1].time <= since
    return is_timed(run) and node not in slow and is_up and until <= run.time


def crashes_only_at_rest(run: Run) -> bool:
    """Return whether the only faults are crashes that occur well after or before each operation."""
    spans = [(entry.began - 99 * MS, (entry.ended or NEVER) + 200 * MS) for entry in run.history]
    is_idle = not any(a < e.time < b for e in run.trace.of(Kind.CRASH) for a, b in spans)
    crashes = [isinstance(x.do, Crash) and x.do.restart_after for x in run.scenario.plan.faults]
    return is_timed(run) and is_idle and all(n and n < 50 * MS for n in crashes)


def fails_for_cause(
    entry: Entry, entries: Iterable[Entry], changes: Changes, opening: Mapping[Any, int], lag: int
) -> Verdict:
    """Check that money may have been short for a failed operation. Credits and refunds take up to ``lag``."""
    left = Counter(opening)
    for other in entries:
        is_settled = other is not entry and (other.ended or NEVER) + lag < entry.began
        if other.began <= (entry.ended or NEVER) and not (is_settled and other.is_failed):
            for account, amount in changes(other.operation):
                left[account] += amount if amount < 0 or (is_settled and other.is_ok) else 0
    if any(left[account] < 0 for account, amount in changes(entry.operation) if amount < 0):
        return kept()
    reason = "A valid request failed, although the balances covered it and no fault prevented it."
    return broken(reason, entry.call, entry.ret, expected="the reply Ok", got=repr(entry.outcome))


def serves(
    run: Run, entries: list[Entry], key: str, changes: Changes, opening: Mapping[Any, int], lag: int
) -> Verdict:
    """Check that transfers among available banks end within 100 ms, and succeed if they can.

    Each concurrent transfer adds 10 ms. ``key`` names the field that identifies a transfer. An account is a pair that
    begins with its bank.
    """
    keys, driver = Counter(getattr(e.operation, key) for e in entries), ("manager", "initiator")
    for entry in (e for e in entries if keys[getattr(e.operation, key)] == 1):
        legs = changes(entry.operation)
        is_free = is_spared(run, *driver, entry.client, *(account[0] for account, _ in legs))
        crowd = sum(abs(other.began - entry.began) < 100 * MS for other in run.history)
        if is_free and (entry.ended or run.time) > (limit := entry.began + (90 + 10 * crowd) * MS):
            reason = "A request got no prompt reply, although all of its banks were available."
            return never(reason, entry.call, expected=f"a reply by {limit // MS} ms")
        is_valid = all(a in opening and n for a, n in legs) and not sum(n for _, n in legs)
        if entry.is_failed and legs and is_valid and (is_free or is_calm(run, losses=1)):
            wait = lag if is_calm(run, losses=1) else NEVER
            if (verdict := fails_for_cause(entry, entries, changes, opening, wait)).is_broken:
                return verdict
    return kept()
