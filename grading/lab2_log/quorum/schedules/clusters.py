"""The schedules of part 2D: scripted tests, and cluster runs with faults that are known to expose bugs.

The first schedule of each part has no faults.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from distlab.core import MS, SECOND
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    JumpClock,
    Noise,
    Nth,
    Partition,
    Pause,
    Plan,
    Survival,
    Trigger,
)
from distlab.grade.lab import Schedule
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import exact, schedule
from grading.lab2_log.quorum.schedules.calls import (
    add,
    append,
    burst,
    cas,
    get,
    put,
    remove,
)
from grading.lab2_log.quorum.schedules.scripts import SCRIPTS


def scripts(part: str, *beginnings: str) -> tuple[Schedule, ...]:
    """Return the part's scripted tests as schedules. If ``beginnings`` is given, a test's name must start with one
    of them.

    The schedules must run without extra faults, because each step of a script relies on the outcome of the
    previous one.
    """
    return tuple(
        Schedule(
            scripted.name,
            scripted.about,
            Scenario(
                scripted.calls,
                scripted.plan or Plan(),
                scripted.noise or Noise(),
                {"clients": 0, **scripted.shape, "play": scripted.name},
            ),
            is_exact=True,
        )
        for scripted in SCRIPTS.values()
        if scripted.part == part and scripted.name.startswith(beginnings or "")
    )


EXACT = {"idle", "pace", "servers_of", "steady"}
"""The shape keys that mark a scenario whose judges or clients assume that only the planned faults occur."""


def cluster(
    name: str,
    about: str,
    calls: Iterable[Call],
    *faults: tuple[Trigger, AnyAction],
    **more: Any,
) -> Schedule:
    """Return a schedule that runs a whole cluster with the given calls and faults."""
    made = schedule(name, about, *calls, faults=faults, **more)
    return exact(made) if EXACT & more.keys() else made


BOTH = (put(400 * MS, "r1", "v1"), put(500 * MS, "r1", "v2"), get(600 * MS, "r1"))
"""Two writes and a read, which start after the first leader should have been elected."""


def _followers_to_leader(servers: int) -> list[tuple[Trigger, AnyAction]]:
    """Return faults that cut the links from just enough followers to the leader to deny it a majority."""
    unheard = range(servers // 2 + 1)
    return [(At(700 * MS), Cut(f"@follower:{n}", "@leader", 60 * SECOND)) for n in unheard]


PART_D1 = (
    cluster(
        "no faults", "a leader is elected and remains leader", BOTH, steady=SECOND, until=1_600 * MS
    ),
    *scripts("D1"),
    cluster(
        "replies to the leader are lost for 120 ms",
        "the leader may step down only after a full election timeout without replies",
        BOTH,
        *((At(SECOND), Cut(f"@follower:{n}", "@leader", 120 * MS)) for n in range(2)),
        steady=SECOND,
        until=1_800 * MS,
    ),
    *scripts(
        "D2", "a client retries an overwritten command", "an acknowledgement arrives two terms late"
    ),
    cluster(
        "a single-server cluster",
        "one server is its own majority",
        BOTH,
        servers=1,
        well_from=0,
        brief=True,
    ),
    *(
        cluster(
            f"{what} ({servers} servers)",
            "a leader without a majority must step down so that the others can elect a new one",
            (*BOTH, append(900 * MS, "l1", "a1")),
            *_followers_to_leader(servers),
            servers=servers,
            well_from=700 * MS,
            brief=True,
        )
        for what, servers in (
            ("the leader receives no replies", 3),
            ("the leader receives replies from only one follower", 5),
        )
    ),
    *(
        cluster(
            f"{what} rejoins ({servers} servers)",
            "a rejoining follower must not depose a leader that has a majority",
            (*BOTH, put(3_300 * MS, "r1", "v3")),
            (At(1_100 * MS), action),
            servers=servers,
            steady=SECOND,
            brief=True,
        )
        for servers in (3, 5)
        for what, action in (
            (
                "a partitioned follower",
                Partition(
                    (
                        ("@follower:0",),
                        ("@leader", *(f"@follower:{n}" for n in range(1, servers - 1))),
                    ),
                    2_000 * MS,
                ),
            ),
            ("a follower that missed all heartbeats", Cut("@leader", "@follower:0", 2_000 * MS)),
            ("a paused follower", Pause("@follower:0", 2_000 * MS)),
            ("a crashed follower", Crash("@follower:0", 800 * MS, Survival.NOTHING)),
        )
    ),
    *(
        cluster(
            f"the leader crashes ({servers} servers, {delay // MS} ms latency)",
            "randomized timeouts must elect a new leader quickly",
            (*BOTH, put(800 * MS, "r1", "v3"), append(1_200 * MS, "l1", "a1")),
            (At(700 * MS), Crash("@leader")),
            servers=servers,
            well_from=700 * MS,
            brief=True,
            noise=Noise(delay=(delay, delay)),
        )
        for servers in (3, 5)
        for delay in (1 * MS, 15 * MS)
    ),
    exact(
        cluster(
            "the leader crashes and clocks are set back",
            "the time since the last heartbeat must not be measured on the wall clock",
            (*BOTH, put(800 * MS, "r1", "v3")),
            (At(700 * MS), Crash("@leader")),
            *((At(720 * MS), JumpClock(f"@follower:{n}", -10 * SECOND)) for n in range(2)),
            well_from=720 * MS,
            brief=True,
        )
    ),
    cluster(
        "three leaders crash in turn",
        "each one restarts as a follower of the next",
        (*BOTH, append(2_600 * MS, "l1", "a1"), get(2_900 * MS, "l1")),
        *((At(at * MS), Crash("@leader", 300 * MS, Survival.NOTHING)) for at in (700, 1300, 1900)),
        servers=5,
        heal_at=2_500 * MS,
    ),
    cluster(
        "the leader restarts immediately",
        "it must restart as a follower and not lead the same term again",
        (*BOTH, append(1_600 * MS, "l1", "a1")),
        *((At(at * MS), Crash("@leader", 1 * MS, Survival.ALL)) for at in (700, 1000, 1300)),
        heal_at=1_500 * MS,
    ),
    exact(
        cluster(
            "two election timers expire at the same time",
            "two candidates compete for the third server's vote, and at most one may win",
            [put(1_500 * MS, "r1", "v1")],
            *((At(1 * MS), Pause(candidate, 400 * MS)) for candidate in ("s1", "s3")),
            (At(1 * MS), Pause("s2", 401 * MS + 500)),
            heal_at=403 * MS,
            brief=True,
        )
    ),
)

WORK = tuple(
    call
    for n in range(6)
    for call in (
        append(400 * MS + n * 40 * MS, "l1", f"a{n}"),
        put(410 * MS + n * 40 * MS, "r1", f"v{n}", "c2"),
        get(420 * MS + n * 40 * MS, "r1" if n % 2 else "l1"),
    )
)
LAST = (append(1_800 * MS, "l1", "end"), get(2_200 * MS, "l1"), get(2_200 * MS, "r1", "c2"))
SIDES = Partition((("@leader", "c1"), ("@follower:0", "@follower:1", "c2")), 900 * MS)


def paced(name: str, seed: int, loss: float, servers: int) -> Schedule:
    """Return a throughput schedule with 200 writes in one second, on a network with a 10 ms round trip."""
    calls = (put(600 * MS, "r1", "first"), burst(1_000 * MS, "p", 200, 5 * MS))
    return cluster(
        name,
        "under load, one command must be committed per round trip",
        calls,
        noise=Noise(seed=seed, delay=(5 * MS, 5 * MS), loss=loss),
        servers=servers,
        pace={"skip": 1, "rtt": 10 * MS},
    )


MANY = tuple(
    call
    for n in range(14)
    for call in (
        append(400 * MS + n * 30 * MS, "l1", f"a{n}"),
        put(405 * MS + n * 30 * MS, "r1", f"v{n}", "c2"),
    )
)


def away_for_long(after: int, batch: int) -> Schedule:
    return cluster(
        f"a follower is partitioned for a long time (snapshot after {after}, batch {batch})",
        "the entries that it missed have been compacted on all other servers",
        (*MANY, *LAST),
        (
            At(450 * MS),
            Partition((("@follower:0",), ("@leader", "@follower:1", "c1", "c2")), 900 * MS),
        ),
        clients=2,
        snapshot_after=after,
        batch=batch,
        heal_at=1_500 * MS,
    )


PART_D2 = (
    cluster("no faults", "a client writes and reads sequentially", BOTH, clients=2),
    *scripts("D2"),
    *scripts(
        "D4", "a read arrives before the no-op is committed", "a lagging follower confirms a read"
    ),
    *scripts("D5", "a client writes while the leader is being removed"),
    cluster(
        "two concurrent clients",
        "both clients write and read at the same time",
        (*WORK, *LAST),
        clients=2,
        servers=5,
    ),
    *(
        cluster(
            f"the leader is partitioned with a client ({len(order)})",
            "it accepts writes that will never be committed, and must not acknowledge them",
            (*WORK, *order, *LAST),
            (At(450 * MS), SIDES),
            clients=2,
            heal_at=1_600 * MS,
        )
        for order in (
            (),
            (
                put(600 * MS, "r2", "x1"),
                cas(700 * MS, "r2", "x1", "x2"),
                get(1_300 * MS, "r2", "c2"),
            ),
        )
    ),
    *(
        cluster(
            f"reply {which} to a client is lost",
            "the client retries, and the command must be applied once",
            (*WORK, *LAST),
            *((Nth(server, "c1", which, "Reply"), Drop()) for server in ("s1", "s2", "s3")),
            clients=2,
        )
        for which in (1, 3)
    ),
    *(
        cluster(
            f"the leader crashes before it replies ({n})",
            "the client retries a command that is already in the new leader's log",
            (*WORK, *LAST),
            (Doing("@leader", "send", "Reply", n), Crash("@leader", 400 * MS, Survival.ALL)),
            clients=2,
            heal_at=1_500 * MS,
        )
        for n in (2, 4, 9)
    ),
    cluster(
        "messages are duplicated and reordered",
        "a stale message must not undo a follower's progress",
        (*WORK, *LAST),
        noise=Noise(seed=3, delay=(1 * MS, 40 * MS), duplicate=0.5),
        clients=2,
    ),
    cluster(
        "replies are duplicated while followers lag",
        "a leader that responds to every reply doubles its traffic with each round trip",
        (burst(400 * MS, "b", 40, 5 * MS), *LAST),
        noise=Noise(seed=3, delay=(1 * MS, 20 * MS), duplicate=0.5, sync=(1 * MS, 20 * MS)),
        clients=2,
        idle=(400 * MS, 1_400 * MS, 400),
    ),
    cluster(
        "duplicates of AppendEntries arrive late",
        "an old AppendEntries arrives after its entries are committed",
        (*WORK, *LAST),
        *(
            (Nth(a, b, n, "AppendEntries"), Duplicate(after=n * 30 * MS))
            for a in ("s1", "s2", "s3")
            for b in ("s1", "s2", "s3")
            if a != b
            for n in (3, 5, 8)
        ),
        clients=2,
    ),
    cluster(
        "a follower falls far behind",
        "a new leader must send it more than 100 entries over a slow network",
        (put(600 * MS, "r1", "v1"), burst(1_000 * MS, "p", 120, 5 * MS), get(2_000 * MS, "p5")),
        (At(800 * MS), Partition((("@follower:0",), ("@leader", "@follower:1", "c1")), 1_200 * MS)),
        (At(1_950 * MS), Crash("@leader", 400 * MS, Survival.ALL)),
        heal_at=2_400 * MS,
        noise=Noise(delay=(15 * MS, 15 * MS)),
        clients=1,
    ),
    cluster(
        "a deposed leader has a long uncommitted tail",
        "its 90 conflicting entries must be replaced quickly",
        (
            put(600 * MS, "r1", "v1"),
            burst(820 * MS, "q", 90, 1 * MS),
            burst(1_600 * MS, "p", 90, 1 * MS, "c2"),
            get(2_500 * MS, "p5", "c2"),
        ),
        (
            At(800 * MS),
            Partition((("@leader", "c1"), ("@follower:0", "@follower:1", "c2")), 1_400 * MS),
        ),
        heal_at=2_200 * MS,
        noise=Noise(delay=(15 * MS, 15 * MS)),
        clients=2,
    ),
    *(
        paced(
            f"sustained load ({servers} servers, {loss:.0%} loss, seed {seed})", seed, loss, servers
        )
        for servers, loss, seed in ((3, 0.2, 1), (5, 0.2, 2), (3, 0.0, 0))
    ),
    cluster(
        "commands arrive one at a time",
        "a single command must take two round trips and two syncs, without waiting for a heartbeat",
        (
            put(600 * MS, "r1", "v0"),
            *(put((1_000 + 83 * n) * MS, "r1", f"v{n + 1}") for n in range(12)),
        ),
        noise=Noise(delay=(5 * MS, 5 * MS)),
        pace={"alone": 40 * MS},
    ),
    cluster(
        "the cluster is idle",
        "the leader should send only heartbeats",
        BOTH,
        idle=(1_500 * MS, 2_500 * MS, 45),
        until=2_600 * MS,
    ),
    away_for_long(4, 64),
)

HARD = (append(300 * MS, "l1", "b0"), *WORK, *LAST)


def a_minority_is_down(calls: Iterable[Call]) -> tuple[Schedule, ...]:
    work = (*MANY[:8], *calls)
    return tuple(
        cluster(
            f"a minority is down ({servers} servers)",
            "reads and writes must still complete",
            work,
            *((At(700 * MS), Crash(f"@follower:{n}")) for n in range(servers // 2)),
            servers=servers,
            clients=2,
            well_from=700 * MS,
            brief=True,
        )
        for servers in (3, 5)
    )


def snapshots_and_power(*when: tuple[Survival, int]) -> tuple[Schedule, ...]:
    return tuple(
        cluster(
            f"power fails while servers take snapshots ({kept.value} kept, {at} ms)",
            "recovery must find either the old snapshot or the new one, complete",
            (*MANY, *LAST),
            *((At(at * MS), Crash(f"s{n}", 25 * n * MS, kept)) for n in (1, 2, 3)),
            clients=2,
            snapshot_after=3,
            heal_at=1_500 * MS,
            noise=Noise(sync=(5 * MS, 5 * MS)),
        )
        for kept, at in when
    )


PART_D3 = (
    cluster("no faults", "a client writes and reads sequentially", BOTH, clients=2),
    *scripts("D3"),
    *scripts(
        "D4",
        "a follower installs a snapshot",
        "a snapshot covers a prefix",
        "a server restarts from its own snapshots",
        "the power",
    ),
    *scripts("D4", "a snapshot with members"),
    *(
        cluster(
            f"power fails everywhere ({kept.value} kept, {at} ms)",
            "acknowledged writes must be recovered from disk",
            (*HARD, get(1_900 * MS, "l1")),
            *((At(at * MS), Crash(f"s{n}", (30 + 10 * n) * MS, kept)) for n in (1, 2, 3)),
            clients=2,
            heal_at=1_500 * MS,
            noise=Noise(sync=(5 * MS, 5 * MS), delay=(1 * MS, 2 * MS)),
        )
        for kept, at in (
            (Survival.NOTHING, 431),
            (Survival.NOTHING, 540),
            (Survival.SOME, 500),
            (Survival.TORN, 470),
            (Survival.ALL, 600),
        )
    ),
    *(
        cluster(
            f"a follower loses power before it {'sends ' + what if what else 'syncs'} ({n})",
            "it has not replied yet, so no server may count on its state",
            (*HARD,),
            (Doing("@follower", verb, what, n), Crash("@follower:0", 20 * MS, Survival.NOTHING)),
            clients=2,
            heal_at=1_500 * MS,
        )
        for verb, what, n in (("send", "AppendReply", 6), ("sync", "", 3), ("send", "VoteReply", 1))
    ),
    *(
        cluster(
            f"the leader loses power before it syncs ({n})",
            "the leader may count its own log only once it is on disk",
            (*HARD,),
            (Doing("@leader", "sync", "", n), Crash("@leader", 30 * MS, Survival.NOTHING)),
            clients=2,
            heal_at=1_500 * MS,
        )
        for n in (2, 5)
    ),
    cluster(
        "servers lose power repeatedly",
        "each server loses power three times, in turn",
        (*HARD, append(2_300 * MS, "l1", "z"), get(2_600 * MS, "l1")),
        *(
            (At((420 + 90 * n) * MS), Crash(f"s{n % 3 + 1}", 40 * MS, Survival.NOTHING))
            for n in range(9)
        ),
        clients=2,
        heal_at=1_800 * MS,
    ),
    *snapshots_and_power((Survival.NOTHING, 470), (Survival.TORN, 733)),
    cluster(
        "acknowledged entries follow each snapshot",
        "writes overlap on a slow network, so a follower's log is ahead of its commit index",
        (put(600 * MS, "r1", "v1"), burst(800 * MS, "p", 8, 10 * MS)),
        noise=Noise(delay=(15 * MS, 15 * MS)),
        snapshot_after=3,
        heal_at=SECOND,
        brief=True,
    ),
    *a_minority_is_down(append((1_000 + 20 * n) * MS, "l1", f"c{n}") for n in range(5)),
)


def old_round(partition_at: int) -> Schedule:
    """s1 serves many reads, restarts and is elected again. Then s2 rejects a duplicate of an old heartbeat.

    After that, s1 is partitioned from the others, which elect a new leader and accept a write. The schedule uses a
    whole cluster because the fix may be in the leader or in the follower.
    """
    start = partition_at * MS
    only_s1_can_win: tuple[tuple[Trigger, AnyAction], ...] = (
        *((At(0), Cut(a, b, 1_500 * MS)) for a, b in (("s2", "s3"), ("s3", "s2"))),
        *((Nth(s, "s1", n, "PreVote"), Drop()) for s in ("s2", "s3") for n in range(1, 8)),
    )
    return cluster(
        f"a heartbeat from before a restart is rejected (partition at {partition_at} ms)",
        "the rejection carries the new term and the old round, which must not confirm a read",
        (
            put(350 * MS, "r1", "v1"),
            *(get((400 + 8 * n) * MS, "r1") for n in range(40)),
            *(put(start + (160 + 20 * n) * MS, "r1", f"w{n}", "c2") for n in range(10)),
            *(get(start + (210 + 20 * n) * MS, "r1") for n in range(10)),
        ),
        *only_s1_can_win,
        *((Nth("s1", "s2", n, "AppendEntries"), Duplicate(750 * MS)) for n in (10, 25, 40)),
        (At(750 * MS), Crash("s1", 20 * MS)),
        (At(start), Partition((("s1", "c1"), ("s2", "s3", "c2")), 500 * MS)),
        clients=2,
        servers_of={"c1": ["s1"], "c2": ["s2", "s3"]},
        heal_at=start + 500 * MS,
        until=start + 500 * MS,
    )


PART_D4 = (
    cluster(
        "no faults",
        "a client writes, with snapshots enabled",
        (*BOTH[:2], append(600 * MS, "l1", "a1")),
        clients=2,
        snapshot_after=5,
    ),
    *scripts("D4"),
    *(away_for_long(after, batch) for after, batch in ((1, 64), (4, 2), (10, 64))),
    *snapshots_and_power((Survival.NOTHING, 470), (Survival.SOME, 602), (Survival.TORN, 733)),
    *(
        cluster(
            f"power fails during a snapshot ({n})",
            "the new file must be complete before it replaces the old one",
            (*MANY, *LAST),
            (Doing("@leader", "sync", "", n), Crash("@leader", 20 * MS, Survival.NOTHING)),
            clients=2,
            snapshot_after=2,
            heal_at=1_500 * MS,
        )
        for n in (6, 7, 8, 9)
    ),
    *(
        cluster(
            f"a partitioned leader receives reads ({at} ms)",
            "it must not serve them from its stale state",
            (
                *MANY[:8],
                *(put((at + 5 + 40 * n) * MS, "r1", f"w{n}", "c2") for n in range(12)),
                *(get((at + 20 + 25 * n) * MS, "r1", "c1") for n in range(16)),
                *LAST,
            ),
            (At(at * MS), SIDES),
            clients=2,
            snapshot_after=20,
            heal_at=1_600 * MS,
        )
        for at in (600, 640)
    ),
    *a_minority_is_down(get((1_000 + 20 * n) * MS, "l1") for n in range(5)),
    *(
        cluster(
            f"a partitioned leader receives reads and its clock jumps back ({at} ms)",
            "a lease that is measured on the wall clock is unsafe",
            (
                *MANY[:8],
                *(put((at + 5 + 40 * n) * MS, "r1", f"w{n}", "c2") for n in range(12)),
                *(get((at + 20 + 25 * n) * MS, "r1", "c1") for n in range(16)),
                *LAST,
            ),
            (At(at * MS), SIDES),
            (At((at + 10) * MS), JumpClock("@leader", -10 * SECOND)),
            clients=2,
            heal_at=1_600 * MS,
        )
        for at in (600, 640, 690)
    ),
    cluster(
        "the first snapshots are lost",
        "the leader must resend a snapshot until it is acknowledged",
        (*MANY, *LAST),
        (
            At(450 * MS),
            Partition((("@follower:0",), ("@leader", "@follower:1", "c1", "c2")), 900 * MS),
        ),
        *(
            (Nth(a, b, 1, "InstallSnapshot"), Drop())
            for a in ("s1", "s2", "s3")
            for b in ("s1", "s2", "s3")
            if a != b
        ),
        clients=2,
        snapshot_after=3,
        heal_at=1_500 * MS,
    ),
    cluster(
        "a single-server cluster",
        "it must serve reads without any heartbeat replies",
        BOTH,
        servers=1,
        well_from=0,
        brief=True,
    ),
    cluster(
        "a read-only workload",
        "reads must not add log entries",
        (
            put(400 * MS, "r1", "v1"),
            *(get((500 + 10 * n) * MS, "r1", f"c{n % 2 + 1}") for n in range(30)),
        ),
        clients=2,
    ),
    cluster(
        "the reply to a read is lost",
        "the client retries the read",
        (put(400 * MS, "r1", "v1"), *(get((500 + 10 * n) * MS, "r1") for n in range(5))),
        *((Nth(server, "c1", n, "Reply"), Drop()) for server in ("s1", "s2", "s3") for n in (2, 3)),
    ),
    *(old_round(partition_at) for partition_at in (1_550, 1_630, 1_710)),
    cluster(
        "heartbeat replies are delayed",
        "the heartbeat rounds of several reads overlap",
        (*MANY, *(get((420 + 20 * n) * MS, "l1", "c2") for n in range(20)), *LAST),
        *(
            (Nth(a, b, n, "AppendReply"), Delay(45 * MS))
            for a in ("s1", "s2", "s3")
            for b in ("s1", "s2", "s3")
            if a != b
            for n in (4, 7, 9)
        ),
        clients=2,
    ),
)

MOVING = (
    put(400 * MS, "r1", "v1"),
    add(450 * MS, "s4", "c2"),
    append(500 * MS, "l1", "a1"),
    add(700 * MS, "s5", "c2"),
    append(750 * MS, "l1", "a2"),
    remove(950 * MS, "s2", "c2"),
    append(1_000 * MS, "l1", "a3"),
    remove(1_200 * MS, "s3", "c2"),
    *LAST,
)
"""Calls that grow the cluster from three servers to five, and then shrink it to three."""
ELSEWHERE = Partition((("@leader", "c1"), ("@follower:0", "@follower:1", "c2")), 900 * MS)
PART_D5 = (
    cluster(
        "no faults",
        "one server is added",
        (*BOTH, add(700 * MS, "s4"), append(900 * MS, "l1", "a1")),
        servers=4,
        members=3,
        clients=2,
    ),
    *scripts("D5"),
    *(
        cluster(
            f"the cluster grows to five and shrinks to three{told}",
            "servers are added and removed while clients write",
            MOVING,
            servers=5,
            members=3,
            clients=2,
            snapshot_after=after,
        )
        for told, after in (("", None), (", with snapshots", 2))
    ),
    *(
        cluster(
            f"{server} is removed",
            "if the removed server is the leader, a new one must be elected quickly",
            (
                *BOTH,
                remove(800 * MS, server),
                append(1_200 * MS, "l1", "a1"),
                put(1_700 * MS, "r1", "v3"),
            ),
            servers=4,
            well_from=400 * MS,
            brief=True,
        )
        for server in ("s1", "s2", "s3", "s4")
    ),
    cluster(
        "a server never learns that it was removed",
        "its repeated attempts to start an election must not disrupt the cluster",
        (*BOTH, remove(800 * MS, "s4"), put(2_500 * MS, "r1", "v3")),
        (At(780 * MS), Partition((("s4",), ("s1", "s2", "s3", "c1")), 400 * MS)),
        servers=4,
        brief=True,
        heal_at=1_200 * MS,
    ),
    cluster(
        "a partitioned leader is asked to add a server",
        "it must not acknowledge a change that it cannot commit",
        (
            put(400 * MS, "r1", "v1"),
            add(600 * MS, "s4", "c1"),
            append(700 * MS, "l1", "b", "c2"),
            *LAST,
        ),
        (At(550 * MS), ELSEWHERE),
        servers=4,
        members=3,
        clients=2,
        heal_at=1_600 * MS,
        servers_of={"c1": ["s1", "s2", "s3"], "c2": ["s1", "s2", "s3"]},
    ),
    *(
        cluster(
            f"leaders crash during membership changes ({at} ms)",
            "an interrupted change must be completed or retried",
            MOVING,
            (At(at * MS), Crash("@leader", 200 * MS, Survival.NOTHING)),
            (At((at + 300) * MS), Crash("@leader", 200 * MS, Survival.NOTHING)),
            servers=5,
            members=3,
            clients=2,
            heal_at=1_600 * MS,
        )
        for at in (460, 710, 960, 1_210)
    ),
    *(
        cluster(
            f"the {which} is partitioned during membership changes",
            "an uncommitted change may be truncated",
            MOVING,
            (At(640 * MS), Partition(((who, "c1"), tuple(rest)), 500 * MS)),
            servers=5,
            members=3,
            clients=2,
            heal_at=1_600 * MS,
        )
        for which, who, rest in (
            (
                "leader",
                "@leader",
                ("@follower:0", "@follower:1", "@follower:2", "@follower:3", "c2"),
            ),
            (
                "first follower",
                "@follower:0",
                ("@leader", "@follower:1", "@follower:2", "@follower:3", "c2"),
            ),
        )
    ),
    cluster(
        "two of the original three servers restart in a partition",
        "they are no longer a majority of five and must not serve a read",
        (*MOVING[:5], put(1_050 * MS, "r1", "v2", "c2"), get(1_800 * MS, "r1")),
        (At(SECOND), Partition((("s1", "s2", "c1"), ("s3", "s4", "s5", "c2")), 1_200 * MS)),
        *((At(SECOND), Crash(server, 20 * MS, Survival.NOTHING)) for server in ("s1", "s2")),
        servers=5,
        members=3,
        clients=2,
        heal_at=2_200 * MS,
        brief=True,
    ),
    *(
        cluster(
            f"all other servers are replaced while one is partitioned{told}",
            "it must follow a leader that it does not know as a member",
            (*MOVING[:6], remove(1_200 * MS, "s1", "c2")),
            (At(0), Partition((("s3",), ("s1", "s2", "s4", "s5", "c1", "c2")), 1_800 * MS)),
            servers=5,
            members=3,
            clients=2,
            snapshot_after=after,
            heal_at=1_800 * MS,
        )
        for told, after in (("", None), (", with snapshots", 2))
    ),
)
