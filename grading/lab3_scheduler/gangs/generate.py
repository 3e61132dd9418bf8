"""Random scenarios of part 3D."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.draw import logarithmic
from distlab.grade.scenario import Call, Scenario
from grading.lab3_scheduler.fair_shares.cluster import ask
from grading.lab3_scheduler.fair_shares.generate import revised
from grading.lab3_scheduler.preemption.generate import MONITOR
from grading.lab3_scheduler.preemption.schedules import pre

# -- Scenario generation -----------------------------------------------------------------------------------------


def draw(random: Random) -> Scenario:
    """Return a random scenario in which small containers start and end, while large ones, gangs and backfill wait
    for room.
    """
    scale = random.choice([1, 1, 300])
    nodes = [f"n{i}" for i in range(1, random.randrange(2, 6))]
    apps = [f"a{i}" for i in range(1, random.randrange(3, 6))]
    wide = random.choice([6, 8, 12])
    calls = [
        Call(
            0,
            name,
            "Register",
            {
                "memory": random.choice([wide, wide, 5]) * scale,
                "vcores": random.choice([wide, wide, 9]),
            },
        )
        for name in nodes
    ]
    calls += [Call(MS, app, "Enter", {"queue": "default"}) for app in apps]
    clock = 5 * MS

    def draw_asks() -> list[dict[str, Any]]:
        kind = random.random()
        if kind < 0.4:
            memory, vcores = random.choice([(1, 1), (2, 1), (1, 3), (3, 2)] * 2 + [(0, 2), (2, 0)])
            return [ask(memory * scale, vcores, random.choice([1, 2, 4, 8]))]
        if kind < 0.65:
            memory, vcores = random.choice([(1, 1), (2, 2), (1, 4), (4, 1)] * 2 + [(0, 3), (3, 0)])
            return [pre(memory * scale, vcores, random.choice([1, 3, 9]))]
        if kind < 0.75:
            return [
                ask(
                    (wide - random.choice([0, 0, 1, 3])) * scale, wide - random.choice([0, 0, 1, 3])
                )
            ]
        name = f"g{len(calls)}" if random.random() < 0.5 else "g"
        is_preemptible = random.random() < 0.25
        members = [
            (random.choice([1, 2, wide // 2, wide - 1]), random.choice([1, 2, wide // 2, wide - 1]))
            for _ in range(random.choice([1, 1, 2, 2, 3]))
        ]
        counts = {1: [1, 2, 3, 4], 2: [1, 1, 2], 3: [1]}[len(members)]
        return [
            ask(
                memory * scale,
                vcores,
                random.choice(counts),
                gang=name,
                preemptible=is_preemptible,
            )
            for memory, vcores in members
        ]

    for _ in range(int(logarithmic(random, 4, 30))):
        if random.random() < 0.15 and (asked := [c for c in calls if c.operation == "Want"]):
            regretted = random.choice(asked)
            asks = [{**one, "count": 0} for one in regretted.arguments["asks"]]
            calls.append(Call(clock, regretted.client, "Want", {"asks": asks}))
        if random.random() < 0.3 and (asks := revised(random, calls, app := random.choice(apps))):
            calls.append(Call(clock, app, "Want", {"asks": asks}))
        for _ in range(random.choice([0, 1, 1, 2])):
            calls.append(Call(clock, random.choice(apps), "Want", {"asks": draw_asks()}))
        for _ in range(random.choice([0, 1, 2, 4])):
            calls.append(
                Call(clock + MS, random.choice(apps), "Free", {"nth": random.randrange(9)})
            )
        if random.random() < 0.05:
            calls.append(Call(clock + MS, node := random.choice(nodes), "Leave"))
            if random.random() < 0.5:  # The node returns with another size.
                size = {
                    "memory": random.choice([3, wide]) * scale,
                    "vcores": random.choice([3, wide]),
                }
                calls.append(Call(clock + 4 * MS, node, "Register", size))
        if random.random() < 0.04:
            size = {"memory": 2 * wide * scale, "vcores": 2 * wide}
            calls.append(Call(clock + MS, f"n{len(calls)}x", "Register", size))
        if random.random() < 0.02:
            calls.append(Call(clock + MS, app := random.choice(apps), "Quit"))
            calls.append(Call(clock + 4 * MS, app, "Enter", {"queue": "default"}))
        calls.append(Call(clock + 4 * MS, MONITOR, "Look"))
        clock += 10 * MS
    for _ in range(random.choice([0, 12])):  # Some scenarios end by releasing all containers.
        calls += [Call(clock + MS, app, "Free", {"nth": 0}) for app in apps]
        calls.append(Call(clock + 5 * MS, MONITOR, "Look"))
        clock += 10 * MS
    delay = random.choice([(1 * MS, 1 * MS), (1 * MS, 3 * MS)])
    return Scenario(tuple(calls), noise=Noise(seed=random.getrandbits(30), delay=delay))
