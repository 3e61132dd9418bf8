"""Judges of part 4B: heuristic decisions, status reports and deadlock detection.

The judges of part 4A also apply, but only to runs in which the administrator forces no outcome.
"""

from __future__ import annotations

from collections.abc import Iterator

from distlab.check import Verdict, bounded_liveness, broken, kept
from distlab.core import MS
from distlab.grade.facts import for_each
from distlab.grade.lab import Judge, Run
from distlab.grade.narrator import counted
from distlab.trace import Event, Kind
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.shared.families import TIMED
from grading.lab4_transactions.twophase.facts import facts, must_be_clean
from grading.lab4_transactions.twophase.judges.expected import expected, shown_by, words
from grading.lab4_transactions.twophase.judges.locks import Claim, claims
from labs.lab4_transactions.databases import (
    Force,
    Forced,
    Noticeboard,
    Report,
    Standing,
    Victim,
    Wait,
)
from labs.lab4_transactions.twophase import Refused, Transact, Txn, Vote, Work, Worked


def undisturbed(judge: Judge) -> Judge:
    """Return a judge that applies ``judge`` only to runs in which no outcome was forced, and passes all other runs."""

    def judged(run: Run) -> Verdict:
        # Look for the Force request, not its reply, because the gateway may have crashed before replying.
        interfered = bool(run.trace.delivered(Force))
        return kept() if interfered else judge(run)

    return judged


def forcings(run: Run) -> list[Event]:
    """Return the messages in which a gateway confirms that an outcome was forced."""
    return run.trace.sent(Forced)


# -- heuristics (TX2-H1) ----------------------------------------------------------------------------------------------


def mixes_are_reported(run: Run) -> Verdict:
    """TX2-H1: Check that the administrator gets a report if and only if a forced outcome contradicts the decision."""
    found = facts(run)
    forced = {(event.node, event.what.txn): event.what.commit for event in forcings(run)}
    for event in run.trace.sent(Report):
        txn, decided, done = event.what.txn, event.what.decided, event.what.done
        wrong = forced.get((event.node, txn), done) != done
        if wrong or decided == done or decided != found.of(txn).is_committed:
            return broken(
                f"Participant {event.node} sent the administrator a false report of a conflict over "
                f"transaction {txn}. It reported that the coordinator decided {_end(decided)} and that "
                f"the administrator manually told the database {_end(done)}. A Report message is allowed "
                "only if both statements are true and the two outcomes differ.",
                event.id,
                expected=(
                    "no such report (the coordinator's actual outcome was "
                    f"{_end(found.of(txn).is_committed)})"
                ),
                got="a report",
            )
    if not must_be_clean(run):
        return kept()
    boards = [probe for probe in run.probes.values() if isinstance(probe, Noticeboard)]
    known = {report.txn for board in boards for report in board.reports}
    for event in forcings(run):
        txn, done = event.what.txn, event.what.commit
        decided = found.of(txn).is_committed
        if decided != done and txn not in known:
            return broken(
                f"The administrator manually told participant {event.node} {_end(done)} transaction "
                f"{txn}, but the coordinator decided {_end(decided)} it. The administrator never received "
                "a report of this conflict. The participant must resend its Report message until the "
                "administrator acknowledges it.",
                event.id,
                expected=f"a report about transaction {txn}",
                got=f"reports only about {_names(known)}" if known else "no reports",
            )
    for address, probe in run.probes.items():
        if isinstance(probe, Standing) and probe.forced:
            return broken(
                f"Participant {address} still stores a record of transaction {probe.forced[0]}, which the "
                "administrator committed or aborted by hand. It must delete the record with forget() "
                "once the coordinator decides the same way, or once the administrator acknowledges the "
                "report of a conflict.",
            )
    return kept()


def yes_is_for_life(run: Run) -> Verdict:
    """TX2-S1: Check that a participant that voted yes does not vote no before it receives the decision."""
    for known in facts(run).txns.values():
        for node, no in known.no.items():
            if known.yes.get(node, no) < no < known.told.get(node, no + 1):
                return broken(
                    f"Participant {node} voted yes on transaction {known.txn} and later voted no, before "
                    "it had received the coordinator's decision. A yes vote must never be withdrawn.",
                    known.yes[node],
                    no,
                )
    return kept()


