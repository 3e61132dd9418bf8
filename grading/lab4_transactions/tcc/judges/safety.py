"""Judges of safety for part 4C: money is conserved, each branch has one outcome, and transfers are idempotent."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from distlab.check import Entry, Verdict, broken, kept
from distlab.check.money import never_negative
from distlab.grade.lab import Run, all_of
from distlab.trace import Event, Kind
from grading.lab4_transactions.tcc.cluster import OPENING, banks_of
from grading.lab4_transactions.tcc.facts import committed, is_finished, statements
from labs.lab4_transactions import tcc as m

# -- TX2-S4 -----------------------------------------------------------------------------------------------------------


def money_is_conserved(run: Run) -> Verdict:
    """TX2-S4: Check that no balance is negative, and that the final balances reflect exactly the committed
    transfers.
    """
    verdict = never_negative(_seen(run))
    if verdict.is_broken:
        return verdict
    for bank, statement in statements(run).items():
        for account in statement.accounts:
            if (least := min(account.available, account.frozen)) < 0:
                which = "frozen (reserved)" if account.frozen < 0 else "available"
                why, events = _why(run, bank, account.name, least)
                return broken(
                    f"The {which} balance of account {account.name!r} at {bank} is negative.{why}",
                    *events,
                    expected="a balance of 0 or more",
                    got=f"a balance of {least}",
                )
    if not is_finished(run):
        return kept()
    expected: Counter[tuple[str, str]] = Counter()
    for bank in banks_of(run.scenario.shape):
        for name, balance in OPENING:
            expected[bank, name] = balance
    for key, legs in committed(run).items():
        if total := sum(leg.amount for leg in legs):
            return broken(
                f"Transfer {key!r} succeeded, but its debits and credits add up to {total} instead of 0. "
                "Such a transfer creates or destroys money and must be rejected.",
                expected="amounts that add up to 0",
                got=f"the amounts {', '.join(f'{leg.amount:+d}' for leg in legs)}",
            )
        for leg in legs:
            expected[leg.bank, leg.account] += leg.amount
    for bank, statement in statements(run).items():
        for account in statement.accounts:
            owned = account.available + account.frozen
            if owned != expected[bank, account.name]:
                change = owned - expected[bank, account.name]
                why, events = _why(run, bank, account.name, change)
                return broken(
                    f"The final balance of account {account.name!r} at {bank} is not its opening balance "
                    f"plus the transfers that were reported as successful.{why}",
                    *events,
                    expected=f"a balance of {expected[bank, account.name]}",
                    got=f"a balance of {owned}, of which {account.frozen} is frozen",
                )
    return kept()


def _seen(run: Run) -> Iterator[tuple[dict[str, int], Entry | None]]:
    for entry in run.history.of_type(m.Look):
        if entry.is_ok:
            yield _amounts(entry.value), entry


def _amounts(statement: m.Statement) -> dict[str, int]:
    return {a.name: a.available for a in statement.accounts} | {
        f"{a.name} (frozen)": a.frozen for a in statement.accounts
    }


def _why(run: Run, bank: str, account: str, change: int) -> tuple[str, tuple[int, ...]]:
    """Return an explanation of a wrong balance, or "" if none is found, and its events with the decisive one last."""
    for explained in (
        _cannot_confirm(run, bank),
        _more_than_once(run, bank, account, change),
        _answered_otherwise(run),
    ):
        if explained is not None:
            return f" {explained[0]}", explained[1]
    return "", tuple(e.id for e in run.trace.sent(m.Confirmed, m.Cancelled) if e.node == bank)[-1:]


Explained = tuple[str, tuple[int, ...]] | None


def _cannot_confirm(run: Run, bank: str) -> Explained:
    """Explain the balance if the bank replied Tried, received no Cancel, and then could not confirm the branch."""
    tried: dict[tuple[int, int], int] = {}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.node != bank or not isinstance(event.what, (m.Tried, m.Cancel, m.Impossible)):
            continue
        name = event.what.xid, event.what.branch
        if isinstance(event.what, m.Tried):
            tried.setdefault(name, event.id)
        elif isinstance(event.what, m.Cancel):
            tried.pop(name, None)
        elif name in tried:
            said = (
                "The bank accepted a reservation but later could not confirm it. It may not have saved "
                "the reservation to disk."
            )
            return said, (event.id, tried[name])
    return None


def _more_than_once(run: Run, bank: str, account: str, change: int) -> Explained:
    """Explain the balance if it is wrong by exactly the amount that applying duplicate Confirm requests would add."""
    amounts = {
        (event.what.xid, event.what.branch): event.what.amount
        for event in run.trace.delivered(m.Try)
        if event.node == bank and event.what.account == account
    }
    copies: dict[tuple[int, int], list[int]] = {}
    for event in run.trace.sent(m.Confirmed):
        if event.node == bank:
            copies.setdefault((event.what.xid, event.what.branch), []).append(event.id)
    for name, events in copies.items():
        if len(events) > 1 and change == (len(events) - 1) * amounts.get(name, 0):
            return (
                f"The bank received {len(events)} Confirm requests for one reservation (transaction "
                f"{name[0]}, branch {name[1]}) and applied the amount each time."
            ), tuple(events)
    return None


def _answered_otherwise(run: Run) -> Explained:
    """Explain the balance if a transfer returned Ok but was canceled, or was executed more than once."""
    tried: dict[int, dict[int, Event]] = {}
    ended: dict[int, Event] = {}
    for event in run.trace.sent(m.Try, m.Confirm, m.Cancel):
        if isinstance(event.what, m.Try):
            tried.setdefault(event.what.xid, {}).setdefault(event.what.branch, event)
        else:
            ended.setdefault(event.what.xid, event)
    answers = {e.what.number: e.id for e in reversed(run.trace.sent(m.Result)) if e.what.committed}
    for entry in run.history.of_type(m.Transfer):
        legs = entry.operation.legs
        key = entry.operation.key
        if not entry.is_ok or list(committed(run).values()).count(legs) > 1:
            continue  # the messages do not distinguish two transfers with equal legs
        own = [xid for xid, branches in tried.items() if _is_of(branches, legs)]
        done = [xid for xid in own if xid in ended and isinstance(ended[xid].what, m.Confirm)]
        if len(done) > 1:
            first, second = done[:2]
            said = f"Transfer {key!r} was executed twice, as transactions {first} and {second}."
            return said, (ended[first].id, min(e.id for e in tried[second].values()))
        if own and not done and all(xid in ended for xid in own):
            said = (
                f"Transfer {key!r} was reported as successful but then canceled. The transaction manager "
                "may have replied before its decision was on disk."
            )
            return said, (ended[own[0]].id, answers[entry.ticket])
    return None


def _is_of(branches: dict[int, Event], legs: tuple[m.Leg, ...]) -> bool:
    """Return whether these Try requests could belong to a transfer with these legs."""
    return all(
        branch < len(legs)
        and legs[branch] == m.Leg(event.peer, event.what.account, event.what.amount)
        for branch, event in branches.items()
    )


# -- TX2-S5 -----------------------------------------------------------------------------------------------------------


def branches_end_once(run: Run) -> Verdict:
    """TX2-S5: Check that each bank's replies are consistent, and that all branches get the same valid decision."""
    return all_of(_banks_are_right, _manager_is_right)(run)


