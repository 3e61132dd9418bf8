"""Random scenarios of part 8F: irregular reports, lost messages and crashes of the controller."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import Planned, crash, from_steps, jump_clock
from distlab.grade.smaller import Smaller
from grading.lab8_tail.caching.cluster import ALLOCATIONS
from grading.lab8_tail.caching.schedules import stats

SMALLER: Smaller = {"ReportRequests.count": (0, 100, 200), "ReportRequests.used_percent": 0}


def generate(random: Random) -> Scenario:
    backends, steps = list(ALLOCATIONS), list[Call | Planned]()
    for _ in range(random.randint(2, 8)):
        used = {random.choice(backends): random.choice([100, 80, 70, 0])}
        at, count = random.randrange(600), random.choice([0, 40, 200, 300])
        slowest = random.choice([100, 300, 900])
        steps.append(
            stats(at, random.choice(backends), count, slowest_ms=slowest, used_percent=used)
        )
    steps += [crash(random.randrange(600), "controller") for _ in range(random.randint(0, 2))]
    if random.random() < 0.3:
        steps.append(
            jump_clock(random.randrange(600), "controller", random.choice([-5_000, 5_000]))
        )
    delay = MS, random.choice([1, 1, 80]) * MS
    noise = Noise(seed=random.getrandbits(30), delay=delay, loss=random.choice([0.0, 0.2]))
    return from_steps(*steps, noise=noise, floor=random.choice([0, 197_000]))
