"""Random scenarios of part 10A: broadcasts and reads on an unreliable network. Nodes do not crash."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import call
from grading.lab10_leaderless.network.cluster import addresses

END = 1_500
"""The time in milliseconds by which all calls have begun."""


def generate(random: Random) -> Scenario:
    nodes = addresses(random.choice([1, 2, 3, 3, 4, 5, 8, 13]))
    values = random.choice([range(-1, 3), range(-20, 200), range(-(2**40), 2**40, 2**33 + 1)])
    span, origins = random.choice([20, END, END]), random.choice([nodes, [random.choice(nodes)]])
    calls = [
        call(random.randrange(span), random.choice(origins), "Broadcast", value=value)
        for value in random.choices(values, k=random.choice([1, 3, 6, 12, 70]))
    ]
    calls += [call(random.randrange(END), random.choice(nodes), "Read") for _ in calls[:12]]
    end = random.choice([END, END, END, 20_000 if len(nodes) < 5 else END]) * MS
    links = (draw.partition, draw.one_way_cut, draw.clog) if len(nodes) > 1 else ()
    swarm = draw.Swarm(
        nodes=nodes,
        targets=nodes,
        kinds=(*links, draw.pause, draw.jump_clock),
        horizon=end,
        outage=(end // random.choice([1, 75]), end),
        most=6,
    )
    ordered = tuple(sorted(calls, key=lambda one: one.at))
    plan, noise = draw.draw_plan(random, swarm), draw.draw_noise(random, swarm)
    return Scenario(ordered, plan, noise, {"nodes": len(nodes)})
