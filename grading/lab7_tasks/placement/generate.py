"""Random scenarios of part 7C: bursts of tasks on unequal nodes, one of which may join late."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import At, Crash, Fault
from distlab.grade.scenario import Scenario
from grading.lab7_tasks.runtime.generate import randomized, some
from grading.lab7_tasks.runtime.schedules import cancel, get, put, task
from grading.lab7_tasks.tasks.generate import NEEDS


def generate(random: Random) -> Scenario:
    nodes = [{"CPU": random.choice([0, 1, 1, 2, 4])} for _ in range(random.randint(1, 3))]
    nodes.append({"CPU": random.choice([2, 4]), "GPU": 1})
    if len(nodes) > 2:
        nodes[1] |= random.choice([{}, {"GPU": 1}, {"CPU": 8}])
    calls, names, at = [put(1, "x", random.choice([10, 1_000]))], ["x"], random.choice([1, 10])
    crashes, most = random.choice([(True, 0), (False, 0), (False, 2), (False, 2), (False, 5)])
    for number in range(random.randint(4, 14)):
        at += random.choice([0, 0, 0, 10, 60])
        needs = random.choice(NEEDS)
        name, ms, size = f"t{number + 1}", random.choice([2, 10, 40]), random.choice([10, 10, 600])
        depth = int(random.random() < 0.15)
        args, nested = some(random, names, most), some(random, names, most // 2)
        script = {"ms": ms, "size": size, "depth": depth, "fanout": 3}
        calls.append(task(at, name, *args, nested=nested, needs=needs, **script))
        names.append(name)
        if random.random() < 0.08:
            calls.append(cancel(at + random.randrange(40), name))
        if random.random() < 0.05:
            calls.append(task(at, f"infeasible{number + 1}", needs={"TPU": 1}))
    shape = {
        "max_backlog": random.choice([1, 2, 4, 8]),
        "late": random.choice([0, 90, 150]),
        "task_ms": random.choice([10, 10, 2, 50]),
        "bandwidth": random.choice([0.01, 0.01, 1]),
    }
    scenario = randomized(random, [*calls, get(at, *names)], crashes=crashes, nodes=nodes, **shape)
    if len(nodes) > 2 and random.random() < 0.4:  # a second node joins late
        absence = Fault(At(0), Crash("n2", random.randrange(20, 200) * MS))
        return scenario.with_faults((absence, *scenario.plan.faults))
    return scenario
