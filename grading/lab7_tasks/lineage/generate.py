"""Random scenarios of part 7D: graphs of tasks on nodes that die, with few retries and dropped references."""

from __future__ import annotations

from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import At, Crash, Fault, Plan
from distlab.grade.scenario import Scenario
from grading.lab7_tasks.lineage.schedules import N2, N3, NODES
from grading.lab7_tasks.runtime.generate import HORIZON, randomized, reads, some
from grading.lab7_tasks.runtime.schedules import cancel, drop, get, put, task


def generate(random: Random) -> Scenario:
    return _lost_graph(random) if random.random() < 0.25 else _mixed_tasks(random)


def _lost_graph(random: Random) -> Scenario:
    """Return a scenario in which a graph with wide joins and shared arguments is computed, and then mostly lost.

    The driver asks for few results, so the head must find the other lost objects through the lineage.
    """
    calls, names = [put(10, "x")], ["x"]
    widest, elsewhere = random.choice([2, 3, 4, 6]), random.choice([0, 0, 0.25])
    leaves, size = random.randint(1, 5), random.randint(6, 10)
    unused: list[str] = []
    for number in range(1, size + 1):
        name, returns = f"t{number}", random.choice([1, 1, 1, 2])
        args = random.choices(names, k=random.randint(1, widest) if number > leaves else 0)
        # The last task joins all branches.
        args += [each for each in unused if each not in args and number == size]
        random.shuffle(args)
        options: dict[str, Any] = {
            "needs": N3 if random.random() < elsewhere else N2,
            "ms": random.choice([2, 2, 10]),
            "max_retries": random.choice([3, -1]) if random.random() < 0.95 else 0,
        }
        calls.append(task(10, name, *args, returns=returns, **options))
        names += [name, f"{name}#2"][:returns]
        unused = [*(each for each in unused if each not in args), name]
    lost_at = random.choice([random.randrange(40, 200), 300, 300])
    wanted = [*random.sample(names, random.choice([0, 0, 1, 2])), names[-1]]
    calls += [get(lost_at + random.choice([1, 30, 40]), name) for name in wanted]
    if random.random() < 0.3:
        calls.append(drop(10, *(name for name in names if name not in wanted)))
    drawn = randomized(random, calls, nodes=NODES[: 3 if elsewhere else 2])
    times = [lost_at, lost_at + random.randrange(50, 150)][: random.choice([1, 1, 2])]
    crashes = [Fault(At(time * MS), Crash("n2", 10 * MS)) for time in times]
    return structs.replace(drawn, plan=Plan((*drawn.plan.faults, *crashes), HORIZON))


def _mixed_tasks(random: Random) -> Scenario:
    """Return a scenario with a few tasks that fail, nest or are canceled, on nodes that die at any time."""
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
