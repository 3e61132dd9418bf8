"""Schedules of what goes wrong: messages lost, late and repeated, silent banks, crashes, full disks."""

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
    JumpClock,
    Nth,
    Survival,
)
from distlab.grade.schedules import exact, power_cut
from grading.lab4_transactions.tcc.generate import leg, look, pay, pay_across
from grading.lab4_transactions.tcc.schedules.common import (
    FIRST,
    MANAGER,
    ONE,
    POOR,
    SECOND_BANK,
    hole,
    late,
    schedule,
    twice,
)

DANGERS = (
    *(
        schedule(
            f"a bank is away, and others want the money ({when})",
            "patience ends, and what was frozen is free again",
            [
                pay_across(5 * MS, "stuck", 80),
                pay(600 * MS, "rent", leg(1, "alice", -80), leg(1, "bob", 80)),
            ],
            *hole((0, 750 * MS)),
            *faults,
            paid=["rent"],
        )
        for when, faults in (
            ("from the beginning", ()),
            ("the manager dies meanwhile", (power_cut(MANAGER, "send", "Try", 3, back=50 * MS),)),
            (
                "the manager's clock jumps back",
                (Fault(At(30 * MS), JumpClock(MANAGER, -31 * SECOND)),),
            ),
        )
    ),
    schedule(
        "a Try is lost, and the manager's clock jumps forward",
        "a timeout must not expire early because the wall clock jumps",
        ONE,
        Fault(Nth(MANAGER, SECOND_BANK, 1, "Try"), Drop()),
        Fault(At(30 * MS), JumpClock(MANAGER, 31 * SECOND)),
        fine=True,
    ),
    schedule(
        "a bank is away, and others pay each other",
        "nothing is locked: a transfer waits for its own banks only",
        [
            pay(5 * MS, "stuck", leg(1, "alice", -10), leg(3, "bob", 10)),
            *(pay_across((20 + 30 * n) * MS, f"t{n}", 10) for n in range(3)),
        ],
        Fault(At(0), Cut(MANAGER, "bank-3", 400 * MS)),
        banks=3,
        prompt=["t0", "t1", "t2"],
    ),
    schedule(
        "the Try of a branch is overtaken by its Cancel",
        "an empty rollback, and then the Try arrives",
        ONE,
        *(late("Try", SECOND_BANK, 500 * MS, n) for n in (1, 2, 3, 4)),
    ),
    schedule(
        "the Try of the payer is overtaken by its Cancel",
        "an empty rollback, and then money would be frozen for ever",
        ONE,
        *(late("Try", FIRST, 400 * MS, n) for n in (1, 2, 3, 4)),
    ),
    schedule(
        "a Try is 31 seconds late",
        "a fence of 30 seconds is only a timer",
        ONE,
        *(late("Try", FIRST, 31 * SECOND, n) for n in (1, 2, 3, 4)),
        until=33 * SECOND,
    ),
    schedule(
        "a Try is late, and the bank's clock jumps",
        "31 seconds can pass in an instant",
        ONE,
        *(late("Try", FIRST, 400 * MS, n) for n in (1, 2, 3, 4)),
        Fault(At(300 * MS), JumpClock(FIRST, 31 * SECOND)),
    ),
    schedule(
        "a second Try comes after the Cancel",
        "it was tried and cancelled; the copy of the Try must not reserve again",
        [pay(5 * MS, "no", leg(1, "alice", -30), leg(2, "carol", -10), leg(2, "bob", 40))],
        twice("Try", FIRST, 300 * MS),
    ),
    schedule(
        "overtaken by its Cancel, while an older transfer is stuck",
        "nothing may be forgotten yet: only the row of the empty rollback can refuse the Try",
        [
            pay(1 * MS, "stuck", leg(3, "alice", -10), leg(3, "bob", 10)),
            pay(5 * MS, "rent", leg(1, "alice", -30), leg(2, "bob", 30)),
        ],
        Fault(Nth(MANAGER, FIRST, 1, "Try"), Delay(400 * MS)),
        Fault(Nth(MANAGER, FIRST, 2, "Try"), Drop()),
        Fault(Nth(MANAGER, FIRST, 3, "Try"), Drop()),
        Fault(Nth(MANAGER, FIRST, 4, "Try"), Drop()),
        Fault(At(0), Cut(MANAGER, "bank-3", 700 * MS)),
        banks=3,
    ),
    schedule(
        "the refused branch is tried again",
        "the money comes in before the copy of the Try does",
        [
            pay(4 * MS, "stuck", leg(3, "alice", -10), leg(3, "bob", 10)),
            *POOR,
            pay(40 * MS, "funds", leg(2, "alice", -50), leg(1, "carol", 50)),
        ],
        twice("Try", FIRST, 400 * MS),
        Fault(At(0), Cut(MANAGER, "bank-3", 700 * MS)),
        banks=3,
    ),
    schedule("Confirm comes twice", "once consumed is consumed", ONE, twice("Confirm", FIRST)),
    schedule(
        "Confirm comes twice to the one who receives",
        "once received is received",
        ONE,
        twice("Confirm", SECOND_BANK),
    ),
    schedule("Cancel comes twice", "once freed is freed", POOR, twice("Cancel", FIRST)),
    schedule(
        "Cancel comes twice to one who has frozen",
        "once freed is freed",
        [pay(5 * MS, "no", leg(1, "alice", -30), leg(2, "carol", -10), leg(2, "bob", 40))],
        twice("Cancel", FIRST),
    ),
    schedule(
        "Try comes twice at once",
        "one reservation, and both copies are answered",
        ONE,
        twice("Try", FIRST, 1 * MS),
        twice("Try", SECOND_BANK, 1 * MS),
    ),
    schedule(
        "a Try comes again when all is over and forgotten",
        "the horizon stands for the row that has gone",
        [*ONE, *(pay_across(100 * MS + n * 40 * MS, f"t{n}", 3) for n in range(5))],
        twice("Try", FIRST, 600 * MS),
        twice("Try", SECOND_BANK, 600 * MS),
    ),
    schedule(
        "a cancelled one is forgotten, and its Try comes",
        "what is below the horizon is never tried",
        [*ONE, *(pay_across(400 * MS + n * 40 * MS, f"t{n}", 3) for n in range(5))],
        *(late("Try", FIRST, 750 * MS, n) for n in (1, 2, 3, 4)),
    ),
    schedule(
        "an old one hangs while many others end",
        "rows go by the oldest that is not over, not by age or number",
        [
            *ONE,
            *(
                pay(20 * MS + n * 20 * MS, f"t{n}", leg(1, "bob", -1), leg(1, "carol", 1))
                for n in range(25)
            ),
        ],
        Fault(At(0), Cut(MANAGER, SECOND_BANK, 700 * MS)),
        *(late("Try", FIRST, 650 * MS, n) for n in (1, 2, 3, 4)),
        banks=2,
    ),
    *(
        schedule(
            f"{node} loses power before its sync {n}",
            "what was on disk, and what was said of it",
            [*ONE, look(700 * MS, 1)],
            power_cut(node, "sync", "db", n, back=50 * MS),
        )
        for node in (MANAGER, FIRST, SECOND_BANK)
        for n in (1, 2, 3, 4)
    ),
    *(
        schedule(
            f"{node} loses power at {time} ms",
            "between any two writes",
            ONE,
            Fault(At(time * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node in (FIRST, SECOND_BANK)
        for time in range(10, 20)
    ),
    *(
        schedule(
            f"{node} loses power before it sends {message}, {n}",
            "the row is there, and nobody was told",
            [*ONE, *POOR, look(700 * MS, 1)],
            power_cut(node, "send", message, n, back=50 * MS),
        )
        for node, message in (
            (MANAGER, "Try"),
            (MANAGER, "Confirm"),
            (MANAGER, "Cancel"),
            (MANAGER, "Result"),
            (MANAGER, "Forget"),
            (FIRST, "Tried"),
            (FIRST, "Confirmed"),
            (FIRST, "Cancelled"),
        )
        for n in (1, 2)
    ),
    schedule(
        "the manager dies when one bank has confirmed",
        "a decision is driven to its end, over all restarts",
        ONE,
        Fault(At(0), Cut(MANAGER, SECOND_BANK, 0)),
        Fault(Nth(MANAGER, SECOND_BANK, 1, "Confirm"), Drop()),
        power_cut(MANAGER, "send", "Confirm", 3, back=50 * MS),
    ),
    schedule(
        "the manager dies again and again",
        "each life takes up what is not over",
        [*ONE, pay_across(30 * MS, "more", 20)],
        *(Fault(At(t * MS), Crash(MANAGER, 20 * MS, Survival.NOTHING)) for t in range(9, 400, 31)),
    ),
    schedule(
        "the manager dies while it tries, and a bank was never reached",
        "every branch is cancelled, also one that never heard of it",
        ONE,
        *hole((0, 200 * MS)),
        Fault(At(60 * MS), Crash(MANAGER, 30 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the manager dies when the branches are tried, and the teller never asks again",
        "money is frozen; nobody else knows of it",
        ONE,
        power_cut(MANAGER, "sync", "db", 2, back=50 * MS),
        Fault(At(14 * MS), Cut("teller", MANAGER, 700 * MS)),
    ),
    schedule(
        "a bank cannot be reached while it should confirm",
        "a commit cannot be taken back, so it is said until it is heard",
        ONE,
        *(Fault(Nth(MANAGER, SECOND_BANK, n, "Confirm"), Drop()) for n in range(1, 12)),
    ),
    schedule(
        "a bank cannot be reached while it should cancel",
        "an abort is said until it is heard",
        [pay(5 * MS, "no", leg(1, "carol", -30), leg(2, "alice", -10), leg(2, "bob", 40))],
        *(Fault(Nth(MANAGER, SECOND_BANK, n, "Cancel"), Drop()) for n in range(1, 12)),
    ),
    exact(
        schedule(
            "a bank is away for ten seconds, with one branch to confirm and one to cancel",
            "no number of repetitions is enough",
            [
                *ONE,
                pay(5 * MS, "no", leg(1, "carol", -30), leg(2, "alice", -10), leg(2, "bob", 40)),
            ],
            Fault(Nth(MANAGER, SECOND_BANK, 1, "Cancel"), Drop()),
            Fault(Doing(MANAGER, "send", "Confirm"), Cut(MANAGER, SECOND_BANK, 10 * SECOND)),
            heal_at=10_100 * MS,
        )
    ),
    schedule(
        "answers are lost",
        "Tried, Confirmed and Cancelled are said again when they are asked for again",
        [*ONE, *POOR],
        *(
            Fault(Nth(bank, MANAGER, n, message), Drop())
            for bank in (FIRST, SECOND_BANK)
            for message in ("Tried", "Confirmed", "Cancelled", "Refused")
            for n in (1, 2)
        ),
    ),
    schedule(
        "Refused comes late, after a decision",
        "an answer of the first phase does not change the second one",
        ONE,
        twice("Try", FIRST, 200 * MS),
        Fault(Nth(FIRST, MANAGER, 1, "Tried"), Duplicate(100 * MS)),
        Fault(Nth(SECOND_BANK, MANAGER, 1, "Tried"), Duplicate(150 * MS)),
    ),
    schedule(
        "Tried comes twice, and the other branch is silent",
        "votes are counted by branch",
        ONE,
        Fault(Nth(FIRST, MANAGER, 1, "Tried"), Duplicate(10 * MS)),
        Fault(At(0), Clog(MANAGER, SECOND_BANK, 300 * MS)),
    ),
    schedule(
        "two transfers want the same money",
        "what is frozen is not available",
        [
            pay_across(5 * MS, "one", 70),
            pay_across(6 * MS, "two", 70),
            look(9 * MS, 1),
            look(20 * MS, 1),
        ],
        Fault(At(0), Clog(MANAGER, SECOND_BANK, 90 * MS)),
    ),
    *(
        schedule(
            f"the disk of {node} is full before it says {message}",
            "what cannot be written is not said: stop",
            [*ONE, pay_across(1_200 * MS, "later", 20)],
            Fault(Doing(node, "send", message), FillDisk(node, 60 * MS)),
            Fault(At(300 * MS), Crash(node, 50 * MS, Survival.NOTHING)),
        )
        for node, message in (
            (MANAGER, "Try"),
            (FIRST, "Tried"),
            (SECOND_BANK, "Tried"),
            (MANAGER, "Confirm"),
        )
    ),
    schedule(
        "the disk of a bank is full from the beginning",
        "no Tried without a reservation",
        ONE,
        Fault(At(3 * MS), FillDisk(SECOND_BANK, 60 * MS)),
        Fault(At(300 * MS), Crash(SECOND_BANK, 50 * MS, Survival.NOTHING)),
    ),
    schedule(
        "a refusal comes late, and what was tried again is confirmed",
        "who may confirm may not cancel any more",
        [
            pay(10 * MS, "rent", leg(1, "alice", -150), leg(2, "bob", 150)),
            pay(12 * MS, "gift", leg(1, "bob", -100), leg(1, "alice", 100)),
        ],
        Fault(Nth(FIRST, MANAGER, 1, "Refused"), Delay(80 * MS)),
        *(Fault(Nth(MANAGER, SECOND_BANK, n, "Confirm"), Drop()) for n in (1, 2)),
    ),
)
