"""Judges of part 4D, which examine each saga's messages in the order in which the orchestrator handled them.

A crash may lose replies that the orchestrator had received but not stored. A Declined reply therefore counts only
until the next restart. After a crash, the orchestrator may also compensate one step that it never started.
"""

from __future__ import annotations

from collections import Counter

from distlab.check import Entry, Verdict, broken, kept
from distlab.core import MS, Address
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.trace import Kind
from grading.lab4_transactions.saga.cluster import IN_TIME, SERVICES, STOCK
from grading.lab4_transactions.saga.judges.steps import (
    FREE,
    PATIENCE,
    booking_of,
    bookings,
    first_violation,
    is_saga,
)
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.twophase.judges.expected import late, reply_to
from labs.lab4_transactions import saga as m
from labs.lab4_transactions.saga_service import Books

# -- the promises -----------------------------------------------------------------------------------------------------


def compensates_exactly(run: Run) -> Verdict:
    """TX2-S8: Check that steps are executed and undone in order, and that the services' final state matches the
    replies.
    """
    verdict = first_violation(run, "TX2-S8")
    return _ends_match(run) if verdict.is_kept else verdict


def one_saga_per_subject(run: Run) -> Verdict:
    """TX2-S9: Check that sagas with the same subject run one at a time."""
    return first_violation(run, "TX2-S9")


def no_way_back(run: Run) -> Verdict:
    """TX2-S10: Check that no step is undone once the pivot may have been executed."""
    return first_violation(run, "TX2-S10")


def _ends_match(run: Run) -> Verdict:
    """Check that the steps in effect at the services are exactly those of the sagas that returned Ok."""
    books: dict[str, Books] = {s: run.probes[Address(s)] for s in SERVICES if s in run.probes}
    if len(books) < len(SERVICES) or any(entry.is_open for entry in run.history):
        return kept()
    wanted = bookings(run)
    outcomes: dict[str, Entry] = {}
    for entry in run.history.of_type(m.Book):
        op = booking_of(entry)
        first = outcomes.setdefault(op.saga, entry)
        if entry.operation == first.operation and entry.is_ok != first.is_ok:
            return broken(
                f"Two identical requests for saga {op.saga!r} got different results: one succeeded and "
                "the other failed.",
                first.ret,
                entry.ret,
            )
        if entry.is_ok and not op.steps:
            return broken(
                f"The orchestrator reported success for saga {op.saga!r}, which has no steps. A saga "
                "without steps must be rejected.",
                entry.ret,
            )
        if entry.is_ok and not all(0 < step.amount <= m.MAX_AMOUNT for step in op.steps):
            return broken(
                f"The orchestrator reported success for saga {op.saga!r}, although one of its amounts is "
                "out of range. Such a saga must be rejected.",
                entry.ret,
                expected=f"amounts from 1 to {m.MAX_AMOUNT}",
                got=f"the amounts {[step.amount for step in op.steps]}",
            )
        if entry.is_ok and op != wanted.get(op.saga):
            return broken(
                f"Two different sagas were requested under the same name {op.saga!r}. The orchestrator "
                "reported success for a request that it may never have executed. It must reject a "
                "request that reuses the name of a different saga.",
                entry.ret,
            )
        if entry.is_ok:
            outcomes[op.saga] = entry
    left = Counter({(s, item): count for s in SERVICES for item, count in STOCK})
    for entry in outcomes.values():
        op = booking_of(entry)
        for number, step in enumerate(op.steps):
            deeds = _deeds(books, step.service)
            state = deeds.get((op.saga, number), "not done")
            if entry.is_ok and state != "done":
                return broken(
                    f"The orchestrator reported success for saga {op.saga!r}, but service "
                    f"{step.service!r} shows step {number} of that saga as {state!r}. Every step of a "
                    "successful saga must be done.",
                    entry.ret,
                )
            if entry.is_failed and state == "done" and op == wanted.get(op.saga):
                return broken(
                    f"The orchestrator reported that saga {op.saga!r} failed, but step {number} of that "
                    "saga was executed and never undone. A failed saga must leave no step in effect.",
                    entry.ret,
                )
            if entry.is_ok:
                left[step.service, step.item] -= step.amount
    for service, shown in books.items():
        for stock in shown.stock:
            if stock.left != left[service, stock.item]:
                return broken(
                    f"The final stock of item {stock.item!r} at service '{service}' is not the initial "
                    "stock minus what the successful sagas booked.",
                    expected=f"{left[service, stock.item]} left",
                    got=f"{stock.left} left",
                )
    return kept()


def _deeds(books: dict[str, Books], service: str) -> dict[tuple[str, int], str]:
    return {(d.saga, d.step): d.state for d in books[service].deeds} if service in books else {}


