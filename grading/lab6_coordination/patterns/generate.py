"""Generators of random scenarios for the four container patterns."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import QUIET, At, Crash, Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from grading.lab6_coordination.service.generate import swarm, troubled
from grading.lab6_coordination.service.schedules import ask

KINDS = (draw.crash, draw.pause, draw.one_way_cut, draw.clog, draw.jump_clock)
PODS = ("p1", "p2", "p3")


def electing(random: Random) -> Scenario:
    faults = replace(swarm(PODS, ("s1", "s2")), targets=(*PODS, *PODS, "s1", "s2"))
    calls = [ask(random.randrange(1_200), pod, "Resign") for pod in PODS if random.random() < 0.3]
    leases = random.choices([400, 500, 600, 900], k=3)
    wind_down = random.choice([20, 100, 150])
    scenario = troubled(random, faults, calls, leases=leases, wind_down=wind_down, servers=2)
    if random.random() < 0.15:  # A leader with a long lease must outlast the crash of one server.
        crash = At(random.randrange(100, 900) * MS), Crash(random.choice(["s1", "s2"]), 300 * MS)
        plan, shape = Plan.of(crash, heal_at=1_200 * MS), {**scenario.shape, "leases": [900, 900]}
        return replace(scenario, calls=(), plan=plan, noise=QUIET, shape=shape)
    if random.random() < 0.5:
        return scenario
    # Deadlines are strict on a quiet network on which only pods crash. One pod leads first, and then resigns.
    crashes = [(At(0), Crash(pod, 150 * MS)) for pod in PODS[1:]]
    crashes += [(At(random.randrange(200, 400) * MS), Crash("p1", 20 * MS))] * random.choice([0, 1])
    resignation = ask(random.randrange(250, 700), "p1", "Resign")
    return replace(
        scenario, calls=(resignation,), plan=Plan.of(*crashes, heal_at=450 * MS), noise=QUIET
    )


def queueing(random: Random) -> Scenario:
    nodes = ("producer", "queue", "w1", "w2", "sink", "dead")
    faults = draw.Swarm(
        nodes=nodes,
        targets=("queue", "queue", "w1", "w2"),
        kinds=(*KINDS, draw.power_failure, draw.power_failure, draw.partition),
        horizon=1_200 * MS,
        most=8,
        outage=(20 * MS, 600 * MS),
        delays=((1 * MS, 1 * MS), (1 * MS, 10 * MS)),
    )
    names = random.choices(["item", "poison"], [3, 1], k=random.randrange(1, 7))
    calls = [
        ask(random.randrange(400), "producer", "Submit", item=f"{name}{n}")
        for n, name in enumerate(names)
    ]
    lease, attempts = random.choice([200, 300]), random.choice([1, 2, 3, 4])
    work = random.choice([30, 30, 70, 120])
    drawn = troubled(random, faults, calls, lease=lease, attempts=attempts, work=work)
    if random.random() < 0.15:  # PT-L5 applies only to runs without faults.
        shape = {**drawn.shape, "workers": 2 if len(calls) > 2 else random.choice([1, 2])}
        return replace(drawn, plan=Plan(), noise=QUIET, shape=shape)
    return drawn


def gathering(random: Random) -> Scenario:
    shards = [
        random.choices([2, 5, 30, 70, 900], k=random.randrange(1, 4))
        for _ in range(random.randrange(1, 5))
    ]
    nodes = ("root", *(f"leaf{n}-1" for n in range(len(shards))))
    faults = draw.Swarm(
        nodes=nodes, targets=("root",), kinds=KINDS, horizon=400 * MS, most=4, outage=(MS, 200 * MS)
    )
    calls = [
        ask(random.randrange(400), "root", "Search", term=f"t{n}", within=within, limit=limit)
        for n in range(random.randrange(1, 6))
        for within, limit in [(random.randrange(30, 400) * MS, random.choice([1, 3, 20]))]
    ]
    drawn = troubled(random, faults, calls, shards=shards, hedge=random.choice([30, 50, 100]))
    return replace(drawn, noise=replace(drawn.noise, sync=QUIET.sync))  # a root may use its disk


def ending(random: Random) -> Scenario:
    faults = draw.Swarm(
        nodes=("pod",), targets=("pod",), kinds=(draw.jump_clock,), horizon=900 * MS
    )
    times = range(random.randrange(2, 10) if random.random() < 0.9 else 200)
    calls = [ask(random.randrange(900), "pod", "IsReady") for _ in times]
    calls += [
        ask(random.randrange(900), "pod", "Serve", takes=random.randrange(1, 800) * MS)
        for _ in times
    ]
    calls += [ask(random.randrange(700), "pod", "Sigterm") for _ in range(random.randrange(1, 4))]
    sizes = ("sidecar_start", "app_stop", "sidecar_stop")
    shape = {name: random.choice([10, 60, 140]) for name in sizes}
    return troubled(random, faults, calls, grace=random.choice([500, 800]), **shape)
