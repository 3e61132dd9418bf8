"""Schedules of part 4E2. The first one is free of faults."""

from __future__ import annotations

from distlab.core import MS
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
from distlab.grade.schedules import exact, power_cut
from grading.lab4_transactions.messages.generate import sell
from grading.lab4_transactions.saga.schedules import schedule

SELLER, BROKER, CONSUMER = "seller", "broker", "consumer"
ONE = [sell(5 * MS, 1)]
THREE = [
    sell(5 * MS, 1),
    sell(20 * MS, 2, think=30 * MS, fails=True),
    sell(40 * MS, 3, think=20 * MS),
]


def lost(source: str, to: str, message: str, *numbers: int) -> list[Fault]:
    return [Fault(Nth(source, to, n, message), Drop()) for n in numbers or (1, 2, 3)]


SCHEDULES = (
    schedule("one sale, all is well", "half, local transaction, decision, delivery", ONE),
    schedule("three sales, one is rolled back", "its message goes, and nobody hears of it", THREE),
    schedule(
        "a sale thinks for a second",
        "the broker asks again and again, and the answer is: not yet",
        [sell(5 * MS, 1, think=1000 * MS), sell(6 * MS, 2, think=700 * MS, fails=True)],
    ),
    schedule("the decision is lost", "the broker asks", THREE, *lost(SELLER, BROKER, "Decide")),
    schedule(
        "a decision and a delivery are lost, and sales keep coming",
        "a timer that each sale moves never fires",
        [sell((5 + 35 * n) * MS, n + 1) for n in range(64)],
        *lost(SELLER, BROKER, "Decide", 1),
        *lost(BROKER, CONSUMER, "Deliver", 1),
        heal_at=100 * MS,
    ),
    schedule(
        "the decision and many answers are lost",
        "it asks until it is answered",
        ONE,
        Fault(At(8 * MS), Cut(SELLER, BROKER, 780 * MS)),
    ),
    schedule(
        "the broker asks before the seller knows that the half is stored",
        "a no is for ever",
        ONE,
        *(Fault(Nth(BROKER, SELLER, n, "HalfStored"), Delay(150 * MS)) for n in range(1, 6)),
        *lost(SELLER, BROKER, "Half", 2, 3, 4, 5, 6, 7, 8),
    ),
    schedule(
        "HalfStored comes late, after the seller has given up",
        "what has failed does not begin",
        ONE,
        Fault(At(0), Clog(BROKER, SELLER, 500 * MS)),
    ),
    schedule(
        "the half message is lost",
        "it is said until it is stored",
        ONE,
        *lost(SELLER, BROKER, "Half"),
        fine=True,
    ),
    schedule(
        "the broker is away",
        "a sale whose message nobody keeps does not happen",
        [*ONE, sell(700 * MS, 2)],
        Fault(At(0), Crash(BROKER, 690 * MS)),
        in_vain=True,
    ),
    schedule(
        "HalfStored comes twice",
        "one transaction",
        THREE,
        Fault(Nth(BROKER, SELLER, 1), Duplicate(2 * MS)),
        Fault(Nth(BROKER, SELLER, 2), Duplicate(5 * MS)),
    ),
    schedule(
        "the half message comes again when all is over",
        "asked about again, delivered again, taken once",
        THREE,
        Fault(Nth(SELLER, BROKER, 1), Duplicate(400 * MS)),
    ),
    schedule(
        "the half message comes again when all is over, and Taken after it",
        "who was told asks no more",
        ONE,
        Fault(Nth(SELLER, BROKER, 1), Duplicate(45 * MS)),
        Fault(Nth(CONSUMER, BROKER, 1), Duplicate(60 * MS)),
    ),
    schedule(
        "a decision comes twice, and late",
        "what is decided is decided",
        THREE,
        *(Fault(Nth(SELLER, BROKER, n, "Decide"), Duplicate(200 * MS)) for n in (1, 2, 3)),
    ),
    schedule(
        "the consumer is away",
        "a message stays until it is taken",
        THREE,
        Fault(At(0), Crash(CONSUMER, 600 * MS)),
    ),
    exact(
        schedule(
            "the consumer is away for ten seconds, and a sale thinks as long",
            "no message is too old to be delivered, or to be asked about",
            [*ONE, sell(6 * MS, 2, think=10_000 * MS)],
            Fault(At(0), Crash(CONSUMER, 10_000 * MS)),
            *lost(SELLER, BROKER, "Decide", 2),
            heal_at=10_100 * MS,
        )
    ),
    schedule(
        "Taken is lost", "delivered again, taken once", THREE, *lost(CONSUMER, BROKER, "Taken")
    ),
    *(
        schedule(
            f"{node} loses power before {verb} {what} {n}",
            "what was promised is on disk",
            [*THREE, sell(400 * MS, 4)],
            power_cut(node, verb, what, n, back=40 * MS),
        )
        for node, verb, what, count in (
            (SELLER, "sync", "", 2),
            (SELLER, "send", "Half", 2),
            (SELLER, "send", "Decide", 3),
            (SELLER, "finish", "", 2),
            (BROKER, "sync", "", 8),
            (BROKER, "send", "HalfStored", 3),
            (BROKER, "send", "Deliver", 2),
        )
        for n in range(1, count + 1)
    ),
    *(
        schedule(
            f"the {node} loses power at {time} ms",
            "between any two steps",
            THREE,
            Fault(At(time * MS), Crash(node, 40 * MS, Survival.NOTHING)),
        )
        for node in (SELLER, BROKER)
        for time in (6, 7, 8, 9, 10, 11, 12, 13, 14, 30, 46, 60, 64)
    ),
    schedule(
        "the seller dies while a sale is running",
        "the answer is no now, and nobody begins it again",
        [sell(5 * MS, 1, think=100 * MS)],
        Fault(At(50 * MS), Crash(SELLER, 20 * MS)),
    ),
    schedule(
        "both die in turn",
        "half messages outlive everybody",
        [
            sell((5 + 40 * n) * MS, n, think=(n * 17 % 60) * MS, fails=n % 4 == 0)
            for n in range(1, 15)
        ],
        *(
            Fault(At(t * MS), Crash(node, 20 * MS, Survival.NOTHING))
            for node, first in ((SELLER, 70), (BROKER, 120))
            for t in range(first, 700, 130)
        ),
    ),
    *(
        schedule(
            f"the disk of the {node} is full before {when}",
            "what cannot be written has not happened, and nobody is told that it has",
            [*THREE, sell(1_000 * MS, 4)],
            Fault(trigger, FillDisk(node, 60 * MS)),
            Fault(At(300 * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node, when, trigger in (
            (SELLER, "it sells", Doing(SELLER, "send", "Half")),
            (BROKER, "it keeps a half message", Doing(SELLER, "send", "Half")),
            (BROKER, "it stores a decision", Doing(SELLER, "send", "Decide")),
            (BROKER, "it lets a message go", Doing(BROKER, "send", "Deliver")),
        )
    ),
)
