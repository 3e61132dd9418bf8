"""The schedules (scripted runs) of part 2C, in which the leader changes."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import At, Crash, Cut, Delay, Drop, Duplicate, Noise, Partition, Pause, Survival
from distlab.grade.schedules import exact, nth, schedule
from grading.lab2_log.replication.cluster import append, drain, elect, poll
from grading.lab2_log.replication.schedules.following import cut_off

END = (append(1900, "last", timeout=400 * MS), drain(2560))
BOTH = ("b1", "b2")
MANY = tuple(
    append(200 + 15 * n, n, values=[f"{n}" + "x" * 120], timeout=700 * MS) for n in range(2, 14)
)
"""Appends that fill several segments, so that retention deletes the oldest ones."""

PART_C = (
    schedule(
        "no faults", "One leader serves the whole run.", append(100, 1), append(120, 2), poll(200)
    ),
    schedule(
        "the leader changes",
        "The other brokers must follow the new leader.",
        append(100, 1),
        poll(150),
        elect(200, "b2"),
        append(300, 2),
        poll(400),
        *END,
        heal_at=800 * MS,
    ),
    *(
        schedule(
            f"the leader crashes {n} ms after a batch is sent",
            "Acknowledged batches must be in the next leader's log.",
            append(100, 1),
            append(200, 2, timeout=300 * MS),
            append(201, 3, 1),
            append(500, 4),
            poll(520),
            *END,
            faults=((At((200 + n) * MS), Crash("b1", 300 * MS, Survival.NOTHING)),),
            heal_at=800 * MS,
            auto=True,
        )
        for n in (1, 3, 5, 7, 9, 30)
    ),
    *(
        schedule(
            f"the followers crash, and the leader crashes {n} ms later",
            "Truncating to the high watermark can lose committed records (KIP-101).",
            append(100, 1),
            append(200, 2),
            poll(230),
            append(800, 3),
            poll(820),
            *END,
            faults=(
                (At(208 * MS), Crash("b2", 10 * MS, Survival.NOTHING)),
                (At(208 * MS), Crash("b3", 10 * MS, Survival.NOTHING)),
                (At((208 + n) * MS), Crash("b1", 300 * MS, Survival.NOTHING)),
            ),
            heal_at=900 * MS,
            auto=True,
        )
        for n in (3, 11, 16, 22)
    ),
    schedule(
        "all brokers lose power",
        "Acknowledged batches must already be on disk.",
        append(100, 1),
        append(200, 2),
        append(203, 3, 1),
        *END,
        faults=tuple(
            (At(212 * MS), Crash(b, 50 * MS, Survival.NOTHING)) for b in ("b1", "b2", "b3")
        ),
        heal_at=800 * MS,
        auto=True,
    ),
    *(
        schedule(
            f"the leader is paused for {length} ms",
            "The old leader resumes without knowing that it has been replaced.",
            append(100, 1),
            append(190, 2, 1, to="b1"),
            append(450, 3),
            *(append(560 + 10 * n, f"zombie {n}", 1, to="b1") for n in range(3)),
            append(565, "zombie", to="b1", timeout=300 * MS),
            poll(700),
            append(800, 4),
            *END,
            faults=((At(200 * MS), Pause("b1", length * MS)),),
            heal_at=1000 * MS,
            auto=True,
        )
        for length in (300, 365, 420)
    ),
    *(
        schedule(
            f"the leader is partitioned from {whom}",
            "Records that only the old leader has are uncommitted, and it must truncate them when it "
            "returns.",
            append(100, 1),
            *(
                append(220 + 40 * n, f"alone {n}", n % 2 or -1, to="b1", timeout=200 * MS)
                for n in range(6)
            ),
            *(append(500 + 20 * n, f"new {n}") for n in range(4)),
            poll(600),
            *END,
            faults=(cut_off(200, "b1", 600, *others),),
            heal_at=900 * MS,
            auto=True,
        )
        for whom, others in (
            ("all other servers", ("b2", "b3", "controller")),
            ("the controller", ("controller",)),
        )
    ),
    *(
        schedule(
            f"two brokers take turns as the leader, variant {n}",
            "Each leader appends records that are not replicated, so each log has epochs that the other "
            "lacks (KIP-279).",
            append(100, "common"),
            elect(200, "b1", *BOTH),
            append(225, "a", 1, to="b1"),
            append(230, "a more", 1, to="b1"),
            elect(260, "b2", *BOTH),
            append(300, "b", 1, to="b2"),
            append(305, "b more", 1, to="b2"),
            append(307, "b still more", 1, to="b2"),
            elect(340, "b1", *BOTH),
            append(400, "c", 1, to="b1"),
            elect(440 + 40 * n, "b2", *BOTH),
            append(600 + 40 * n, "d"),
            poll(700),
            *END,
            faults=(
                (At(210 * MS), Partition((("b1",), ("b2",)), (260 + 40 * n) * MS)),
                (At(210 * MS), Partition((("b1", "b2"), ("b3",)), 500 * MS)),
            ),
            heal_at=800 * MS,
            min_insync=1,
        )
        for n in range(3)
    ),
    schedule(
        "two leaders append at the same offset",
        "The old leader must replace its unreplicated record with the new leader's.",
        append(100, 1),
        append(215, "x", 1, to="b1"),
        elect(230, "b2", "b1", "b2"),
        append(260, "y", 1, to="b2"),
        append(262, "y more", 1, to="b2"),
        append(600, "z"),
        poll(700),
        *END,
        faults=((At(205 * MS), Partition((("b1",), ("b2", "b3")), 300 * MS)),),
        heal_at=800 * MS,
    ),
    *(
        schedule(
            f"a duplicate LeaderAndIsr reaches {to} after {late} ms",
            "A broker must ignore a state from an older epoch.",
            append(100, 1),
            elect(200, "b2"),
            append(300, 2),
            elect(400, "b3"),
            append(500, 3),
            poll(600),
            *END,
            faults=(
                (nth("controller", to, "LeaderAndIsr", 1), Duplicate(late * MS)),
                (nth("controller", to, "LeaderAndIsr", 2), Duplicate(late * MS)),
            ),
            heal_at=800 * MS,
        )
        for to in ("b1", "b2")
        for late in (260, 450)
    ),
    *(
        schedule(
            f"{message} to {to} is lost when an epoch begins",
            "The sender of a request must retry it.",
            append(100, 1),
            append(110, 2),
            elect(200, "b2"),
            append(300, 3),
            poll(400),
            *END,
            faults=((nth(source, to, message, n), Drop()),),
            heal_at=800 * MS,
        )
        for source, to, message, n in (
            ("b1", "b2", "OffsetForEpoch", 1),
            ("b2", "b1", "EpochOffset", 1),
            ("b1", "b2", "Fetch", 1),
            ("b2", "b1", "Fetched", 1),
            ("controller", "b2", "LeaderAndIsr", 2),
            ("controller", "b1", "LeaderAndIsr", 2),
        )
    ),
    schedule(
        "a follower learns of the new epoch late",
        "The leader must reject fetches from an older epoch and must not count them as progress.",
        append(100, 1),
        elect(200, "b2"),
        *(append(230 + 20 * n, f"late {n}", timeout=700 * MS) for n in range(4)),
        poll(500, min_bytes=0, max_wait=0),
        poll(560, min_bytes=0, max_wait=0),
        *END,
        faults=((At(195 * MS), Cut("controller", "b3", 500 * MS)),),
        heal_at=800 * MS,
    ),
    schedule(
        "the followers learn of the new epoch before the leader",
        "A leader must reject requests from a newer epoch.",
        append(100, 1),
        elect(200, "b1"),
        append(300, 2, timeout=500 * MS),
        poll(500),
        *END,
        faults=((At(195 * MS), Cut("controller", "b1", 180 * MS)),),
        heal_at=800 * MS,
    ),
    schedule(
        "an OffsetForEpoch from the previous epoch arrives late",
        "The leader must reject the request instead of returning a truncation offset.",
        append(100, 1),
        elect(200, "b1"),
        elect(230, "b1"),
        append(300, 2),
        poll(500),
        *END,
        faults=((nth("b3", "b1", "OffsetForEpoch"), Delay(60 * MS)),),
        heal_at=800 * MS,
    ),
    schedule(
        "a new leader has uncommitted records",
        "Consumers must not see those records, because the next leader may lack them.",
        append(100, 1),
        append(170, "x", 1, to="b1"),
        poll(130),
        *(poll(330 + 25 * n, min_bytes=0, max_wait=0) for n in range(9)),
        append(1000, 2),
        *END,
        faults=(
            (At(160 * MS), Partition((("b3",), ("b1", "b2")), 700 * MS)),
            (At(190 * MS), Crash("b1", 600 * MS, Survival.NOTHING)),
            (At(560 * MS), Crash("b2", 300 * MS, Survival.NOTHING)),
        ),
        heal_at=900 * MS,
        auto=True,
    ),
    schedule(
        "several elections follow in quick succession",
        "A leader must discard its followers' progress in each new epoch.",
        append(100, 1),
        elect(200, "b1"),
        append(206, 2),
        elect(212, "b1"),
        append(218, 3),
        elect(300, "b2"),
        append(306, 4),
        elect(320, "b1"),
        append(330, 5),
        poll(400),
        *END,
        heal_at=800 * MS,
    ),
    # These schedules run without added faults, which could make retention delete uncommitted records. The handout
    # does not cover that case.
    exact(
        schedule(
            "a follower returns after a long outage",
            "Retention has deleted old segments, so the follower must restart its log at the leader's "
            "log start offset.",
            append(100, 1),
            *MANY,
            append(600, 14),
            *END,
            faults=((At(150 * MS), Crash("b3", 550 * MS, Survival.NOTHING)),),
            heal_at=800 * MS,
            log={"segment_bytes": 300, "retention_bytes": 500},
            noise=Noise(),
            auto=True,
        )
    ),
    exact(
        schedule(
            "a follower returns to a new leader after a long outage",
            "The follower must restart its log at the leader's log start offset and clear its epoch "
            "cache.",
            append(100, 1),
            elect(180, "b2", "b1", "b2"),
            *MANY,
            append(600, 14),
            *END,
            faults=((At(150 * MS), Crash("b3", 550 * MS, Survival.NOTHING)),),
            heal_at=800 * MS,
            log={"segment_bytes": 300, "retention_bytes": 500},
            noise=Noise(),
            auto=True,
        )
    ),
    exact(
        schedule(
            "a follower returns after a long outage and becomes the leader",
            "The follower must have replicated everything from the leader's log start offset on.",
            append(100, 1),
            *MANY,
            append(2750, "last", timeout=400 * MS),
            drain(3400),
            faults=(
                (At(150 * MS), Crash("b2", 550 * MS, Survival.NOTHING)),
                (At(1500 * MS), Crash("b1", 300 * MS, Survival.NOTHING)),
            ),
            heal_at=1850 * MS,
            log={"segment_bytes": 300, "retention_bytes": 500},
            auto=True,
            brokers=2,
            min_insync=1,
        )
    ),
    *(
        schedule(
            f"two leaders crash while a follower catches up, delay {n} ms",
            "A new leader's high watermark may be stale, so a follower must reach the start of the epoch "
            "before it joins the ISR.",
            append(100, 1),
            *(
                append(400 + n, n, values=[f"{n}.{k}" + "x" * 280 for k in range(3)])
                for n in range(10)
            ),
            append(1900, "last", timeout=400 * MS),
            drain(2960),
            faults=(
                cut_off(150, "b3", 570, "b1", "b2"),
                (At(600 * MS), Crash("b1", 700 * MS, Survival.NOTHING)),
                (At(600 * MS), Crash("b2", 10 * MS, Survival.NOTHING)),
                (At((787 + n) * MS), Crash("b2", 400 * MS, Survival.NOTHING)),
            ),
            heal_at=1310 * MS,
            auto=True,
            min_insync=2,
            lag=150,
        )
        for n in (1, 6, 12, 20)
    ),
    *(
        schedule(
            f"an ISR proposal is pending when its epoch ends, variant {n}",
            "A reelected leader must drop the proposal from its earlier epoch.",
            append(100, 1),
            append(200, 2, timeout=500 * MS),
            elect(600, "b2", *BOTH),
            append(640, 3),
            append(650, 4),
            elect(740, "b1", *BOTH),
            append(1900, "last", timeout=400 * MS),
            drain(2960),
            faults=(
                cut_off(150, "b3", 250, "b1", "b2"),
                *((nth("b1", "controller", "AlterPartition", k), Drop()) for k in range(2, 8)),
                cut_off(590, "b3", 700, "b1", "b2"),
                (At((810 + n) * MS), Crash("b1", 400 * MS, Survival.NOTHING)),
                (At((810 + n) * MS), Crash("b2", 400 * MS, Survival.NOTHING)),
            ),
            heal_at=1310 * MS,
            auto=True,
            min_insync=1,
            lag=150,
        )
        for n in (0, 30)
    ),
)
