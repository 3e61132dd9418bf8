"""Random scenarios of part 9D."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from grading.lab9_store.simulation import generate as common
from grading.lab9_store.simulation import schedules

STEPS = ("Prepare", "Vote", "NewVersion", "NewVersion", "Propose", "Reply", "Resolve")
KEYS = (("apple", "fig"), ("apple", "fig", "{fig}-a"), ("apple", "cherry", "grape", "fig", "pear"))
MIXES = ((4, 4, 2, 1), (1, 0, 0, 0), (0, 0, 4, 1))
"""The weights of the steps get, append, put and delete."""


def transaction(
    random: Random, number: int, time: int, keys: Sequence[str], mix: Sequence[int]
) -> Call:
    steps, weights = [], random.choice([mix, mix, mix, random.choice(MIXES)])
    for key in random.sample(keys, random.randint(1, min(3, len(keys)))):
        if random.random() < 0.2:
            steps.append(f"wait {random.choice([5, 30, 100, 200, 400])}")
        writes = [f"append {key} +t{number}", f"put {key} t{number}", f"delete {key}"]
        steps += random.choices([f"get {key}", *writes], weights)
    if random.random() < 0.15:
        steps.append(f"wait {random.choice([30, 200])}")
    return schedules.transact(time, ", ".join(steps), random.choice(common.CLIENTS))


def generate(random: Random) -> Scenario:
    keys, bursts = random.choice(KEYS), [common.some_time(random) for _ in range(8)]
    times = (random.choice(bursts) + random.randrange(40) for _ in range(random.randint(6, 16)))
    mix = random.choice(MIXES)
    calls = [
        *(transaction(random, number, time, keys, mix) for number, time in enumerate(times)),
        *common.single_key_calls(random, random.choice([4, 12, 20]), keys),
    ]
    merges = [
        schedules.major_merge(common.some_time(random)) for _ in range(random.choice([0, 3, 5]))
    ]
    if random.random() < 0.05:
        return Scenario(common.in_order([*calls, *merges[:1]]))
    calls += [*merges, *common.moves(random, random.choice([0, 2, 4]), keys)]
    config = {
        "transaction_timeout": random.choice([100, 100, 300]) * MS,
        "chunk_size": random.choice([60, 150]),
    }
    return common.with_faults(random, calls, steps=STEPS, config=config)
