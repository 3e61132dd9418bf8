"""Checks the effects and outcomes of operations: RPC-S3, RPC-S4 and RPC-S5.

Each final balance must be the sum of all amounts that returned Ok, plus any subset of the amounts whose outcome
is unknown. Most amounts are powers of ten, so a wrong set of operations rarely produces a valid sum.
"""

from __future__ import annotations

from collections import defaultdict
from itertools import combinations

from distlab.check import Entry, Verdict, broken, kept, unknown
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from grading.lab0_rpc.calls.facts import (
    Asked,
    Requests,
    asked,
    balances_of,
    by_account,
    change_of,
    role,
)
from labs.lab0_rpc.protocol import Add, Answer, Call, RequestId


def _sums(amounts: list[int]) -> set[int]:
    """Return the sums of all subsets of ``amounts``."""
    found = {0}
    for amount in amounts:
        found |= {sum_ + amount for sum_ in found}
    return found


# -- Exactly-once effects ----------------------------------------------------------------------------------------


def each_effect_once(run: Run) -> Verdict:
    """Check RPC-S3: a balance includes each successful operation once, and each operation with an unknown outcome at
    most once.
    """
    balances = balances_of(run)
    if balances is None:
        return unknown(
            "A server was not running at the end of the run, so the balances could not be checked."
        )
    for account, entries in by_account(run):
        ok = [e for e in entries if e.is_ok]
        certain = sum(e.operation.amount for e in ok)
        # A failed operation that took effect violates RPC-S4 instead.
        doubtful = _sums([e.operation.amount for e in entries if not e.is_ok])
        balance = balances.get(account, 0)
        if balance - certain in doubtful:
            continue
        what, entry = _explained(ok, doubtful, balance - certain)
        return broken(
            f"Account {account!r} has the wrong final balance: {what}.",
            *([entry.call, entry.ret, *_written(run, entry)] if entry else []),
            expected=f"a balance of {certain}"
            + (
                ", plus any changes that were not reported as successful" if doubtful != {0} else ""
            ),
            got=f"a balance of {balance}",
        )
    return kept()


def _written(run: Run, entry: Entry) -> list[int]:
    """Return the event IDs of the calls for which a server synced this operation, and of the last such sync.

    Return an empty list unless the server synced it more than once.
    """
    synced = {event.cause: event.id for event in run.trace.of(Kind.SYNCED)}
    syncs = {e.cause: synced.get(e.id, e.id) for e in run.trace.of(Kind.SYNC)}
    calls = [
        event.id
        for event in run.trace.delivered(Call)
        if event.id in syncs
        and event.what.id.client == entry.client
        and (event.what.account, event.what.amount)
        == (entry.operation.account, entry.operation.amount)
    ]
    return [*calls, syncs[calls[-1]]] if len(calls) > 1 else []


def _explained(ok: list[Entry], doubtful: set[int], excess: int) -> tuple[str, Entry | None]:
    """Explain a wrong balance by up to three operations that were lost or applied twice. Return the text and one of
    them.
    """
    for count in (1, 2, 3):
        for some in combinations(ok, count):
            amount = sum(e.operation.amount for e in some)
            names = ", ".join(f"{e.operation.amount:+}" for e in some)
            if excess + amount in doubtful:
                return (
                    f"the change of {names} was reported as successful, but is missing from the balance",
                    some[-1],
                )
            if excess - amount in doubtful:
                return f"the change of {names} was applied twice", some[-1]
    return "no loss or repetition of up to three operations explains it", ok[-1] if ok else None


# -- Correct outcomes --------------------------------------------------------------------------------------------


def outcomes_are_true(run: Run) -> Verdict:
    """Check RPC-S4: each outcome matches what happened.

    Fail requires that the call was refused or never sent, and had no effect. Ok requires a successful reply. Info
    requires that no reply arrived in time.
    """
    for check in (_fails_without_effect, _refused_below_zero_only):
        if (verdict := check(run)).is_broken:
            return verdict
    requests = Requests(run)
    alike: dict[Asked, list[Entry]] = defaultdict(list)
    for entry in run.history.of_type(Add):
        alike[asked(entry)].append(entry)
    for what, entries in alike.items():
        failed = [e for e in entries if e.is_failed]
        never_sent = len(entries) - len(requests.sent[what])
        if len(failed) > max(0, never_sent) + len(requests.refused[what]):
            return broken(
                f"Client {failed[-1].client} reported Fail for {change_of(failed[-1].operation)}. It had "
                "sent the call and had received no refusal, so the operation could still take effect.",
                failed[-1].call,
                failed[-1].ret,
                expected="Info (outcome unknown)",
                got="Fail (no effect)",
            )
        ok = [e for e in entries if e.is_ok]
        if len(ok) > len(requests.granted[what]):
            return broken(
                f"Client {ok[-1].client} reported success for {change_of(ok[-1].operation)}, although it "
                "had not received a successful reply from any server. Without a reply, it must report "
                "the outcome as unknown.",
                ok[-1].call,
                ok[-1].ret,
                expected="Info (outcome unknown)",
                got="Ok (success)",
            )
        if len(entries) == 1 and entries[0].outcome is not None and entries[0].is_open:
            for id_ in requests.sent[what]:
                answer = requests.answered_at.get(id_)
                if answer is not None and _came_in_time(run, answer, entries[0]):
                    return broken(
                        f"Client {entries[0].client} reported the outcome of "
                        f"{change_of(entries[0].operation)} as unknown, although it had received the "
                        "server's reply.",
                        entries[0].call,
                        answer.id,
                        entries[0].ret,
                        expected="Fail (refused)" if answer.what.refused else "Ok (success)",
                        got="Info (outcome unknown)",
                    )
    return kept()


