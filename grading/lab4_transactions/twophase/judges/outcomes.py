"""Judges of atomic commit (TX2-S1), durability (TX2-S2) and in-doubt transactions (TX2-S3)."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept
from distlab.faults import Survival
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab4_transactions.twophase.facts import Disks, Facts, TxnFacts, facts, must_be_clean
from grading.lab4_transactions.twophase.judges.expected import are_committed, expected, named
from labs.lab4_transactions.twophase import Ack, Decision, Holdings, Outcome, Vote

# -- one outcome (TX2-S1) ---------------------------------------------------------------------------------------------


def one_outcome(run: Run) -> Verdict:
    """TX2-S1, AC1 to AC3: Check that each transaction has the same outcome at all coordinators and participants."""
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
                f"Participant {look.node} applied transaction {txn} to account {account}, although no "
                "coordinator had announced a commit of that transaction.",
                look.event,
                expected=f"no write by transaction {txn}",
                got=f"a balance of {look.seen.balance}, written by transaction {txn}",
            )
    return _everywhere(run, found)


def _one_outcome(known: TxnFacts) -> Verdict:
    """Check that the transaction is not both committed and aborted. A read-only transaction is exempt."""
    yes, no = known.first(commit=True), known.first(commit=False)
    if yes is None or no is None or not known.yes:
        return kept()
    first, second = sorted((yes, no), key=lambda said: said.event)
    names = {True: "committed", False: "aborted"}
    return broken(
        f"Transaction {known.txn} has two outcomes. The coordinator told {named(first.to)} that the "
        f"transaction had {names[first.commit]}, and later told {named(second.to)} that it had "
        f"{names[second.commit]}.",
        first.event,
        second.event,
    )


def _all_agreed(known: TxnFacts) -> Verdict:
    said = known.first(commit=True)
    assert said is not None
    for holder in known.holders:
        if known.agreed.get(holder, said.event) >= said.event:
            return broken(
                f"The coordinator committed transaction {known.txn} before it had received a yes vote "
                f"from participant {holder}.",
                said.event,
                expected=f"yes votes from {', '.join(known.holders)}",
                got=(
                    "yes votes from "
                    f"{', '.join(sorted(who for who, at in known.agreed.items() if at < said.event)) or 'no node'}"
                ),
            )
    return kept()


def _everywhere(run: Run, found: Facts) -> Verdict:
    """Check that, after the faults stop, each committed transaction has been applied to all accounts that it writes."""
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
                    f"Transaction {txn} committed, but participant {step.holder} never applied the "
                    f"transaction's update to account {step.account}.",
                    said.event,
                    expected=f"a balance change of {step.amount:+d}",
                    got="no balance change by this transaction",
                )
    return kept()


def ends_as_expected(run: Run) -> Verdict:
    """TX2-S1, AC4: Check that valid transactions commit in a fault-free run. ``shape["ends"]`` lists the outcomes."""
    return are_committed(run, expected(run, "ends") or (), "it was valid and no fault prevented it")


# -- durability (TX2-S2) ----------------------------------------------------------------------------------------------


def forced_before_said(run: Run) -> Verdict:
    """TX2-S2: Check that a yes vote, a commit decision and an Ack are each on disk before they are sent.

    The judge cannot parse the log, so it accepts any durable write made after the message's trigger arrived. The
    trigger is the Work for a yes vote, the last vote for a commit, and the Decision for an Ack. A violation is
    reported if the sender crashes while it has no such write.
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
                        f"{what} before it had synced {wanted} to disk. The node then crashed while that "
                        "record was still not on disk. It must sync the record and the log file's "
                        "directory before it sends the message.",
                        since,
                        said_at,
                    )
        else:
            disks.see(event)
    return kept()


