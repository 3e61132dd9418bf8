"""Random scenarios of part 5A1."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from msgspec import structs

from distlab.core import MS
from distlab.faults import Noise, Plan
from distlab.grade import draw
from distlab.grade.scenario import Scenario
from distlab.grade.smaller import Smaller
from grading.lab5_streaming.flow.cluster import HORIZON, SINK, configs_of, vertex_names

FAULTS = (draw.pause, draw.partition, draw.one_way_cut, draw.clog, draw.slow_node, draw.jump_clock)


def generate(random: Random) -> Scenario:
    """Return a job of one to three stages with random parallelisms and partitioners, and sometimes a slow task."""
    if random.random() < 0.08:
        return _one_distant_link(random)
    sources = [random.choice([1, 1, 2, 3]) for _ in range(random.choice([1, 1, 2]))]
    stages = [random.choice([1, 2, 3]) for _ in range(random.choice([1, 2, 2, 3]))]
    before: Sequence[int] = [sources[0] if len(set(sources)) == 1 else 0, *stages]
    how = []
    for upstream, downstream in zip(before, stages, strict=False):
        kinds = ["key_by", "key_by", "rebalance", "shuffle", "broadcast", "global", "partial_key"]
        how.append(random.choice(kinds + ["forward"] * 4 * (upstream == downstream)))
    if how.count("broadcast") > 1:
        how = ["key_by" if kind == "broadcast" else kind for kind in how]
    shape = {
        "sources": sources,
        "stages": stages,
        "how": how,
        "records": random.choice([0, 1, 5, 12, 24]),
        "size": random.choice([1, 2, 4]),
        "keys": random.choice([1, 3, 8]),
        "buffers": random.choice([1, 2, 4]),
    }
    names = vertex_names(shape)
    if random.random() < 0.5:
        shape["pace"] = {random.choice(names): random.choice([1, 5]) * MS}
    if random.random() < 0.3:
        shape["slow"] = {f"{SINK}-{random.randrange(stages[-1])}": 10 * MS}
    if len(stages) > 1 and random.random() < 0.3:
        shape["hoard"] = names[0]
    tasks = [str(address) for address in configs_of(shape)]
    swarm = draw.Swarm(
        nodes=tasks,
        targets=tasks,
        kinds=FAULTS,
        horizon=HORIZON,
        most=5,
        outage=(5 * MS, 300 * MS),
    )
    noise = structs.replace(
        draw.draw_noise(random, swarm), straggle=random.choice([0.0, 0.0, 0.02])
    )
    plan = draw.draw_plan(random, swarm) if random.random() < 0.7 else Plan((), HORIZON)
    return Scenario((), plan, noise, shape)


def _one_distant_link(random: Random) -> Scenario:
    """Return a fault-free job on one link with a high latency, which the sender's credit must keep busy."""
    shape = {
        "sources": [1],
        "stages": [1],
        "how": ["forward"],
        "keys": 3,
        "records": 200,
        "swift": True,
    }
    shape |= {
        "size": random.choice([1, 2]),
        "buffers": random.choice([8, 16]),
        "pace": {"src0": random.choice([0, 3]) * MS},
    }
    return Scenario((), Plan(), Noise(delay=(10 * MS, 10 * MS)), shape)


SMALLER: Smaller = {"sources": 1, "records": 1, "pace": 0, "slow": 0, "stages+how": 1}
