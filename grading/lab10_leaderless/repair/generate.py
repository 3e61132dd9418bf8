"""Random scenarios of part 10E: rows and deletions reach random replicas in any order, under crashes and partitions."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Crash, Fault, Plan, Survival
from distlab.grade.scenario import Call, Scenario
from grading.lab10_leaderless.network.cluster import addresses
from grading.lab10_leaderless.network.generate import draw_faults, draw_rounds, draw_values, healed
from grading.lab10_leaderless.repair.schedules import delete, insert, lookup


def generate(random: Random) -> Scenario:
    names = addresses(random.choice([2, 3, 3, 4]))
    rows, pace = range(1, random.choice([2, 5, 5, 25, 120]) + 1), random.choice([1, 3, 6])
    values = dict(zip(rows, draw_values(random), strict=False))
    calls, used, deleted = [], list[int](), list[int]()

    def insert_values(at: int, node: str, some: list[int]) -> Call:
        call = insert(at, node, *some)
        pairs = zip(call.arguments["rows"], some, strict=True)
        return replace(call, arguments={"rows": [[*r[:2], values[n]] for r, n in pairs]})

    for at, _, is_write in draw_rounds(random, "x", 8):
        at, node = at * pace, random.choice(names)
        some = random.sample(rows, random.randint(1, random.choice([2, len(rows)])))
        if not is_write:
            calls.append(lookup(at, node, random.choice(used[-3:])))
        elif random.random() < 0.4:
            calls.append(delete(at, node, *some))
            deleted += some
        else:
            calls.append(insert_values(at, node, some))
        used += some[:1] * is_write
    scenario = draw_faults(random, calls, names, longest=3_000, may_lose_nodes=True)
    # Hints may deliver old rows again after the replicas have removed their tombstones, and have restarted.
    late = healed(scenario) + random.choice([0, 700])
    inserts = [call for call in calls if call.operation == "Insert" and random.random() < 0.3]
    final = [replace(call, at=late * MS, client=random.choice(names)) for call in inserts]
    plan = scenario.plan
    if deleted and plan.heal_at is not None and random.random() < 0.5:
        crashes = (Fault(At((late - 20) * MS), Crash(node, MS, Survival.NOTHING)) for node in names)
        plan = Plan((*plan.faults, *crashes), (late - 10) * MS)
        final.append(insert_values(late, random.choice(names), sorted({*deleted})))
    final += [lookup(late + 30, random.choice(names), row) for row in sorted({*used})]
    noise = replace(scenario.noise, sync=(2 * MS, 2 * MS))  # operations must be quick
    return Scenario((*scenario.calls, *final), plan, noise, {"nodes": len(names)})
