"""Schedules of part 4A with crashes, partitions, full disks, and lost, late or repeated messages."""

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
    FailSync,
    FillDisk,
    Noise,
    Survival,
)
from distlab.grade.schedules import exact, nth
from grading.lab4_transactions.twophase.generate import audit, transact, transfer
from grading.lab4_transactions.twophase.schedules.common import GONE, ONE, THREE, TWO, schedule

LATER = (transfer(600 * MS, "rm2/b", "rm1/a", 7), audit(2_500 * MS, TWO))
RIVAL = (transfer(60 * MS, "rm2/b", "rm1/b", 7, "ap2"), audit(2_500 * MS, TWO))

DANGERS = (
    *(
        schedule(
            f"blocked: the coordinator dies with all votes in ({down} ms)",
            "participants in doubt can do nothing but ask; who wants their accounts waits, or is refused",
            (*ONE, *RIVAL),
            (Doing("rm2", "send", "Vote"), Crash("tm1", down * MS, GONE)),
            aps=2,
            tms=2,
            heal_at=2_000 * MS,
        )
        for down in (100, 300, 1_500)
    ),
    *(
        schedule(
            f"committed, and nobody was told ({down} ms)",
            "the record is on disk, the coordinator is not: its next life must tell",
            (*ONE, *RIVAL),
            (Doing("tm1", "send", "Outcome"), Crash("tm1", down * MS, GONE)),
            aps=2,
            tms=2,
            heal_at=2_000 * MS,
        )
        for down in (5, 300, 1_500)
    ),
    *(
        exact(
            schedule(
                f"the coordinator is away for six seconds, and {what}",
                "no time in doubt is long enough to decide",
                (*ONE, audit(7_500 * MS, TWO)),
                (trigger, Crash("tm1", 6_000 * MS, GONE)),
                heal_at=6_100 * MS,
            )
        )
        for what, trigger in (
            ("has not decided", Doing("rm2", "send", "Vote")),
            ("has committed", Doing("tm1", "send", "Decision")),
        )
    ),
    *(
        schedule(
            f"one was told, and the coordinator dies ({down} ms)",
            "one participant has committed, so the other one must",
            (*ONE, *LATER),
            (Doing("tm1", "send", "Decision", 2), Crash("tm1", down * MS, GONE)),
            heal_at=2_000 * MS,
        )
        for down in (5, 900)
    ),
    *(
        schedule(
            f"{rm} dies before {verb} {what}{n} of its own ({down} ms down)",
            "a yes is for life, and no yes is none",
            (*ONE, *LATER),
            (Doing(rm, verb, what, n), Crash(rm, down * MS, GONE)),
            heal_at=2_000 * MS,
        )
        for rm in ("rm1", "rm2")
        for verb, what, n in (
            ("send", "Vote", 1),
            ("send", "Ack", 1),
            ("sync", "", 3),
            ("sync", "", 4),
        )
        for down in (5, 700)
    ),
    *(
        schedule(
            f"{rm} dies in doubt, and somebody else wants its account",
            "its locks are there again before anybody can ask",
            (*ONE, *RIVAL),
            (nth("tm1", rm, "Decision"), Drop()),
            (nth("tm1", rm, "Decision", 2), Drop()),
            (nth("tm1", rm, "Decision", 3), Drop()),
            (At(40 * MS), Crash(rm, 5 * MS, GONE)),
            (nth("tm1", rm, "Decision", 4), Delay(200 * MS)),
            aps=2,
            tms=2,
        )
        for rm in ("rm1", "rm2")
    ),
    *(
        schedule(
            f"rm1 dies in doubt about two accounts, and somebody else wants {account}",
            "all its locks are there again",
            (
                transact(10 * MS, ("rm1/a", -30), ("rm1/b", -5), ("rm2/b", 35)),
                transfer(60 * MS, account, "rm2/a", 7, "ap2"),
                audit(1_000 * MS, TWO),
            ),
            (Doing("tm1", "send", "Decision"), Cut("tm1", "rm1", 200 * MS)),
            (At(40 * MS), Crash("rm1", 5 * MS, GONE)),
            aps=2,
            tms=2,
            heal_at=400 * MS,
        )
        for account in ("rm1/a", "rm1/b")
    ),
    *(
        schedule(
            f"the decision reaches {rm} late ({ms} ms)",
            "in doubt for longer than any time-out",
            (*ONE, *RIVAL),
            (nth("tm1", rm, "Vote") if ms < 0 else At(20 * MS), Cut("tm1", rm, ms * MS)),
            aps=2,
            tms=2,
            heal_at=2_000 * MS,
        )
        for rm in ("rm1", "rm2")
        for ms in (300, 1_400)
    ),
    *(
        schedule(
            f"{rm} is away in phase 2 ({ms} ms)",
            "a commit is told until everybody has acknowledged it (dble #1077)",
            (*ONE, *LATER),
            (Doing("tm1", "send", "Decision"), Crash(rm, ms * MS, GONE)),
            heal_at=2_000 * MS,
        )
        for rm in ("rm1", "rm2")
        for ms in (400, 1_400)
    ),
    schedule(
        "two are in doubt at once, and their aborts are lost",
        "each of them is asked about",
        (*ONE, transfer(10 * MS, "rm1/b", "rm2/a", 5), *LATER),
        *((nth("rm2", "tm1", "Vote", n), Drop()) for n in range(1, 30)),
        *((nth("tm1", "rm1", "Decision", n), Drop()) for n in (1, 2)),
    ),
    *(
        schedule(
            f"{rm} acknowledges, the coordinator dies, {other} asks",
            "what not all have acknowledged must be known for ever",
            (*ONE, *LATER),
            (nth("tm1", other, "Decision"), Drop()),
            (nth("tm1", other, "Decision", 2), Drop()),
            (At(80 * MS), Crash("tm1", 5 * MS, Survival.ALL)),
            (nth("tm1", other, "Decision", 3), Drop()),
        )
        for rm, other in (("rm1", "rm2"), ("rm2", "rm1"))
    ),
    *(
        schedule(
            f"everything that {rm} hears comes twice, {ms} ms later",
            "what has been done is not done again",
            (*ONE, *LATER),
            *(
                (nth("tm1", rm, message, n), Duplicate(ms * MS))
                for message in ("Work", "Prepare", "Decision")
                for n in (1, 2)
            ),
        )
        for rm in ("rm1", "rm2")
        for ms in (8, 60, 900)
    ),
    schedule(
        "everything that the coordinator hears comes twice",
        "an old vote is no new vote",
        (*ONE, *LATER),
        *(
            (nth("rm1", "tm1", message), Duplicate(ms * MS))
            for ms, message in ((7, "Worked"), (5, "Vote"), (500, "Ack"))
        ),
        (nth("ap1", "tm1", "Execute"), Duplicate(50 * MS)),
        (nth("ap1", "tm1", "Begin"), Duplicate(1 * MS)),
    ),
    *(
        schedule(
            f"an old request comes when the coordinator has forgotten ({ms} ms)",
            "what was aborted, or lost in a crash, is not begun again",
            (transfer(10 * MS, "rm1/a", "rm2/b", 30), *LATER),
            (nth("ap1", "tm1", "Execute"), Duplicate(ms * MS)),
            (Doing("tm1", "send", "Work"), Crash("tm1", 30 * MS, GONE)),
        )
        for ms in (60, 200)
    ),
    *(
        schedule(
            f"a vote for an old transaction meets a new one ({lives} lives)",
            "no name is used twice, whatever a crash took",
            (
                transfer(10 * MS, "rm1/a", "rm2/b", 30),
                transfer(150 * MS, "rm1/a", "rm2/b", 7),
                audit(2_500 * MS, TWO),
            ),
            (nth("rm1", "tm1", "Vote"), Duplicate(145 * MS)),
            (nth("rm1", "tm1", "Vote"), Delay(140 * MS)),
            (Doing("rm2", "send", "Vote"), Crash("tm1", 10 * MS, GONE)),
            *(((At(120 * MS), Crash("tm1", 5 * MS, GONE)),) if lives == 3 else ()),
        )
        for lives in (2, 3)
    ),
    schedule(
        "a look, a crash, and another look",
        "a crash took the lock: what was seen before it does not belong to what is seen now",
        (
            transact(10 * MS, "rm1/a", ("rm2/a", -5), ("rm2/b", 5)),
            transfer(32 * MS, "rm1/a", "rm2/b", 30, "ap2"),
            audit(2_500 * MS, TWO),
        ),
        (nth("tm1", "rm2", "Work"), Drop()),
        (nth("tm1", "rm1", "Work"), Duplicate(45 * MS)),
        (At(20 * MS), Crash("rm1", 5 * MS, GONE)),
        aps=2,
        tms=2,
    ),
    *(
        schedule(
            f"the look of {ap} is over before the work elsewhere is ({late} ms)",
            "locks go when all are held everywhere, and not before",
            (
                transact(10 * MS, "rm1/a", "rm2/a", ap=ap),
                transfer(20 * MS, "rm1/a", "rm2/a", 30, ap),
                audit(2_500 * MS, TWO),
            ),
            (nth(tm, "rm2", "Work"), Delay(late * MS)),
            aps=2,
            tms=2,
        )
        for ap, tm in (("ap1", "tm1"), ("ap2", "tm2"))
        for late in (40, 120)
    ),
    *(
        schedule(
            f"the yes of {rm} is lost, and then {rm} crashes",
            "asked again in its next life, it says yes again: a yes is for life",
            (*ONE, *LATER),
            (nth(rm, "tm1", "Vote"), Drop()),
            (At(30 * MS), Crash(rm, 5 * MS, GONE)),
        )
        for rm in ("rm1", "rm2")
    ),
    schedule(
        "what is long over, its participant crashes, and its coordinator is away",
        "who has acknowledged a commit is not in doubt about it in any life",
        (*ONE, transfer(200 * MS, "rm1/a", "rm2/b", 5, "ap2"), audit(2_500 * MS, TWO)),
        (At(100 * MS), Crash("tm1", 900 * MS, GONE)),
        (At(150 * MS), Crash("rm1", 5 * MS, GONE)),
        aps=2,
        tms=2,
        heal_at=1_200 * MS,
        despite=["ok", "ok", "ok"],
    ),
    schedule(
        "a participant has let its work go, and then it is asked for its vote",
        "others have changed the account: what was given up is not promised afterwards",
        (*ONE, transfer(130 * MS, "rm1/a", "rm1/b", 50, "ap2"), audit(2_500 * MS, TWO)),
        *((nth("tm1", "rm2", "Work", n), Drop()) for n in (1, 2, 3)),
        aps=2,
        tms=2,
        idle=100,
    ),
    schedule(
        "the coordinator is asked while it is voting",
        "no record means aborted, but not while there may still be one",
        (*ONE, *LATER),
        *((nth("tm1", "rm2", "Prepare", n), Drop()) for n in (1, 2, 3)),
    ),
    schedule(
        "one votes twice, the other one not at all",
        "votes are counted by who gave them",
        (*ONE, *LATER),
        (nth("rm1", "tm1", "Vote"), Duplicate(1 * MS)),
        *((nth("rm2", "tm1", "Vote", n), Drop()) for n in (1, 2, 3)),
    ),
    schedule(
        "an old request comes after the abort",
        "the client was told that it is aborted, and so it is for ever",
        (*ONE, *LATER),
        (At(0), Crash("rm2", 450 * MS, GONE)),
        (nth("ap1", "tm1", "Execute"), Duplicate(900 * MS)),
        (At(500 * MS), Crash("rm1", 5 * MS, GONE)),
    ),
    *(
        schedule(
            f"{message} from {source} to {to} is lost",
            "what is not answered is said again: it costs time, and not the transaction",
            (*ONE, audit(1_500 * MS, TWO)),
            (nth(source, to, message), Drop()),
            despite=["ok", "ok"],
        )
        for source, to, message in (
            ("tm1", "rm1", "Work"),
            ("rm1", "tm1", "Worked"),
            ("tm1", "rm1", "Prepare"),
            ("rm1", "tm1", "Vote"),
            ("tm1", "rm1", "Decision"),
            ("rm1", "tm1", "Ack"),
        )
    ),
    *(
        schedule(
            f"{message} of one that only looks is lost",
            "asked again it votes as before, though its locks have gone",
            (transact(10 * MS, ("rm1/a", -5), ("rm2/a", 5), "rm3/a"), audit(1_500 * MS, THREE)),
            (nth(source, to, message), Drop()),
            rms=3,
            despite=["ok", "ok"],
        )
        for source, to, message in (("tm1", "rm3", "Prepare"), ("rm3", "tm1", "Vote"))
    ),
    schedule(
        "Prepare comes again when all is committed, and the Acks were lost",
        "what is done is done: it is no reason to say no, nor to be silent about the commit",
        (*ONE, audit(1_500 * MS, TWO)),
        (nth("tm1", "rm1", "Prepare"), Duplicate(30 * MS)),
        *((nth("rm1", "tm1", "Ack", n), Drop()) for n in (1, 2, 3)),
        despite=["ok", "ok"],
    ),
    *(
        schedule(
            f"a participant is away for long ({ms} ms)",
            "nothing is promised yet: the coordinator does not wait for it for ever",
            (*ONE, audit(2_500 * MS, TWO)),
            (At(ms * MS), Crash("rm2", 1_800 * MS, GONE)),
            heal_at=2_000 * MS,
            patience=700 * MS,
        )
        for ms in (0, 12)
    ),
    schedule(
        "the coordinator forgets a transaction that has worked",
        "its locks are not for ever",
        (*ONE, transfer(1_000 * MS, "rm1/a", "rm2/b", 5), audit(2_500 * MS, TWO)),
        (Doing("tm1", "send", "Prepare"), Crash("tm1", 30 * MS, GONE)),
        ends=["fail", "ok", "ok"],
    ),
    *(
        schedule(
            f"a sync of {node} fails ({n})",
            "what it covered may never be on disk, though a second sync succeeds: stop, and say nothing",
            (*ONE, *LATER),
            (Doing(node, "sync", n=n), FailSync(node)),
            heal_at=300 * MS,
        )
        for node, n in (("tm1", 3), ("rm1", 3), ("rm2", 3), ("rm1", 4))
    ),
    *(
        schedule(
            f"the disk of {node} is full before it sends {message}{n}",
            "what could not be written was not said: stop, and say nothing",
            (*ONE, *LATER),
            (Doing(node, "send", message, n=n), FillDisk(node, 60 * MS)),
            (At(80 * MS), Crash(node, 40 * MS, GONE)),
            heal_at=300 * MS,
        )
        for node, message, n in (
            ("tm1", "Began", 1),
            ("rm1", "Worked", 1),
            ("rm2", "Worked", 1),
            ("rm1", "Vote", 1),
            ("rm2", "Vote", 1),
        )
    ),
    schedule(
        "the coordinator's disk is full at the commit point, and it dies",
        "what could not be written was not decided",
        (*ONE, *LATER),
        (Doing("tm1", "send", "Prepare"), FillDisk("tm1", 60 * MS)),
        (nth("tm1", "rm2", "Decision"), Drop()),
        (At(40 * MS), Crash("tm1", 40 * MS, GONE)),
        heal_at=300 * MS,
    ),
    schedule(
        "the answer is lost, and the client is cut off for long",
        "what was committed is committed whenever it asks",
        (*ONE, *LATER),
        (nth("tm1", "ap1", "Outcome"), Drop()),
        (At(14 * MS), Cut("tm1", "ap1", 1_500 * MS)),
        heal_at=2_000 * MS,
    ),
    schedule(
        "the answer is lost",
        "the client asks again, and hears the same",
        (*ONE, *LATER),
        (nth("tm1", "ap1", "Outcome"), Drop()),
        (nth("tm1", "ap1", "Outcome", 2), Drop()),
    ),
    schedule(
        "the answer is lost, and the coordinator dies",
        "the client asks the next life, and hears the same",
        (*ONE, *LATER),
        (nth("tm1", "ap1", "Outcome"), Drop()),
        (At(50 * MS), Crash("tm1", 30 * MS, GONE)),
    ),
    *(
        schedule(
            f"a cut log comes back ({node}, {seed})",
            "what recovery cuts off is off for good, also after the next crash",
            (
                *ONE,
                transfer(100 * MS, "rm1/a", "rm2/b", 3),
                transfer(180 * MS, "rm1/b", "rm2/a", 4),
                *LATER,
            ),
            *((Doing(node, "sync", n=n), Crash(node, 6 * MS, Survival.SOME)) for n in (3, 4, 5, 6)),
            noise=Noise(seed=seed),
            heal_at=1_000 * MS,
        )
        for node in ("tm1", "rm1")
        for seed in range(3)
    ),
    schedule(
        "slow answers",
        "a clog on the way back: everything is repeated, and counts once",
        (*ONE, *LATER),
        (At(5 * MS), Clog("rm1", "tm1", 180 * MS)),
        (At(5 * MS), Clog("rm2", "tm1", 150 * MS)),
    ),
    schedule(
        "a refusal comes late, and what was asked again is committed",
        "who may commit may not abort any more",
        (
            transact(10 * MS, ("rm1/a", -150), ("rm2/b", 150)),
            transact(11 * MS, ("rm1/b", -100), ("rm1/a", 100)),
            audit(2_500 * MS, TWO),
        ),
        (nth("rm1", "tm1", "Refused"), Delay(120 * MS)),
        (At(35 * MS), Crash("rm1", 5 * MS)),
        (nth("tm1", "rm2", "Decision"), Drop()),
        (nth("tm1", "rm2", "Decision", 2), Drop()),
        heal_at=1_000 * MS,
    ),
)
"""Part 4B has these, too."""

MEMORY = (
    exact(
        schedule(
            "the answer is lost, seventy others commit, and the coordinator dies twice",
            "a commit is remembered behind its END, behind newer ones, and in every later life",
            (
                *ONE,
                *(transfer((100 + 25 * n) * MS, "rm1/b", "rm2/a", 1, "ap2") for n in range(70)),
            ),
            (nth("tm1", "ap1", "Outcome"), Drop()),
            (Doing("tm1", "send", "Outcome"), Cut("tm1", "ap1", 2_200 * MS)),
            (Doing("tm1", "send", "Outcome"), Cut("ap1", "tm1", 2_200 * MS)),
            *((At(ms * MS), Crash("tm1", 5 * MS, GONE)) for ms in (2_000, 2_100)),
            aps=2,
            heal_at=2_400 * MS,
        )
    ),
)
"""For coordinators alone, which are not graded in part 4B."""
