"""Random scenarios of part 13A: bursts of requests under crashes, partitions and pauses, and the adversary's calls."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.grade import draw
from distlab.grade.lab import Target
from distlab.grade.scenario import Call, Scenario
from grading.lab13_design.replication.cluster import CLIENT, DEADLINE, addresses
from grading.lab13_design.replication.schedules import append, get

END = 2000
"""The time in milliseconds by which the faults have ended."""

TARGET = Target(
    role="server",
    shapes=({"servers": 3},) * 2 + ({"servers": 5},) * 3,
    update=lambda at, server, number: Call(
        at, CLIENT, "Append", {"key": "x", "value": f"v{number}", "server": server}
    ),
    read=lambda at, server, _: Call(at, CLIENT, "Get", {"key": "x", "server": server}),
    patience=DEADLINE + MS,
    attacks=440,
    mix={
        "reigns": 23,
        "lockstep": 2,
        "patient lockstep": 6,
        "takeover": 4,
        "race": 6,
        "brief loss": 2,
        "outage": 1,
    },
    attacks_on_scripts={
        "reigns": 34,
        "comeback": 14,
        "duel": 14,
        "sleeper": 52,
        "returning sleeper": 6,
        "lockstep": 3,
        "patient lockstep": 6,
        "takeover": 9,
        "race": 8,
        "crowd": 8,
        "tear": 3,
        "brief loss": 3,
        "outage": 4,
    },
)


def generate(random: Random) -> Scenario:
    servers = addresses(random.choice([3, 3, 5]))
    bursts = [random.randrange(END) for _ in range(random.randint(2, 6))]
    times = [
        random.choice(bursts) + random.choice([0, 2, 20]) for _ in range(random.randint(4, 14))
    ]
    calls = []
    for number, at in enumerate(sorted(times)):
        server, key = random.choice(servers), random.choice("xxy")
        is_read = random.random() < 0.3
        calls.append(get(at, server, key) if is_read else append(at, server, f"v{number}", key))
    calls += [append(END + 50, servers[0], "last"), get(END + 50, servers[1], "y")]
    swarm = draw.Swarm(
        nodes=servers,
        targets=servers,
        kinds=(draw.crash, draw.crash, draw.partition, draw.one_way_cut, draw.clog, draw.pause),
        horizon=END * MS,
        most=8,
        outage=(5 * MS, 800 * MS),
        delays=((1 * MS, 1 * MS), (1 * MS, 3 * MS), (1 * MS, 5 * MS)),
    )
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    return Scenario(tuple(calls), plan, noise, {"servers": len(servers)})
