"""Random scenarios of part 10D: a few clients read and write at any node, under crashes and partitions."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import AnyAction, At, Crash, Fault, Partition, Plan, Survival
from distlab.grade.scenario import Scenario
from grading.lab10_leaderless.dynamo.cluster import config_of
from grading.lab10_leaderless.dynamo.schedules import read, write
from grading.lab10_leaderless.network.generate import draw_faults, draw_rounds, draw_values, healed


def generate(random: Random) -> Scenario:
    nodes, n = random.choice([(3, 3), (3, 3), (4, 2), (5, 3), (5, 3), (3, 1), (4, 4)])
    timeout = random.choice([400, 600, 600, 900])
    shape = {"nodes": nodes, "n": n, "timeout": timeout}
    names, keys = config_of(shape).nodes, random.choice(["x", "xy", "wxyz"])
    if random.random() < 0.08:
        return replace(_chain(random, names, n), shape={**shape, "undisturbed": True})
    if n > 1 and random.random() < (0.35 if nodes > n else 0.1):
        return replace(_handoffs(random, names, n), shape=shape)
    if random.random() < 0.12:
        return replace(_equal_values(random, names, n), shape=shape)
    sizes, values = random.choice([[n // 2 + 1], [*range(1, n + 1)]]), draw_values(random)
    coordinators = random.sample(names, random.choice([1, 2, nodes, nodes]))
    calls, readers = [], {key: ["ann"] for key in keys}
    for at, key, is_write in draw_rounds(random, keys, 7):
        client, size = random.choice(["ann", "bob", "eve"]), random.choice(sizes)
        if is_write:
            client = random.choice([client, *readers[key][-2:]])
            calls.append(write(at, random.choice(coordinators), client, next(values), size, key))
        else:
            readers[key].append(client)
            calls.append(read(at, random.choice(names), client, size, key))
    scenario = draw_faults(
        random, calls, names, longest=timeout + 150, is_quick=timeout < 600, may_lose_nodes=True
    )
    # A read may repair what a handoff has missed, so half of the runs end with the probes alone.
    audited = keys if random.random() < 0.5 else ""
    final = [read(healed(scenario), random.choice(names), "ann", n, key) for key in audited]
    return replace(scenario, calls=(*scenario.calls, *final), shape=shape)


def _handoffs(random: Random, names: tuple[str, ...], n: int) -> Scenario:
    """Return writes that reach exactly W nodes. Some of those restart, and all but one may then be lost for good."""
    w = random.randint(2, max(2, n - 1))
    order = tuple(random.sample(names, len(names)))
    calls = [write(5, order[0], "ann", key, w, key) for key in "wxyz"]
    steps: list[tuple[int, AnyAction]] = [(0, Partition((order[:w], order[w:]), 300 * MS))]
    lost = order[: random.choice([0, w - 1, w - 1])]
    steps += [(250, Crash(node)) for node in lost]
    restarted = (node for node in order[len(lost) : w] if random.random() < 0.8)
    steps += [(260, Crash(node, MS, Survival.NOTHING)) for node in restarted]
    faults = tuple(Fault(At(at * MS), action) for at, action in steps)
    return Scenario(tuple(calls), Plan(faults))


def _equal_values(random: Random, names: tuple[str, ...], n: int) -> Scenario:
    """Return three writes of each key, two of which have equal values. Their clients may have read in between.

    A node may take a rewrite for no change, so in most runs all nodes lose power between the writes.
    """
    calls = []
    for key in "uvwxyz":
        times, values = [5, 35, 65], random.choice(["aab", "aab", "aba", "abb", "aaa"])
        calls.append(read(random.choice([20, 20, 50]), random.choice(names), "ann", n, key))
        if random.random() < 0.5:
            calls.append(read(20, random.choice(names), "eve", n, key))
        for at, client, value in zip(times, ["bob", "eve", "ann"], values, strict=True):
            calls.append(write(at, random.choice(names), client, value, n, key))
    faults: list[Fault] = []
    for at in random.choice([(), (62,), (62,), (32, 62, 92)]):
        faults += (Fault(At(at * MS), Crash(node, MS, Survival.NOTHING)) for node in names)
    return Scenario(tuple(sorted(calls, key=lambda call: call.at)), Plan(tuple(faults)))


def _chain(random: Random, names: tuple[str, ...], n: int) -> Scenario:
    """Return 48 updates of one key, by few or many clients, at each node in turn. Nodes may restart between them."""
    clients, restarts = random.choice([3, 48, 48]), random.choice([0, 0.5, 1])
    calls, faults = [], []
    for number in range(48):
        at, node, client = 20 + 60 * number, names[number % len(names)], f"c{number % clients}"
        calls += [read(at, node, client, n), write(at + 20, node, client, f"v{number}", n)]
        if random.random() < restarts:
            faults.append(Fault(At((at - 15) * MS), Crash(node, MS, Survival.NOTHING)))
    return Scenario(tuple(calls), Plan(tuple(faults)))
