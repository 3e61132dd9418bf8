"""Random scenarios of part 10F: bursts of competing operations and some lone ones, under crashes and partitions."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.grade import draw
from distlab.grade.lab import Target
from distlab.grade.scenario import Call, Scenario
from grading.lab10_leaderless.network.cluster import addresses
from grading.lab10_leaderless.paxos.cluster import config_of
from grading.lab10_leaderless.paxos.schedules import cas, read, write
from grading.lab10_leaderless.quorums.cluster import SLACK

END = 500
"""The time in milliseconds by which all calls but the final reads have begun."""


def _update(at: int, node: str, number: int) -> Call:
    """Return a write or a compare-and-set, which also shows the previous value."""
    if number % 2:
        return Call(at, node, "Write", {"key": "x", "value": f"v{number}"})
    return Call(at, node, "Cas", {"key": "x", "old": f"v{number - 1}", "new": f"v{number}"})


TARGET = Target(
    role="replica",
    shapes=({"nodes": 3},) * 2 + ({"nodes": 4},) + ({"nodes": 5},) * 2,
    update=_update,
    read=lambda at, node, _: Call(at, node, "Read", {"key": "x"}),
    patience=config_of({}).timeout + 2 * SLACK,
    mix={"reigns": 6, "lockstep": 8, "race": 6, "brief loss": 2, "shuffle": 1, "outage": 1},
    attacks=72,
)


def generate(random: Random) -> Scenario:
    nodes = random.choice([3, 3, 3, 4, 5])
    names, keys = addresses(nodes), random.choice(["x", "xy", "xyz"])
    bursts = [random.randrange(END - 20) for _ in range(random.randint(2, 8))]
    times = [
        random.choice(bursts) + random.choice([0, 2, 5, 20]) for _ in range(random.randint(5, 16))
    ]
    written: dict[str, list[str | None]] = {key: [None] for key in keys}
    calls = []
    for number, at in enumerate(sorted(times)):
        node, key, value = random.choice(names), random.choice(keys), f"v{number}"
        kind = random.choice([read, write, cas, cas])
        if kind is read:
            calls.append(read(at, node, key))
            continue
        old = random.choice(written[key][-3:])
        calls.append(cas(at, node, old, value, key) if kind is cas else write(at, node, value, key))
        written[key].append(value)
    alone = END + config_of({}).timeout // MS + 100
    calls += [read(alone, random.choice(names), key) for key in keys]
    swarm = draw.Swarm(
        nodes=names,
        targets=names,
        kinds=(draw.crash, draw.crash, draw.partition, draw.one_way_cut, draw.clog, draw.pause),
        horizon=END * MS,
        most=8,
        outage=(5 * MS, 300 * MS),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 10 * MS)),
    )
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    return Scenario(tuple(calls), plan, noise, {"nodes": nodes})
