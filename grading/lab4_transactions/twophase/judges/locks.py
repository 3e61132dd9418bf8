"""Judges of the participants' lock queues, which are reconstructed from the messages of a drawn scenario."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec import Struct

from distlab.check import Verdict, broken
from distlab.core import MS
from distlab.grade.facts import for_each, ms, once_per_run
from distlab.grade.lab import Run
from distlab.trace import Event, Kind
from grading.lab4_transactions.shared.conditions import NEVER, is_calm, stays_up
from grading.lab4_transactions.twophase.facts import facts
from labs.lab4_transactions import twophase as m
from labs.lab4_transactions.databases import Forced

AT_ONCE = 30 * MS
"""The time within which a participant must grant a lock that has become free."""


class Claim(Struct):
    """A transaction's request for its locks at one participant, and when it stopped waiting and left the queues."""

    work: Event
    ahead: list[Claim]
    """The earlier claims that conflict with this one."""
    granted: Event | None = None
    answered: int = NEVER
    released: int = NEVER


@once_per_run
def claims(run: Run) -> list[Claim]:
    """Return the claims at the participants that never crash, in the order of their arrival."""
    nodes = [n for n in run.cluster.with_role("participant") if stays_up(run, n, 0, run.time)]
    queues: dict[str, dict[m.Txn, Claim]] = {node: {} for node in nodes}
    epochs: dict[str, dict[str, int]] = {node: {} for node in nodes}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER):
        queue, txn = queues.get(event.node), getattr(event.what, "txn", None)
        if queue is None or txn is None:
            continue
        match event.what:
            case m.Work(_, steps) if txn not in queue:
                recent = [c for c in queue.values() if c.released + AT_ONCE > event.time]
                queue[txn] = Claim(event, [c for c in recent if conflict(steps, c.work.what.steps)])
                if facts(run).of(txn).told.get(event.node, NEVER) < event.id:
                    queue[txn].answered = event.time  # the abort has overtaken the Work
            case m.Worked() if txn in queue and queue[txn].answered == NEVER:
                queue[txn].granted, queue[txn].answered = event, event.time
            case m.Decision() | m.Refused() | m.Vote(_, "no" | "read") | Forced() if txn in queue:
                queue[txn].answered = min(queue[txn].answered, event.time)
                queue[txn].released = min(queue[txn].released, event.time)
        _excuse_orphans(queue, epochs[event.node], event)
    return [claim for queue in queues.values() for claim in queue.values()]


def _excuse_orphans(queue: dict[m.Txn, Claim], epochs: dict[str, int], event: Event) -> None:
    """Update the newest epoch that a participant has seen of each coordinator, and end the waits of older epochs.

    A restarted coordinator expects no reply to its earlier Work, so the participant may abort that work silently.
    """
    txn = event.what.txn
    newest = epochs.setdefault(txn.coordinator, txn.epoch)
    if txn.epoch == newest:
        return
    epochs[txn.coordinator] = max(newest, txn.epoch)
    for other, claim in queue.items():
        if other.epoch < epochs[other.coordinator]:
            claim.answered = min(claim.answered, event.time)


def conflict(steps: tuple[m.Step, ...], others: tuple[m.Step, ...]) -> bool:
    return any(a.account == b.account and (a.amount or b.amount) for a in steps for b in others)


@for_each(claims)
def free_locks_are_granted(run: Run, claim: Claim) -> Iterator[Verdict]:
    """Check that no transaction keeps waiting after all conflicting transactions ahead of it have ended."""
    free = max([claim.work.time, *(other.released for other in claim.ahead)])
    within = 250 * MS if "detector" in run.cluster.members else AT_ONCE
    if min(claim.answered, run.time) > free + within:
        reason = f"Participant {claim.work.node} kept transaction {claim.work.what.txn} waiting"
        yield broken(f"{reason}, although its locks were free from {ms(free)} on.", claim.work.id)


@for_each(claims)
def queues_are_fair(run: Run, claim: Claim) -> Iterator[Verdict]:
    """TX2-L3: Check that locks are granted in order, that waits time out, and that aborts are announced."""
    work, name = claim.work, f"Transaction {claim.work.what.txn} at participant {claim.work.node}"
    for other in claim.ahead:
        if claim.granted and other.answered > claim.granted.time + AT_ONCE:
            reason = f"{name} got a lock for which {other.work.what.txn} had asked first."
            yield broken(f"{reason} Locks must be granted in order.", other.work.id, work.id)
    if min(claim.answered, run.time) > work.time + (run.scenario.shape["lock_wait"] + 100) * MS:
        yield broken(f"{name} was not refused after it had waited for config.lock_wait.", work.id)
    if is_calm(run) and claim.granted and claim.released == NEVER:
        yield broken(f"{name} got its locks, but no Decision arrived to release them.", work.id)
