"""Judges of part 4E3, which compare the payments with the banks' balances and check the timing of phase 2."""

from __future__ import annotations

from collections import Counter

from distlab.check import Entry, Verdict, broken, kept, never
from distlab.core import MS, Address
from distlab.grade.facts import stated
from distlab.grade.lab import Run, all_of
from distlab.grade.narrator import counted
from distlab.trace import Event, Kind
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.twophase.judges.expected import late, reply_to
from grading.lab4_transactions.xts.cluster import BANKS, BUYERS, CONFIG, IN_TIME, SELLERS
from labs.lab4_transactions.tcc import Cancel, Confirm, Confirmed, Statement, Try
from labs.lab4_transactions.xts import InitiatorView, Pay, SetPeak

FAIR = 1_500 * MS
"""The time limit for confirming a payment at an available bank, even if other banks are unreachable."""
PROMPT = 100 * MS
"""The time limit for phase 1 when each message takes 1 ms (TX2-L2)."""


def _views(run: Run) -> tuple[InitiatorView, dict[str, Statement]] | None:
    if any(name not in run.probes for name in ("initiator", *BANKS)):
        return None
    return run.probes[Address("initiator")], {bank: run.probes[Address(bank)] for bank in BANKS}


def all_or_nothing(run: Run) -> Verdict:
    """TX2-S12: Check that the balances and the client replies reflect exactly the committed payments."""
    views = _views(run)
    if views is None:
        return kept()
    initiator, banks = views
    asked: dict[int, Entry] = {}
    tried = {event.what.xid: event.id for event in reversed(run.trace.sent(Try))}
    for entry in run.history.of_type(Pay):
        first = asked.setdefault(entry.operation.id, entry)
        if first.is_failed and first.ret < tried.get(entry.operation.id, 0):
            asked[entry.operation.id] = entry  # a payment that fails before any Try may free its ID
        if first.operation != entry.operation and not (first.is_failed or entry.is_failed):
            is_answered = first.is_ok and entry.is_ok
            if not is_answered and any(e.incarnation for e in run.trace.of(Kind.START)):
                return kept()  # a restart lost a reply, so either request may have been executed
            return broken(
                f"Two different payments used the same ID {entry.operation.id}, and neither failed. The "
                "second one must be rejected, because an ID identifies one payment.",
                entry.ret or entry.call,
                expected="the reply Fail to the second payment",
                got=reply_to(entry),
            )
    for payment, entry in asked.items():
        is_paid = payment in initiator.committed
        if (entry.is_ok and not is_paid) or (entry.is_failed and is_paid):
            return broken(
                f"The initiator (payment coordinator) told the client that payment {payment} "
                f"{'succeeded' if entry.is_ok else 'failed'}, but its own records show that payment as "
                f"{'committed' if is_paid else 'not committed'}.",
                entry.ret,
            )
    is_finished = not initiator.pending and not any(s.tried for s in banks.values())
    expected = Counter({("initiator", name): balance for name, balance in BUYERS})
    for payment in initiator.committed:
        if payment not in asked:
            return broken(
                f"The initiator (payment coordinator) committed payment {payment}, which no client had "
                "requested."
            )
        op: Pay = asked[payment].operation
        if not op.shares or any(each.amount <= 0 for each in op.shares):
            return broken(
                f"The initiator (payment coordinator) committed payment {payment}, which it must reject. "
                "A payment must have at least one recipient, and every amount must be positive.",
                expected="at least one amount, all positive",
                got=f"the amounts {[each.amount for each in op.shares]}",
            )
        for each in op.shares:
            expected["initiator", op.buyer] -= each.amount
            expected[each.bank, each.account] += each.amount
    for account in initiator.accounts:
        owned = account.available + account.frozen
        if owned != expected["initiator", account.name] or account.available < 0:
            return broken(
                f"The balance of buyer {account.name!r} "
                f""
                + (
                    "is negative."
                    if account.available < 0
                    else "is not the opening balance minus the committed payments."
                ),
                expected="an available balance of 0 or more"
                if account.available < 0
                else f"a balance of {expected['initiator', account.name]}",
                got=f"a balance of {owned} ({account.available} available, {account.frozen} reserved)",
            )
    for bank, statement in banks.items() if is_finished else ():
        for account in statement.accounts:
            if account.available != expected[bank, account.name]:
                return broken(
                    f"All payments have finished, but the balance of account {account.name!r} at {bank} "
                    "is not the sum of the committed payments to that account.",
                    expected=f"a balance of {expected[bank, account.name]}",
                    got=f"a balance of {account.available}",
                )
    return kept()