def ends_in_time(run: Run) -> Verdict:
    """TX2-L8: Check that every saga gets a reply in time."""
    heal_at = run.well_from
    for entry in run.history:
        op = booking_of(entry)
        deadline = max(heal_at, entry.began) + IN_TIME
        what = f"within {IN_TIME // MS} ms after its request or after the last fault, whichever was later"
        if op.subject in (stated(run, "free") or ()) or _is_free(run, entry):
            deadline, what = (
                entry.began + FREE,
                f"within {FREE // MS} ms after its request, although its services were available and no "
                "other saga was working on the same object",
            )
        if (entry.ended or run.time) > deadline or entry.is_open:
            return late(f"The saga named {op.saga!r} did not finish {what}.", entry, deadline)
        if entry.is_failed and (stated(run, "fine") or _must_succeed(run, op)):
            return broken(
                f"Saga {op.saga!r} failed, although all of its steps could have been executed.",
                entry.ret,
                expected="the reply Ok",
                got=reply_to(entry),
            )
    return kept()


def _is_free(run: Run, entry: Entry) -> bool:
    """Return whether a saga is short, has its name and subject to itself, and needs only available services."""
    op, ops = booking_of(entry), [booking_of(e) for e in run.history]
    is_alone = sum(other.subject == op.subject or other.saga == op.saga for other in ops) == 1
    is_quick = len(op.steps) <= 2 and len(ops) <= 8 and not run.scenario.shape.get("moody")
    nodes = ["orchestrator", "client", *(step.service for step in op.steps)]
    return is_alone and is_quick and conditions.is_spared(run, *nodes)


def _must_succeed(run: Run, op: m.Book) -> bool:
    """Return whether the run is free of faults, and the stock suffices for all sagas that need this saga's items."""
    ops, left = [booking_of(e) for e in run.history], Counter(dict(STOCK))
    for step in (step for other in ops for step in other.steps):
        left[step.item] -= abs(step.amount)
    is_easy = conditions.is_calm(run) and run.scenario.shape.get("moody", 0) <= 1 and is_saga(op)
    is_only = all(other == op for other in ops if other.saga == op.saga)
    return is_easy and is_only and all(left[step.item] >= 0 for step in op.steps)


# -- situations -------------------------------------------------------------------------------------------------------


def several_undone(run: Run) -> bool:
    return any(e.what.step >= 1 for e in run.trace.sent(m.Undo))


def outcome_unknown(run: Run) -> bool:
    """Return whether a step before the pivot had no reply for longer than the orchestrator's timeout."""
    pivots = {op.saga: op.pivot for op in bookings(run).values()}
    asked: dict[tuple[str, int], int] = {}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.kind == Kind.SEND and isinstance(event.what, m.Do):
            if event.what.step < pivots.get(event.what.saga, 0):
                asked.setdefault((event.what.saga, event.what.step), event.time)
        elif event.kind == Kind.DELIVER and isinstance(event.what, (m.Done, m.Declined)):
            name = event.what.saga, event.what.step
            if name in asked and event.time - asked.pop(name) > PATIENCE:
                return True
    return any(run.time - time > PATIENCE for time in asked.values())


def died_going_back(run: Run) -> bool:
    is_going_back = False
    for event in run.trace.of(Kind.SEND, Kind.CRASH):
        is_going_back = is_going_back or isinstance(event.what, m.Undo)
        if event.kind == Kind.CRASH and event.node == "orchestrator" and is_going_back:
            return True
    return False


def waited_for_subject(run: Run) -> bool:
    """Return whether the requests for two sagas with the same subject overlapped in time."""
    entries = run.history.of_type(m.Book)
    return any(
        a.operation.subject == b.operation.subject
        and a.operation.saga != b.operation.saga
        and a.ended is not None
        and a.began <= b.began < a.ended
        for a in entries
        for b in entries
    )


def pivot_in_doubt(run: Run) -> bool:
    """Return whether the orchestrator sent a pivot step more than six times, because its outcome was unknown."""
    pivots = {op.saga: op.pivot for op in bookings(run).values()}
    asked = Counter(
        e.what.saga for e in run.trace.sent(m.Do) if pivots.get(e.what.saga) == e.what.step
    )
    return any(count > 6 for count in asked.values())


def refused_to_undo(run: Run) -> bool:
    """Return whether a service replied NotNow to a compensation."""
    undoing: set[tuple[str, int]] = set()
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.kind == Kind.SEND and isinstance(event.what, m.Undo):
            undoing.add((event.what.saga, event.what.step))
        is_mood = event.kind == Kind.DELIVER and isinstance(event.what, m.NotNow)
        if is_mood and (event.what.saga, event.what.step) in undoing:
            return True
    return False
