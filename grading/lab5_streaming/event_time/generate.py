"""Random scenarios of part 5B."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import At, Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.smaller import Smaller
from grading.lab5_streaming.event_time.cluster import DEFAULTS, FIRST, HORIZON, job_of
from grading.lab5_streaming.flow.generate import FAULTS


def generate(random: Random) -> Scenario:
    """Return a scenario with random disorder, partitions that pause and resume, and a random kind of window."""
    bound = random.choice([0, 3, 10])
    feeds, number = [], 0
    keys: Sequence[Any] = random.choice(["abc", "abc", "a", (7, "7", "")])
    for _ in range(random.choice([1, 1, 2, 3])):
        parts: list[list[list[Any]]] = []
        for _ in range(random.choice([1, 2, 2, 3])):
            rows: list[list[Any]] = []
            at, time = FIRST + random.randrange(20), random.randrange(-20, 5)
            wildness = random.choice([0, bound, bound, 2 * bound + 12])
            for _ in range(random.choice([0, 1, 6, 15])):
                at += random.choice([1, 3, 10, 10, 30, 250 if random.random() < 0.2 else 5])
                time += random.choice([0, 1, 4, 9])
                early = random.randrange(wildness + 1)
                rows.append([at, random.choice(keys), time - early, number])
                number += 1
            parts.append(rows)
        feeds.append(parts)
    shape: dict[str, Any] = {
        **DEFAULTS,
        "feeds": feeds,
        "bound": bound,
        "idle_after": random.choice([40, 100, 100, 400]),
        "until": random.choice([0, 0, 900]),
        "kind": random.choice(["tumbling", "sliding", "session"]),
        "size": random.choice([1, 5, 5, 7, 7, 12, 12]),
        "slide": random.choice([2, 4, 5, 9]),
        "offset": random.choice([0, 0, 0, 3, 3, -2, 17]),
        "lateness": random.choice([0, 0, 4, 20]),
        "relay": random.random() < 0.4,
        "windows": random.choice([1, 2]),
    }
    tasks = [str(address) for address in job_of(shape).deploy()]
    swarm = draw.Swarm(
        nodes=tasks,
        targets=tasks,
        kinds=FAULTS,
        horizon=HORIZON,
        most=4,
        outage=(5 * MS, 200 * MS),
    )
    noise = structs.replace(draw.draw_noise(random, swarm), loss=0.0, duplicate=0.0)
    plan = Plan()
    if random.random() < 0.5:
        plan = draw.draw_plan(random, swarm)
        late = [
            structs.replace(fault, when=At(fault.when.time + 60 * MS))
            for fault in plan.faults
            if isinstance(fault.when, At)
        ]
        plan = Plan(tuple(late), HORIZON + 60 * MS)
    return Scenario((), plan, noise, shape)


SMALLER: Smaller = {"relay": False, "windows": 1, "lateness": 0, "offset": 0, "feeds.*.*": 0}