def _promised(found: Facts, event: Event) -> tuple[int, str, str] | None:
    """If the message needs a durable record, return its trigger event and descriptions of the message and the
    record.
    """
    match event.what:
        case Vote(txn, "yes"):
            since = found.of(txn).worked_on.get(event.node, 0)
            return (
                since,
                f"Participant {event.node} voted yes on transaction {txn}",
                "the log record of that vote",
            )
        case Decision(txn, True) | Outcome(txn, True):
            known = found.of(txn)
            if not known.yes:
                return None
            since = max((vote for vote in known.agreed.values() if vote < event.id), default=0)
            return (
                since,
                f"Coordinator {event.node} announced the commit of transaction {txn}",
                "the commit record",
            )
        case Ack(txn):
            known = found.of(txn)
            if not known.is_committed or event.node not in known.writers:
                return None  # the participant has no commit that it could lose
            since = known.told.get(event.node, 0)
            return (
                since,
                f"Participant {event.node} acknowledged the commit of transaction {txn}",
                "its own commit record",
            )
    return None


def commits_stay_applied(run: Run) -> Verdict:
    """TX2-S2: Check that a participant never reads an account as it was before a commit that it has acknowledged.

    An Ack "confirms that the commit is on the participant's disk", and recovery must "apply the changes". Writers
    hold exclusive locks, so the order of their yes votes is the order of their writes.
    """
    found = facts(run)
    acks: dict[str, list[tuple[int, TxnFacts]]] = {}
    for event, node, txn in found.acks:
        known = found.of(txn)
        for step in known.steps if known.is_committed and node in known.yes else ():
            if step.amount and step.holder == node:
                acks.setdefault(step.account, []).append((event, known))
    for look in found.looks:
        seen, reader = look.seen, look.on_behalf_of
        if reader is None or not look.is_first:
            continue
        written = found.of(seen.by).yes.get(look.node, look.event) if seen.by else 0
        for ack, known in acks.get(seen.account, ()):
            # A repeated Worked may hold what the transaction read before that commit began.
            if (
                ack < found.of(reader).worked_on.get(look.node, 0)
                and written < known.yes[look.node]
            ):
                return broken(
                    f"Participant {look.node} acknowledged the commit of transaction {known.txn}, but "
                    f"later read account {seen.account} without that transaction's update. A commit must "
                    "stay applied, even after a restart.",
                    ack,
                    look.event,
                    expected=f"the balance that {known.txn} or a later transaction wrote",
                    got=f"the balance that {seen.by} wrote" if seen.by else "the opening balance",
                )
    return kept()


# -- in doubt (TX2-S3) ------------------------------------------------------------------------------------------------


def waits_in_doubt(run: Run) -> Verdict:
    """TX2-S3: Check that an in-doubt participant keeps its write locks and its vote, and does not decide on its own."""
    found = facts(run)
    for look in found.looks:
        txn = look.seen.by
        if txn is not None and not _was_told(found.of(txn), look.node, look.event):
            return broken(
                f"Participant {look.node} committed transaction {txn} before it had received the "
                "coordinator's decision.",
                found.of(txn).yes.get(look.node),
                look.event,
                expected=f"no write to account {look.seen.account} before the decision arrives",
                got=f"a write that set the balance to {look.seen.balance}",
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
                    f"Participant {look.node} let transaction {look.on_behalf_of} read account "
                    f"{look.seen.account}, which transaction {known.txn} had locked for writing. The "
                    f"participant had voted yes on {known.txn}, so it must keep that lock until the "
                    "coordinator's decision arrives.",
                    said,
                    look.event,
                )
    for known in found.txns.values():
        for node, no in known.no.items():
            if known.yes.get(node, no) < no and not _was_told(known, node, no):
                return broken(
                    f"Participant {node} voted yes on transaction {known.txn} and later voted no, before "
                    "it had received the coordinator's decision. A yes vote must never be withdrawn.",
                    known.yes[node],
                    no,
                )
    for event, node, txn in found.acks:
        if not _was_told(found.of(txn), node, event):
            return broken(
                f"Participant {node} acknowledged the coordinator's decision on transaction {txn} before "
                "it had received any decision. It must send its Ack message only after the decision "
                "arrives.",
                event,
            )
    return kept()


def _was_told(known: TxnFacts, node: str, event: int) -> bool:
    """Return whether the participant received the decision before the event. Event 0 stands for the end of the run."""
    told = known.told.get(node)
    return told is not None and (not event or told < event)
