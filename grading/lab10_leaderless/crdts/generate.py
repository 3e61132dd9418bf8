"""Random scenarios of part 10B: changes at all replicas, under crashes and partitions."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from grading.lab10_leaderless.crdts.schedules import add, increment, remove
from grading.lab10_leaderless.network.cluster import addresses

END = 700
"""The time in milliseconds by which all calls have begun, and all faults end."""


def generate(random: Random) -> Scenario:
    nodes, calls = addresses(random.choice([2, 3, 4])), []
    elements = ["", "a", "b", "ab", "r1"][: random.randint(1, 5)]
    amounts = random.choice([range(-9, 10), range(-1, 2), range(-(2**40), 2**40, 2**33 + 1)])
    moments = [random.randrange(END - 20) for _ in range(random.randint(2, 6))]
    count = random.randint(3, 30)
    for at in sorted(random.choice(moments) + random.randrange(20) for _ in range(count)):
        node, element = random.choice(nodes), random.choice(elements)
        changes = [
            increment(at, node, random.choice(amounts)),
            add(at, node, element),
            remove(at, node, element),
        ]
        calls.append(random.choices(changes, (1, 2, 1))[0])
    swarm = draw.Swarm(
        nodes=nodes,
        targets=nodes,
        kinds=(draw.crash, draw.power_failure, draw.partition, draw.one_way_cut, draw.clog),
        horizon=END * MS,
        most=6,
    )
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    return Scenario(tuple(calls), plan, noise, {"nodes": len(nodes)})
