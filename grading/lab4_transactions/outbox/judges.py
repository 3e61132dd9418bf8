"""Judges of part 4E1, which compare the points that the consumer credited with the sales that the shop committed."""

from __future__ import annotations

from distlab.check import Verdict, broken, kept, never
from distlab.core import MS, Address
from distlab.grade.facts import stated
from distlab.grade.lab import Run
from distlab.grade.narrator import counted
from distlab.trace import Kind
from grading.lab4_transactions.outbox.cluster import EACH, IN_TIME
from grading.lab4_transactions.shared import conditions
from labs.lab4_transactions.outbox import (
    ConsumerView,
    Order,
    Points,
    Publish,
    Received,
    Sale,
    ShopView,
    credited,
)

FEW_MESSAGES = 5
"""The number of messages allowed per event if none is lost. Two are enough."""
FEW_ROWS = 20
"""The number of rows that a consumer may keep after forty events to detect duplicates."""
ENOUGH = 24
"""The minimum number of disk writes in a run for which the growth of writes is checked."""
GROWTH = 1.2
"""The largest allowed ratio of the size of the last ten disk writes to that of ten early ones."""


def _views(run: Run) -> tuple[ShopView, ConsumerView] | None:
    if "shop" in run.probes and "points" in run.probes:
        return run.probes[Address("shop")], run.probes[Address("points")]
    return None


def _prefixes(sales: tuple[Sale, ...], customer: str) -> list[Points]:
    """Return the customer's points after each prefix of the customer's sales, starting with the empty prefix."""
    states = [Points(customer)]
    for sale in sales:
        if sale.customer == customer:
            states.append(credited(states[-1], sale.value))
    return states


def published_is_committed(run: Run) -> Verdict:
    """TX2-S7: Check that each customer's points result from a prefix of the committed sales, applied once in order."""
    views = _views(run)
    if views is None:
        return kept()
    shop, consumer = views
    committed = {sale.value for sale in shop.sales}
    for event in run.trace.sent(Publish):
        if event.what.value not in committed:
            return broken(
                "The relay, which forwards events from the database to the consumer, published an event "
                "whose database transaction never committed. The event has customer "
                f"{event.what.customer!r} and value {event.what.value}.",
                event.id,
            )
    if (verdict := _tells_the_row(run)).is_broken:
        return verdict
    for points in consumer.points:
        states = _prefixes(shop.sales, points.customer)
        if points not in states:
            return broken(
                "The consumer skipped an event, applied one twice or applied events out of order. Each "
                "event is a sale that earns a customer points, and the points of customer "
                f"{points.customer!r} do not match the committed sales.",
                *_last_event(run, points.customer),
                expected=f"{counted(len(states) - 1, 'event')} applied, {counted(states[-1].total, 'point')}",
                got=_applied(points)
                + (
                    ", in a different order or with different values"
                    if points.total == states[-1].total
                    else ""
                ),
            )
    verdict = _received_is_kept(run, shop, consumer)
    if verdict.is_broken:
        return verdict
    if not shop.waiting:
        for customer in sorted({sale.customer for sale in shop.sales}):
            last = _prefixes(shop.sales, customer)[-1]
            if last not in consumer.points:
                return broken(
                    f"An event for customer {customer!r} was lost. The table of unsent events (the "
                    "outbox) is empty, but the consumer has not applied all of that customer's events.",
                    *_last_event(run, customer),
                    expected=_applied(last),
                    got=next(
                        (_applied(p) for p in consumer.points if p.customer == customer),
                        "0 events applied",
                    ),
                )
    return kept()


def _tells_the_row(run: Run) -> Verdict:
    """Check that each event carries the ID of its outbox row. In a fault-free run, the n-th order has row n."""
    if run.scenario.plan.faults:
        return kept()
    rows = {e.operation.value: row for row, e in enumerate(run.history.of_type(Order), 1)}
    for event in run.trace.sent(Publish):
        if event.what.id != rows[event.what.value]:
            return broken(
                "The relay, which forwards events from a database table to the consumer, sent an event "
                f"with ID {event.what.id}. It must use the ID of the event's row in that table.",
                event.id,
                expected=f"ID {rows[event.what.value]}",
                got=f"ID {event.what.id}",
            )
    return kept()


def _received_is_kept(run: Run, shop: ShopView, consumer: ConsumerView) -> Verdict:
    """Check that the consumer has applied every event that it acknowledged, because the relay deletes those events."""
    said = [e for e in run.trace.delivered(Received) if e.node == "shop"]
    if not said:
        return kept()
    most = max(said, key=lambda event: event.what.commit)
    counts = {points.customer: points.count for points in consumer.points}
    for customer in sorted({sale.customer for sale in shop.sales}):
        owed = sum(s.customer == customer and s.commit <= most.what.commit for s in shop.sales)
        if counts.get(customer, 0) < owed:
            return broken(
                "The consumer acknowledged all events up to commit number "
                f"{most.what.commit}, but it has not applied all of those "
                f"that concern customer {customer!r}. An acknowledged event is never resent, so the "
                "missing ones are lost.",
                most.cause or most.id,
                expected=f"at least {counted(owed, 'event')} applied",
                got=f"{counted(counts.get(customer, 0), 'event')} applied",
            )
    return kept()


