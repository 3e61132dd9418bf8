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
    Noise,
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
    """Return a scenario with these calls and faults. Any faults end at ``heal_at``."""
    return scenario(*calls, faults=faults, heal_at=heal_at if faults else None, **more)


def silent(service: str, *, since: int = 0, until: int = 700) -> Fault:
    """Return a fault that drops the service's replies. The service still executes requests."""
    return Fault(At(since * MS), Cut(service, ORCHESTRATOR, (until - since) * MS))


SCHEDULES = (
    schedule(
        "a one-step saga without faults",
        "the smallest possible saga",
        [book(5 * MS, "trip", step(0))],
        fine=True,
    ),
    schedule("a four-step saga without faults", "the steps must run in order", [GOOD], fine=True),
    schedule(
        "every service in a long saga replies NotNow first",
        "each step must have its own timeout",
        [book(5 * MS, "trip", *(step(n % 4) for n in range(7)))],
        moody=1,
        fine=True,
    ),
    schedule(
        "a long saga on a slow network",
        "the round trips alone outlast the timeout of one step",
        [book(5 * MS, "trip", *(step(n % 4) for n in range(9)))],
        noise=Noise(delay=(20 * MS, 20 * MS)),
        fine=True,
    ),
    schedule(
        "the disk is full before the orchestrator sends a Do",
        "the orchestrator must store the current step before it sends, or stop",
        [GOOD],
        Fault(Doing(ORCHESTRATOR, "send", "Do", 2), FillDisk(ORCHESTRATOR, 60 * MS)),
    ),
    schedule(
        "the disk is full before a saga starts compensating, and then the power fails",
        "the orchestrator must store the direction before it sends, or stop",
        [FAILS_AT_3],
        Fault(Doing(ORCHESTRATOR, "send", "Do", 4), FillDisk(ORCHESTRATOR, 60 * MS)),
        power_cut(ORCHESTRATOR, "send", "Undo", 2),
    ),
    schedule(
        "a saga fails at its last step",
        "three steps must be compensated in reverse order",
        [FAILS_AT_3],
    ),
    schedule("a saga fails at its pivot", "two steps must be compensated", [FAILS_AT_PIVOT]),
    schedule(
        "a saga fails at its first step",
        "no step needs compensation",
        [book(5 * MS, "trip", step(0, "unheard of"), step(1))],
    ),
    schedule(
        "four sagas compete for a scarce item",
        "the sagas that are declined must compensate their earlier steps",
        [book((5 + 60 * n) * MS, f"trip-{n}", step(0), step(1, "rare"), step(2)) for n in range(4)],
    ),
    schedule(
        "a saga is retried, and then its name is reused for different steps",
        "a name identifies exactly one saga",
        [
            GOOD,
            book(6 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2),
            book(300 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2),
            book(310 * MS, "trip", step(0), pivot=2),
        ],
    ),
    schedule(
        "a saga's name is reused with a different subject or pivot",
        "a request is a retry only if all of its fields match",
        [
            GOOD,
            book(300 * MS, "trip", step(0), step(1), step(2), step(3), pivot=2, subject="another"),
            book(310 * MS, "trip", step(0), step(1), step(2), step(3), pivot=1),
        ],
    ),
    schedule(
        "a saga uses the largest valid amount",
        "MAX_AMOUNT itself is valid",
        [book(5 * MS, "harvest", step(0, "grain", MAX_AMOUNT))],
        fine=True,
    ),
    schedule(
        "invalid sagas",
        "the sagas have no steps, a zero, negative or excessive amount, or an unknown service",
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
        "two sagas have the same subject",
        "the second must wait until the first has finished",
        [
            book(5 * MS, "first", step(0), step(1), step(2), subject="order"),
            book(8 * MS, "second", step(0), step(1), subject="order"),
            book(9 * MS, "other", step(0), step(1)),
        ],
        Fault(At(0), Clog(HOTEL, ORCHESTRATOR, 100 * MS)),
    ),
    schedule(
        "one saga is stuck while another has a different subject",
        "a lock must cover only one subject",
        [
            book(5 * MS, "first", step(0), step(3), subject="order", pivot=0),
            book(50 * MS, "second", step(0), step(1), subject="another"),
        ],
        silent(POST),
        free=["another"],
    ),
    schedule(
        "two sagas have the same subject, and the first compensates",
        "the lock must be held until all steps are compensated",
        [
            book(5 * MS, "first", step(0), step(1), step(2, "unheard of"), subject="order"),
            book(20 * MS, "second", step(0), subject="order"),
        ],
        moody=4,
    ),
    schedule(
        "two sagas have the same subject, and the orchestrator crashes",
        "the lock must survive a restart",
        [
            book(5 * MS, "first", step(0), step(1), step(2), subject="order", pivot=1),
            book(90 * MS, "second", step(0), subject="order"),
        ],
        silent(HOTEL),
        Fault(At(60 * MS), Crash(ORCHESTRATOR, 20 * MS, Survival.NOTHING)),
    ),
    schedule(
        "two sagas have the same subject, and the orchestrator crashes at the first step",
        "a saga must be stored before its first step is sent",
        [
            book(5 * MS, "first", step(0), step(1), subject="order"),
            book(42 * MS, "second", step(2), subject="order"),
        ],
        Fault(At(11 * MS), Crash(ORCHESTRATOR, 25 * MS, Survival.NOTHING)),
    ),
    schedule("services reply NotNow to Do", "the orchestrator must retry", [GOOD], moody=3),
    schedule(
        "services reply NotNow to Do and Undo",
        "a compensation must be retried before the previous step is compensated",
        [FAILS_AT_3],
        moody=3,
    ),
    schedule(
        "services reply NotNow many times",
        "steps before the pivot may time out, but compensations must not",
        [GOOD, book(400 * MS, "more", step(0), step(1), step(2))],
        moody=12,
    ),
    *(
        schedule(
            f"the replies of service '{service}' are lost",
            "the outcome is unknown, so the step must be compensated, or retried if it is the pivot or a "
            "later step",
            [GOOD],
            silent(service),
        )
        for service in SERVICES
    ),
    schedule(
        "the hotel never receives its Do",
        "the orchestrator compensates a step that was never executed",
        [GOOD],
        Fault(At(0), Cut(ORCHESTRATOR, HOTEL, 700 * MS)),
    ),
    schedule(
        "a step's Do arrives after its Undo",
        "the hotel ignores the late Do",
        [GOOD],
        *(Fault(Nth(ORCHESTRATOR, HOTEL, n, "Do"), Delay(600 * MS)) for n in range(1, 8)),
    ),
    schedule(
        "Done arrives after the step has timed out",
        "a compensating saga must not go forward again",
        [GOOD],
        Fault(At(0), Clog(HOTEL, ORCHESTRATOR, 330 * MS)),
    ),
    schedule(
        "the last step's reply is duplicated",
        "a reply applies only to the step that it names",
        [GOOD, FAILS_AT_3],
        Fault(Nth(POST, ORCHESTRATOR, 1), Duplicate(20 * MS)),
    ),
    *(
        schedule(
            f"the {service}'s {message} is duplicated {after} ms later",
            "the saga must advance by only one step",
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
            f"the orchestrator loses power before {verb} {what or 'call'} #{n} ({title})",
            "the orchestrator must resume from its stored state",
            [call],
            power_cut(ORCHESTRATOR, verb, what, n),
        )
        for title, call in (
            ("the saga succeeds", GOOD),
            ("the last step fails", FAILS_AT_3),
            ("the pivot fails", FAILS_AT_PIVOT),
        )
        for verb, what, count in (("sync", "", 9), ("send", "Do", 4), ("send", "Undo", 3))
        for n in range(1, count + 1)
    ),
    *(
        schedule(
            f"the orchestrator loses power before it sends Ended ({title})",
            "the client retries",
            [call],
            power_cut(ORCHESTRATOR, "send", "Ended"),
        )
        for title, call in (("the saga succeeds", GOOD), ("the last step fails", FAILS_AT_3))
    ),
    *(
        schedule(
            f"the orchestrator crashes every {every} ms ({title})",
            "the saga must resume after every restart",
            [call],
            *(
                Fault(At(t * MS), Crash(ORCHESTRATOR, 5 * MS, Survival.NOTHING))
                for t in range(9, 500, every)
            ),
            moody=1,
        )
        for title, call in (("the saga succeeds", GOOD), ("the last step fails", FAILS_AT_3))
        for every in (23, 61)
    ),
    schedule(
        "the orchestrator crashes while the pivot's outcome is unknown",
        "the restarted orchestrator must resend the pivot's Do",
        [GOOD],
        silent(BANK, until=300),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the orchestrator crashes after the pivot",
        "the saga must continue forward",
        [GOOD],
        silent(POST, until=500),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the orchestrator crashes after the pivot, and the first service stops replying",
        "restarting from the first step would time out and compensate after the pivot",
        [GOOD],
        silent(POST),
        silent(AIRLINE, since=60),
        Fault(At(100 * MS), Crash(ORCHESTRATOR, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "replies to Undo are lost",
        "Undo must be resent until it is acknowledged",
        [FAILS_AT_3],
        *(Fault(Nth(HOTEL, ORCHESTRATOR, n, "Undone"), Drop()) for n in range(1, 12)),
    ),
    exact(
        schedule(
            "the hotel is unreachable for ten seconds during a compensation, a pivot and a step after a "
            "pivot",
            "none of these may time out",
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
