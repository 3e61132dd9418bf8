"""Judges of outcomes: one for each transaction, on disk before it is announced, and none by a participant in doubt."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.faults import Survival
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab4_transactions.twophase.facts import Disks, Facts, TxnFacts, facts, must_be_clean
from grading.lab4_transactions.twophase.judges.expected import are_committed, expected
from labs.lab4_transactions.twophase import Ack, Decision, Holdings, Outcome, Vote

# -- one outcome (TX2-S1) ---------------------------------------------------------------------------------------------


def one_outcome(run: Run) -> Verdict:
    """TX2-S1, AC1 to AC3: a transaction has one outcome, at all coordinators and participants."""
    found = facts(run)
    for known in found.txns.values():
        verdict = _one_outcome(known)
        if verdict.is_kept and known.is_committed:
            verdict = _all_agreed(known)
        if not verdict.is_kept:
            return verdict
    for account, txn, look in found.effects():
        said = found.of(txn).first(commit=True)
        if said is None or (look.event and said.event > look.event):
            return broken(
                f"{look.node} applied transaction {txn} to account {account}, although no coordinator had "
                "announced that it committed.",
                look.event,
                expected=f"no effect of {txn}",
                got=f"{account} = {look.seen.balance}, written by {txn}",
            )
    return _everywhere(run, found)


def _one_outcome(known: TxnFacts) -> Verdict:
    """No transaction is both committed and aborted. Those that only read have no effect, and may be both."""
    yes, no = known.first(commit=True), known.first(commit=False)
    if yes is None or no is None or not known.yes:
        return kept()
    first, second = sorted((yes, no), key=lambda said: said.event)
    names = {True: "committed", False: "aborted"}
    return broken(
        f"Transaction {known.txn} has two outcomes: the coordinator told {first.to} that it "
        f"{names[first.commit]}, and later told {second.to} that it {names[second.commit]}.",
        first.event,
        second.event,
        expected=f"{names[first.commit]} in every message",
        got=names[second.commit],
    )


def _all_agreed(known: TxnFacts) -> Verdict:
    said = known.first(commit=True)
    assert said is not None
    for holder in known.holders:
        if known.votes.get(holder, said.event) >= said.event:
            return broken(
                f"The coordinator committed transaction {known.txn} before participant {holder} had "
                "agreed to commit it.",
                said.event,
                expected=f"votes from {', '.join(known.holders)}",
                got=f"votes from {', '.join(known.votes) or 'nobody'}",
            )
    return kept()


def _everywhere(run: Run, found: Facts) -> Verdict:
    """Once all is well, a committed transaction has written all its accounts."""
    up = {a for a, h in run.probes.items() if isinstance(h, Holdings)}
    if not must_be_clean(run):
        return kept()
    done = {(account, txn) for account, txn, _ in found.effects()}
    for txn, known in found.txns.items():
        for step in known.steps:
            if not known.is_committed or step.is_look or step.holder not in up:
                continue
            if (step.account, txn) not in done:
                said = known.first(commit=True)
                assert said is not None
                return broken(
                    f"Transaction {txn} committed, but its update of account {step.account} was never "
                    "applied.",
                    said.event,
                    expected=f"{step.account} changed by {step.amount:+d}",
                    got="no write by this transaction",
                )
    return kept()


def ends_as_expected(run: Run) -> Verdict:
    """TX2-S1, AC4: where nothing fails, valid transactions are committed. ``shape["ends"]`` has each call's outcome."""
    return are_committed(run, expected(run, "ends") or (), "it was valid and no fault prevented it")


# -- on disk before it is said (TX2-S2) -------------------------------------------------------------------------------


