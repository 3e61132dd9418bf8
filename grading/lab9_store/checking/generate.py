"""Random scenarios of part 9E. They never damage the data of a group's last replica."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Crash, Cut, Fault, KillJob, Plan, SlowNode
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from grading.lab9_store.checking import schedules
from grading.lab9_store.simulation import generate as common
from grading.lab9_store.simulation.cluster import replicas_of
from grading.lab9_store.simulation.schedules import append, delete, get, major_merge, put, transact
from labs.lab9_store.protocol import StoreConfig

PERIOD = StoreConfig(()).scrub_period // MS
KEYS = {"g1": ("apple", "cherry", "mango"), "g2": ("fig", "{fig}-a", "{fig}-b")}
"""Three keys of one partition of each group."""


def _traffic(random: Random, has_transactions: bool) -> Iterator[Call]:
    """Yield operations, and damage to the messages that carry them."""
    keys = [*KEYS["g1"], *KEYS["g2"]]
    yield from common.single_key_calls(random, random.randint(2, 8), keys)
    yield from common.moves(random, random.choice([0, 0, 0, 2]), ("apple", "fig"))
    for _ in range(4 * has_transactions):
        steps = [
            random.choice([f"put {key} t", f"put {key} t", f"append {key} +t", f"delete {key}"])
            for key in random.sample(keys, random.randint(1, 6))
        ]
        yield transact(common.some_time(random), ", ".join(steps), random.choice(common.CLIENTS))
    sent = [
        (common.CLIENTS, ("Request", "ReadAt", "Commit")),
        (common.LEADERS, ("Reply", "Chunk", "Prepare")),
    ]
    for nodes, messages in sent * 2:
        for message in messages:
            time, field = random.randrange(60, 400), random.choice(["key", "value"])
            if random.random() < 0.5:
                yield schedules.damage_message(time, random.choice(nodes), message, field)
    for client in random.choices(common.CLIENTS, k=random.choice([0, 2, 4])):
        yield schedules.damage_request(common.some_time(random), client)


def _incident(
    random: Random, time: int, victims: Sequence[str], spared: str, is_last: bool
) -> Iterator[Call | Fault]:
    """Yield damage to the victims' data. Unless it is the last, add what may reveal it or delay the repair."""
    keys, victim = KEYS[spared[:-1]], victims[0]
    key, field = random.choice(keys), random.choice(["key", "value", "value"])
    place = random.choice(["table", "table", "memtable", "table" if is_last else "entry"])
    if place == "entry" and random.random() < 0.6:
        yield transact(time, f"put {keys[0]} t, put {keys[1]} t, put {keys[2]} t")
    elif place != "table":
        written = time - 15 * (place == "memtable")
        is_tombstone = field == "key" and random.random() < 0.5
        yield delete(written, key) if is_tombstone else put(written, key, "new")
    percent, age = random.randrange(random.choice([50, 101])), random.randrange(3)
    for node in victims:
        yield {
            "table": schedules.damage_table(time, node, key, percent, age),
            "memtable": schedules.damage_memtable(time, node, key, field),
            "entry": schedules.damage_message(time, node, "Committed", field),
        }[place]
    slow = SlowNode(victim, random.choice([100, 400]) * MS, 0, random.choice([40, 200]))
    extras: list[Call | Fault] = [
        random.choice([get(time + 5, key), append(time + 5, key, "+")]),
        major_merge(time + 3),
        Fault(At(time * MS), Cut(spared, victim, random.choice([200, 750]) * MS)),
        Fault(At((time - 20) * MS), slow),
    ]
    yield from (extra for extra in extras if not is_last and random.random() < 0.45)
    if not is_last and random.random() < 0.2:
        yield Fault(At((time + 10) * MS), Crash(victim, 20 * MS))


def generate(random: Random) -> Scenario:
    count, steps = random.choice([2, 3]), list[Call | Fault]()
    for group, keys in KEYS.items():
        steps += [put(80 + 14 * n, keys[n % 3], f"v{n}") for n in range(random.choice([3, 9, 9]))]
        *victims, spared = random.sample(replicas_of(group, count), count)
        time = PERIOD + random.choice([5, 5, random.randrange(-60, 200)])
        if random.random() < 0.3:  # a scrub fails, although nothing is damaged yet
            for node in (*victims, spared):
                steps.append(Fault(At((PERIOD - 10) * MS), SlowNode(node, 30 * MS, 0, 40)))
                steps.append(Fault(At((PERIOD + 10) * MS), KillJob(node)))
            time += PERIOD
        steps += _incident(random, time, victims, spared, False)
        steps += _incident(random, time + random.choice([400, 950, 950]), victims[:1], spared, True)
    calls = [step for step in steps if isinstance(step, Call)]
    calls += _traffic(random, random.random() < 0.6)
    config = {
        "memtable_limit": random.choice([100, 200]),
        "block_size": random.choice([30, 30, 150]),
    }
    scenario = Scenario(common.in_order(calls), shape={"config": config})
    if random.random() < 0.25:
        scenario = common.with_faults(random, calls, (draw.crash,), config=config)
    faults = (*scenario.plan.faults, *(step for step in steps if isinstance(step, Fault)))
    plan = Plan(faults, max(scenario.calls[-1].at, common.HORIZON * MS))
    return replace(scenario, plan=plan, shape={**scenario.shape, "replicas": count})
