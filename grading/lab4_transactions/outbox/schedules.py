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
    schedule("orders, all is well", "one after the other", FIVE),
    schedule(
        "ids and commits in different orders",
        "who reads by id passes over a transaction that commits late",
        OVERLAP,
    ),
    schedule(
        "one order of one customer overtakes another",
        "in the order of the commits, not of the ids, also where both are seen at once",
        [order(5 * MS, 1, think=20 * MS), order(6 * MS, 2, think=10 * MS), order(7 * MS, 3)],
        Fault(At(0), Cut(SHOP, POINTS, 200 * MS)),
    ),
    exact(
        schedule(
            "the consumer is away for ten seconds",
            "a relay neither gives up, nor waits longer and longer without a limit",
            FIVE[:2],
            Fault(At(0), Crash(POINTS, 10_500 * MS)),
            heal_at=10_600 * MS,
        )
    ),
    schedule(
        "rolled back",
        "a gap in the ids is never filled",
        [
            order(5 * MS, 1, fails=True),
            order(10 * MS, 2),
            order(12 * MS, 3, think=9 * MS, fails=True),
            order(15 * MS, 4),
        ],
    ),
    schedule(
        "one thinks for three seconds",
        "nobody waits for it",
        [order(5 * MS, 1, think=3 * SECOND), *FIVE[1:]],
    ),
    schedule(
        "forty orders",
        "rows go, and nothing is said more often than it must be",
        [order((5 + 10 * n) * MS, n, ["ann", "bob"][n % 2]) for n in range(1, 41)],
        cost=True,
    ),
    schedule(
        "forty orders at a time",
        "what is under way is not said again",
        [order((5 + n // 20) * MS, n, ["ann", "bob"][n % 2]) for n in range(1, 41)],
        cost=True,
    ),
    schedule(
        "the consumer is away for a while, and forty orders come",
        "all of them arrive, in order",
        [
            order((5 + 5 * n) * MS, n, ["ann", "bob"][n % 2], think=(n * 7 % 11) * MS)
            for n in range(1, 41)
        ],
        Fault(At(0), Crash(POINTS, 600 * MS)),
    ),
    exact(
        schedule(
            "the consumer is away, and the first commit has the greatest of 105 ids",
            "a page of rows by id need not hold the next commit, however it is sorted afterwards",
            [
                *(order(5 * MS, n, ["ann", "bob"][n % 2], think=50 * MS) for n in range(1, 105)),
                order(10 * MS, 105),
            ],
            Fault(At(0), Crash(POINTS, 100 * MS)),
        )
    ),
    schedule("an event is lost", "it is said again", FIVE, Fault(Nth(SHOP, POINTS, 2), Drop())),
    schedule(
        "the last event is lost",
        "it is said again, though nothing new is committed",
        FIVE,
        *(Fault(Nth(SHOP, POINTS, n), Drop()) for n in (5, 6, 7)),
    ),
    schedule(
        "an event is lost, and orders keep coming",
        "a timer that each order moves never fires",
        [order((5 + 30 * n) * MS, n) for n in range(1, 45)],
        Fault(Nth(SHOP, POINTS, 1), Drop()),
        heal_at=50 * MS,
    ),
    schedule(
        "every event comes twice",
        "each has its effect once",
        FIVE,
        *(Fault(Nth(SHOP, POINTS, n), Duplicate(30 * MS)) for n in range(1, 6)),
    ),
    schedule(
        "an event is overtaken",
        "the order of arrival is not the order of commits",
        FIVE,
        Fault(Nth(SHOP, POINTS, 1), Delay(25 * MS)),
        Fault(Nth(SHOP, POINTS, 3), Delay(25 * MS)),
    ),
    schedule(
        "an event comes again when others came after it",
        "how long must one remember?",
        FIVE,
        Fault(Nth(SHOP, POINTS, 1), Duplicate(600 * MS)),
    ),
    schedule(
        "what was received is lost on the way back",
        "it is said again, and recognised",
        FIVE,
        *(Fault(Nth(POINTS, SHOP, n), Drop()) for n in range(1, 6)),
    ),
    schedule(
        "an old answer comes late",
        "how far it was, not how far it is",
        FIVE,
        Fault(Nth(POINTS, SHOP, 1), Duplicate(500 * MS)),
        Fault(At(20 * MS), Clog(POINTS, SHOP, 80 * MS)),
    ),
    *(
        schedule(
            f"{node} loses power before {verb} {what} {n}",
            "between the effect and what recognises it; between the commit and the event",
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
            f"{node} loses power at {time} ms ({number} orders at once)",
            "between any two writes",
            [order((5 + n // 3) * MS, n, "ann") for n in range(1, number + 1)],
            Fault(At(time * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node in (SHOP, POINTS)
        for time in range(7, 17)
        for number in (2, 7)
    ),
    schedule(
        "both die again and again",
        "nobody remembers anything that is not on disk",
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
            "what cannot be written has not happened, and nobody is told that it has",
            [*FIVE, order(1_000 * MS, 6)],
            Fault(trigger, FillDisk(node, 60 * MS)),
            Fault(At(300 * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node, when, trigger in (
            (SHOP, "before it sells", Doing(SHOP, "finish", "Ok", 2)),
            (SHOP, "when it has published, and before it removes", Doing(SHOP, "send", "Publish")),
            (POINTS, "before it gives points", Doing(SHOP, "send", "Publish")),
            (POINTS, "when it has given some", Doing(POINTS, "send", "Received", 2)),
        )
    ),
)


def load(orders: int) -> Scenario:
    """So many orders, one after the other."""
    return scenario(*(order(50 * n * MS, n + 1) for n in range(orders)))
