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
    schedule(
        "one sale without faults",
        "the half message is followed by the local transaction, the decision and the delivery",
        ONE,
    ),
    schedule("one of three sales rolls back", "its message must be discarded", THREE),
    schedule(
        "a sale's transaction runs for a second",
        "the seller must reply StillRunning to each Check",
        [sell(5 * MS, 1, think=1000 * MS), sell(6 * MS, 2, think=700 * MS, fails=True)],
    ),
    schedule(
        "the seller's Decide is lost",
        "the broker must send Check",
        THREE,
        *lost(SELLER, BROKER, "Decide"),
    ),
    schedule(
        "a Decide and a Deliver are lost while sales keep arriving",
        "new sales must not postpone the broker's timers",
        [sell((5 + 35 * n) * MS, n + 1) for n in range(64)],
        *lost(SELLER, BROKER, "Decide", 1),
        *lost(BROKER, CONSUMER, "Deliver", 1),
        heal_at=100 * MS,
    ),
    schedule(
        "the Decide and many replies to Check are lost",
        "the broker must resend Check until it gets a decision",
        ONE,
        Fault(At(8 * MS), Cut(SELLER, BROKER, 780 * MS)),
    ),
    schedule(
        "Check reaches the seller before HalfStored",
        "a sale that was reported as rolled back must never commit",
        ONE,
        *(Fault(Nth(BROKER, SELLER, n, "HalfStored"), Delay(150 * MS)) for n in range(1, 6)),
        *lost(SELLER, BROKER, "Half", 2, 3, 4, 5, 6, 7, 8),
    ),
    schedule(
        "HalfStored arrives after the seller has timed out",
        "a failed sale must not start its transaction",
        ONE,
        Fault(At(0), Clog(BROKER, SELLER, 500 * MS)),
    ),
    schedule(
        "the half message is lost",
        "the seller must resend Half",
        ONE,
        *lost(SELLER, BROKER, "Half"),
        fine=True,
    ),
    schedule(
        "the broker is down",
        "a sale must fail if its half message cannot be stored",
        [*ONE, sell(700 * MS, 2)],
        Fault(At(0), Crash(BROKER, 690 * MS)),
        in_vain=True,
    ),
    schedule(
        "HalfStored is duplicated",
        "the transaction must run once",
        THREE,
        Fault(Nth(BROKER, SELLER, 1), Duplicate(2 * MS)),
        Fault(Nth(BROKER, SELLER, 2), Duplicate(5 * MS)),
    ),
    schedule(
        "a duplicate Half arrives after the delivery",
        "the message may be checked and delivered again, and the consumer deduplicates it",
        THREE,
        Fault(Nth(SELLER, BROKER, 1), Duplicate(400 * MS)),
    ),
    schedule(
        "a duplicate Half and then a duplicate Taken arrive after the delivery",
        "the broker must stop sending Check once it has the decision",
        ONE,
        Fault(Nth(SELLER, BROKER, 1), Duplicate(45 * MS)),
        Fault(Nth(CONSUMER, BROKER, 1), Duplicate(60 * MS)),
    ),
    schedule(
        "Decide is duplicated much later",
        "the duplicate must not change the outcome",
        THREE,
        *(Fault(Nth(SELLER, BROKER, n, "Decide"), Duplicate(200 * MS)) for n in (1, 2, 3)),
    ),
    schedule(
        "the broker's consumer is down",
        "the broker must keep a message until it receives Taken",
        THREE,
        Fault(At(0), Crash(CONSUMER, 600 * MS)),
    ),
    exact(
        schedule(
            "the consumer is down for ten seconds, and a sale runs just as long",
            "the broker must not limit its Deliver or Check attempts",
            [*ONE, sell(6 * MS, 2, think=10_000 * MS)],
            Fault(At(0), Crash(CONSUMER, 10_000 * MS)),
            *lost(SELLER, BROKER, "Decide", 2),
            heal_at=10_100 * MS,
        )
    ),
    schedule(
        "Taken is lost",
        "the broker resends the message, and the consumer deduplicates it",
        THREE,
        *lost(CONSUMER, BROKER, "Taken"),
    ),
    *(
        schedule(
            f"{node} loses power before {verb} {what or 'call'} #{n}",
            "anything acknowledged must be on disk",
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
            "the power fails between two steps",
            THREE,
            Fault(At(time * MS), Crash(node, 40 * MS, Survival.NOTHING)),
        )
        for node in (SELLER, BROKER)
        for time in (6, 7, 8, 9, 10, 11, 12, 13, 14, 30, 46, 60, 64)
    ),
    schedule(
        "the seller crashes while a sale is running",
        "the restarted seller must report the sale as rolled back",
        [sell(5 * MS, 1, think=100 * MS)],
        Fault(At(50 * MS), Crash(SELLER, 20 * MS)),
    ),
    schedule(
        "the seller and the broker crash in turn",
        "half messages must survive every crash",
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
            "a node that cannot write must stop without acknowledging anything",
            [*THREE, sell(1_000 * MS, 4)],
            Fault(trigger, FillDisk(node, 60 * MS)),
            Fault(At(300 * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node, when, trigger in (
            (SELLER, "a sale commits", Doing(SELLER, "send", "Half")),
            (BROKER, "it stores a half message", Doing(SELLER, "send", "Half")),
            (BROKER, "it stores a decision", Doing(SELLER, "send", "Decide")),
            (BROKER, "it deletes a message", Doing(BROKER, "send", "Deliver")),
        )
    ),
)
