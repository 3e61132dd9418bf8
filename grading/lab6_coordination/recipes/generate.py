"""Generators of random scenarios for the recipes: changing directories or work under a lock, combined with faults."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random

from distlab.core import MS
from distlab.faults import At, Crash, Doing, FailSync, Fault, FillDisk, Plan, Survival
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab6_coordination.service.cluster import numbered
from grading.lab6_coordination.service.generate import HORIZON, swarm, troubled

SERVERS = numbered("s", 2)
SMALLER: Smaller = {"clients": 1, "observers": 1, "writers": 1, "servers": 1, "Work.steps": 1}

_LISTENERS = swarm(("c1", "c2", "w1", "w2"), SERVERS)
_CONTENDERS = swarm(("c1", "c2", "c3", "resource"), SERVERS)
_OBSERVERS = swarm(("c1", "c2", "c3", "o1", "o2"), SERVERS)


def _moment(random: Random) -> int:
    return random.randrange(20, HORIZON // MS) * MS


def folders(random: Random) -> Scenario:
    calls = [
        Call(time, client, "Follow", {"path": path, "lists": random.choice([None, None, 1, 3])})
        for client in ("c1", "c2")
        for other in [random.choice(["/b", "/b", "/", "/a/x"])]
        for time, path in ((10 * MS, "/a"), (_moment(random), "/a"), (_moment(random), other))
    ]
    for _ in range(random.randrange(3, 10)):
        time, writer, folder = (
            _moment(random),
            random.choice(["w1", "w2"]),
            random.choice(["/a", "/a", "/b"]),
        )
        for _ in range(random.choice([1, 2, 5])):
            time += random.choice([0, 1, 2, 3, 10]) * MS
            path = random.choice([folder, f"{folder}/x", f"{folder}/y"])
            create = {"path": path, "ephemeral": path != folder and random.random() < 0.3}
            name, arguments = random.choice(
                [("Create", create)] * 3 + [("Delete", {"path": path})] * 2
            )
            calls.append(Call(time, writer, name, arguments))
    return troubled(random, _LISTENERS, calls, clients=2, writers=2, servers=2)


def races(random: Random, folder: str, episodes: int, can_go: bool) -> Iterator[Call]:
    """Yield bursts of changes to one directory. The pause after each burst is long enough to expose a missed report.

    The children are named like the znodes of a lock. If ``can_go`` is true, the directory itself is sometimes
    deleted.
    """
    time, names, is_there = 20 * MS, list[str](), False
    for number in range(5 * episodes):
        time += 330 * MS if number % 5 == 4 else random.randrange(6) * MS
        name = f"{folder}/{random.choice('abc')}{number:010}"
        if not is_there or (can_go and not names and random.random() < 0.5):
            is_there = not is_there
            yield Call(time, "w1", "Create" if is_there else "Delete", {"path": folder})
        elif random.randrange(3) < len(names):
            gone = names.pop(random.choice([0, 0, -1]))
            yield Call(time, "w1", "Delete", {"path": gone})
        else:
            names.append(name)
            yield Call(time, "w1", "Create", {"path": name, "data": f"n{number}"})


def _works(random: Random) -> list[Call]:
    times = [_moment(random) // random.choice([1, 1, 10]) for _ in range(random.randrange(3, 9))]
    return [
        Call(
            time,
            random.choice(["c1", "c2", "c3"]),
            "Work",
            {
                "steps": random.choice([0, 1, 3, 8]),
                "patience": random.choice(
                    [None, None, None, random.choice([1, 3, 6, 30, 200]) * MS]
                ),
            },
        )
        for time in times
    ]


def works(random: Random) -> Scenario:
    if random.random() < 0.15:
        return _tokens(random)
    return troubled(random, _CONTENDERS, _works(random), servers=2)


def _tokens(random: Random) -> Scenario:
    """Return new and stale tokens for the resource alone, which loses power, or whose disk is full or fails."""
    count = random.choice([5, 20, 80])
    tokens = [random.choice([n, n, max(0, n - 2), 0]) for n in range(1, count)] + [0]
    calls = [
        Call(60 * MS * n, "holders", "Show", {"token": token}) for n, token in enumerate(tokens)
    ]
    share = random.choice([0.1, 0.5])
    steps = [
        Doing("resource", "sync", "", n) for n in range(1, 2 * count) if random.random() < share
    ]
    crashes = [
        Fault(step, Crash("resource", 5 * MS, random.choice(list(Survival)))) for step in steps
    ]
    troubles: list[FillDisk | FailSync] = [FillDisk("resource", 10 * MS), FailSync("resource")]
    errors = [
        Fault(At(call.at - MS), random.choice(troubles))
        for call in random.sample(calls[1:], random.choice([0, 1, 2]))
    ]
    return Scenario(
        tuple(calls), Plan((*crashes, *errors), 60 * MS * count), shape={"resource_alone": True}
    )


def elections(random: Random) -> Scenario:
    calls = _works(random)
    if random.random() < 0.3:  # candidates come and go while the observers read
        calls = [
            Call(20 * MS + call.at % (25 * MS), call.client, "Work", {"steps": 0, "patience": None})
            for call in calls
        ]
    return troubled(random, _OBSERVERS, calls, servers=2, observers=2, rest=1_000)
