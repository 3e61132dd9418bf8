"""The random and the fixed scenarios for one broker. All times are in milliseconds."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import Plan
from distlab.grade.lab import Schedule
from distlab.grade.scenario import ONE_NODE, Call, Scenario
from distlab.grade.schedules import exact, schedule
from grading.lab2_log.replication.cluster import append, brokers, poll
from grading.lab2_log.replication.one_node.histories import EPOCHS
from labs.lab2_log.brokers import ALL

NOTHING = 0
ONE_BATCH = 1
EVERYTHING = 10_000


def _pace(at: int, follower: str, every: int, max_bytes: int) -> Call:
    return Call(at * MS, follower, "Pace", {"every": every * MS, "max_bytes": max_bytes})


def _election(at: int, step: int) -> Call:
    return Call(at * MS, "controller", "Rotate", {"step": step})


def draw(random: Random, *, elects: bool, share_as_follower: float) -> Scenario:
    if random.random() < share_as_follower:
        return _following(random, elects)
    return _leading(random, elects)


def _following(random: Random, elects: bool) -> Scenario:
    calls = []
    at = 0
    for _ in range(random.randint(2, EPOCHS - 1) if elects else 0):
        at += random.choice([5, 30, 100, 250])
        calls.append(_election(at, 1))
    return Scenario(tuple(calls), Plan((), (at + 200) * MS), shape={"follows": True})


def _leading(random: Random, elects: bool) -> Scenario:
    """Return a stream of writes that outlasts ``lag_time``, with followers that change their speed."""
    lag = random.choice([150, 150, 300, 700])
    count = random.choice([2, 3, 3, 4])
    shape = {"brokers": count, "min_insync": random.randint(1, count), "lag": lag, "auto": elects}
    shape["rotation"] = random.randrange(count)
    length = 2 * lag + 300
    gap = length // random.choice([6, 15, 25])
    acks = random.choice([(1,), (1, 1, ALL), (0, 1, ALL, ALL)])
    calls = []
    for at in range(10, length, gap):
        timeout = random.choice([30, lag, 2 * lag]) * MS
        values = [f"{at}.{n}" for n in range(random.choice([1, 1, 2]))]
        calls.append(append(at, at, random.choice(acks), values=values, timeout=timeout))
    for follower in brokers(shape)[1:]:
        for at in (5, *random.sample(range(6, length), random.randrange(3))):
            every = int(gap * random.choice([0, 0.7, 1, 1, 1.3, 2, 4]))
            size = random.choice([NOTHING, ONE_BATCH, ONE_BATCH, EVERYTHING, EVERYTHING])
            calls.append(_pace(at, follower, every, size))
    for at in random.sample(range(length), 2):
        wait = random.choice([30, lag]) * MS
        calls.append(poll(at, max_wait=wait))
    if elects:
        calls += [_election(at, 0) for at in random.sample(range(length), random.randrange(3))]
    calls.sort(key=lambda call: call.at)
    # A restart begins every wait again, so some runs end their faults early.
    heal = random.choice([length // 4, length])
    return Scenario(tuple(calls), Plan((), heal * MS), shape=shape)


def _under_writes(name: str, danger: str, lag: int, *calls: Call) -> Schedule:
    """Return a schedule with ten writes in each ``lag_time``."""
    writes = [append(at, at, 1) for at in range(10, 4 * lag, lag // 10)]
    steps = sorted([*writes, *calls], key=lambda call: call.at)
    shape: dict[str, Any] = {ONE_NODE: 0, "brokers": 3, "min_insync": 1, "lag": lag}
    return exact(schedule(name, danger, *steps, **shape))


SPEEDS = (
    _under_writes(
        "one follower stays a batch behind, and another slowly loses ground",
        "both keep fetching, but only the first may stay in the ISR",
        300,
        _pace(20, "b2", 30, EVERYTHING),
        _pace(20, "b3", 35, ONE_BATCH),
    ),
    _under_writes(
        "one follower is stuck, and another stops fetching",
        "each must leave the ISR after the configured lag_time, and no earlier",
        1000,
        _pace(20, "b2", 100, NOTHING),
        _pace(20, "b3", 100, EVERYTHING),
        _pace(1500, "b3", 0, NOTHING),
    ),
)
"""The speeds that the handout names, so that no seed misses them."""
