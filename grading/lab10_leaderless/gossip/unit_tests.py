"""The efficiency test of part 10A: the workload of Gossip Glomers' challenges 3d and 3e, shortened to four seconds.

The scenario is fixed. A value's latency is the time until every node has it, rounded up to the next sample.
"""

from __future__ import annotations

import math
from random import Random
from statistics import median
from typing import NamedTuple

from msgspec.structs import replace

from distlab.core import MS, SECOND
from distlab.faults import Noise
from distlab.grade.facts import ms
from distlab.grade.schedules import call, from_steps
from distlab.grade.simulated import set_up
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from distlab.trace import Kind
from grading.lab10_leaderless.gossip.cluster import cluster
from grading.lab10_leaderless.network.cluster import addresses

NODES, OPERATIONS, EVERY, DELAY = 25, 400, 10 * MS, 100 * MS
SAMPLE = 50 * MS
MOST_MESSAGES = 40
"""The messages per operation after which the test stops early."""
MOST_EVENTS = 150_000


class Efficiency(NamedTuple):
    messages_per_operation: float
    median_latency: float
    maximum_latency: float


GOAL = Efficiency(20, 1 * SECOND, 2 * SECOND)
GOALS = ("fewer than 20 messages per operation", "a median below 1 s", "a maximum below 2 s")


def measure(solution: Solution, seed: int = 0) -> Efficiency:
    """Run the workload, in which every other operation is a read, until every value has reached every node."""
    random, nodes = Random(seed), addresses(NODES)
    calls = [
        call(number * EVERY / MS, random.choice(nodes), "Read")
        if number % 2
        else call(
            number * EVERY / MS, random.choice(nodes), "Broadcast", value=random.getrandbits(30)
        )
        for number in range(OPERATIONS)
    ]
    scenario = from_steps(*calls, noise=Noise(seed=seed, delay=(DELAY, DELAY)), nodes=NODES)
    stage = replace(cluster(solution, scenario), event_limit=MOST_EVENTS)
    simulation = set_up(stage, scenario, frozenset((Kind.SEND,)))
    spreading = {one.arguments["value"]: one.at for one in calls if one.arguments}
    latencies: list[float] = []
    messages = counted = 0
    while spreading and simulation.time < calls[-1].at + GOAL.maximum_latency:
        simulation.run(simulation.time + SAMPLE)
        complete = set(spreading).intersection(*simulation.probes().values())
        latencies += [simulation.time - spreading.pop(value) for value in complete]
        events = simulation.trace.events
        messages += sum(event.node != event.peer for event in events[counted:])
        counted = len(events)
        reason = (
            f"Your nodes sent too many messages: {messages:,} after "
            f"{min(OPERATIONS, simulation.time // EVERY)} of the {OPERATIONS} operations."
        )
        require(
            messages <= MOST_MESSAGES * OPERATIONS, reason, GOALS[0], f"more than {MOST_MESSAGES}"
        )
    latencies += [math.inf] * len(spreading)
    return Efficiency(messages / OPERATIONS, median(latencies), max(latencies))


def is_efficient(solution: Solution) -> None:
    found = measure(solution)
    times = ["over 2 s" if math.isinf(time) else ms(time) for time in found[1:]]
    figures = [f"{found.messages_per_operation:.1f}", *times]
    summary = (
        f"Your nodes missed an efficiency goal. They sent {figures[0]} messages per operation, the "
        f"median latency was {figures[1]}, and the maximum was {figures[2]}."
    )
    for value, limit, goal, figure in zip(found, GOAL, GOALS, figures, strict=True):
        require(value < limit, summary, goal, figure)
