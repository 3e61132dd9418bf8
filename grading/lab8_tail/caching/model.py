"""A model of eight backends behind one cache, in which the backend that causes the tail latency changes over time.

A backend's miss ratio falls as its allocation grows, and a miss takes longer the closer the backend is to its capacity.
In each phase, one backend has very little capacity. We chose the parameters, so the model shows only which policies
are better than others.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import lru_cache
from random import Random
from typing import NamedTuple

from distlab.core import MS
from labs.lab8_tail.caches import Observation

MB = 1_000_000
POPULARITY = {
    "users": 0.9,
    "ads": 0.3,
    "prices": 0.3,
    "reviews": 0.3,
    "images": 0.2,
    "stock": 0.1,
    "maps": 0.1,
    "flags": 0.1,
}
"""The probability that a request queries each backend."""
HOT = ("ads", "prices", "reviews")
"""The backend that has little capacity in each phase."""
PHASE, REQUESTS = 70, 400
"""The number of rounds in a phase, and of requests in a round."""
CACHE_SIZE, FLOOR = 800 * MB, 10 * MB
GOAL = 150 * MS
"""The goal for the 99th percentile."""

Sizes = dict[str, int]
Policy = Callable[[list[Observation], Sizes, Sizes], Sizes]
"""A function from a round's requests, the allocations and the used bytes to the next allocations."""


class RoundResult(NamedTuple):
    p99: int
    allocations: Sizes


def static(observations: list[Observation], allocations: Sizes, used: Sizes) -> Sizes:
    """The policy that keeps the initial, equal allocations."""
    return allocations


@lru_cache(maxsize=1)
def _requests(seed: int) -> list[list[tuple[str, float, float]]]:
    """Return a pool of requests. Each query has a backend, a draw that decides whether it hits, and a relative cost."""
    random, pool = Random(seed), []
    for _ in range(10 * REQUESTS):
        backends = [name for name, share in POPULARITY.items() if random.random() < share]
        pool.append([(b, random.random(), random.uniform(0.5, 1.5)) for b in backends or ["users"]])
    return pool


def simulate(policy: Policy, seed: int = 0) -> Iterator[RoundResult]:
    """Yield the result of each round. With the same seed, every policy sees the same requests."""
    random, pool = Random(seed), _requests(seed)
    allocations = dict.fromkeys(POPULARITY, CACHE_SIZE // len(POPULARITY))
    for number in range(len(HOT) * PHASE):
        misses = {name: 1 / (1 + max(0, size) / (20 * MB)) for name, size in allocations.items()}
        capacity = dict.fromkeys(POPULARITY, 1.0) | {HOT[number // PHASE]: 0.12}
        slow = {name: 20 * MS / max(0.05, 1 - misses[name] / capacity[name]) for name in misses}
        start = random.randrange(len(pool) - REQUESTS)
        observations = [
            {b: int(cost * (slow[b] if draw < misses[b] else MS)) for b, draw, cost in request}
            for request in pool[start : start + REQUESTS]
        ]
        latencies = sorted(map(max, map(dict.values, observations)))
        yield RoundResult(latencies[REQUESTS * 99 // 100 - 1], allocations)
        allocations = policy(observations, dict(allocations), dict(allocations))