def peak_is_spared(run: Run) -> Verdict:
    """TX2-L2: Check that phase 1 is fast, and that phase 2 pauses during a peak, limits its rate and ends in time."""
    return all_of(_deferred, _prompt, _responsive, _paced, _fair, _drained)(run)


def _phase_two(run: Run) -> list[Event]:
    return run.trace.sent(Confirm, Cancel)


def _peaks(run: Run) -> list[tuple[int, int]]:
    """Return each peak as a pair of event IDs: the reply to SetPeak(True) and the next call of SetPeak(False)."""
    entries = run.history.of_type(SetPeak)
    found = []
    for n, entry in enumerate(entries):
        if entry.is_ok and entry.operation.on:
            later = [e.call for e in entries[n + 1 :] if not e.operation.on]
            found.append((entry.ret, min(later, default=10**9)))
    return found


def _may_be_peak(run: Run) -> bool:
    """Return whether the peak may still be on, because the last SetPeak started it or did not return Ok."""
    switches = run.history.of_type(SetPeak)
    return bool(switches) and (switches[-1].operation.on or not switches[-1].is_ok)


def _deferred(run: Run) -> Verdict:
    peaks = _peaks(run)
    for event in _phase_two(run) if peaks else ():
        for begun, over in peaks:
            if begun < event.cause and event.id < over:
                return broken(
                    f"The initiator (payment coordinator) sent a {type(event.what).__name__} request to a "
                    "bank during peak load. It must postpone the second phase of every payment, Confirm "
                    "(commit) or Cancel (abort), until the peak ends.",
                    begun,
                    event.id,
                )
    return kept()


def _prompt(run: Run) -> Verdict:
    if not stated(run, "prompt") and not stated(run, "patient"):
        return kept()
    limit = PROMPT if stated(run, "prompt") else 2 * CONFIG.patience
    for entry in run.history.of_type(Pay):
        took = (entry.ended or run.time) - entry.began
        if stated(run, "fine") and entry.is_failed:
            return broken(
                "A valid payment failed, although the buyer had enough money and all banks were "
                "available.",
                entry.ret,
                expected="the reply Ok",
                got=reply_to(entry),
            )
        if took > limit and not (entry.is_failed and stated(run, "dead")):
            what = "The reply must not wait for the second phase, in which the banks confirm the payment"
            if stated(run, "patient"):
                what = (
                    "When a bank stays silent for longer than the timeout (config.patience), the payment "
                    "must fail"
                )
            elif entry.is_failed:
                what = "A payment that a bank refuses or that the buyer cannot afford must fail immediately"
            return never(
                f"The client got no reply to payment {entry.operation.id} within {limit // MS} ms. {what}.",
                entry.call,
                expected=f"a reply within {limit // MS} ms",
                got="no reply" if entry.ended is None else f"a reply after {took // MS} ms",
            )
    return kept()


def _responsive(run: Run) -> Verdict:
    """Check each payment of a drawn scenario against the limits that apply, given the faults that can affect it."""
    entries = list(run.history.of_type(Pay))
    for entry in entries:
        limit = entry.began + 4 * CONFIG.patience
        if (entry.ended or run.time) > limit and conditions.stays_up(
            run, "initiator", entry.began - 1, limit
        ):
            return late("A payment did not fail when a bank stayed silent too long.", entry, limit)
    opening = {(bank, name): n for bank in BANKS for name, n in SELLERS}
    opening |= {("initiator", name): n for name, n in BUYERS}
    return conditions.serves(run, entries, "id", _changes, opening, conditions.NEVER)


