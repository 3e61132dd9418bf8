"""Random scenarios of part 5A2."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import Noise, Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.smaller import Smaller
from grading.lab5_streaming.acking.cluster import HORIZON, config_of
from grading.lab5_streaming.acking.schedules import emit

FANS = ((1,), (2,), (1, 2), (1, 3), (3, 2), (1, 0), (2, 2, 2), (1, 1, 1, 1))
"""The shapes of tuple trees. Each shape lists the number of children per tuple at each level."""


def generate(random: Random) -> Scenario:
    """Return a scenario in which the spout emits up to eight messages with small tuple trees, at random times."""
    calls = [
        emit(random.randrange(HORIZON // MS) * MS, message, *random.choice(FANS))
        for message in range(random.choice([1, 3, 8]))
    ]
    calls.sort(key=lambda call: call.at)
    shape = {"bolts": random.choice([1, 2, 4]), "ackers": random.choice([1, 1, 2])}
    if random.random() < 0.1:  # SM-L1 applies only to runs without faults.
        noise = Noise(seed=random.getrandbits(30), delay=(MS, random.choice([1, 10, 30]) * MS))
        return Scenario(tuple(calls), Plan(), noise, shape)
    if len(calls) <= 3 and random.random() < 0.5:  # More messages would overload slow bolts.
        shape["pace"] = random.choice([1, 3]) * MS
    config = config_of(shape)
    others = [*config.bolts, *config.ackers]
    swarm = draw.Swarm(
        nodes=["spout", *others],
        targets=[*others, *config.ackers],
        kinds=[*draw.BASIC_KINDS, draw.slow_node],
        horizon=HORIZON,
        most=6,
        outage=(5 * MS, 300 * MS),
    )
    return Scenario(
        tuple(calls), draw.draw_plan(random, swarm), draw.draw_noise(random, swarm), shape
    )


SMALLER: Smaller = {"bolts": 1, "ackers": 1, "Emit.fan": 1}