def forced_before_said(run: Run) -> Verdict:
    """TX2-S2: a yes, a commit and an Ack are on disk before they are sent.

    Such a message is hollow until its sender has something on disk that it wrote since it could know: a yes since the
    work came, a commit since the last vote came, an Ack since the decision came. A crash before that is wrong.
    """
    found, disks = facts(run), Disks()
    hollow: dict[str, list[tuple[int, int, str, str]]] = {}
    for event in run.trace.events:
        if event.kind == Kind.SEND:
            if (said := _promised(found, event)) is not None:
                since, what, wanted = said
                if not disks.has_noted(event.node, since):
                    hollow.setdefault(event.node, []).append((event.id, since, what, wanted))
        elif event.kind == Kind.CRASH and Survival.ALL not in str(event.what).split():
            for said_at, since, what, wanted in hollow.pop(event.node, []):
                if not disks.has_noted(event.node, since):
                    return broken(
                        f"{what} before it had synced {wanted} to disk. It then crashed, and the record "
                        "was not on disk.",
                        since,
                        said_at,
                        expected=f"a sync of {wanted}, and of the file's directory, before the send",
                        got="no such record on disk",
                    )
        else:
            disks.see(event)
    return kept()


def _promised(found: Facts, event: Event) -> tuple[int, str, str] | None:
    """(event since which it could be known, what the message says, what must be on disk) of a message that promises."""
    match event.what:
        case Vote(txn, "yes"):
            since = found.of(txn).worked_on.get(event.node, 0)
            return since, f"{event.node} voted yes on transaction {txn}", "the prepare record"
        case Decision(txn, True) | Outcome(txn, True):
            known = found.of(txn)
            if not known.yes:
                return None
            since = max((vote for vote in known.votes.values() if vote < event.id), default=0)
            return (
                since,
                f"{event.node} announced the commit of transaction {txn}",
                "the commit record",
            )
        case Ack(txn):
            since = found.of(txn).told.get(event.node, 0)
            return (
                since,
                f"{event.node} acknowledged the commit of transaction {txn}",
                "the participant's commit record",
            )
    return None


# -- in doubt (TX2-S3) ------------------------------------------------------------------------------------------------


def waits_in_doubt(run: Run) -> Verdict:
    """TX2-S3: a participant in doubt shows its accounts to nobody, and does not decide."""
    found = facts(run)
    for look in found.looks:
        txn = look.seen.by
        if txn is not None and not _was_told(found.of(txn), look.node, look.event):
            return broken(
                f"{look.node} committed transaction {txn} before it had received the coordinator's "
                "decision.",
                found.of(txn).yes.get(look.node),
                look.event,
                expected="no change until the decision arrives",
                got=f"{look.seen.account} = {look.seen.balance}, written by {txn}",
            )
        if look.on_behalf_of is None or not look.is_first:
            continue
        for known in found.txns.values():
            if known.txn == look.on_behalf_of or not known.amount(look.seen.account):
                continue
            said = known.yes.get(look.node)
            if (
                said is not None
                and said < look.event
                and not _was_told(known, look.node, look.event)
            ):
                return broken(
                    f"{look.node} let transaction {look.on_behalf_of} read account {look.seen.account} "
                    f"too early. Transaction {known.txn} must keep that account locked until the "
                    "coordinator's decision arrives.",
                    said,
                    look.event,
                    expected="the account locked until the decision arrives",
                    got=look.seen,
                )
    for known in found.txns.values():
        for node, no in known.no.items():
            if known.yes.get(node, no) < no and not _was_told(known, node, no):
                return broken(
                    f"{node} voted yes on transaction {known.txn} and later voted no, before it had "
                    "received the decision. A yes vote must never be withdrawn.",
                    known.yes[node],
                    no,
                    expected="yes",
                    got="no",
                )
    for event, node, txn in found.acks:
        if not _was_told(found.of(txn), node, event):
            return broken(
                f"{node} sent an Ack for transaction {txn} before it had received the coordinator's "
                "decision.",
                event,
                expected="no Ack until the decision arrives",
                got="an Ack",
            )
    return kept()


def _was_told(known: TxnFacts, node: str, event: int) -> bool:
    """Whether the decision had reached the participant before the event; at the end (0), whether it ever has."""
    told = known.told.get(node)
    return told is not None and (not event or told < event)
