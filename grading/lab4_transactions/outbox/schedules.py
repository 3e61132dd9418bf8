"""Schedules of part 4E1. The first one is free of faults."""

from __future__ import annotations

from distlab.core import MS, SECOND
from distlab.faults import (
    At,
    Clog,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    Fault,
    FillDisk,
    Nth,
    Survival,
)
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import exact, power_cut, scenario
from grading.lab4_transactions.outbox.generate import order
from grading.lab4_transactions.saga.schedules import schedule

SHOP, POINTS = "shop", "points"
FIVE = [order((5 + 10 * n) * MS, n, "ann" if n % 2 else "bob") for n in range(1, 6)]
OVERLAP = [
    order(5 * MS, 1, "ann", think=60 * MS),
    order(10 * MS, 2, "ann"),
    order(12 * MS, 3, "bob", think=20 * MS),
    order(14 * MS, 4, "bob"),
    order(200 * MS, 5, "ann"),
]


SCHEDULES = (
    schedule("five orders without faults", "the orders run one after another", FIVE),
    schedule(
        "transactions commit out of ID order",
        "a relay that reads by ID skips a transaction that commits late",
        OVERLAP,
    ),
    schedule(
        "one customer's orders commit in reverse order",
        "events must be applied in commit order, even if the relay reads them together",
        [order(5 * MS, 1, think=20 * MS), order(6 * MS, 2, think=10 * MS), order(7 * MS, 3)],
        Fault(At(0), Cut(SHOP, POINTS, 200 * MS)),
    ),
    exact(
        schedule(
            "the consumer is down for ten seconds",
            "the relay must keep retrying at a bounded interval",
            FIVE[:2],
            Fault(At(0), Crash(POINTS, 10_500 * MS)),
            heal_at=10_600 * MS,
        )
    ),
    schedule(
        "some orders roll back",
        "the gaps in the IDs are never filled",
        [
            order(5 * MS, 1, fails=True),
            order(10 * MS, 2),
            order(12 * MS, 3, think=9 * MS, fails=True),
            order(15 * MS, 4),
        ],
    ),
    schedule(
        "one order's transaction runs for three seconds",
        "other events must not wait for it",
        [order(5 * MS, 1, think=3 * SECOND), *FIVE[1:]],
    ),
    schedule(
        "forty sequential orders",
        "acknowledged rows must be removed, and events must not be resent needlessly",
        [order((5 + 10 * n) * MS, n, ["ann", "bob"][n % 2]) for n in range(1, 41)],
        cost=True,
    ),
    schedule(
        "forty concurrent orders",
        "events in flight must not be resent on every commit",
        [order((5 + n // 20) * MS, n, ["ann", "bob"][n % 2]) for n in range(1, 41)],
        cost=True,
    ),
    schedule(
        "forty orders commit while the consumer is down",
        "all events must arrive, in commit order",
        [
            order((5 + 5 * n) * MS, n, ["ann", "bob"][n % 2], think=(n * 7 % 11) * MS)
            for n in range(1, 41)
        ],
        Fault(At(0), Crash(POINTS, 600 * MS)),
    ),
    exact(
        schedule(
            "the consumer is down, and the first commit has the largest of 105 IDs",
            "a page of rows read by ID may not contain the next commit",
            [
                *(order(5 * MS, n, ["ann", "bob"][n % 2], think=50 * MS) for n in range(1, 105)),
                order(10 * MS, 105),
            ],
            Fault(At(0), Crash(POINTS, 100 * MS)),
        )
    ),
    schedule(
        "an event is lost", "the relay must resend it", FIVE, Fault(Nth(SHOP, POINTS, 2), Drop())
    ),
    schedule(
        "the last event is lost",
        "the relay must resend it although nothing new commits",
        FIVE,
        *(Fault(Nth(SHOP, POINTS, n), Drop()) for n in (5, 6, 7)),
    ),
    schedule(
        "an event is lost while orders keep arriving",
        "new orders must not postpone the retry timer",
        [order((5 + 30 * n) * MS, n) for n in range(1, 45)],
        # Losing one message would not test the timer of a relay that sends each event twice.
        Fault(Doing(SHOP, "send", "Publish"), Cut(SHOP, POINTS, 100 * MS)),
        heal_at=150 * MS,
    ),
    schedule(
        "every event is duplicated",
        "each event must be applied once",
        FIVE,
        *(Fault(Nth(SHOP, POINTS, n), Duplicate(30 * MS)) for n in range(1, 6)),
    ),
    schedule(
        "events are reordered",
        "events must be applied in commit order, not arrival order",
        FIVE,
        Fault(Nth(SHOP, POINTS, 1), Delay(25 * MS)),
        Fault(Nth(SHOP, POINTS, 3), Delay(25 * MS)),
    ),
    schedule(
        "a duplicate event arrives after later events",
        "the consumer must recognize old duplicates",
        FIVE,
        Fault(Nth(SHOP, POINTS, 1), Duplicate(600 * MS)),
    ),
    schedule(
        "the consumer's acknowledgements are lost",
        "the relay resends the events, and the consumer must deduplicate them",
        FIVE,
        *(Fault(Nth(POINTS, SHOP, n), Drop()) for n in range(1, 6)),
    ),
    schedule(
        "an old Received arrives late",
        "it acknowledges only the events up to its own commit number",
        FIVE,
        Fault(Nth(POINTS, SHOP, 1), Duplicate(500 * MS)),
        Fault(At(20 * MS), Clog(POINTS, SHOP, 80 * MS)),
    ),
    *(
        schedule(
            f"{node} loses power before {verb} {what or 'call'} #{n}",
            "the power fails between an effect and its deduplication record, or between a commit and its "
            "event",
            [*OVERLAP, order(300 * MS, 6)],
            power_cut(node, verb, what, n),
        )
        for node, verb, what, count in (
            (SHOP, "sync", "db", 6),
            (SHOP, "send", "Publish", 4),
            (SHOP, "finish", "Ok", 3),
            (POINTS, "sync", "", 4),
            (POINTS, "send", "Received", 3),
        )
        for n in range(1, count + 1)
    ),
    *(
        schedule(
            f"{node} loses power at {time} ms ({number} concurrent orders)",
            "the power fails between two writes",
            [order((5 + n // 3) * MS, n, "ann") for n in range(1, number + 1)],
            Fault(At(time * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node in (SHOP, POINTS)
        for time in range(7, 17)
        for number in (2, 7)
    ),
    schedule(
        "the shop and the consumer crash repeatedly",
        "only state on disk survives",
        [
            order((5 + 20 * n) * MS, n, ["ann", "bob"][n % 2], think=(n * 7 % 30) * MS)
            for n in range(1, 30)
        ],
        *(
            Fault(At(t * MS), Crash(node, 15 * MS, Survival.NOTHING))
            for node, first in ((SHOP, 33), (POINTS, 60))
            for t in range(first, 700, 90)
        ),
    ),
    *(
        schedule(
            f"the disk of {node} is full {when}",
            "a node that cannot write must stop without acknowledging anything",
            [*FIVE, order(1_000 * MS, 6)],
            Fault(trigger, FillDisk(node, 60 * MS)),
            Fault(At(300 * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node, when, trigger in (
            (SHOP, "before a sale commits", Doing(SHOP, "finish", "Ok", 2)),
            (
                SHOP,
                "after it publishes an event, before it removes the row",
                Doing(SHOP, "send", "Publish"),
            ),
            (POINTS, "before it applies an event", Doing(SHOP, "send", "Publish")),
            (POINTS, "after it has applied some events", Doing(POINTS, "send", "Received", 2)),
        )
    ),
)


def load(orders: int) -> Scenario:
    """Return a workload of ``orders`` orders, 50 ms apart."""
    return scenario(*(order(50 * n * MS, n + 1) for n in range(orders)))
