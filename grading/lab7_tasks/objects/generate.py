"""Random scenarios of part 7B: large objects in small stores, with nested references that are dropped early."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.scenario import Scenario
from grading.lab7_tasks.objects.schedules import NODES
from grading.lab7_tasks.runtime.generate import randomized, reads, some
from grading.lab7_tasks.runtime.schedules import cancel, drop, drop_all, get, put, task


def generate(random: Random) -> Scenario:
    calls, names, at = [], list[str](), 10
    nodes = NODES[: random.choice([1, 2, 2, 3])]
    scale = random.choice([1, 10])  # a transfer takes 1 ms for every 10 bytes
    for number in range(random.randint(3, 10)):
        at += random.choice([0, 5, 25])
        name, size = f"o{number + 1}", random.choice([10, 30, 45, 60, 100] * 2 + [170]) * scale
        options: dict[str, Any] = random.choice([
            {}, {}, {"raises": 1}, {"exits": 1, "exits_while_writing": True, "max_retries": random.randint(0, 1)},
            {"puts": True}, {"opens": True}, {"nested": some(random, names), "boxes": True},
            {"nested": some(random, names), "boxes": True, "returns": 2, "exits": 1, "exits_while_writing": True,
             "max_retries": 1},
            {"depth": 1, "fanout": 2, "join": random.choice(["get", "return"])},
        ])  # fmt: skip
        if not (is_task := random.random() < 0.7):
            calls.append(put(at, name, size, *some(random, names, 1)))
        else:
            needs, ms = {"CPU": 1, f"n{random.randint(1, len(nodes))}": 1}, random.choice([1, 20])
            calls.append(
                task(at, name, *some(random, names), size=size, needs=needs, ms=ms, **options)
            )
        names.append(name)
        calls += reads(random, at, names)
        chosen = random.choice(names)
        match random.randrange(6):
            case 0:
                calls.append(get(at, chosen))
            case 3 if is_task:
                calls.append(cancel(at + random.randrange(20), name))
            case 1 | 2 if len(names) > 1:
                calls.append(random.choice([drop(at, chosen), get(at, chosen, read_ms=30)]))
                names.remove(chosen)
    calls += [*(get(at + 60, name) for name in names), drop_all(at + 60)]
    return randomized(random, calls, nodes=nodes, capacity=random.choice([100, 160]) * scale)
