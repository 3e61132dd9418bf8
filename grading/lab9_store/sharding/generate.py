"""Random scenarios of part 9C."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import At, Cut, Fault, Plan
from distlab.grade.scenario import Scenario
from grading.lab9_store.simulation import generate as common
from grading.lab9_store.simulation import schedules
from grading.lab9_store.simulation.generate import moves, single_key_calls, with_faults

STEPS = ("Confirm", "Confirm", "Propose", "Reply", "Pull", "Chunk")


def generate(random: Random) -> Scenario:
    config = {"chunk_size": random.choice([30, 60, 150, 1_000])}
    if random.random() < 0.12:
        return _blocked_move(random, config)
    keys = random.choice([common.KEYS, ("apple", "cherry"), ("apple",), ("fig",), ("apple", "fig")])
    calls = [
        *single_key_calls(random, random.randint(8, 24), keys),
        *moves(random, random.randint(2, 7), keys),
    ]
    return with_faults(random, calls, steps=STEPS, config=config)


def _blocked_move(random: Random, config: dict[str, int]) -> Scenario:
    """Return a scenario in which the groups cannot communicate in one direction, and a key that is not affected."""
    stays, moving = random.sample(["apple", "grape", "fig"], 2)
    move = schedules.move(random.randrange(80, 300), moving, "g1" if moving == "fig" else "g2")
    calls = [*single_key_calls(random, 16, (stays, moving)), move]
    if (
        random.random() < 0.5
    ):  # The other key moves to a third group, and is used only once it has had time to arrive.
        at = move.at // MS + random.choice([-10, 10])
        calls = [c for c in calls if c.arguments["key"] != stays or c.at > (at + 350) * MS]
        calls += [schedules.move(at, stays, "g3"), schedules.append(common.HORIZON, stays, "+last")]
    sources, targets = random.sample([common.SERVERS[:2], common.SERVERS[2:]], 2)
    end = (common.HORIZON + 300) * MS
    cuts = tuple(Fault(At(0), Cut(a, b, end)) for a in sources for b in targets)
    shape = {"config": config, "unaffected": stays}
    plan = Plan(cuts, end)
    return Scenario(common.in_order([*calls, common.last_read(plan)]), plan, shape=shape)
