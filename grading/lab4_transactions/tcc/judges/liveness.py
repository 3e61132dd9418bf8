"""Judges of liveness and cost of part 4C: transfers end in time, and few messages and rows are spent."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never, unknown
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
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
            return late(
                f"A {type(entry.operation).__name__} operation did not get a reply in time, although the "
                "system was stable.",
                entry,
                deadline,
            )
        key = getattr(entry.operation, "key", "")
        if entry.is_failed and key in (expected(run, "paid") or ()):
            return broken(
                f"Transfer {key!r} failed, although its money should have been available. An earlier "
                "transfer had reserved that money and could not finish. The manager must abort that "
                "earlier transfer after a timeout (config.patience), which releases the money.",
                entry.ret,
                expected="Ok, after the earlier transfer is aborted",
                got=entry.outcome,
            )
        if (entry.ended or run.time) - entry.began > PROMPT:
            deadline = entry.began + PROMPT
            if key in (expected(run, "refused") or ()):
                return late(
                    "The manager took too long to reply to the client after a bank had refused transfer "
                    f"{key!r}.",
                    entry,
                    deadline,
                )
            if key in (expected(run, "prompt") or ()):
                return late(
                    f"The manager did not reply promptly to transfer {key!r}, although all of that transfer's "
                    "banks were reachable.",
                    entry,
                    deadline,
                )
        is_first = key not in keys
        keys.add(key)
        if expected(run, "fine") and entry.is_failed and is_first:
            return broken(
                "A valid transfer failed, although the payer had enough money and all banks were "
                "available.",
                entry.ret,
                expected="Ok",
                got=entry.outcome,
            )
    last = max((entry.ended or 0 for entry in run.history), default=0)
    if run.time < max(heal_at, last) + IN_TIME:
        return unknown("The run ended before the deadline for finishing all transfers.")
    quiet_from = max(heal_at, last) + IN_TIME
    for event in run.trace.sent(m.Try, m.Confirm, m.Cancel):
        if event.time > quiet_from:
            return broken(
                f"{event.node} was still sending {type(event.what).__name__} to {event.peer} after the "
                f"system had been stable for {IN_TIME // MS} ms.",
                event.id,
                expected="no more messages, because every transfer must have finished by then",
            )
    for bank, statement in statements(run).items():
        frozen = {a.name: a.frozen for a in statement.accounts if a.frozen}
        if frozen and not statement.tried:
            return never(
                f"{bank} will never release the frozen money {frozen}, because no pending reservation "
                f"accounts for it. The system had been stable for {IN_TIME // MS} ms.",
                expected="the frozen amount and the reservation's state updated in one local transaction",
            )
        if frozen or statement.tried:
            return never(
                f"{bank} never confirmed or canceled {counted(statement.tried, 'reservation')}, although "
                f"the system had been stable for {IN_TIME // MS} ms.",
                expected="every reservation confirmed or canceled",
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
            "The manager and the banks exchanged too many messages in a run in which no message was lost.",
            expected=f"at most {FEW_MESSAGES} messages for each of {branches} branches",
            got=messages,
        )
    for bank, statement in statements(run).items():
        if statement.fences > FEW_ROWS:
            return broken(
                f"{bank} still stores too many rows for old reservations after {len(committed(run))} "
                "transfers have finished.",
                expected=f"at most {FEW_ROWS}",
                got=statement.fences,
            )
    return kept()
