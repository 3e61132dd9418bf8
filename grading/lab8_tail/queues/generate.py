"""Random scenarios of part 8C: plain, tied and batch queries on two leaves, with delayed messages and crashes."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import Delay, Drop, Noise
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import Planned, crash, from_steps, jump_clock, nth
from distlab.grade.smaller import Smaller
from grading.lab8_tail.queues.schedules import BOTH, query, tied

SMALLER: Smaller = {
    "Queries.count": 1,
    "Queries.slices": 1,
    "Queries.shards": 1,
    "Queries.cancel_after": (None,),
    "Queries.retry_after": (None,),
    "Queries.spread": (None,),
}


def _queries(random: Random, name: str) -> Call:
    is_batch = random.random() < 0.35
    options = {
        "leaves": random.sample(BOTH, random.choice([1, 2, 2])),
        "count": random.choice([1, 1, 3, 8]),
        "every": random.choice([1, 5, 15]),
        "shards": random.choice([1, 1, 2]),
        "slices": random.choice([1, 4, 8] if is_batch else [1, 1, 2]),
        "ms": random.choice([2, 5, 12]),
        "gap": random.choice([0, 2, 6]),
        "cancel_after": random.choice([None, None, None, 1, 10, 40]),
        "retry_after": random.choice([None, None, 80]),
    }
    return query(random.randrange(150), name, batch=is_batch, spread=0.5, linger=4_000, **options)


def _fault(random: Random) -> Planned:
    """Return a fault that spares the links between the leaves and their devices."""
    leaf, other = random.sample(BOTH, 2)
    if random.random() < 0.2:
        return crash(random.randrange(200), leaf, random.choice([3, 30]))
    source, message = random.choice([("root", "Query"), ("root", "Cancel"), (other, "TwinStarted")])
    action = Drop() if random.random() < 0.3 else Delay(random.choice([3, 15, 90]) * MS)
    return nth(source, leaf, message, random.randint(1, 5)), action


def generate(random: Random) -> Scenario:
    calls = [_queries(random, f"q{number + 1}") for number in range(random.randint(2, 6))]
    faults = [_fault(random) for _ in range(random.randint(0, 5))]
    limit, leaf = random.choice([1_000, 1_000, 3_000]), random.choice(BOTH)
    if (
        random.random() < 0.3
    ):  # A query arrives almost as late as it may, perhaps after a jump of the clock.
        faults.append((nth("root", leaf, "Query", random.randint(1, 5)), Delay((limit - 300) * MS)))
    if random.random() < 0.3:
        faults.append(jump_clock(random.randrange(200), leaf, random.choice([-5_000, 5_000])))
    noise = Noise(seed=random.getrandbits(30), delay=(1 * MS, random.choice([1, 3]) * MS))
    return from_steps(
        tied(0, "a"),
        *calls,
        *faults,
        noise=noise,
        batch_every=random.choice([2, 3, 5]),
        max_reordering=limit * MS,
    )
