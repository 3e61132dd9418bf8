"""Random scenarios of part 3F."""

from __future__ import annotations

from random import Random
from typing import Any

import msgspec

from distlab.core import MS
from distlab.faults import At, Fault, Noise, Plan
from distlab.grade.draw import (
    Swarm,
    clog,
    crash,
    draw_noise,
    draw_plan,
    jump_clock,
    kill_job,
    logarithmic,
    one_way_cut,
    partition,
    pause,
    power_failure,
    streak,
)
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab3_scheduler.containers.cluster import GPU, LARGE, SMALL, machines, task
from grading.lab3_scheduler.containers.generate import pause_any
from grading.lab3_scheduler.offers.cluster import START, frameworks, run_job
from labs.lab3_scheduler.scheduling import ANY

HORIZON = 400 * MS


# -- Scenario generation -----------------------------------------------------------------------------------------


def draw(random: Random) -> Scenario:
    """Return a random scenario with an unreliable network, crashes of the master and the agents, and pauses of any
    node.
    """
    count = random.choice([1, 1, 2, 3])
    shape: dict[str, Any] = {
        "nodes": [
            [*random.choice([(2048, 2), (4096, 4), (4096, 4)]), random.choice(["", "", "", GPU])]
            for _ in range(count)
        ],
        "frameworks": random.choice([1, 2, 2, 3, 5]),
    }
    calls = [draw_job(random, shape, name) for name in frameworks(shape)]
    if random.random() < 0.1:
        shape["on"] = "requests"
        noise = Noise(seed=random.getrandbits(30), delay=random.choice([(MS, MS), (MS, 5 * MS)]))
        return Scenario(tuple(calls), Plan(), noise, shape)
    is_crowded = random.random() < 0.3
    if is_crowded:
        calls = draw_crowd(random, shape)
    if random.random() < (0.6 if is_crowded else 0.25):
        shape["guarantees"] = {
            str(name): [1024 * n, n]
            for name in frameworks(shape)[-random.choice([1, 2, 5]) :]
            for n in [random.choice([1, 1, 2])]
        }
    if random.random() < 0.3:
        # Each task that must run apart may have to wait for a refusal to end, within ME-L1's deadline.
        is_apart = any(call.arguments["apart"] for call in calls)
        shape["refuse"] = random.choice([20, 50 if is_apart else 300])
    if is_crowded:
        return Scenario(tuple(calls), Plan(), Noise(seed=random.getrandbits(30)), shape)
    names = [str(name) for name, _, _ in machines(shape)]
    around = Swarm(
        nodes=["master", *names, *frameworks(shape)],
        targets=["master", "master", *names],
        kinds=[crash, crash, pause, pause_any, partition, one_way_cut, clog, kill_one, jump_clock],
        horizon=HORIZON,
        most=8,
        outage=(5 * MS, 300 * MS),
        losses=(0.0, 0.0, 0.02, 0.1, 0.25),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 15 * MS)),
    )
    plan = draw_plan(random, around)
    if random.random() < 0.5:
        swarm = msgspec.structs.replace(around, kinds=[power_failure])
        steps = [("send", ""), ("job", ""), ("sync", "")]
        times = (random.randrange(20 * MS, 150 * MS) for _ in range(random.choice([1, 2, 3])))
        faults = [Fault(At(time), power_failure(random, swarm)) for time in times]
        plan = Plan((*faults, *streak(random, swarm, steps)), HORIZON)
    return Scenario(tuple(calls), plan, draw_noise(random, around), shape)


def draw_crowd(random: Random, shape: dict[str, Any]) -> list[Call]:
    """Return jobs that keep the machines busy for a long time, with few long tasks or with many short ones."""
    shape["frameworks"] = max(2, min(3, shape["frameworks"]))
    shape["nodes"] = [[4096, 4, label] for _, _, label in shape["nodes"][:2]]
    calls = []
    for number, name in enumerate(frameworks(shape)):
        label = random.choice(shape["nodes"])[2]
        styles = [(random.choice([1, 3, 4, 8]), 800, SMALL), (40, 60, SMALL)]
        if number:
            styles = [
                styles[0],
                (1, 20, LARGE),
                (1, 20, (2048, 2)),
                (random.choice([1, 2]), 20, SMALL),
            ]
        count, steps, size = random.choice(styles)
        wanted = [task(f"t{n + 1}", steps + 7 * (n % 4), size, label=label) for n in range(count)]
        calls.append(run_job(wanted, name, START + number * random.choice([0, 60, 150]) * MS))
    return calls


def draw_job(random: Random, shape: dict[str, Any], name: str) -> Call:
    """Return a call that submits a random job that fits the cluster."""
    wanted = []
    for n in range(int(logarithmic(random, 1, 10))):
        memory, vcores, label = random.choice(shape["nodes"])
        fitting = [
            size
            for size in (SMALL, SMALL, (512, 1), (2048, 2), LARGE, (4096, 4), (0, 1), (1024, 0))
            if size[0] <= memory and size[1] <= vcores
        ]
        prefers = random.choice([ANY, ANY, ANY, "node-1", "node-2"])
        size, urgent = random.choice(fitting), random.choice([0, 0, 1])
        steps = int(logarithmic(random, 4, 80))
        wanted.append(task(f"t{n + 1}", steps, size, label=label, prefers=prefers, priority=urgent))
    at = START + random.choice([0, 0, 10, 50, 150]) * MS
    return run_job(wanted, name, at, apart=random.random() < 0.2)


def kill_one(random: Random, swarm: Swarm) -> Any:
    """Return a fault that kills the process of one task."""
    machines = [name for name in swarm.targets if name != "master"]
    return kill_job(random, msgspec.structs.replace(swarm, targets=machines))


# -- Lower bounds for shrinking a failing scenario ---------------------------------------------------------------


SMALLER: Smaller = {"RunJob.tasks": 1, "nodes": 1, "frameworks": 1, "guarantees": (None,)}
