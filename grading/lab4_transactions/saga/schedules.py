"""Schedules of part 4D. The first one is free of faults."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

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
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import exact, named, power_cut, scenario
from grading.lab4_transactions.saga.cluster import SERVICES
from grading.lab4_transactions.saga.generate import HORIZON, book, step
from labs.lab4_transactions.saga import MAX_AMOUNT

ORCHESTRATOR = "orchestrator"
AIRLINE, HOTEL, BANK, POST = SERVICES

GOOD = book(5 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2)
FAILS_AT_3 = book(5 * MS, "trip", step(0), step(1), step(2), step(3, "unheard of"))
FAILS_AT_PIVOT = book(5 * MS, "trip", step(0), step(1), step(2, "unheard of"), step(3), pivot=2)


@named
def schedule(
    calls: Sequence[Call], *faults: Fault, heal_at: int = HORIZON, **more: Any
) -> Scenario:
    """These calls and faults. Everything heals at ``heal_at``, where there are faults."""
    return scenario(*calls, faults=faults, heal_at=heal_at if faults else None, **more)


def silent(service: str, *, since: int = 0, until: int = 700) -> Fault:
    """The service works, and its answers are lost."""
    return Fault(At(since * MS), Cut(service, ORCHESTRATOR, (until - since) * MS))


SCHEDULES = (
    schedule(
        "one step, all is well", "the smallest saga", [book(5 * MS, "trip", step(0))], fine=True
    ),
    schedule("a trip, all is well", "four steps, one after the other", [GOOD], fine=True),
    schedule(
        "a long trip, and every service says NotNow first",
        "each step has a patience of its own",
        [book(5 * MS, "trip", *(step(n % 4) for n in range(7)))],
        moody=1,
        fine=True,
    ),
    schedule(
        "the disk is full before a step is asked for",
        "where a saga stands is stored before anybody hears of it; else stop",
        [GOOD],
        Fault(Doing(ORCHESTRATOR, "send", "Do", 2), FillDisk(ORCHESTRATOR, 60 * MS)),
    ),
    schedule(
        "the disk is full before a trip turns round, and then the power fails",
        "which way it goes is stored before anybody hears of it; else stop",
        [FAILS_AT_3],
        Fault(Doing(ORCHESTRATOR, "send", "Do", 4), FillDisk(ORCHESTRATOR, 60 * MS)),
        power_cut(ORCHESTRATOR, "send", "Undo", 2),
    ),
    schedule("a trip fails at its last step", "three to undo, last first", [FAILS_AT_3]),
    schedule("a trip fails at its pivot", "two to undo", [FAILS_AT_PIVOT]),
    schedule(
        "a trip fails at once",
        "nothing to undo",
        [book(5 * MS, "trip", step(0, "unheard of"), step(1))],
    ),
    schedule(
        "what is left is for two",
        "the third one gives back what it had taken elsewhere",
        [book((5 + 60 * n) * MS, f"trip-{n}", step(0), step(1, "rare"), step(2)) for n in range(4)],
    ),
    schedule(
        "a saga asked for twice, and its name for another one",
        "a name means one saga, for ever",
        [
            GOOD,
            book(6 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2),
            book(300 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2),
            book(310 * MS, "trip", step(0), pivot=2),
        ],
    ),
    schedule(
        "a name for the same steps, of another subject or with another pivot",
        "a saga is all of what was asked for",
        [
            GOOD,
            book(300 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2, subject="another"),
            book(310 * MS, "trip", step(0), step(1), step(2), step(3), pivot=1),
        ],
    ),
    schedule(
        "the greatest amount",
        "at most is not less than",
        [book(5 * MS, "harvest", step(0, "grain", MAX_AMOUNT))],
        fine=True,
    ),
    schedule(
        "no saga",
        "no steps, amounts of zero, below and too great, a service that there is not",
        [
            book(5 * MS, "empty"),
            book(6 * MS, "zero", step(0, amount=0)),
            book(7 * MS, "below", step(0), step(1, amount=-5)),
            book(8 * MS, "huge", step(0), step(1, amount=2**62)),
            book(9 * MS, "nowhere", step(0), {**step(1), "service": "nowhere"}),
            book(10 * MS, "beyond", step(0, "grain", MAX_AMOUNT + 1)),
        ],
    ),
    schedule(
        "two about one order",
        "the second one waits until the first is over",
        [
            book(5 * MS, "first", step(0), step(1), step(2), subject="order"),
            book(8 * MS, "second", step(0), step(1), subject="order"),
            book(9 * MS, "other", step(0), step(1)),
        ],
        Fault(At(0), Clog(HOTEL, ORCHESTRATOR, 100 * MS)),
    ),
    schedule(
        "two about two orders, and the post does not answer the first",
        "a lock is for one subject",
        [
            book(5 * MS, "first", step(0), step(3), subject="order", pivot=0),
            book(50 * MS, "second", step(0), step(1), subject="another"),
        ],
        silent(POST),
        free=["another"],
    ),
    schedule(
        "two about one order, and the first goes back",
        "a lock is held until all is undone",
        [
            book(5 * MS, "first", step(0), step(1), step(2, "unheard of"), subject="order"),
            book(20 * MS, "second", step(0), subject="order"),
        ],
        moody=4,
    ),
    schedule(
        "two about one order, and the orchestrator dies",
        "a lock survives a restart",
        [
            book(5 * MS, "first", step(0), step(1), step(2), subject="order", pivot=1),
            book(90 * MS, "second", step(0), subject="order"),
        ],
        silent(HOTEL),
        Fault(At(60 * MS), Crash(ORCHESTRATOR, 20 * MS, Survival.NOTHING)),
    ),
    schedule(
        "two about one order, and the orchestrator dies at the first step",
        "what it has begun it knows",
        [
            book(5 * MS, "first", step(0), step(1), subject="order"),
            book(42 * MS, "second", step(2), subject="order"),
        ],
        Fault(At(11 * MS), Crash(ORCHESTRATOR, 25 * MS, Survival.NOTHING)),
    ),
    schedule("services with moods, forward", "ask again", [GOOD], moody=3),
    schedule(
        "services with moods, backward",
        "a compensation that fails is asked for again, and the one before it waits",
        [FAILS_AT_3],
        moody=3,
    ),
    schedule(
        "services with many moods",
        "patience ends going forward, and never going back",
        [GOOD, book(400 * MS, "more", step(0), step(1), step(2))],
        moody=12,
    ),
    *(
        schedule(
            f"{service} does not answer",
            "the outcome is unknown: undo that step, too; or, at the pivot and behind it, ask on",
            [GOOD],
            silent(service),
        )
        for service in SERVICES
    ),
    schedule(
        "the hotel does not answer, and did nothing",
        "undoing what was never done",
        [GOOD],
        Fault(At(0), Cut(ORCHESTRATOR, HOTEL, 700 * MS)),
    ),
    schedule(
        "the Do of a step comes after its Undo",
        "the hotel recognises it",
        [GOOD],
        *(Fault(Nth(ORCHESTRATOR, HOTEL, n, "Do"), Delay(600 * MS)) for n in range(1, 8)),
    ),
    schedule(
        "Done comes when it is too late",
        "a saga turns once",
        [GOOD],
        Fault(At(0), Clog(HOTEL, ORCHESTRATOR, 330 * MS)),
    ),
    schedule(
        "a decline of old",
        "an answer that comes again is about the step it names",
        [GOOD, FAILS_AT_3],
        Fault(Nth(POST, ORCHESTRATOR, 1), Duplicate(20 * MS)),
    ),
    *(
        schedule(
            f"{message} comes twice from the {service}, {after} ms later",
            "one step further, not two",
            [call],
            Fault(Nth(service, ORCHESTRATOR, 1, message), Duplicate(after * MS)),
        )
        for service, message, call in (
            (AIRLINE, "Done", GOOD),
            (HOTEL, "Done", FAILS_AT_3),
            (HOTEL, "Undone", FAILS_AT_3),
            (BANK, "Undone", FAILS_AT_3),
        )
        for after in (0, 9)
    ),
    *(
        schedule(
            f"the orchestrator loses power before {verb} {what} {n} ({title})",
            "it takes up what it has stored",
            [call],
            power_cut(ORCHESTRATOR, verb, what, n),
        )
        for title, call in (("done", GOOD), ("fails", FAILS_AT_3), ("pivot", FAILS_AT_PIVOT))
        for verb, what, count in (("sync", "", 9), ("send", "Do", 4), ("send", "Undo", 3))
        for n in range(1, count + 1)
    ),
    *(
        schedule(
            f"the orchestrator loses power before it sends Ended ({title})",
            "its client asks again",
            [call],
            power_cut(ORCHESTRATOR, "send", "Ended"),
        )
        for title, call in (("done", GOOD), ("fails", FAILS_AT_3))
    ),
    *(
        schedule(
            f"the orchestrator dies every {every} ms ({title})",
            "it goes on, however often",
            [call],
            *(
                Fault(At(t * MS), Crash(ORCHESTRATOR, 5 * MS, Survival.NOTHING))
                for t in range(9, 500, every)
            ),
            moody=1,
        )
        for title, call in (("done", GOOD), ("fails", FAILS_AT_3))
        for every in (23, 61)
    ),
    schedule(
        "the orchestrator dies while the pivot is in doubt",
        "whoever has lost the answer asks again",
        [GOOD],
        silent(BANK, until=300),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the orchestrator dies behind the pivot",
        "only forward",
        [GOOD],
        silent(POST, until=500),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the orchestrator dies behind the pivot, and the first service does not answer",
        "what is done is not begun again: its patience would end",
        [GOOD],
        silent(POST),
        silent(AIRLINE, since=60),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "answers to compensations are lost",
        "until it is heard",
        [FAILS_AT_3],
        *(Fault(Nth(HOTEL, ORCHESTRATOR, n, "Undone"), Drop()) for n in range(1, 12)),
    ),
    exact(
        schedule(
            "the hotel is away for ten seconds: a step to undo, a pivot, and a step behind a pivot",
            "for none of them is there an end of patience",
            [
                book(5 * MS, "back", step(0), step(1), step(2, "unheard of")),
                book(50 * MS, "pivot", step(0), step(1), pivot=1),
                book(50 * MS, "behind", step(0), step(1), pivot=0),
            ],
            Fault(Doing(ORCHESTRATOR, "send", "Undo"), Cut(ORCHESTRATOR, HOTEL, 10_000 * MS)),
            heal_at=10_100 * MS,
        )
    ),
)
