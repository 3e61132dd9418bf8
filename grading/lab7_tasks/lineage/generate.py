"""Random scenarios of part 7D: graphs of tasks on nodes that die, with few retries and dropped references."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.scenario import Scenario
from grading.lab7_tasks.lineage.schedules import NODES
from grading.lab7_tasks.runtime.generate import randomized, reads, some
from grading.lab7_tasks.runtime.schedules import cancel, drop, get, put, task


def generate(random: Random) -> Scenario:
    calls, names, at = [put(10, "x")], ["x"], 10
    cancels = random.choice([0, 0.15, 0.6])
    retries = random.choice([[0, 1, 3, 3, -1], [1, 2], [3, -1]])
    for number in range(random.randint(2, 8)):
        at += random.choice([0, 10, 50])
        options: dict[str, Any] = random.choice([
            {}, {}, {}, {"puts": True}, {"returns": 2}, {"exits": random.randint(1, 2)},
            {"raises": random.randint(1, 3), "retry_exceptions": random.random() < 0.5},
            {"depth": 1, "fanout": 2, "join": random.choice(["get", "return"])},
            {"nested": some(random, names, 1), "opens": True},
            {"returns": 2, "exits": 1, "exits_while_writing": True},
        ])  # fmt: skip
        options |= {
            "ms": random.choice([2, 20, 50]),
            "max_retries": random.choice(retries),
        }
        name, needs = f"t{number + 1}", random.choice([{"CPU": 1}, *[{"CPU": 1, "far": 1}] * 3])
        calls.append(task(at, name, *some(random, names), needs=needs, **options))
        if random.random() < 0.3 and len(names) > 1:
            calls.append(drop(at, names.pop(random.randrange(len(names)))))
        if random.random() < cancels:
            calls.append(cancel(at + random.randrange(options["ms"] + 15), name))
        names += [name, f"{name}#2"][: options.get("returns", 1)]
        calls += reads(random, at, names) if random.random() < 0.2 else []
    for name in names:  # a result that the driver has not fetched can be lost
        time = random.choice([at, at + random.randrange(400), 750])
        if random.random() < 0.4:
            user, needs = f"{name}-user", {"CPU": 1, "far": 1}
            calls += [task(time, user, name, needs=needs, ms=40, max_retries=3), get(time, user)]
        calls.append(get(random.choice([time, 750]), name))
    return randomized(random, calls, crashes=True, nodes=NODES[: random.choice([2, 2, 3])])