def _applied(points: Points) -> str:
    return f"{counted(points.count, 'event')} applied, {counted(points.total, 'point')}"


def _last_event(run: Run, customer: str) -> list[int]:
    """Return the event IDs of the last Publish that the consumer received for a customer, and of its disk write."""
    said = [e.id for e in run.trace.delivered(Publish) if e.what.customer == customer]
    written = [e.id for e in run.trace.of(Kind.WRITE) if e.cause in said]
    return [*said[-1:], *written[-1:]]


def arrives_in_time(run: Run) -> Verdict:
    """TX2-L5: Check that each event is acknowledged soon after its commit, even if other transactions are running."""
    views = _views(run)
    if views is None:
        return kept()
    heal_at = run.well_from
    numbers = {sale.value: sale.commit for sale in views[0].sales}
    received = run.trace.sent(Received)
    for entry in run.history.of_type(Order):
        op: Order = entry.operation
        if not entry.is_ok or entry.ended is None or op.value not in numbers:
            continue
        commit, since = numbers[op.value], max(heal_at, entry.ended)
        there = max((e.what.commit for e in received if e.time <= since), default=0)
        deadline = since + IN_TIME + EACH * max(0, commit - there - 1)
        at = next((e.time for e in received if e.what.commit >= commit), None)
        if at is None or at > deadline:
            return never(
                f"The consumer did not acknowledge a committed event in time (commit number {commit}, a "
                f"sale of value {op.value} to customer {op.customer!r}). The limit is {IN_TIME // MS} ms "
                f"after the commit or the last fault, plus {EACH // MS} ms for each earlier event that "
                "was still undelivered.",
                entry.ret,
                expected=f"an acknowledgement by {deadline // MS} ms",
                got="no acknowledgement" if at is None else f"an acknowledgement at {at // MS} ms",
            )
    # TX2-C5 reports a relay that never removes any row, so that case is not reported here.
    if 0 < views[0].waiting < len(views[0].sales):
        return never(
            "The consumer acknowledged every event, but the table of unsent events (the outbox) still "
            f"holds {counted(views[0].waiting, 'event')}. The relay must delete every acknowledged event "
            "from that table.",
        )
    return kept()


def costs_little(run: Run) -> Verdict:
    """TX2-C5: Check that the outbox is emptied, the consumer's state stays small, and few messages are sent."""
    views = _views(run)
    if views is None or not (stated(run, "cost") or conditions.is_calm(run)):
        return kept()
    shop, consumer = views
    if shop.waiting:
        return broken(
            "The table of unsent events (the outbox) was not empty at the end of a run in which no "
            "message was lost. The relay must delete each event once the consumer acknowledges it.",
            expected="0 events in the outbox",
            got=f"{counted(shop.waiting, 'event')} in the outbox",
        )
    if consumer.remembered > FEW_ROWS:
        return broken(
            f"After {len(shop.sales)} events, the consumer stores {consumer.remembered} database rows to "
            "detect duplicates. This state must not grow with the number of events.",
            expected=f"at most {FEW_ROWS} rows",
            got=f"{consumer.remembered} rows",
        )
    writes = [e.what[2] for e in run.trace.of(Kind.WRITE) if e.node == "points"]
    early, late = sum(writes[2:12]), sum(writes[-10:])
    is_even = stated(run, "cost") or len(consumer.points) == 1  # new customers enlarge writes
    if is_even and len(writes) >= max(len(shop.sales), ENOUGH) and late > GROWTH * early:
        return broken(
            "The consumer's disk writes get larger as it handles more events, but their size must stay "
            f"about constant. Ten early writes took {early} bytes in total, and the last ten took {late} "
            "bytes.",
            expected=f"at most {int(GROWTH * early)} bytes for the last ten writes",
            got=f"{late} bytes for the last ten writes",
        )
    messages = [e.id for e in run.trace.sent(Publish, Received)]
    is_typical = stated(run, "cost") or ENOUGH <= len(shop.sales) <= 40
    if is_typical and len(messages) > FEW_MESSAGES * len(shop.sales):
        return broken(
            f"The relay, which publishes events, and the consumer exchanged {len(messages)} messages for "
            f"{counted(len(shop.sales), 'event')}, although no message was lost. The limit is "
            f"{FEW_MESSAGES} messages per event.",
            messages[-1],
            expected=f"at most {FEW_MESSAGES * len(shop.sales)} messages",
            got=f"{len(messages)} messages",
        )
    return kept()


# -- situations -------------------------------------------------------------------------------------------------------


def late_committer(run: Run) -> bool:
    """Return whether an event was published after another event with a greater row ID."""
    greatest = 0
    for event in run.trace.sent(Publish):
        if event.what.id < greatest:
            return True
        greatest = max(greatest, event.what.id)
    return False


def came_twice(run: Run) -> bool:
    seen: set[int] = set()
    for event in run.trace.delivered(Publish):
        if event.what.commit in seen:
            return True
        seen.add(event.what.commit)
    return False


def rolled_back(run: Run) -> bool:
    return any(entry.is_failed for entry in run.history.of_type(Order))