def _end(commit: bool) -> str:
    return "to commit" if commit else "to abort"


# -- status reports (TX2-H2) ------------------------------------------------------------------------------------------


def lists_are_true(run: Run) -> Verdict:
    """TX2-H2: Check that each gateway lists exactly its in-doubt transactions and its lock waits.

    Such a run ends at ``shape["look_at"]``, 20 ms after its last message.
    """
    if expected(run, "look_at") is None:
        return kept()
    found = facts(run)
    for address, probe in run.probes.items():
        if not isinstance(probe, Standing) or not _is_at_rest(run, address):
            continue
        doubts = {
            known.txn
            for known in found.txns.values()
            if address in known.yes and address not in known.told
        }
        if set(probe.in_doubt) != doubts:
            return broken(
                f"The status report (probe()) of participant {address} does not list exactly its in-doubt "
                "transactions. A transaction is in doubt from the participant's yes vote until the "
                "coordinator's decision arrives.",
                *(found.of(txn).yes[address] for txn in sorted(doubts)),
                expected=f"in doubt: {_names(doubts)}",
                got=f"in doubt: {_names(probe.in_doubt)}",
            )
        waits = _waits(run, address)
        if set(probe.blocked) != waits:
            return broken(
                f"The status report (probe()) of participant {address} omits a lock wait or lists one "
                "that does not exist. A blocked transaction waits for every earlier transaction that "
                "holds or requests a conflicting lock. Only the waits that differ are shown.",
                expected=_lines(waits - set(probe.blocked)),
                got=_lines(set(probe.blocked) - waits),
            )
    return kept()


def _is_at_rest(run: Run, address: str) -> bool:
    """Return whether the gateway's messages determine its lists, as they always do in a schedule."""
    events = [e for e in run.trace.of(Kind.SEND, Kind.DELIVER) if e.node == address]
    news = {(type(e.what), e.what.txn): e.time for e in reversed(events) if hasattr(e.what, "txn")}
    # A transaction may release its read locks when it votes yes.
    doubts = [k for k in facts(run).txns.values() if address in k.yes and address not in k.told]
    return TIMED not in run.scenario.shape or (
        conditions.stays_up(run, address, 0, run.time)
        and max(news.values(), default=0) < run.time - 20 * MS
        and not any(step.is_look and step.holder == address for k in doubts for step in k.steps)
        and not run.trace.delivered(Force)
        and not any(c.answered == c.work.time and not c.granted for c in claims(run))
    )


def _waits(run: Run, address: str) -> set[Wait]:
    """Return the lock waits at this gateway, computed from the messages that it sent and received."""
    found = facts(run)
    came: dict[Txn, dict[str, bool]] = {}
    worked: set[Txn] = set()
    ended: set[Txn] = set()
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        if event.node != address:
            continue
        match event.what:
            case Work(txn, steps) if event.kind == Kind.DELIVER and txn not in {*came, *ended}:
                came[txn] = {step.account: step.is_look for step in steps}
            case Worked(txn):
                worked.add(txn)
            case Refused(txn) | Vote(txn, "read" | "no"):
                ended.add(txn)
                came.pop(txn, None)
    for known in found.txns.values():
        if address in known.told or (address in known.votes and address not in known.yes):
            came.pop(known.txn, None)
    return {
        Wait(waiter, holder, account)
        for waiter, wants in came.items()
        for account, is_look in wants.items()
        for holder, has in list(came.items())[: list(came).index(waiter)]
        if waiter not in worked and account in has
        if not (is_look and has[account])
    }


def _names(txns: object) -> str:
    return ", ".join(sorted(map(str, txns))) or "no transaction"  # type: ignore[call-overload]


def _lines(waits: set[Wait]) -> str:
    return (
        "; ".join(
            f"transaction {w.waiter} waits for {w.holder} on account {w.account}"
            for w in sorted(waits)
        )
        or "no such wait"
    )


