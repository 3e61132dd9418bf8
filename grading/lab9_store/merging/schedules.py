"""The schedules of part 9B. Most use a memtable limit of 100 bytes, which three small rows exceed."""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.faults import Crash, KillJob, SlowNode, Survival
from distlab.grade import schedules as base
from distlab.grade.lab import Schedule
from distlab.grade.scenario import Call
from distlab.grade.schedules import at, call, cut
from grading.lab9_store.merging.cluster import LOG
from grading.lab9_store.simulation import schedules


def writes(time: int, *steps: str) -> Call:
    return call(time, LOG, "Writes", steps=list(steps))


def major_merge(time: int, lag: int = 0) -> Call:
    return call(time, LOG, "RequestMajorMerge", lag=lag)


def drop(time: int, key: str) -> Call:
    return call(time, LOG, "DropPartition", key=key)


def schedule(name: str, about: str, *steps: Any, limit: int = 100, **shape: Any) -> Schedule:
    return schedules.schedule(name, about, *steps, config={"memtable_limit": limit}, **shape)


THREE = ("put apple 1", "put cherry 2", "put fig 3")
SLOW = at(5, SlowNode("g1a", 150 * MS, cost=0, factor=30))
"""Makes each step of a merge take 30 ms."""
TWO_MERGES = (
    writes(10, *THREE),
    writes(30, "append apple +4", "delete cherry", "append fig +5"),
    major_merge(50),
    writes(80, "append apple +6"),
)

