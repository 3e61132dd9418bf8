"""Judges of liveness and cost of part 4C: transfers end in time, and few messages and rows are spent."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never, unknown
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from grading.lab4_transactions.tcc.cluster import IN_TIME
from grading.lab4_transactions.tcc.facts import committed, statements
from grading.lab4_transactions.twophase.judges.expected import expected, late
from labs.lab4_transactions import tcc as m

PROMPT = 100 * MS
"""Time within which a transfer is answered whose banks are well, or one of which has refused it."""


FEW_ROWS = 20
"""Fence rows that a bank may keep of forty finished transactions."""


FEW_MESSAGES = 6
"""Messages allowed for each branch, where nothing is lost: Try, Confirm, their answers, and two to spare."""


def ends_in_time(run: Run) -> Verdict:
    """TX2-L7: once all is well, every transfer is answered in time, and no money stays frozen."""
    heal_at = run.well_from
    keys: set[str] = set()
    for entry in run.history:
        deadline = max(heal_at, entry.began) + IN_TIME
        if (entry.ended or run.time) > deadline:
            return late(f"{type(entry.operation).__name__} has no answer in time", entry, deadline)
        key = getattr(entry.operation, "key", "")
        if entry.is_failed and key in (expected(run, "paid") or ()):
            return broken(
                f"a bank was silent for longer than patience lasts; what {key} needs was frozen all the same",
                entry.ret,
                expected="Ok: the other transfer is aborted, and its money is free",
                got=entry.outcome,
            )
        if (entry.ended or run.time) - entry.began > PROMPT:
            deadline = entry.began + PROMPT
            if key in (expected(run, "refused") or ()):
                return late(f"a bank has refused {key}, and the manager waits on", entry, deadline)
            if key in (expected(run, "prompt") or ()):
                return late(f"all banks of {key} are well, and it waits", entry, deadline)
        is_first = key not in keys
        keys.add(key)
        if expected(run, "fine") and entry.is_failed and is_first:
            return broken(
                "all banks are well, and a transfer that can be paid is not paid",
                entry.ret,
                expected="Ok",
                got=entry.outcome,
            )
    last = max((entry.ended or 0 for entry in run.history), default=0)
    if run.time < max(heal_at, last) + IN_TIME:
        return unknown("the run ended before the time was up")
    quiet_from = max(heal_at, last) + IN_TIME
    for event in run.trace.sent(m.Try, m.Confirm, m.Cancel):
        if event.time > quiet_from:
            return broken(
                f"all was well for {IN_TIME // MS} ms, and {event.node} still says "
                f"{type(event.what).__name__} to {event.peer}",
                event.id,
                expected="every branch is over",
            )
    for bank, statement in statements(run).items():
        frozen = {a.name: a.frozen for a in statement.accounts if a.frozen}
        if frozen and not statement.tried:
            return never(
                f"all was well for {IN_TIME // MS} ms; at {bank} no branch is TRIED, and money is frozen: {frozen}",
                expected="an account and the fence row of its branch change in one local transaction",
            )
        if frozen or statement.tried:
            return never(
                f"all was well for {IN_TIME // MS} ms, and {bank} still has branches that are TRIED: "
                f"{statement.tried}; frozen: {frozen or 'nothing'}",
                expected="every branch is confirmed or cancelled",
            )
    return kept()


def costs_little(run: Run) -> Verdict:
    """TX2-C3: where nothing goes wrong, messages are few, and fence rows are deleted."""
    if not stated(run, "cost"):
        return kept()
    branches = len({(event.what.xid, event.what.branch) for event in run.trace.sent(m.Try)})
    messages = len(
        run.trace.sent(m.Try, m.Confirm, m.Cancel, m.Tried, m.Refused, m.Confirmed, m.Cancelled)
    )
    if messages > FEW_MESSAGES * branches:
        return broken(
            "nothing was lost, and everything was said too often",
            expected=f"at most {FEW_MESSAGES} messages for each of {branches} branches",
            got=messages,
        )
    for bank, statement in statements(run).items():
        if statement.fences > FEW_ROWS:
            return broken(
                f"{len(committed(run))} transfers are over, and {bank} keeps rows of them",
                expected=f"at most {FEW_ROWS}",
                got=statement.fences,
            )
    return kept()
