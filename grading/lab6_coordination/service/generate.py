"""Generators of random scenarios for the servers: bursts of requests, reconnections and goodbyes, with faults."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from random import Random

from distlab.core import MS
from distlab.faults import AnyAction, At, Clog, Cut, Fault, Plan
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab6_coordination.service.cluster import LOG, numbered

HORIZON = 1_200 * MS
SERVERS = numbered("s", 3)
CLIENTS = numbered("c", 3)
PATHS = ("/a", "/a", "/b", "/a/x", "/a/y")
SMALLER: Smaller = {"gateway": (None,), "clients": 1, "servers": 1, "timeouts": (None,)}


def swarm(clients: Sequence[str], servers: Sequence[str] = SERVERS) -> draw.Swarm:
    """Return the possible faults of servers, clients and links. The log may become unreachable, but never crashes."""

    def slow_log(random: Random, swarm: draw.Swarm) -> AnyAction:
        source, to = random.sample([LOG, random.choice(servers)], 2)
        duration = random.randrange(50, 900) * MS
        return Clog(source, to, duration) if random.random() < 0.5 else Cut(source, to, duration)

    return draw.Swarm(
        nodes=(*clients, *servers, LOG),
        targets=("@leader", *servers, *clients),
        kinds=(draw.crash, draw.pause, draw.partition, slow_log, slow_log, draw.jump_clock),
        horizon=HORIZON,
        most=6,
        outage=(50 * MS, 1_200 * MS),
        losses=(0.0, 0.0, 0.02, 0.15),
        delays=((1 * MS, 1 * MS), (1 * MS, 4 * MS), (1 * MS, 10 * MS)),
    )


def troubled(
    random: Random, faults: draw.Swarm, calls: Sequence[Call], **shape: object
) -> Scenario:
    """Return a scenario that runs these calls with random faults and network noise."""
    plan, noise = draw.draw_plan(random, faults), draw.draw_noise(random, faults)
    if calls and random.random() < 0.4:  # faults strike while a call is pending
        times = (
            min(random.choice(calls).at + draw.logarithmic(random, MS, 30 * MS), faults.horizon - 1)
            for _ in plan.faults
        )
        plan = Plan(
            tuple(
                Fault(At(time), fault.do) for time, fault in zip(times, plan.faults, strict=True)
            ),
            plan.heal_at,
        )
    return Scenario(tuple(sorted(calls, key=lambda call: call.at)), plan, noise, shape)


def _bursts(random: Random, watch: float, ephemeral: float) -> Iterator[Call]:
    yield Call(20 * MS, "c1", "Create", {"path": "/a"})
    paths, last = (
        random.choice([PATHS, PATHS, ("/a", "/a/x"), ("/a/x",)]),
        random.choice([200, HORIZON // MS]),
    )
    for burst in range(random.randrange(4, 20)):
        at, client = random.randrange(30, last) * MS, random.choice(CLIENTS)
        for n in range(random.choice([1, 2, 3, 6])):
            name, arguments = _request(random, watch, ephemeral, f"{burst}.{n}", paths)
            yield Call(at, client, name, arguments)
        match random.randrange(10):
            case 0 | 1 | 2:
                yield Call(at + random.choice([0, 2, 40]) * MS, client, "Move")
            case 3:
                yield Call(at + random.choice([0, 40]) * MS, client, "Leave")
            case 4:
                yield Call(at, LOG, "Appoint", {"server": random.choice(SERVERS)})


def _request(
    random: Random, watch: float, ephemeral: float, data: str, paths: Sequence[str] = PATHS
) -> tuple[str, dict[str, object]]:
    path, version = random.choice(paths), random.choice([-1, -1, 0, 1])
    is_ephemeral = path != "/a" and random.random() < ephemeral
    looks: dict[str, object] = {
        "path": random.choice([path, path, "/a", "/"]),
        "watch": random.random() < watch,
    }
    requests: list[tuple[str, dict[str, object]]] = [
        ("Create", {"path": path, "data": data, "ephemeral": is_ephemeral}),
        ("Create", {"path": "/a/n-", "ephemeral": is_ephemeral, "sequential": True}),
        ("Delete", {"path": path, "version": version}),
        ("SetData", {"path": random.choice([path] * 5 + ["/"]), "data": data, "version": version}),
        ("Sync", {}),
        *((name, looks) for name in ("Exists", "GetData", "GetChildren")),
    ]
    return random.choices(requests, [4, 1, 3, 3, 1, 3, 3, 3])[0]


def generator(
    watch: float, ephemeral: float, short_ticks: float = 0, **shape: object
) -> Callable[[Random], Scenario]:
    """Return a scenario generator. ``watch`` and ``ephemeral`` are the fractions of reads and creates with that
    flag. ``short_ticks`` is the fraction of scenarios in which the servers have a short ``config.tick``.
    """
    faults = swarm(CLIENTS)

    def generate(random: Random) -> Scenario:
        calls, gateway = [*_bursts(random, watch, ephemeral)], random.choice(["c1", "c2", None])
        tick = {"tick": 20} if random.random() < short_ticks else {}
        return troubled(random, faults, calls, gateway=gateway, **tick, **shape)

    return generate
