"""Random scenarios of part 10C: rounds of reads and writes of a few keys, under crashes and partitions."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.grade.scenario import Call, Scenario
from grading.lab10_leaderless.network import generate as common
from grading.lab10_leaderless.quorums.cluster import config_of
from grading.lab10_leaderless.quorums.schedules import get, put


def generate(random: Random) -> Scenario:
    nodes, n = random.choice([(3, 3), (3, 3), (3, 3), (5, 3), (4, 4), (5, 5), (3, 2), (2, 1)])
    timeout = random.choice([400, 1_000, 1_000, 1_400])
    shape = {"nodes": nodes, "n": n, "timeout": timeout}
    names, keys = config_of(shape).nodes, random.choice(["x", "xy", "uvwxyz"])
    is_rotation = nodes == n and random.random() < 0.2
    majority, values = n // 2 + 1, common.draw_values(random, 1 if is_rotation else 0.3)
    sizes = random.choice([[majority], [majority], [majority, majority, n], [*range(1, n + 1)]])
    is_duel = nodes == n and random.random() < 0.4

    def operation(at: int, node: str, key: str, is_write: bool) -> Call:
        w, r = (majority, majority) if is_duel or is_rotation else random.choices(sizes, k=2)
        return put(at, node, next(values), w, r, key) if is_write else get(at, node, r, key)

    if is_rotation:
        scenario = common.draw_rotation(random, names, operation)
    elif is_duel:
        scenario = common.draw_duels(random, names, operation)
    else:
        rounds = common.draw_rounds(random, keys, 7)
        calls = [operation(at, random.choice(names), key, writes) for at, key, writes in rounds]
        scenario = common.draw_faults(
            random, calls, names, longest=timeout + 150, is_quick=timeout < 1_000
        )
    used = sorted({call.arguments["key"] for call in scenario.calls})
    final = [
        get(common.healed(scenario) + 25 * turn, node, r, key)
        for turn, (node, r) in enumerate(zip(random.sample(names, 2), (majority, n), strict=True))
        for key in used
    ]
    return replace(scenario, calls=(*scenario.calls, *final), shape=shape)