def _came_in_time(run: Run, answer: Event, entry: Entry) -> bool:
    """Return whether the reply arrived before the client chose the operation's outcome.

    A client may choose an outcome some time before reporting it, if a sync or a short timer delays the report.
    """
    if answer.id > entry.ret:
        return False
    story = run.trace.story(entry.ret)
    report = story[-1]
    is_long_before = answer.id < report.cause and answer.time + MOMENT < report.time
    return is_long_before or any(event.id == answer.id for event in story)


def _fails_without_effect(run: Run) -> Verdict:
    balances = balances_of(run)
    if balances is None:
        return unknown(
            "A server was not running at the end of the run, so the balances could not be checked."
        )
    for account, entries in by_account(run):
        excess = balances.get(account, 0) - sum(e.operation.amount for e in entries if e.is_ok)
        doubtful = _sums([e.operation.amount for e in entries if e.is_open])
        if excess in doubtful:
            continue
        for entry in entries:
            if entry.is_failed and excess - entry.operation.amount in doubtful:
                return broken(
                    f"Client {entry.client} reported Fail for {change_of(entry.operation)}, but the "
                    "account's final balance includes that change. Fail must mean that the operation "
                    "never takes effect.",
                    entry.call,
                    entry.ret,
                    *_written(run, entry),
                    expected=f"a final balance of {balances.get(account, 0) - entry.operation.amount}",
                    got=f"a final balance of {balances.get(account, 0)}",
                )
    return kept()


def _refused_below_zero_only(run: Run) -> Verdict:
    """Check that a server refuses a call if and only if the balance would become negative.

    Calls that the client has already settled are skipped, because the client ignores their replies.
    """
    calls: dict[RequestId, Event] = {}
    settled: dict[str, tuple[int, int]] = {}
    """Maps each client to its newest incarnation, and to the number below which that incarnation has settled all
    calls.
    """
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        message = event.what
        if role(run, event.node) != "server" or not isinstance(message, Call | Answer):
            continue
        id_ = message.id
        if isinstance(message, Call):
            calls.setdefault(id_, event)
            said = (id_.incarnation, message.settled)
            settled[id_.client] = max(said, settled.get(id_.client, said))
        elif id_ in calls and (id_.incarnation, id_.number) >= settled[id_.client]:
            call, answer = calls[id_], message
            held = answer.balance - (0 if answer.refused else call.what.amount)
            if answer.refused != (held + call.what.amount < 0):
                did = "refused" if answer.refused else "accepted"
                return broken(
                    f"Server {event.node} {did} a change of {call.what.amount:+} to account "
                    f"{call.what.account!r}, whose balance was {held}. A server must refuse a change if "
                    "and only if the balance would become negative.",
                    call.id,
                    event.id,
                    expected=f"a change that is {'accepted' if answer.refused else 'refused'}",
                    got=f"a change that is {did}",
                )
    return kept()


def answers_are_true(run: Run) -> Verdict:
    """Check RPC-S5: each successful operation returns the balance immediately after its own effect.

    In an account without withdrawals, the sorted results must increase by one deposit at a time.
    """
    for _, entries in by_account(run):
        if any(e.operation.amount <= 0 for e in entries):
            if (verdict := _results_follow_each_other(entries)).is_broken:
                return verdict
            continue
        open_sums = _sums([e.operation.amount for e in entries if e.is_open])
        before: Entry | None = None
        balance = 0
        for entry in sorted((e for e in entries if e.is_ok), key=lambda e: (e.value, e.call)):
            gap = entry.value - entry.operation.amount - balance
            if gap not in open_sums:
                return broken(
                    f"Client {entry.client} reported a balance of {entry.value} as the result of "
                    f"{change_of(entry.operation)}. The result must be the account's balance right after "
                    "that deposit, even if the request was retried.",
                    *([before.ret] if before else []),
                    entry.ret,
                    expected=(
                        f"a balance of {balance + entry.operation.amount}, plus any deposits whose outcome is "
                        "unknown"
                    ),
                    got=f"a balance of {entry.value}",
                )
            balance, before = entry.value, entry
    return kept()


def _results_follow_each_other(entries: list[Entry]) -> Verdict:
    """Check that "the reply to a deposit or withdrawal must show the account's balance right after that operation".

    The order of one account's operations is unknown. However, each must start from 0 or from another one's result,
    plus any operations whose outcome is unknown.
    """
    open_sums = _sums([e.operation.amount for e in entries if e.is_open])
    ok = [e for e in entries if e.is_ok]
    for entry in ok:
        starts = {0, *(other.value for other in ok if other is not entry)}
        before = entry.value - entry.operation.amount
        if not any(before - start in open_sums for start in starts):
            return broken(
                f"Client {entry.client} reported a balance of {entry.value} as the result of "
                f"{change_of(entry.operation)}. The balance before it would then have been {before}, "
                "but the account never had that balance.",
                entry.call,
                entry.ret,
                expected="the balance right after the operation",
                got=f"a balance of {entry.value}",
            )
    return kept()
