"""Judges of part 4E2, which compare the delivered messages with the committed sales."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.grade.stability import is_fault_free
from distlab.trace import Event, Kind
from grading.lab4_transactions.messages.cluster import (
    BROKER,
    BROKER_CONFIG,
    CONSUMER,
    IN_TIME,
    SELLER,
    SELLER_CONFIG,
)
from grading.lab4_transactions.shared import conditions
from grading.lab4_transactions.twophase.judges.expected import reply_to
from labs.lab4_transactions.txmsg import BrokerView, Check, Decide, Deliver, Half, Sell, Taken


def delivered_is_committed(run: Run) -> Verdict:
    """TX2-S11: Check that a message is delivered if and only if its sale committed, and that client replies agree."""
    if any(name not in run.probes for name in (SELLER, BROKER, CONSUMER)):
        return kept()
    sold, taken = set(run.probes[SELLER]), set(run.probes[CONSUMER])
    broker: BrokerView = run.probes[BROKER]
    sent = run.trace.sent(Deliver)
    for event in sent:
        if event.what.id not in sold:
            return broken(
                f"The broker delivered the message about sale {event.what.id} to the consumer, but the "
                "seller never committed that sale.",
                event.id,
            )
    missing = sorted(sold - taken)
    if missing and broker.halves == broker.ready == 0:
        decisions = run.trace.delivered(Decide)
        return broken(
            f"The seller committed sale {missing[0]}, but the message about that sale was lost. The "
            "consumer does not have it, and the broker no longer stores it.",
            *[e.id for e in decisions if e.what.id == missing[0]][-1:],
        )
    for entry in run.history.of_type(Sell):
        op: Sell = entry.operation
        if (entry.is_ok and op.id not in sold) or (entry.is_failed and op.id in sold):
            return broken(
                f"The seller told the client that sale {op.id} "
                f"{'succeeded' if entry.is_ok else 'failed'}, but the sale is "
                f"{'committed in' if op.id in sold else 'missing from'} the seller's database.",
                entry.ret,
            )
    return kept()


def settled_in_time(run: Run) -> Verdict:
    """TX2-L6: Check that every message is delivered or discarded in time, and that every sale gets a reply."""
    if any(name not in run.probes for name in (SELLER, BROKER, CONSUMER)):
        return kept()
    sold, taken = set(run.probes[SELLER]), set(run.probes[CONSUMER])
    broker: BrokerView = run.probes[BROKER]
    what = ""
    if sold - taken:
        what = f"the message about committed sale {min(sold - taken)} had still not reached the consumer"
    elif broker.halves or broker.ready:
        what = (
            f"the broker still stored {counted(broker.halves, 'message')} awaiting the seller's commit or "
            f"abort and {counted(broker.ready, 'committed message')} awaiting delivery"
        )
    if what:
        return never(
            f"After {IN_TIME // MS} ms without faults, {what}. By then, the broker must have delivered "
            "every committed message and discarded every aborted one.",
        )
    taken_at = {event.what.id: event.time for event in reversed(run.trace.sent(Taken))}
    for entry in run.history.of_type(Sell):
        deadline = max(run.well_from, entry.ended or 0) + IN_TIME
        if entry.is_ok and taken_at[entry.operation.id] > deadline:
            return never(
                f"The message about committed sale {entry.operation.id} reached the consumer too late. It "
                f"must arrive within {IN_TIME // MS} ms after the sale or after the last fault, whichever "
                "is later.",
                entry.ret,
                expected=f"delivery by {deadline // MS} ms",
                got=f"delivery at {taken_at[entry.operation.id] // MS} ms",
            )
    is_lossless = is_fault_free(run, allow_duplicates=True, allow_stragglers=True)
    is_fine = is_lossless or stated(run, "fine") or conditions.is_calm(run, losses=1)
    heard = [e for e in run.trace.of(Kind.DELIVER) if e.node == SELLER]
    for entry in run.history.of_type(Sell):
        op: Sell = entry.operation
        if is_fine and entry.is_failed and not op.fails:
            return broken(
                "A valid sale failed, although the seller could have reached the broker by retrying.",
                entry.ret,
                expected="the reply Ok",
                got=reply_to(entry),
            )
        took = (entry.ended or run.time) - entry.began
        deadline = entry.began + 2 * SELLER_CONFIG.patience
        is_unheard = all(e.time > deadline for e in heard if getattr(e.what, "id", op.id) == op.id)
        is_in_vain = is_unheard and conditions.stays_up(run, SELLER, entry.began - 1, deadline)
        if (stated(run, "in_vain") or is_in_vain) and took > 2 * SELLER_CONFIG.patience:
            return never(
                f"The seller kept waiting for an unresponsive broker during sale {op.id}. It must give up "
                "after its timeout (config.patience) and report that the sale failed.",
                entry.call,
                expected=f"a wait of about {SELLER_CONFIG.patience // MS} ms",
                got=f"a wait of {took // MS} ms",
            )
    # A crash loses the pending operations, so only those that began after the last restart need a reply.
    lives = [e.time for e in run.trace.of(Kind.START) if e.node == "seller"]
    for entry in run.history.of_type(Sell):
        if entry.is_open and entry.began >= max(lives, default=0):
            return never(
                f"The seller never replied to the client's request for sale {entry.operation.id}, "
                "although the seller did not crash after receiving that request.",
                entry.call,
            )
    return _asked_in_vain(run)


def _asked_in_vain(run: Run) -> Verdict:
    """Check that the broker stops sending Check shortly after it has received the decision for a message."""
    decided: dict[int, Event] = {}
    for event in run.trace.of(Kind.SEND, Kind.DELIVER, Kind.START):
        match event.kind, event.what:
            case Kind.START, _ if event.node == BROKER:
                decided.clear()  # the decision may not have been stored
            case Kind.DELIVER, Decide(id):
                decided.setdefault(id, event)
            case Kind.DELIVER, Half(id):
                decided.pop(
                    id, None
                )  # after a late duplicate of Half, the broker may send Check again
            case Kind.SEND, Check(id) if id in decided and decided[id].id <= event.cause:
                if event.time - decided[id].time > 2 * BROKER_CONFIG.check_after:
                    return broken(
                        f"The broker kept asking the seller whether sale {id} had committed, although the "
                        "broker had already received the seller's decision. It must stop asking once it "
                        "knows the decision.",
                        decided[id].id,
                        event.id,
                    )
    return kept()


# -- situations -------------------------------------------------------------------------------------------------------


def decided_by_check(run: Run) -> bool:
    """Return whether a commit decision reached the broker after the seller had received a Check for that sale."""
    asked: set[int] = set()
    for event in run.trace.of(Kind.DELIVER):
        if isinstance(event.what, Check):
            asked.add(event.what.id)
        if isinstance(event.what, Decide) and event.what.committed and event.what.id in asked:
            return True
    return False


def asked_while_running(run: Run) -> bool:
    """Return whether the seller received a Check for a sale whose transaction had not ended."""
    ended = {
        entry.operation.id: entry.ended
        for entry in run.history.of_type(Sell)
        if entry.ended is not None
    }
    return any(e.time < ended.get(e.what.id, 0) for e in run.trace.delivered(Check))
