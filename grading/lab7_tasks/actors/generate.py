"""Random scenarios of part 7E: several callers of one or two actors that exit, are killed or lose their node."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.grade.scenario import Scenario
from grading.lab7_tasks.actors.schedules import FAR, NODES
from grading.lab7_tasks.runtime.fakes.scripts import ALWAYS
from grading.lab7_tasks.runtime.generate import randomized
from grading.lab7_tasks.runtime.schedules import actor, call, drop, drop_all, get, kill, put, task


def generate(random: Random) -> Scenario:
    actors, at = ["counter", "ledger"][: random.choice([1, 1, 2])], 10
    calls = [task(at, "seed", ms=30, raises=ALWAYS * (random.random() < 0.3), max_retries=-1)]
    calls += [
        actor(
            at,
            name,
            *["seed"] * (random.random() < 0.2),
            raises=int(random.random() < 0.05),
            needs=random.choice([FAR, FAR, {}] * 6 + [{"TPU": 1}]),
            ms=random.choice([1, 40]),
            exits=int(random.random() < 0.15),
            max_restarts=random.choice([0, 1, 3, -1, -1]),
            max_task_retries=random.choice([0, 1, -1]),
            checkpoint_every=random.choice([0, 1, 2, 3, 9, 9]),
        )
        for name in actors
    ]
    exits = random.choice([1, 1, 3])
    for number in range(random.randint(3, 12)):
        at += random.choice([0, 0, 10, 70])
        name, callee, args = f"c{number + 1}", random.choice(actors), []
        if random.random() < 0.2:
            args = [f"t{number + 1}"]
            work: dict[str, Any] = random.choice([{}, {}, {"raises": ALWAYS}])
            calls.append(task(at, args[0], ms=random.choice([5, 60]), max_retries=-1, **work))
        elif random.random() < 0.15:
            args = [f"x{number + 1}"]
            calls.append(put(at, args[0]))
        options: dict[str, Any] = random.choice(
            [*[{}] * 6, {"raises": ALWAYS}, *[{"exits": random.randint(1, 4)}] * exits]
        )
        caller, ms = random.choice(["driver", "driver", "other"]), random.choice([1, 15])
        calls += [call(at, callee, name, *args, caller=caller, ms=ms, **options), get(at, name)]
        calls += [drop(at, *args)] if args and random.random() < 0.5 else []
        if random.random() < 0.06:
            calls.append(kill(at + random.randrange(30), callee, no_restart=random.random() < 0.4))
    if random.random() < 0.2:
        calls += [task(at, "caller", nested=actors[:1], calls=2), get(at, "caller")]
    calls += [drop(at + 30, *actors)] if random.random() < 0.3 else []
    calls.append(drop_all(at + 30))
    return randomized(random, calls, crashes=random.random() < 0.6, nodes=NODES)
