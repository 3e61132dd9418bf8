"""Judges of liveness and cost for part 4C: transfers must finish in time, using few messages and rows."""

from __future__ import annotations

from distlab.check import Entry, Verdict, broken, kept, never, unknown
from distlab.core import MS
from distlab.grade.facts import ids, stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.trace import Event
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.tcc.cluster import IN_TIME, OPENING, banks_of
from grading.lab4_transactions.tcc.facts import committed, statements
from grading.lab4_transactions.twophase.judges.expected import expected, late, reply_to
from labs.lab4_transactions import tcc as m

PROMPT = 100 * MS
"""The time limit for the reply to a transfer whose banks are available, or that a bank has refused."""


FEW_ROWS = 20
"""The number of fence rows that a bank may keep after forty finished transactions."""


FEW_MESSAGES = 6
"""The number of messages allowed per branch if none is lost: Try, Confirm, their replies, and two more."""


def ends_in_time(run: Run) -> Verdict:
    """TX2-L7: Check that, after the faults stop, every transfer gets a reply in time and no money stays frozen."""
    heal_at = run.well_from
    keys: set[str] = set()
    for entry in run.history:
        deadline = max(heal_at, entry.began) + IN_TIME
        if (entry.ended or run.time) > deadline:
            return late(
                f"A client's {type(entry.operation).__name__} request got no reply within {IN_TIME // MS} "
                "ms after the request or after the last fault, whichever was later.",
                entry,
                deadline,
            )
        key = getattr(entry.operation, "key", "")
        if entry.is_failed and key in (expected(run, "paid") or ()):
            return _wrongly_failed(run, entry)
        if (entry.ended or run.time) - entry.began > PROMPT:
            deadline = entry.began + PROMPT
            if key in (expected(run, "refused") or ()):
                return late(
                    f"A bank refused the transfer named {key!r}, but the transaction manager did not "
                    f"reply to the client within {PROMPT // MS} ms after the request. After a refusal, it "
                    "must report the failure without waiting for the other banks.",
                    entry,
                    deadline,
                )
            if key in (expected(run, "prompt") or ()):
                return late(
                    f"The transaction manager did not reply to the request for transfer {key!r} within "
                    f"{PROMPT // MS} ms, although every bank in that transfer was reachable.",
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
                expected="the reply Ok",
                got=reply_to(entry),
            )
    last = max((entry.ended or 0 for entry in run.history), default=0)
    if run.time < max(heal_at, last) + IN_TIME:
        return unknown("The run ended before the deadline for finishing all transfers.")
    quiet_from = max(heal_at, last) + IN_TIME
    for event in run.trace.sent(m.Try, m.Confirm, m.Cancel):
        if event.time > quiet_from:
            return broken(
                f"The transaction manager was still sending {type(event.what).__name__} requests to "
                f"{event.peer} after {IN_TIME // MS} ms without faults or new transfers. By then, every "
                "transfer must have finished.",
                event.id,
            )
    for bank, statement in statements(run).items():
        frozen = {a.name: a.frozen for a in statement.accounts if a.frozen}
        if frozen and not statement.tried:
            return never(
                f"After {IN_TIME // MS} ms without faults, {bank} still had money frozen "
                f"({', '.join(f'{n} in account {a!r}' for a, n in frozen.items())}). The bank has no "
                "pending reservation for that money, so it will never release it. It must update the "
                "frozen amount and the reservation's state in one local transaction.",
            )
        if frozen or statement.tried:
            return never(
                f"After {IN_TIME // MS} ms without faults, {bank} still had "
                f"{counted(statement.tried, 'pending reservation')}. By then, every reservation must be "
                "confirmed or canceled.",
            )
    return kept()


def _wrongly_failed(run: Run, entry: Entry) -> Verdict:
    """Report a transfer that had to succeed, with the earlier reservation that was in its way if there was one."""
    key, events = entry.operation.key, _refusal_behind_a_reservation(run, entry)
    reason = (
        f"Transfer {key!r} failed, although it must succeed once the earlier transfers are aborted."
    )
    if events:
        held = events[0]
        reason = (
            f"Transfer {key!r} failed: {held.node} refused it while an earlier transfer (xid {held.what.xid}) "
            f"still held a reservation of {-held.what.amount} in account {held.what.account!r}. A transfer "
            "that cannot finish must be canceled after its timeout (config.patience), which releases the money."
        )
    return broken(reason, *ids(*events), entry.ret, expected="the reply Ok", got=reply_to(entry))