def _changes(op: Pay) -> list[tuple[tuple[str, str], int]]:
    debits = [(("initiator", op.buyer), -abs(each.amount)) for each in op.shares]
    return debits + [((each.bank, each.account), each.amount) for each in op.shares]


def _paced(run: Run) -> Verdict:
    """Check that at most two batches are sent within one tick, which allows for a job that runs early or late."""
    if not stated(run, "prompt") and not conditions.is_spared(run, "initiator"):
        return kept()
    times: list[int] = []
    for event in _phase_two(run):
        times = [time for time in times if time > event.time - CONFIG.tick] + [event.time]
        if len(times) > 2 * CONFIG.batch:
            return broken(
                f"The initiator (payment coordinator) exceeded its rate limit: it sent {len(times)} Confirm (commit) "
                f"or Cancel (abort) requests to the banks within {CONFIG.tick // MS} ms. The limit is "
                f"{CONFIG.batch} requests in that time (config.batch), and the grader tolerates at most "
                f"{2 * CONFIG.batch}.",
                event.id,
            )
    return kept()


def _fair(run: Run) -> Verdict:
    dead = stated(run, "dead")
    if (dead is None and not conditions.is_timed(run)) or _may_be_peak(run):
        return kept()
    free = max((e.ended or 0 for e in run.history.of_type(SetPeak)), default=0)
    acks = reversed(run.trace.delivered(Confirmed))
    confirmed = {(e.what.xid, e.what.branch): e.time for e in acks}
    for entry in run.history.of_type(Pay):
        op: Pay = entry.operation
        for branch, each in enumerate(op.shares):
            deadline = max(entry.ended or 0, free) + FAIR
            if (
                entry.is_ok
                and (
                    each.bank != dead if dead else conditions.is_spared(run, "initiator", each.bank)
                )
                and confirmed.get((op.id, branch), deadline + 1) > deadline
            ):
                return never(
                    f"The commit of payment {op.id} was not confirmed at {each.bank} within {FAIR // MS} "
                    "ms after the payment's reply or the end of peak load, whichever was later. That "
                    "bank was available, so the payment must not be held up by other banks or other "
                    "payments.",
                    entry.ret,
                )
    return kept()


def _drained(run: Run) -> Verdict:
    views = _views(run)
    if views is None or _may_be_peak(run):
        return kept()
    if views[0].pending or any(statement.tried for statement in views[1].values()):
        return never(
            f"Some payments were still unfinished after {IN_TIME // MS} ms without faults. The initiator "
            f"(payment coordinator) had {counted(views[0].pending, 'unfinished payment')}, and the "
            f"banks had {counted(sum(s.tried for s in views[1].values()), 'reservation')} still waiting "
            "to be confirmed or canceled.",
        )
    last = max([e.time for e in run.trace.of(Kind.START) if e.node == "initiator"], default=0)
    for entry in run.history:
        if entry.is_open and entry.began >= last:
            return never(
                "The initiator (payment coordinator) never replied to a client's "
                f"{type(entry.operation).__name__} request, although it did not restart "
                "after that request.",
                entry.call,
            )
    return kept()


# -- situations -------------------------------------------------------------------------------------------------------


def backlog(run: Run) -> bool:
    """Return whether five or more payments succeeded during one peak."""
    for begun, over in _peaks(run):
        if sum(e.is_ok and begun < e.ret < over for e in run.history.of_type(Pay)) >= 5:
            return True
    return False


def died_with_backlog(run: Run) -> bool:
    answered = False
    for event in run.trace.of(Kind.RETURN, Kind.CRASH):
        if event.kind == Kind.CRASH and event.node == "initiator" and answered:
            return True
        answered = answered or event.kind == Kind.RETURN
    return False


def some_cancelled(run: Run) -> bool:
    return any(isinstance(e.what, Cancel) for e in _phase_two(run))
