"""Random scenarios of part 10F: bursts of competing operations and some lone ones, under crashes and partitions."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.grade.lab import Target
from distlab.grade.scenario import Call, Scenario
from grading.lab10_leaderless.network import generate as common
from grading.lab10_leaderless.network.cluster import addresses
from grading.lab10_leaderless.paxos.cluster import config_of
from grading.lab10_leaderless.paxos.schedules import cas, read, write
from grading.lab10_leaderless.quorums.cluster import SLACK


def _update(at: int, node: str, number: int) -> Call:
    """Return a write or a compare-and-set, which also shows the previous value."""
    if number % 2:
        return Call(at, node, "Write", {"key": "x", "value": f"v{number}"})
    return Call(at, node, "Cas", {"key": "x", "old": f"v{number - 1}", "new": f"v{number}"})


TARGET = Target(
    role="replica",
    shapes=({"nodes": 3},) * 2 + ({"nodes": 4},) + ({"nodes": 5},) * 2,
    update=_update,
    read=lambda at, node, _: Call(at, node, "Read", {"key": "x"}),
    patience=config_of({}).timeout + 2 * SLACK,
    mix={"reigns": 6, "lockstep": 8, "race": 6, "brief loss": 2, "shuffle": 1, "outage": 1},
    attacks=72,
)


def generate(random: Random) -> Scenario:
    nodes, timeout = random.choice([3, 3, 3, 3, 3, 2, 4, 5]), random.choice([1_000, 2_000, 2_000])
    names, keys = addresses(nodes), random.choice(["x", "x", "xy", "uvwxyz"])
    values, swaps = common.draw_values(random), random.choice([0, 0.5, 0.8])
    written: dict[str, list[str | None]] = {}

    def operation(at: int, node: str, key: str, is_write: bool) -> Call:
        earlier = written.setdefault(key, [None])
        is_swap = random.random() < (swaps if is_write else swaps / 3)
        if not is_swap and not is_write:
            return read(at, node, key)
        old = random.choice([*earlier[-2:], earlier[-1], None, ""])
        earlier.append(value := next(values))
        return cas(at, node, old, value, key) if is_swap else write(at, node, value, key)

    if nodes > 2 and random.random() < 0.4:
        swaps /= 3
        scenario = common.draw_duels(random, names, operation)
    else:
        rounds = common.draw_rounds(random, keys, 7)
        calls = [operation(at, random.choice(names), key, writes) for at, key, writes in rounds]
        scenario = common.draw_faults(
            random, calls, names, longest=timeout + 150, has_clocks=False, is_quick=timeout < 2_000
        )
    alone = common.healed(scenario) + timeout + 100
    final = [read(alone, random.choice(names), key) for key in written]
    shape = {"nodes": nodes, "timeout": timeout}
    return replace(scenario, calls=(*scenario.calls, *final), shape=shape)