def _refusal_behind_a_reservation(run: Run, entry: Entry) -> list[Event]:
    """Return the Try of an older debit that was pending when its account refused this transfer, and the refusal."""
    tries: dict[tuple[str, int, int], Event] = {}
    for event in run.trace.delivered(m.Try):
        tries.setdefault((event.node, event.what.xid, event.what.branch), event)
    pending: dict[tuple[str, int, int], Event] = {}
    for reply in run.trace.sent(m.Tried, m.Refused, m.Confirmed, m.Cancelled):
        branch = reply.node, reply.what.xid, reply.what.branch
        if branch not in tries or reply.id > entry.ret:
            continue
        request = tries[branch]
        leg = m.Leg(reply.node, request.what.account, request.what.amount)
        match reply.what:
            case m.Tried() if request.id < entry.call and leg.amount < 0:
                pending[branch] = request
            case m.Confirmed() | m.Cancelled():
                pending.pop(branch, None)
            case m.Refused() if request.id > entry.call and leg in entry.operation.legs:
                for held in pending.values():
                    if (held.node, held.what.account) == (leg.bank, leg.account):
                        return [held, reply]
    return []


def keeps_moving(run: Run) -> Verdict:
    """TX2-L7: Check that transfers succeed promptly where faults allow it, and that an unanswered Try times out."""
    opening = {(bank, name): n for bank in banks_of(run.scenario.shape) for name, n in OPENING}
    firsts = {e.operation: e for e in reversed(run.history.of_type(m.Transfer))}
    tried = {(e.what.xid, e.what.branch): e.time for e in reversed(run.trace.delivered(m.Tried))}
    canceled = {event.what.xid: event.time for event in reversed(run.trace.sent(m.Cancel))}
    for event in run.trace.sent(m.Try):
        xid, limit, never = event.what.xid, event.time + 400 * MS, conditions.NEVER
        end = min(tried.get((xid, event.what.branch), never), canceled.get(xid, never))
        if end > limit and conditions.stays_up(run, "manager", event.time, limit):
            reason = f"The manager did not cancel transaction {xid} long after config.patience"
            return broken(f"{reason} had passed for a Try that no bank accepted.", event.id)
    return conditions.serves(run, list(firsts.values()), "key", _changes, opening, 300 * MS)


def _changes(transfer: m.Transfer) -> list[tuple[tuple[str, str], int]]:
    return [((leg.bank, leg.account), leg.amount) for leg in transfer.legs]


def costs_little(run: Run) -> Verdict:
    """TX2-C3: Check that a fault-free run uses few messages, and that the banks delete old fence rows."""
    banks = [[leg.bank for leg in e.operation.legs] for e in run.history.of_type(m.Transfer)]
    is_plain = len(banks) >= 10 and all(len(set(each)) == len(each) for each in banks)
    if not (stated(run, "cost") or (is_plain and conditions.crashes_only_at_rest(run))):
        return kept()
    branches = len({(e.what.xid, e.what.branch) for e in run.trace.sent(m.Try, m.Cancel)})
    messages = len(
        run.trace.sent(m.Try, m.Confirm, m.Cancel, m.Tried, m.Refused, m.Confirmed, m.Cancelled)
    )
    if messages > FEW_MESSAGES * branches:
        return broken(
            f"The transaction manager and the banks exchanged {messages} messages for "
            f"{counted(branches, 'reservation')}, although no message was lost. The limit is "
            f"{FEW_MESSAGES} messages per reservation.",
            expected=f"at most {FEW_MESSAGES * branches} messages",
            got=f"{messages} messages",
        )
    for bank, statement in statements(run).items():
        if statement.fences > FEW_ROWS:
            return broken(
                f"After {len(committed(run))} transfers had finished, {bank} still stored "
                f"{statement.fences} database rows about reservations. The rows of finished transfers "
                "must be deleted.",
                expected=f"at most {FEW_ROWS} rows",
                got=f"{statement.fences} rows",
            )
    return kept()
