"""Random scenarios of part 8D: steady load with bursts, errors, stalls, lost messages and crashes."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import Planned, clog, crash, cut, from_steps, jump_clock
from distlab.grade.smaller import Smaller
from grading.lab8_tail.overload.schedules import request, stall, usual

SMALLER: Smaller = {"Requests.count": 1, "Requests.errors": 0, "Stall.ms": 10}


def _step(random: Random, name: str, server: int) -> Call | Planned:
    """Return more requests, or a fault that spares the link between the server and its database."""
    at, duration = random.randrange(900), random.choice([20, 100, 300])
    source, to = random.sample(["front", f"s{server}"], 2)
    options = {
        "server": f"s{server}",
        "count": random.choice([1, 1, 5, 30]),
        "every": random.choice([1, 6, 15]),
        "timeout": random.choice([15, 60, 255, 300, 600]),
        "errors": random.choice([0, 0, 1, 9]),
    }
    faults: list[Call | Planned] = [
        stall(at, duration, f"db{server}"),
        cut(at, source, to, duration),
        clog(at, source, to, duration),
        crash(at, source, duration),
        jump_clock(at, source, random.choice([-1, 1]) * 10 * duration),
    ]
    return request(at, name, **options) if random.random() < 0.55 else random.choice(faults)


def generate(random: Random) -> Scenario:
    if random.random() < 0.08:
        return _light_load(random)
    servers = random.choice([1, 1, 2])
    steps = [
        _step(random, f"r{n + 1}", random.randint(1, servers)) for n in range(random.randint(1, 6))
    ]
    config = {
        "max_attempts": random.choice([1, 2, 2, 2, 3, 3, 3]),
        "retry_burst": random.choice([2, 5]),
        "attempt_timeout": random.choice([250, 250, 120, 400]) * MS,
        "max_backoff": random.choice([50, 50, 4, 100]) * MS,
    }
    load = usual(count=random.randint(10, 45), every=random.choice([11, 22]))
    noise = Noise(seed=random.getrandbits(30), delay=(MS, random.choice([1, 1, 8]) * MS))
    return from_steps(load, *steps, noise=noise, config=config, servers=servers)


def _light_load(random: Random) -> Scenario:
    """Return small bursts without faults, in which no request may be refused."""
    bursts = (
        request(
            130 * n,
            f"r{n + 1}",
            count=random.randint(1, 5),
            every=random.choice([0.1, 5]),
            timeout=timeout,
        )
        for n, timeout in enumerate(random.choices([200, 250, 600], k=random.randint(2, 8)))
    )
    return from_steps(*bursts)
