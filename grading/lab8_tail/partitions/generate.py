"""Random scenarios of part 8E: an uneven fleet with changing loads, slow servers, failed copies and crashes."""

from __future__ import annotations

from random import Random

from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import Planned, from_steps
from distlab.grade.smaller import Smaller
from grading.lab8_tail.partitions.schedules import crash, fail_copies, load, slow

SMALLER: Smaller = {"partitions": 1, "SetSlowdown.servers": 1, "FailCopies.count": 1}


def generate(random: Random) -> Scenario:
    servers, count = random.randint(5, 9), random.randint(6, 16)
    replicas = random.choice([1, 2, 2, 2, 2, 3])
    used = range(1, random.randint(max(2, replicas), servers) + 1)
    partitions = [
        [random.choice([0, 5, 10, 10, 20, 40]), *random.sample(used, replicas)]
        for _ in range(count)
    ]
    # Fewer than half of the servers are ever slow, so the median is always the latency of a healthy server.
    unreliable = [
        f"s{number}" for number in random.sample(range(1, servers + 1), (servers - 1) // 2)
    ]
    steps: list[Call | Planned] = []
    if random.random() < 0.4:  # several servers become slow together
        at = random.randrange(10)
        steps += [slow(at + random.choice([0, 1, 2]), 20, server) for server in unreliable]
    for _ in range(random.randint(0, 6)):
        at = random.randrange(25)
        slowdown = slow(
            at, random.choice([1, 1, 1.7, 2.5, 12, 20, 20, 50]), random.choice(unreliable)
        )
        hot = load(at, random.choice([0, 30, 80]), *random.sample(range(count), 3))
        choices: list[Call | Planned] = [*[slowdown] * 3, hot, crash(at), fail_copies(2)]
        steps.append(random.choice(choices))
    config = {"max_copies": random.choice([1, 3]), "max_probation_percent": random.choice([25, 40])}
    config["replicas"] = replicas
    return from_steps(*steps, servers=servers, partitions=partitions, config=config)