SCHEDULES = (
    schedule("one minor merge", "The memtable reaches its limit once.", writes(10, *THREE)),
    schedule(
        "minor merges and a major merge",
        "Newer rows hide older ones, and a key is deleted.",
        *TWO_MERGES,
    ),
    schedule(
        "writes arrive during a merge",
        "The new rows are not part of the merge, and must stay in memory when it finishes.",
        SLOW,
        writes(10, *THREE),
        writes(20, "append apple +4"),
        at(200, Crash("g1a", 20 * MS, Survival.NOTHING)),
    ),
    schedule(
        "the horizon lies between two versions",
        "A read at the horizon needs the newest row at or below it. A later tombstone must not remove that row.",
        writes(10, "put apple 1", "put apple 2", "put cherry 3", "put mango 4", "delete mango"),
        writes(20, "put fig 5"),
        major_merge(30),
        writes(60, "put apple 6", "delete cherry", "put mango 7", "put apple 8"),
        major_merge(90),
        major_merge(130),
    ),
    schedule(
        "rows above the merge version",
        "The checksum excludes the rows above the merge version, but the merge must keep them.",
        writes(10, "put apple 1", "put cherry 2", "delete cherry", "put apple 3", "put mango 4"),
        major_merge(11, lag=2),
        limit=400,
    ),
    schedule(
        "a major merge is requested during a minor merge",
        "The major merge must start when the minor one has finished, although no further entry arrives.",
        SLOW,
        writes(10, *THREE),
        major_merge(20),
    ),
    schedule(
        "a burst of writes",
        "The replica must wait for its merges, so that its memory stays bounded.",
        writes(10, *(f"put key-{n % 7} {n}" for n in range(33))),
        limit=200,
    ),
    schedule(
        "the log asks for a release",
        "The memtables are not full, but the log can delete its entries only after a merge.",
        writes(10, *(f"put apple {n}" for n in range(33))),
        limit=4000,
    ),
    schedule(
        "a merge fails",
        "The frozen rows must stay readable, and must reach a table later.",
        SLOW,
        writes(10, *THREE),
        at(50, KillJob("g1a")),
        writes(60, "append apple +4", "put grape 5", "put lime 6"),
        at(300, Crash("g1a", 20 * MS, Survival.NOTHING)),
    ),
    schedule(
        "a merge fails after more entries were applied",
        "The index, the state and the tables of the next manifest must still reflect the same entries.",
        SLOW,
        writes(10, *THREE),
        writes(20, "append apple +4"),
        major_merge(25),
        at(50, KillJob("g1a")),
    ),
    schedule(
        "power fails after a major merge with newer rows",
        "Two partitions have rows on both sides of the merge version. Every new table must have been synced.",
        writes(10, *THREE, "put apple 4", "put fig 5"),
        major_merge(11, lag=2),
        at(100, Crash("g1a", 20 * MS, Survival.NOTHING)),
        limit=400,
    ),
    schedule(
        "a partition is dropped during a merge",
        "The merge's result contains the dropped rows, which must not reappear.",
        SLOW,
        writes(10, *THREE),
        drop(20, "apple"),
        writes(30, "put mango 4"),
        at(300, Crash("g1a", 20 * MS, Survival.NOTHING)),
    ),
    schedule(
        "a crash follows a drop",
        "The old manifest still lists the tables of the dropped partition.",
        *TWO_MERGES,
        drop(100, "apple"),
        at(102, Crash("g1a", 20 * MS, Survival.ALL)),
        writes(150, *THREE),
    ),
    *(
        schedule(
            f"power fails before sync {n} ({unsynced} of the unsynced data survives)",
            "Recovery must find a complete manifest, and all tables that it lists.",
            *TWO_MERGES,
            base.power_cut("g1a", "sync", n=n, unsynced=unsynced),
            heal=200,
        )
        for n in (4, 5, 9, 10, 13, 14, 15)
        for unsynced in (Survival.SOME, Survival.ALL)
    ),
    # The numbers above hit the manifest only if a program syncs its tables as often as ours does.
    *(
        schedule(
            f"power fails before sync {n} of a manifest, and tears the last write",
            "Recovery must find a complete manifest, and all tables that it lists.",
            *TWO_MERGES,
            base.power_cut("g1a", "sync", "manifest", n, unsynced=Survival.TORN),
            heal=200,
        )
        for n in (1, 2, 3)
    ),
    *(
        schedule(
            f"power fails at {time} ms",
            "The replica must not have released an entry whose rows are lost.",
            *TWO_MERGES,
            at(time, Crash("g1a", 20 * MS, Survival.NOTHING)),
        )
        for time in (25, 45, 75)
    ),
    schedule(
        "power fails while the manifest is written, and again later",
        "The first crash leaves an incomplete temporary file, which must not become part of the next manifest.",
        writes(10, *THREE),
        base.power_cut("g1a", "sync", n=4, unsynced=Survival.TORN),
        at(150, Crash("g1a", 20 * MS, Survival.ALL)),
    ),
    schedule(
        "a replica falls behind the log",
        "The log deletes entries that g1c needs, so g1c copies the manifest and the tables of another replica.",
        *TWO_MERGES,
        cut(25, LOG, "g1c", 200),
        writes(400, "append fig +7", "append apple +8", "put lime 9"),
        replicas=3,
    ),
    schedule(
        "most rows become obsolete",
        "After two major merges, overwritten rows, tombstones and replaced tables must be gone.",
        writes(10, *(f"put apple {n}{'x' * 60}" for n in range(40))),
        writes(150, *(f"delete {{fig}}-a-key-with-a-long-name-{n}" for n in range(50))),
        major_merge(300),
        major_merge(400),
        limit=1000,
    ),
    schedule(
        "a large partition is dropped",
        "Its tables must be deleted, although no further write fills the memtables.",
        writes(10, *(f"put {{apple}}-{n} {'x' * 200}" for n in range(10))),
        major_merge(100),
        drop(200, "apple"),
        limit=1000,
    ),
    schedule(
        "merges are interrupted by crashes",
        "Each crash leaves tables that no manifest lists, which must be deleted.",
        writes(10, *(f"put {key} {'x' * 600}" for key in ("apple", "fig", "grape"))),
        *(at(time, Crash("g1a", 10 * MS, Survival.ALL)) for time in (13, 27, 41)),
        writes(200, "delete apple", "delete fig", "delete grape"),
        major_merge(250),
        major_merge(300),
        limit=1500,
    ),
)
