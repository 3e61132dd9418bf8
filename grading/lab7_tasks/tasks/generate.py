"""Random scenarios of part 7A: graphs of tasks with recursion, failures, waits and cancellations."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.scenario import Scenario
from grading.lab7_tasks.runtime.fakes.scripts import ALWAYS
from grading.lab7_tasks.runtime.generate import randomized, reads, some
from grading.lab7_tasks.runtime.schedules import cancel, drop_all, get, put, task

CPUS: tuple[dict[str, float], ...] = tuple({"CPU": count} for count in (1, 1, 0.5, 2, 0))
NEEDS = (*CPUS, {"CPU": 1, "GPU": 1}, {"CPU": 0.5, "GPU": 1}, {})


def generate(random: Random) -> Scenario:
    calls, names, at = [], list[str](), 10
    nodes = [{"CPU": 2, "GPU": 1, "n1": 9}, {"CPU": 1, "n2": 9}][: random.randint(1, 2)]
    usual, size = random.choice(NEEDS), random.choice([10, 600, 60 if len(nodes) == 1 else 900])
    pinned, cancels = random.choice([0, 1, 1]) * (len(nodes) - 1), random.choice([0, 0.2, 0.6])
    most = 2 if pinned else random.choice([0, 0, 2])  # independent tasks compete for resources
    for number in range(random.randint(2, 9)):
        at += random.choice([0, 0, 5, 25])
        options: dict[str, Any] = random.choice([
            {}, {}, {"returns": 2}, {"depth": 1}, {"nested": some(random, names)}, {"raises": ALWAYS}, {"exits": 1},
            {"depth": random.randint(1, 2), "fanout": random.randint(1, 2), "join": random.choice(["get", "wait"])},
            {"nested": some(random, names), "opens": True},
        ])  # fmt: skip
        # A task that blocks keeps its GPU, so it could deadlock with the task that it waits for.
        needs = {"CPU": 1} if "opens" in options else random.choice([usual, random.choice(NEEDS)])
        if random.random() < pinned:
            needs = {"CPU": 1, f"n{random.randint(1, len(nodes))}": 1}
        options["size"] = random.choice([size, size // 2])
        name, ms = f"t{number + 1}", random.choice([1, 5, 30, 50])
        calls.append(task(at, name, *some(random, names, most), ms=ms, needs=needs, **options))
        names.append(name)
        calls += reads(random, at, names)
        if random.random() < cancels:
            calls += [cancel(at + random.randrange(100), name) for _ in range(random.randint(1, 2))]
        if random.random() < 0.2:  # the driver keeps reading an object to which nothing refers
            calls += [put(at, f"x{number}", size), get(at, f"x{number}", read_ms=60)]
    calls += [get(at + 80, *names), drop_all(at + 80)]
    backlog, capacity = random.choice([2, 8, 20]), random.choice([10_000, size * 5 // 3])
    return randomized(random, calls, nodes=nodes, max_backlog=backlog, capacity=capacity)
