"""The schedules of part 9D. In most, apple's partition at g1 is the primary, and fig's at g2 is the other one."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import Crash, Cut, Doing, Drop, Duplicate, Fault, Nth, Survival
from distlab.grade.schedules import at, clog, cut, late, power_cut
from grading.lab9_store.simulation.schedules import (
    append,
    appoint,
    delete,
    get,
    major_merge,
    move,
    put,
    schedule,
    transact,
)

BOTH = "put apple 1, put fig 1"
READ_BOTH = "get apple, get fig"


def stays_prepared(duration: int) -> list[Fault]:
    """Return faults that keep the first outcome from g2, however soon it asks and whichever replica answers."""
    return [
        Fault(Doing("g1a", "send", "Resolve"), Cut(replica, "g2a", duration * MS))
        for replica in ("g1a", "g1b")
    ]


def cut_after_the_votes(source: str, to: str, duration: int) -> Fault:
    return Fault(Doing("g1a", "send", "NewVersion"), Cut(source, to, duration * MS))


SCHEDULES = (
    schedule(
        "one transaction at a time",
        "There are no faults. The transactions write one partition, two partitions of a group, and two groups.",
        transact(80, "put apple 1, put cherry 1"),
        transact(300, "append apple +2, put grape 2"),
        transact(550, "delete cherry, append fig +3, get grape"),
        transact(600, "get apple, get cherry, get fig"),
        clients=1,
    ),
    schedule(
        "a snapshot outlives a commit",
        "The reader must see neither write, although it reads fig after the commit.",
        transact(80, "get apple, wait 60, get fig"),
        transact(90, BOTH, "c2"),
    ),
    schedule(
        "two transactions write one key",
        "The second one commits after the first has finished, but its snapshot is older.",
        transact(80, "append fig +1, put apple 1"),
        transact(81, "put grape 2, append fig +2, wait 60", "c2"),
        transact(250, "get grape, get fig"),
    ),
    schedule(
        "two transactions prepare at the same time",
        "They lock the same keys in opposite order. At most one may commit, and neither may wait forever.",
        transact(80, "append apple +1, append fig +1"),
        transact(80, "append fig +2, append apple +2", "c2"),
    ),
    schedule(
        "write skew",
        "The transactions read the same keys but write different ones, so both must commit.",
        transact(80, "get fig, put apple 1"),
        transact(80, "get apple, put fig 2", "c2"),
        transact(80, "put cherry 3", "c2"),
    ),
    schedule(
        "a key is deleted after the snapshot",
        "A tombstone is a conflicting write.",
        put(70, "apple", "1", "c2"),
        transact(100, "append apple +2, wait 40"),
        delete(115, "apple", "c2"),
    ),
    schedule(
        "a prepared key is read and written",
        "The transaction has committed, but g2 does not know that yet. Operations on fig must wait.",
        transact(80, BOTH),
        *stays_prepared(165),
        transact(120, READ_BOTH, "c2"),
        get(120, "fig", "c2"),
        append(125, "fig", "+2", "c2"),
        transact(130, "put fig 3", "c2"),
        heal=260,
    ),
    schedule(
        "a write with an old version follows a read",
        "The write's version is below the reader's snapshot, so the server must raise it.",
        put(80, "apple", "1", "c2"),
        late("roota", "g1a", "Reply", 15),
        transact(86, "get apple, wait 30, get fig"),
        heal=200,
    ),
    schedule(
        "a write with an old version follows a commit",
        "The write must get a version above the commit version.",
        put(100, "fig", "2", "c2"),
        late("roota", "g2a", "Reply", 35),
        transact(108, BOTH),
        heal=200,
    ),
    schedule(
        "an old commit and an old read follow a newer read",
        "Neither may lower the clock, or the delayed write gets a version below the newer snapshot.",
        transact(80, BOTH),
        *stays_prepared(75),
        transact(100, "wait 100, get {fig}-a"),
        clog(110, "roota", "g2a", 250),
        put(115, "{fig}-a", "2", "c2"),
        transact(135, "get {fig}-a", "c2"),
        heal=360,
    ),
    schedule(
        "a read arrives before a late prepare",
        "The commit version must be above the snapshot of every read that did not see the locks.",
        transact(80, BOTH),
        late("g1a", "g2a", "Prepare", 40),
        transact(100, "get fig, wait 60, get apple", "c2"),
        heal=200,
    ),
    schedule(
        "messages of a finished transaction arrive again",
        "A duplicate Prepare, Resolve or Commit must not change anything.",
        transact(80, "append apple +1, append fig +1"),
        Fault(Nth("g1a", "g2a", 1, "Prepare"), Duplicate(80 * MS)),
        Fault(Nth("g1a", "g2a", 1, "Resolve"), Duplicate(90 * MS)),
        Fault(Nth("c1", "g1a", 1, "Commit"), Duplicate(70 * MS)),
        Fault(Nth("g1a", "c1", 2, "Reply"), Drop()),
        heal=300,
    ),
    schedule(
        "a vote is duplicated",
        "Two votes of one partition must not count for another partition.",
        put(90, "pear", "0", "c2"),
        transact(80, "put apple 1, put fig 1, put pear 1, wait 30"),
        Fault(Nth("g2a", "g1a", 1, "Vote"), Duplicate(0)),
        late("g2a", "g1a", "Vote", 30, n=2),
        heal=300,
    ),
    schedule(
        "the version arrives after the timeout",
        "The primary has aborted the transaction, so the later proposal to commit must have no effect.",
        transact(80, BOTH),
        cut_after_the_votes("roota", "g1a", 500),
        transact(500, READ_BOTH, "c2"),
        heal=590,
    ),
    schedule(
        "the timeout's entry follows the commit",
        "The first decision in the log is final.",
        transact(80, BOTH),
        cut_after_the_votes("roota", "g1a", 250),
        cut(330, "log-g1", "g1a", 200),
        Fault(Nth("g1a", "g2a", 1, "Resolve"), Drop()),
    ),
    schedule(
        "the proposal to commit is lost",
        "g1a is replaced before its decision reaches the log, so it must not report a commit.",
        transact(80, BOTH),
        cut_after_the_votes("g1a", "log-g1", 300),
        clients=1,
        heal=390,
    ),
    schedule(
        "the primary never prepares",
        "The client crashes, and the coordinator's proposal is lost. No other partition may stay prepared.",
        transact(80, BOTH),
        at(85, Crash("c1", None, Survival.ALL)),
        cut(84, "g1a", "log-g1", 300),
        clients=1,
    ),
    schedule(
        "a prepare arrives after the abort",
        "The partition locks its key, so it must ask the primary for the outcome.",
        transact(80, BOTH),
        late("g1a", "g2a", "Prepare", 550),
        cut(95, "g1a", "g2a", 500),
        clients=1,
        heal=700,
    ),
    *(
        schedule(
            f"the client and the coordinator crash before {message} is sent",
            "The next leader must finish the transaction without the client's retries.",
            transact(80, BOTH),
            at(85, Crash("c1", None, Survival.ALL)),
            power_cut("g1a", "send", message, back=300 * MS),
            heal=450,
        )
        for message in ("Prepare", "NewVersion", "Resolve")
    ),
    schedule(
        "the coordinator is replaced",
        "The client's retry reaches a leader that has no memory of the transaction.",
        transact(80, BOTH),
        appoint(89, "g1b"),
        appoint(200, "g1a"),
        clients=1,
    ),
    schedule(
        "a partition moves while it is prepared",
        "The new owner must end up with the transaction's row.",
        transact(80, BOTH),
        *stays_prepared(265),
        move(100, "fig", "g3"),
        clients=1,
        heal=360,
    ),
    schedule(
        "the outcome arrives between two chunks",
        "The transaction's row belongs in front of the first chunk, which the new owner may already have.",
        put(60, "{fig}-a", "0", "c2"),
        put(60, "{fig}-b", "0", "c2"),
        transact(80, BOTH),
        *stays_prepared(95),
        move(100, "fig", "g3"),
        *(Fault(Nth("g3a", "g2a", n, "Pull"), Drop()) for n in (2, 3)),
        config={"chunk_size": 30},
        heal=300,
    ),
    schedule(
        "the primary moves before it has answered",
        "The outcome must move with the partition, for the client and for the other partition.",
        transact(80, BOTH),
        cut(85, "g1a", "c1", 300),
        *stays_prepared(415),
        move(100, "apple", "g3"),
        clients=1,
        heal=510,
    ),
    schedule(
        "a transaction meets a frozen partition",
        "The old owner must neither prepare nor answer a read. Its rows are about to become stale.",
        transact(80, "put apple 1, wait 170, put fig 1"),
        cut(90, "roota", "g1a", 300),
        cut(90, "roota", "c1", 150),
        move(100, "fig", "g3"),
        cut(160, "roota", "g2a", 300),
        put(220, "fig", "2", "c2"),
        transact(260, "get fig"),
    ),
    schedule(
        "a major merge is requested while a transaction is prepared",
        "The transaction commits below the merge version, so g2 must wait for it.",
        transact(80, BOTH),
        *stays_prepared(265),
        major_merge(120),
        clients=1,
        heal=360,
    ),
    schedule(
        "transactions are prepared on both sides of a merge version",
        "The newer transaction does not delay the merge, but g2 must still wait for the older one.",
        transact(80, BOTH),
        *stays_prepared(265),
        major_merge(120),
        transact(140, "put {fig}-a 2, put grape 2", "c2"),
        heal=360,
    ),
    schedule(
        "the horizon passes a snapshot",
        "The row that the snapshot needs may be gone.",
        put(70, "apple", "1", "c2"),
        transact(100, "wait 400, get apple"),
        put(120, "apple", "2", "c2"),
        major_merge(140),
        major_merge(260),
    ),
    schedule(
        "the horizon passes a conflicting deletion",
        "When the Prepare arrives at g2, a major merge has removed the tombstone that conflicts with it.",
        put(70, "fig", "1", "c2"),
        transact(100, "put grape 2, append fig +2, wait 120"),
        delete(120, "fig", "c2"),
        major_merge(140),
        cut(220, "g1a", "g2a", 120),
        major_merge(240),
    ),
    schedule(
        "the horizon passes a commit whose reply was lost",
        "The primary has forgotten the outcome, so it must not reply that the transaction has aborted.",
        transact(80, BOTH),
        cut(85, "g1a", "c1", 20),
        cut(90, "c1", "*", 500),
        major_merge(140),
        major_merge(260),
        clients=1,
    ),
)
