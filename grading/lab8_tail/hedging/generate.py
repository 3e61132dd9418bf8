"""Random scenarios of part 8B: steady searches with planted slow leaves and errors, on an unreliable network."""

from __future__ import annotations

from random import Random

from distlab.core import MS
from distlab.faults import Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.smaller import Smaller
from grading.lab8_tail.hedging.schedules import SILENT, search, usual

SMALLER: Smaller = {
    "Searches.count": 1,
    "shards": 1,
    "Searches.primary": 0,
    "Searches.backup": 0,
    "Searches.spread": (None,),
}
TIMES = (3, 18, 30, 70, SILENT, SILENT, -3, -25, -70)
SETTINGS = {
    "hedge_percent": (5, 30, 100),
    "window": (400 * MS, 4_000 * MS),
    "min_samples": (5, 50),
    "default_delay": (20 * MS, 100 * MS),
}


def generate(random: Random) -> Scenario:
    shards, racks = (
        random.randint(1, 4),
        random.choice(["ab", "ab", "aab", "abc", "abab"] * 2 + ["aa"]),
    )

    def planted() -> dict[str, int]:
        return {str(s): random.choice(TIMES) for s in range(shards) if random.random() < 0.5}

    spread, ms = random.choice([0, 0.3, 0.8]), random.choice([5, 10, 25])
    calls = [usual(count=random.randint(10, 40), ms=ms, spread=spread)]
    for number in range(random.randint(2, 8)):
        options = {
            "count": random.choice([1, 1, 1, 5, 25]),
            "text": random.choice(["", "", "cats", "dogs"]),
            "kind": random.choice(["web", "web", "image"]),
            "idempotent": random.random() < 0.8,
            "timeout": random.choice([30, 100, 200]),
        }
        at = random.randrange(100, 700)
        calls.append(search(at, f"s{number + 1}", primary=planted(), backup=planted(), **options))
    nodes = ["root", *(f"leaf{number + 1}" for number in range(len(racks)))]
    swarm = draw.Swarm(
        nodes=nodes,
        targets=nodes,
        kinds=(draw.crash, draw.clog, draw.one_way_cut, draw.jump_clock),
        horizon=700 * MS,
        most=4,
        outage=(10 * MS, 200 * MS),
        losses=(0.0, 0.0, 0.02),
        delays=((1 * MS, 1 * MS), (1 * MS, 4 * MS)),
        duplicates=(0.0,),
    )
    plan = draw.draw_plan(random, swarm) if random.random() < 0.6 else Plan()
    config = {
        name: random.choice(values) for name, values in SETTINGS.items() if random.random() < 0.3
    }
    config["hedge_burst"] = random.choice([3, 5, 8])
    shape = {"shards": shards, "racks": racks, "config": config}
    ordered = tuple(sorted(calls, key=lambda call: call.at))
    return Scenario(ordered, plan, draw.draw_noise(random, swarm), shape)
