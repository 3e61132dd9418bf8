"""The steps of part 13A. Their schedules name no message and assume no leader, so they suit any design.

A crashed server never returns in them, because the disk comes last.
"""

from __future__ import annotations

from functools import partial
from itertools import permutations

from distlab.core import MS
from distlab.faults import At, Crash, Duplicate, Nth
from distlab.grade.lab import Step
from distlab.grade.schedules import Planned, cut, partition
from grading.lab13_design.replication.cluster import CLIENT, addresses
from grading.lab13_design.replication.rules import elections
from grading.lab13_design.replication.schedules import REJOINING, append, get, schedule

SERVERS = addresses(3)
ROTATIONS = [(*SERVERS[n:], *SERVERS[:n]) for n in range(3)]
"""A schedule does not know which server leads, so it is repeated with each in the first place."""

step = partial(Step, page="labs/lab13-raft.md")


def _stop(at: int, server: str) -> Planned:
    return At(at * MS), Crash(server)


_TAKEOVERS = [
    schedule(
        f"{gone} stops before the first request",
        "The other two servers must serve one list.",
        _stop(1000, gone),
        append(2000, first, "a"),
        get(3000, second),
    )
    for gone, first, second in ROTATIONS
]

STEPS = (
    step(
        "A server answers",
        "step-answer",
        ["kv.Server.on_start", "kv.Server.on_request"],
        [
            schedule(
                "requests for s1",
                "Each reply must have its key's whole list.",
                append(1000, "s1", "a"),
                append(1300, "s1", "b"),
                get(1600, "s1"),
                get(1600, "s1", "y"),
            )
        ],
    ),
    step(
        "A repeated request takes effect once",
        "step-once",
        checks=[
            schedule(
                "a request arrives twice",
                "Its value must appear only once.",
                append(1000, "s1", "a"),
                *((Nth(CLIENT, server, 1), Duplicate(5 * MS)) for server in SERVERS),
                get(1500, "s1"),
                heal_at=1400 * MS,
            )
        ],
    ),
    step(
        "All servers show one list",
        "step-hint",
        checks=[
            schedule(
                "requests for all servers",
                "A value that one server was asked to append must appear in the replies of the others.",
                append(1000, "s2", "a"),
                get(1500, "s3"),
                get(1500, "s1"),
            )
        ],
    ),
    step(
        "Another server takes over",
        "step-heartbeats",
        checks=[
            *elections.ELECTING,
            *_TAKEOVERS,
        ],
    ),
    step(
        "Only a majority can choose a leader",
        "step-votes",
        checks=[
            *elections.ELECTING_SAFELY,
            *_TAKEOVERS,  # a fixed leader needs no majority, and would pass the rest
            *(
                schedule(
                    f"{alone} starts alone",
                    "A server that has never reached another must not serve a list of its own.",
                    partition(0, f"{alone} | {first} {second}", 2500),
                    append(1500, alone, "a"),
                    append(1500, first, "b"),
                    heal_at=2500 * MS,
                )
                for alone, first, second in ROTATIONS
            ),
        ],
    ),
    step(
        "A value outlives any one server",
        "step-log",
        checks=[
            schedule(
                f"{gone} stops after an append",
                "The other two servers must still have the value.",
                append(1000, "s1", "a"),
                _stop(2000, gone),
                get(2100, first),
            )
            for gone, first, _ in ROTATIONS
        ],
    ),
    step(
        "A reply waits for a majority",
        "step-commit",
        checks=[
            schedule(
                f"{gone} gets an append while it is alone, and stops",
                "A server must not acknowledge a value that only it has.",
                partition(1500, f"{gone} | {first} {second}", 100),
                append(1501, gone, "a"),
                _stop(1590, gone),
                get(2600, first),
            )
            for gone, first, second in ROTATIONS
        ],
    ),
    step(
        "A server that has missed a value does not erase it",
        "step-up-to-date",
        checks=[
            schedule(
                f"{late} misses an append, and {gone} stops",
                "The one server that still has the value must prevail.",
                partition(1000, f"{late} | {gone} {other}", 2000),
                append(2000, other, "a"),
                _stop(3000, gone),
                get(3100, late),
            )
            for late, gone, other in permutations(SERVERS)
        ],
    ),
    step(
        "An isolated server rejoins",
        "step-rejoin",
        checks=[
            elections.keeps_entries,
            *REJOINING,
            *(f"{server} is isolated" for server in SERVERS),
        ],
    ),
    step(
        "A value survives a power failure",
        "step-disk",
        checks=["all servers lose power", elections.remembers_votes],
    ),
    step(
        "A leader that gets no replies steps down",
        "step-check-quorum",
        checks=[
            schedule(
                f"{deaf} can send to its peers, but not receive",
                "The other two servers must continue without it.",
                *(cut(1000, other, deaf, 5300) for other in others),
                append(1100, others[0], "a"),
                heal_at=6300 * MS,
            )
            for deaf, *others in ROTATIONS
        ],
        is_optional=True,
    ),
)