_REPLIED = {m.Tried: "accepted", m.Confirmed: "confirmed", m.Cancelled: "canceled"}


def _banks_are_right(run: Run) -> Verdict:
    said: dict[tuple[str, int, int], dict[type, int]] = {}
    for event in run.trace.sent(m.Tried, m.Confirmed, m.Cancelled):
        what = event.what
        before = said.setdefault((event.node, what.xid, what.branch), {})
        name = f"reservation {what.branch} of transaction {what.xid}"
        wrong = {
            m.Tried: (
                m.Cancelled,
                "although it had already canceled that reservation. The reserved money may never be "
                "released",
            ),
            m.Confirmed: (m.Cancelled, "although it had already canceled that reservation"),
            m.Cancelled: (
                m.Confirmed,
                "although it had already confirmed that reservation. A confirmed reservation must stay "
                "confirmed",
            ),
        }[type(what)]
        if wrong[0] in before:
            return broken(
                f"Participant {event.node} replied that it had {_REPLIED[type(what)]} {name}, {wrong[1]}.",
                before[wrong[0]],
                event.id,
            )
        if isinstance(what, m.Confirmed) and m.Tried not in before:
            return broken(
                f"Participant {event.node} replied that it had confirmed {name}, although it had never "
                "accepted that reservation.",
                event.id,
            )
        before.setdefault(type(what), event.id)
    return kept()


