"""Random scenarios for part 3E2, in which ApplicationMasters crash, pause, are partitioned and are preempted."""

from __future__ import annotations

from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Crash, Noise, Plan
from distlab.grade.draw import (
    Swarm,
    clog,
    crash,
    draw_noise,
    draw_plan,
    isolate,
    kill_job,
    logarithmic,
    one_way_cut,
    partition,
    pause,
    streak,
)
from distlab.grade.scenario import Scenario
from distlab.grade.smaller import Smaller
from grading.lab3_scheduler.containers.cluster import task
from grading.lab3_scheduler.containers.generate import LONG
from grading.lab3_scheduler.master_restart.cluster import hosts, preempt, run_tasks, workers
from labs.lab3_scheduler.attempts import DECISION, result_key

HORIZON = 400 * MS
AM_STEPS = (
    ("send", "Alive"),
    ("send", "Look"),
    ("send", ""),
    ("store", DECISION),
    *[("store", result_key(""))] * 2,
)


# -- Scenario generation -----------------------------------------------------------------------------------------


def draw(random: Random) -> Scenario:
    shape: dict[str, Any] = {"hosts": random.choice([2, 3]), "workers": random.choice([1, 2, 3])}
    longest = random.choice([20, 250, 250])
    wanted = [
        task(f"t{n + 1}", logarithmic(random, 10, longest))
        for n in range(random.choice([logarithmic(random, 1, 8)] * 3 + [20]))
    ]
    calls = [run_tasks(wanted)]
    often = random.choice([0, 0, 1, 2, 5])
    calls += [preempt(logarithmic(random, 2, 400) * MS) for _ in range(often)]
    names, places = workers(shape), hosts(shape)
    around = Swarm(
        nodes=["rm", *places, *names],
        targets=[*places, *places, *names],
        kinds=[crash, crash, pause, pause, partition, one_way_cut, clog, kill_one],
        horizon=HORIZON,
        most=7,
        outage=(5 * MS, 300 * MS),
        losses=(0.0, 0.0, 0.02, 0.1, 0.2),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 15 * MS)),
    )
    scenario = Scenario(tuple(calls), draw_plan(random, around), draw_noise(random, around), shape)
    return scenario if random.random() < 0.3 else with_focused_faults(random, scenario, around)


def with_focused_faults(random: Random, scenario: Scenario, around: Swarm) -> Scenario:
    """Replace the faults by ones that strike the active AM at its steps, or by one long or permanent outage."""
    shape, calls = scenario.shape, scenario.calls
    noise = replace(scenario.noise, loss=0.0)
    first, node = hosts(shape)[0], random.choice([hosts(shape)[0], *workers(shape)])
    at_host = replace(
        around, targets=[first], kinds=[crash, isolate, pause], outage=(150 * MS, 400 * MS)
    )
    pattern = random.choice(["one AM", "one AM", "every AM", "for good", "long"])
    if pattern == "one AM":
        plan = Plan(
            tuple(streak(random, at_host, AM_STEPS, (1,))), random.choice([HORIZON, 2 * HORIZON])
        )
        if len(calls) == 1:
            shape, noise = shape | {"ends_well": True}, Noise(seed=noise.seed)
    elif pattern == "every AM":
        gap, count = random.choice([150, 250, 600]) * MS, random.randint(3, 7)
        times = range(random.choice([gap // 5, gap]), gap * count, gap)
        crashes = ((At(time), Crash(host, MS)) for time in times for host in hosts(shape))
        plan = Plan.of(*crashes, heal_at=gap * count)
        calls = (run_tasks([task("long", gap * count // MS)]), *calls[1:])
    elif pattern == "for good":
        plan = Plan.of((At(random.choice([1, random.randrange(100 * MS)])), Crash(node)))
    else:
        away = random.choice([crash, isolate])(
            random, replace(around, targets=[node], outage=(LONG, LONG))
        )
        plan = Plan.of((At(logarithmic(random, 1, 100) * MS), away), heal_at=LONG)
    return Scenario(calls, plan, noise, shape)


def kill_one(random: Random, swarm: Swarm) -> Any:
    """Return a fault that kills the process of one task."""
    names = [name for name in swarm.nodes if name.startswith("node-")]
    return kill_job(random, replace(swarm, targets=names))


SMALLER: Smaller = {"RunTasks.tasks": 1, "workers": (1, 2), "hosts": (1, 2)}
