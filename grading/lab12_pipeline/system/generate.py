"""Input for the pipeline, and random faults. Real times are in milliseconds, like event times."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Clog, Crash, Doing, Fault, Plan, Survival
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import call
from grading.lab12_pipeline.system.model import PARTITIONS, PRICES

END = 1_200
"""The time by which all input is written and all random faults have ended."""
USERS, PRODUCTS = ("ann", "ben", "eve", "max"), ("tea", "jam")
LOG_NODES = ("b1", "b2", "b3")
JOB_NODES = ("coordinator", "source-0", "source-1", "totals-0", "totals-1")
OUTPUT_NODES = ("topic", "table", "transactions", "partition", "offsets")


def write(at: float, partition: int, line: str) -> Call:
    return call(at, "producer", "Send", value=line, partition=partition)


def ticks(at: float, time: int) -> list[Call]:
    return [write(at, partition, f"tick {time}") for partition in range(len(PARTITIONS))]


def steady(windows: int = 4, start: int = 200, every: int = 200) -> list[Call]:
    """Return input that closes one window of 5,000 in each period ``every``. The price of tea changes in each."""
    calls = []
    for number in range(windows):
        at, time = start + number * every, number * 5_000
        calls += [
            write(at, PRICES, f"price {time} tea {10 + number}"),
            write(at, 0, f"order {time + 1_000} ann tea 1"),
            write(at, 1, f"order {time + 2_000} ben tea 2"),
            *ticks(at + every // 2, time + 6_000),
        ]
    return calls


def random_input(random: Random, window: int, disorder: int) -> list[Call]:
    """Each partition has its own pace, and its events are as disordered as the bound allows."""
    calls, span = [], random.randint(2, 5) * window
    rule_times = {(0, product) for product in PRODUCTS}
    calls += [write(0, PRICES, f"price 0 {product} 7") for product in PRODUCTS]
    for partition in range(len(PARTITIONS)):
        count = random.randint(3, 9)
        real_times = sorted(random.sample(range(1, END - 100), count))
        fronts = sorted(random.randrange(span + 1) // 500 * 500 for _ in range(count))
        for at, front in zip(real_times, fronts, strict=True):
            time = max(0, front - random.choice([0, 0, 1, 500, disorder]) % (disorder + 1))
            product, amount = random.choice(PRODUCTS), random.randint(1, 9)
            if partition != PRICES:
                line = f"order {time} {random.choice(USERS)} {product} {amount}"
                calls.append(write(at, partition, line))
            elif (time, product) not in rule_times:
                rule_times.add((time, product))
                calls.append(write(at, partition, f"price {time} {product} {amount}0"))
    last = span + random.choice([0, disorder, disorder + window])
    calls += ticks(END - 50, last)
    if random.random() < 0.5:  # the last event of a partition need not be its newest
        calls += ticks(END - 50 + random.choice([0, 20]), max(0, last - disorder))
    return sorted(calls, key=lambda one: one.at)


def scenario_with(
    random: Random,
    nodes: Sequence[str],
    targets: Sequence[str],
    links: Sequence[tuple[str, str]] = (),
) -> Scenario:
    """Return random input and faults. Partitions divide ``nodes``, and crashes and pauses hit ``targets``.

    Most scenarios instead stall some of the ``links``, which are pairs of nodes that exchange messages.
    """
    window, disorder = random.choice([(5_000, 1_000), (5_000, 1_000), (2_000, 3_000), (3_000, 0)])
    swarm = draw.Swarm(
        nodes=nodes,
        targets=targets,
        kinds=(draw.crash, draw.crash, draw.crash, draw.pause, draw.partition, draw.clog),
        horizon=END * MS,
        most=6,
        outage=(10 * MS, 800 * MS),
        losses=(0.0, 0.0, 0.0, 0.02),
        delays=((1 * MS, 1 * MS), (1 * MS, 5 * MS), (1 * MS, 10 * MS)),
    )
    plan = draw.draw_plan(random, swarm)
    # Most drawn faults are early, but the job has nothing to lose before its first checkpoints.
    faults = tuple(Fault(At(random.randrange(100, END) * MS), fault.do) for fault in plan.faults)
    calls, shape = random_input(random, window, disorder), {"window": window, "disorder": disorder}
    if links and random.random() < 0.85:
        if random.random() < 0.7:
            calls, shape = steady(random.choice([1, 2, 4]), random.choice([0, 200])), {}
        return Scenario(
            tuple(calls), Plan(_stalls(random, swarm, links), END * MS + 300 * MS), shape=shape
        )
    return Scenario(tuple(calls), Plan(faults, plan.heal_at), draw.draw_noise(random, swarm), shape)


def _stalls(
    random: Random, swarm: draw.Swarm, links: Sequence[tuple[str, str]]
) -> tuple[Fault, ...]:
    """Return faults that stall links for longer than the timeouts. A node often crashes just before a stall ends."""
    faults = []
    for _ in range(random.choice([1, 2, 2])):
        source, to = random.sample(random.choice(links), 2)
        start, lasts = (
            random.choice([50, *range(300, 600, 40)]) * MS,
            random.randrange(300, 800) * MS,
        )
        whens: list[At | Doing] = [
            At(start),
            At(start),
            Doing(to, "send", "", random.randint(1, 12)),
        ]
        faults.append(Fault(random.choice(whens), Clog(source, to, lasts)))
        if random.random() < 0.6:
            crash = Crash(
                random.choice([to, to, "coordinator"]),
                random.choice([10, 100, 700]) * MS,
                Survival.NOTHING,
            )
            faults.append(Fault(At(start + lasts - 20 * MS), crash))
    at_steps = replace(swarm, kinds=(draw.crash,), outage=(300 * MS, 800 * MS))
    faults += draw.streak(random, at_steps, [("send", ""), ("sync", "")], (0, 1))
    return tuple(faults)
