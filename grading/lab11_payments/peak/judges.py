"""The judges of part 11C. They compare the dispatcher's replies with the journal of the accounts service."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from distlab.check import Verdict, broken, kept, never
from distlab.core import Address
from distlab.grade.facts import a_few, for_each, ids
from distlab.grade.lab import Run, Situation
from distlab.grade.narrator import listed
from distlab.grade.situations import died
from distlab.grade.stability import is_fault_free
from distlab.trace import Event
from grading.lab11_payments.ledger.facts import Fund, changes, fund_name
from grading.lab11_payments.ledger.model import Step
from grading.lab11_payments.peak.cluster import config_of
from grading.lab11_payments.peak.facts import facts
from labs.lab11_payments.transfers import (
    BUSY,
    ESCROW,
    INSUFFICIENT_FUNDS,
    Declined,
    Transfer,
)

FEW = 10
"""If fewer reservations than this have arrived within the deadline, there is no overload."""


def _owed(run: Run, key: str, steps: dict[str, Step]) -> Iterator[tuple[Event, Counter[Fund]]]:
    """Yield the acknowledgement and the gains of each decision that preceded the key's ``Reserve`` and is not applied.

    ``steps`` has the latest step of each transfer in the journal so far.
    """
    known = facts(run)
    for other, acknowledgement in known.acknowledged.items():
        if acknowledgement.id < known.arrivals[key].id and steps.get(other) == Step.RESERVED:
            sign = 1 if known.decision(other) == Step.CONFIRMED else -1
            moved = changes(known.journal.latest[other].transfer)
            yield acknowledgement, +Counter({fund: sign * amount for fund, amount in moved.items()})


def _debits(transfer: Transfer) -> Counter[Fund]:
    return -Counter(changes(transfer))


def _objection(
    debits: Counter[Fund], available: Counter[Fund], owed: list[tuple[Event, Counter[Fund]]]
) -> tuple[str, list[Event]]:
    """Say what is wrong with a decline by the accounts service, and return the acknowledgements that show it."""
    # The accounts service knows only the total of the escrow account, so one order can use up another's money.
    accounts = {account for account, _ in debits}
    overdrawn = [fund for fund in -available if fund[0] == ESCROW and ESCROW in accounts]
    if any(available[fund] < debit for fund, debit in debits.items()):
        events = [event for event, gains in owed if gains & debits]
        keys = a_few([event.what.key for event in events])
        return f"the postponed decision for {keys} would have supplied the money", events
    text = f"there was enough money in {listed([fund_name(fund) for fund in debits])}"
    if overdrawn:
        text += (
            f". The accounts service declined it while {fund_name(overdrawn[0])}, "
            "which is part of the same account, was overdrawn"
        )
    events = [event for event, gains in owed if gains.keys() & overdrawn]
    if events:
        keys = a_few([event.what.key for event in events])
        text += f". The decision for {keys}, which supplies that account, was acknowledged but not applied"
    return text, events


def declines_only_real_shortages(run: Run) -> Verdict:
    known, steps = facts(run), dict[str, Step]()
    objections: dict[str, tuple[str, list[Event]]] = {}
    justified = set()
    for entry, available in known.journal.replay():
        key, debits = entry.transfer.key, _debits(entry.transfer)
        if entry.step != Step.DECLINED:
            steps[key] = entry.step
        elif key in known.arrivals:
            owed = list(_owed(run, key, steps))
            gains = sum((gains for _, gains in owed), Counter[Fund]())
            if any(available[fund] + gains[fund] < debit for fund, debit in debits.items()):
                justified.add(key)
            else:
                objections[key] = _objection(debits, available, owed)
    for reply in known.replies if Address("accounts") in run.probes else ():
        key = reply.what.key
        if reply.what == Declined(key, INSUFFICIENT_FUNDS) and key not in justified:
            unrecorded = "the journal of the accounts service shows no such shortage"
            cause, postponed = objections.get(key, (unrecorded, []))
            reason = f"The dispatcher declined {key} for insufficient funds, but {cause}."
            events = ids(*postponed, known.arrivals.get(key), reply)
            return broken(reason, *events, expected="Reserved", got="Declined")
    return kept()


@for_each(lambda run: facts(run).replies if Address("accounts") in run.probes else ())
def decisions_are_applied(run: Run, reply: Event) -> Iterator[Verdict]:
    known, key = facts(run), reply.what.key
    if known.due.get(key) is reply and known.journal.step_of(key) != known.decision(key):
        name = type(reply.what).__name__
        reason = f"The dispatcher replied {name} for {key}, but the accounts service never applied that decision."
        got = known.journal.step_of(key) or "unknown"
        yield never(
            reason, reply.id, expected=f"{key} is {known.decision(key)}", got=f"it is {got}"
        )


@for_each(lambda run: facts(run).replies if is_fault_free(run, allow_duplicates=True) else ())
def is_busy_only_under_load(run: Run, reply: Event) -> Iterator[Verdict]:
    if reply.what == Declined(reply.what.key, BUSY):
        since = reply.time - config_of(run.scenario).deadline
        recent = sum(since <= event.time <= reply.time for event in facts(run).arrivals.values())
        if recent < FEW:
            reason = (
                f"The dispatcher declined {reply.what.key} as busy, although the load was light."
            )
            events = ids(facts(run).arrivals.get(reply.what.key), reply)
            yield broken(reason, *events, expected=f"{FEW} recent reservations or more", got=recent)


def _has_postponed(run: Run) -> bool:
    known = facts(run)
    return any((known.applied_at(key) or 0) > e.time for key, e in known.acknowledged.items())


POSTPONED = Situation("a decision was acknowledged before it was applied", _has_postponed)
DISPATCHER_CRASHED = Situation("the dispatcher crashed", died("dispatcher"))