def _manager_is_right(run: Run) -> Verdict:
    branches: dict[int, set[int]] = {}
    tried: dict[int, set[int]] = {}
    decided: dict[int, Event] = {}
    over: dict[int, set[int]] = {}
    told: set[tuple[int, int]] = set()
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.node != "manager":
            continue
        match event.kind, event.what:
            case Kind.SEND, m.Try(xid, branch):
                branches.setdefault(xid, set()).add(branch)
            case Kind.DELIVER, m.Tried(xid, branch):
                tried.setdefault(xid, set()).add(branch)
            case Kind.DELIVER, m.Confirmed(xid, branch) | m.Cancelled(xid, branch):
                over.setdefault(xid, set()).add(branch)
            case Kind.SEND, m.Forget(below):
                for xid in sorted(branches):
                    if xid < below and (left := branches[xid] - over.get(xid, set())):
                        what = (
                            "the bank had not yet acknowledged the Confirm or Cancel request for it"
                            if (xid, min(left)) in told
                            else "the manager had sent neither a Confirm nor a Cancel request for it"
                        )
                        return broken(
                            "The transaction manager told the banks to forget all transactions numbered "
                            f"below {below}, but transaction {xid} had not finished. Its reservation "
                            f"{min(left)} was still open: {what}.",
                            event.id,
                        )
            case Kind.SEND, m.Confirm(xid, branch) | m.Cancel(xid, branch):
                told.add((xid, branch))
                first = decided.setdefault(xid, event)
                if type(first.what) is not type(event.what):
                    return broken(
                        f"The transaction manager changed its decision on transaction {xid}: it sent a "
                        f"{type(first.what).__name__} request and later a {type(event.what).__name__} "
                        "request. It must confirm (commit) all reservations of a transaction or cancel "
                        "(abort) all of them.",
                        first.id,
                        event.id,
                    )
                missing = branches.get(xid, set()) - tried.get(xid, set())
                if isinstance(event.what, m.Confirm) and missing:
                    return broken(
                        f"The transaction manager sent a Confirm (commit) request for transaction {xid} "
                        "before every bank had accepted its reservation. The manager had not yet "
                        f"received an acceptance (a Tried reply) for reservation {min(missing)}.",
                        event.id,
                    )
    return kept()


# -- TX2-S6 -----------------------------------------------------------------------------------------------------------


def one_key_one_transfer(run: Run) -> Verdict:
    """TX2-S6: Check that each idempotency key has one outcome, and that reusing a key with different legs fails."""
    happened: dict[str, Entry] = {}
    for entry in run.history.of_type(m.Transfer):
        if not entry.is_ok:
            continue
        key, legs = entry.operation.key, entry.operation.legs
        first = happened.setdefault(key, entry)
        if first.operation.legs != legs:
            return broken(
                f"Two different transfers used the same key {key!r}, and both succeeded. A key identifies "
                "one transfer, so that retries can be detected, and the second transfer must therefore "
                "fail.",
                first.ret,
                entry.ret,
            )
    for entry in run.history.of_type(m.Transfer):
        first = happened.get(entry.operation.key, entry)
        if entry.is_failed and first.operation == entry.operation and first is not entry:
            return broken(
                f"Two identical requests for transfer {entry.operation.key!r} got different results: one "
                "succeeded and the other failed.",
                first.ret,
                entry.ret,
                expected="the same reply to both requests",
                got=f"Ok for one, and Fail ({entry.outcome.reason!r}) for the other",  # type: ignore[union-attr]
            )
    return kept()
