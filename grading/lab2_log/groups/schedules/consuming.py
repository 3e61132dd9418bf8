"""Schedules that test the member (part G3). The first ones have no faults."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import (
    Crash,
    Delay,
    Doing,
    Drop,
    Duplicate,
    Noise,
    Pause,
    Survival,
)
from distlab.grade.schedules import at, exact
from grading.lab2_log.groups.cluster import add_partitions, elect, produce, stall, trim
from grading.lab2_log.groups.schedules.common import nth, schedule
from grading.lab2_log.groups.schedules.coordinating import (
    COMMITS,
    FAIL_OVERS,
    FAULT_FREE,
    TWO_GROUPS,
    ZOMBIES,
)
from grading.lab2_log.groups.schedules.refusals import REFUSALS

CONSUMING = (
    *FAULT_FREE,
    *TWO_GROUPS,
    *FAIL_OVERS,
    *(
        schedule(
            f"one member joins and one leaves, {assignor}, slow applications",
            "a partition must not be released while its records are being processed",
            members=[{}, {}, {"at": 300}, {"stop": 650}],
            config={"assignor": assignor, "work": 45 * MS},
            feed=20,
            end=1_900,
        )
        for assignor in ("range", "cooperative-sticky")
    ),
    schedule(
        "the log is compacted",
        "offsets have gaps, so the next position follows the last record received",
        members=[{}, {"at": 400}],
        records=20,
        cleaned=16,
    ),
    schedule(
        "the application commits manually",
        "it commits after each batch of records",
        members=[{}, {}, {"at": 300}],
        config=COMMITS,
    ),
    schedule(
        "the application commits during a rebalance",
        "a cooperative member keeps consuming while some of its partitions are revoked",
        members=[{}, {}, {"at": 300}],
        config={**COMMITS, "assignor": "cooperative-sticky", "work": 4 * MS},
        feed=5,
    ),
    # Without a backlog, even a member that hands out one record at a time reads all its partitions while it rejoins.
    schedule(
        "a fast application commits during a slow rebalance",
        "records of a partition keep arriving until it is revoked",
        members=[{}, {}, {"at": 300}],
        config={**COMMITS, "assignor": "cooperative-sticky", "work": MS // 2},
        feed=10,
        noise=Noise(delay=(5 * MS, 5 * MS)),
    ),
    schedule(
        "heartbeat replies are duplicated",
        "a duplicate reports a rebalance that has already finished",
        faults=tuple(
            nth("k1", "m1", "HeartbeatAnswer", n, Duplicate(60 * MS)) for n in range(3, 10)
        ),
        members=[{}, {}, {"at": 300}],
        fine=True,
    ),
    schedule(
        "members subscribe to different topics",
        "the leader must also assign topics that it does not subscribe to",
        members=[{"topics": ["orders"]}, {"topics": ["visits"]}],
        topics={"orders": 2, "visits": 2},
    ),
    schedule(
        "the application commits while another commit is in flight",
        "the reply to the first commit must not complete the second",
        add_partitions(300, 2),
        produce(310, 1, 3),
        *(produce(400 + 6 * n, 0) for n in range(12)),
        faults=tuple(nth("k1", "m1", "OffsetCommitted", n, Delay(30 * MS)) for n in range(1, 20)),
        members=[{}],
        config={**COMMITS, "assignor": "cooperative-sticky"},
        topics={"orders": 1},
        records=2,
        feed=0,
        heal_at=700 * MS,
        end=1_750,
    ),
    schedule(
        "a member is closed before it has joined",
        "the application calls Close while the member waits for Joined",
        faults=(nth("k1", "m2", "Joined", 1, Delay(100 * MS)),),
        members=[{}, {"at": 300, "stop": 310}],
        config={"max_poll_interval": 1_200 * MS},
        end=1_500,
    ),
    schedule(
        "applications lag behind",
        "fetched records wait for a while before they are processed",
        members=[{}, {}, {"at": 400}],
        config={"work": 70 * MS, "auto_commit_every": 30 * MS},
        records=10,
        topics={"orders": 3},
        feed=60,
        end=2_000,
    ),
    *(
        schedule(
            f"a member crashes while processing, {time}",
            "its unprocessed records must be delivered again",
            faults=(at(time, Crash("m1", None, Survival.ALL)),),
            config={"work": 50 * MS, "auto_commit_every": 20 * MS},
            feed=25,
            heal_at=900 * MS,
            end=2_000,
        )
        for time in (280, 310, 345)
    ),
    *ZOMBIES,
    *(
        schedule(
            f"an application stops polling, {assignor}",
            "its member must leave the group and rejoin at the next poll",
            stall(300, "m1", 800),
            config={"assignor": assignor, **more},
            feed=15,
            end=2_250,
        )
        for assignor, more in (("range", {}), ("cooperative-sticky", COMMITS))
    ),
    schedule(
        "the only application stops polling and then commits",
        "its member has left the group, and no other member has processed its records",
        stall(300, "m1", 800),
        members=[{}],
        config=COMMITS,
        feed_until=600,
        end=2_200,
    ),
    schedule(
        "a topic gains partitions",
        "the leader must discover the new partitions",
        add_partitions(400, 6),
        produce(500, 5, 7),
        members=[{}, {}],
        config={"assignor": "sticky"},
    ),
    schedule(
        "a topic gains partitions, cooperative",
        "the leader must discover the new partitions",
        add_partitions(400, 7),
        produce(500, 5, 7),
        members=[{}, {}, {}],
        config={"assignor": "cooperative-sticky"},
    ),
    exact(
        schedule(
            "a topic that the leader does not consume gains partitions",
            "the leader must watch the topics of all members",
            add_partitions(400, 3, "visits"),
            produce(500, 2, 3, "visits"),
            members=[{"topics": ["orders"]}, {"topics": ["visits"], "at": 150}],
            topics={"orders": 1, "visits": 2},
            records=2,
            feed=0,
        )
    ),
    exact(
        schedule(
            "a member crashes after it commits offset 0",
            "0 is a valid committed offset, so the next owner must not reset",
            produce(250, 0, 3),
            produce(800, 0, 2),
            faults=(at(300, Crash("m1", None, Survival.ALL)),),
            members=[{"work": 150 * MS}, {"at": 400}],
            config={"reset": "latest"},
            topics={"orders": 1},
            records=0,
            feed=0,
            heal_at=900 * MS,
            end=1_000,
        )
    ),
    *(
        schedule(
            f"a new group starts at the latest offset, {time}",
            "all later records must be consumed, even if a member crashes",
            *(produce(time - 40 + 9 * n, n % 3, 2) for n in range(18)),
            *(produce(900, number, 2) for number in range(3)),
            faults=(at(time, Crash("m1", None, Survival.ALL)),),
            members=[{"work": 60 * MS}, {"at": 150, "work": 60 * MS}],
            config={"reset": "latest", "auto_commit_every": 250 * MS},
            topics={"orders": 3},
            feed=0,
            heal_at=800 * MS,
            end=1_900,
        )
        for time in (180, 230, 260)
    ),
    schedule(
        "there is no committed offset and no reset policy",
        "the poll must fail",
        config={"reset": "none"},
        members=[{}],
        end=500,
    ),
    schedule(
        "the coordinator crashes before the reset position is committed",
        "the member must commit that position to the next coordinator",
        faults=((Doing("m1", "send", "OffsetCommit", 1), Crash("k1", None, Survival.ALL)),),
        members=[{}],
        config=COMMITS,
        heal_at=600 * MS,
        end=1_700,
    ),
    schedule(
        "a member joins with a different assignor",
        "it must report the error or join once the other members have left",
        members=[{"stop": 500}, {"at": 300, "assignor": "roundrobin"}],
        end=1_600,
    ),
    schedule(
        "retention deletes the committed offset",
        "records are deleted before the group consumes them",
        *(trim(505, number, 9) for number in range(4)),
        *(produce(500, number, 12) for number in range(4)),
        members=[{"stop": 300}, {"at": 520}],
        records=3,
        feed=0,
    ),
    *(
        exact(
            schedule(
                f"retention deletes the committed offset, reset {reset}",
                "`reset` must apply as if no offset were committed",
                produce(500, 0, 12),
                trim(505, 0, 9),
                produce(900, 0, 2),
                members=[{"stop": 300, "reset": first}, {"at": 520}],
                config={"reset": reset},
                topics={"orders": 1},
                records=3,
                feed=0,
                end=1_100,
            )
        )
        for first, reset in (("latest", "latest"), ("earliest", "none"))
    ),
    schedule(
        "the coordinator fails over while members join",
        "the members must find the new coordinator and join again",
        elect(345, "k2"),
        elect(700, "k1"),
        members=[{}, {}, {"at": 310}],
        end=1_800,
    ),
    schedule(
        "the coordinator crashes permanently",
        "the members must find the new coordinator",
        faults=(at(300, Crash("k1", None, Survival.ALL)),),
        heal_at=1_000 * MS,
        end=2_100,
    ),
    *(
        schedule(
            f"{message} {n} for {member} is lost",
            "every request must be retried",
            faults=(nth(source, member, message, n, Drop()),),
            members=[{}, {}, {"at": 300}],
        )
        for source, member, message, n in (
            ("k1", "m1", "CoordinatorFound", 1),
            ("k1", "m2", "Joined", 1),
            ("k1", "m1", "Synced", 1),
            ("k1", "m2", "OffsetsFetched", 1),
            ("k1", "m1", "OffsetCommitted", 1),
            ("broker", "m1", "RecordsFetched", 1),
            ("broker", "m2", "RecordsFetched", 3),
            ("broker", "m1", "MetadataIs", 1),
        )
    ),
    *(
        schedule(
            f"two members join in quick succession, {gap}",
            "a second rebalance starts before every member has received its assignment",
            faults=(nth("m1", "k1", "SyncGroup", 2, Delay(60 * MS)),),
            members=[{}, {}, {"at": 300}, {"at": 340 + gap}],
            config={"assignor": "cooperative-sticky"},
            end=1_700,
        )
        for gap in (0, 20, 40)
    ),
    schedule(
        "a member is paused past its session timeout, cooperative",
        "it resumes and claims partitions that other members now own",
        faults=(at(330, Pause("m1", 400 * MS)),),
        members=[{"work": 25 * MS}, {}, {"at": 310}],
        config={"assignor": "cooperative-sticky"},
        feed=6,
        heal_at=730 * MS,
        end=1_950,
    ),
    *REFUSALS,
)