# -- deadlocks (TX2-L4) -----------------------------------------------------------------------------------------------


@for_each(lambda run: claims(run) if conditions.is_calm(run) else [])
def deadlocks_are_broken(run: Run, claim: Claim) -> Iterator[Verdict]:
    """TX2-L4: Check that no deadlock lasts for 250 ms, and that each victim is in a deadlock that others survive."""
    txn, at, edges, lasting = claim.work.what.txn, claim.work.time, set(), set()
    for waiter, holder in ((c, other) for c in claims(run) for other in c.ahead):
        edges.add(edge := (waiter.work.what.txn, holder.work.what.txn))
        if waiter.work.time <= at < min(waiter.answered, holder.released, run.time) - 250 * MS:
            lasting.add(edge)
    if txn in _reached(lasting, txn):
        yield broken(f"The deadlock of transaction {txn} lasted for over 250 ms.", claim.work.id)
    chosen = {event.what.txn: event.id for event in run.trace.sent(Victim)}
    back = {(b, a) for a, b in edges}
    if txn in chosen and _reached(edges, txn) & _reached(back, txn) <= chosen.keys():
        reason = f"The detector chose transaction {txn} as a victim, although it was in no deadlock"
        yield broken(f"{reason}, or all others in its deadlock were chosen too.", chosen[txn])


def _reached(edges: set[tuple[Txn, Txn]], start: Txn) -> set[Txn]:
    """Return the ends of all nonempty paths from ``start``."""
    found: set[Txn] = set()
    while more := {b for a, b in edges if a == start or a in found} - found:
        found |= more
    return found


def few_victims(run: Run) -> Verdict:
    """TX2-L4: Check that each deadlock is broken in time, by aborting one transaction.

    ``shape["victims"]`` is the number of transactions that may fail. ``shape["within"]`` is the time limit for
    each transaction.
    """
    most = expected(run, "victims")
    if most is None:
        return kept()
    calls = [entry for entry in run.history if isinstance(entry.operation, Transact)]
    failed = [entry for entry in calls if not entry.is_ok]
    if len(failed) > most:
        return broken(
            f"{len(failed)} of {len(calls)} transactions failed, but at most {most} may fail in this run. "
            "A transaction may be aborted only to break a deadlock, and one abort per deadlock is enough.",
            *(entry.ret for entry in failed if entry.ret),
            expected=f"at most {counted(most, 'failed transaction')}",
            got=counted(len(failed), "failed transaction"),
        )
    within = expected(run, "within")
    for entry in calls:
        if entry.ended is None or entry.ended > entry.began + within:
            late = bounded_liveness(
                entry.ended, entry.began + within, f"the reply to {words(entry)}"
            )
            return shown_by(late, entry.call)
    return kept()


# -- situations -------------------------------------------------------------------------------------------------------


def mixed(run: Run) -> bool:
    """Return whether a forced outcome contradicted the coordinator's decision."""
    found = facts(run)
    return any(e.what.commit != found.of(e.what.txn).is_committed for e in forcings(run))


def agreed(run: Run) -> bool:
    """Return whether a forced outcome matched the coordinator's decision."""
    found = facts(run)
    return any(e.what.commit == found.of(e.what.txn).is_committed for e in forcings(run))


def crashed_after_force(run: Run) -> bool:
    """Return whether a gateway restarted after an outcome had been forced at that gateway."""
    starts = [event for event in run.trace.of(Kind.START) if event.incarnation > 0]
    return any(start.node == e.node and start.id > e.id for e in forcings(run) for start in starts)


def somebody_gave_way(run: Run) -> bool:
    """Return whether the deadlock detector chose a transaction to abort."""
    return bool(run.trace.sent(Victim))


def looked_at_doubt(run: Run) -> bool:
    """Return whether the run ended with one transaction in doubt and another waiting for a lock."""
    probes = [probe for probe in run.probes.values() if isinstance(probe, Standing)]
    return (
        "look_at" in run.scenario.shape
        and any(probe.in_doubt for probe in probes)
        and any(probe.blocked for probe in probes)
    )
