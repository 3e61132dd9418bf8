"""The cluster of part 0C, and its random scenarios."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import Level
from distlab.core.cluster import Cluster, Member
from distlab.grade import draw
from distlab.grade.lab import Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from grading.lab0_rpc.calls.cluster import cluster as plain_cluster
from grading.lab0_rpc.calls.generate import HORIZON, draw_calls, swarm_of
from labs.lab0_rpc.console import Console
from labs.lab0_rpc.protocol import Add, Tune


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    """Build part 0B's cluster with the tracing layer, and add a console from which an operator changes log levels."""
    plain = plain_cluster(solution, scenario, "Traced")
    members = {str(name): member for name, member in plain.cluster.members.items()}
    members["console"] = Member(Console, None, "console")
    return replace(plain, cluster=Cluster(members), operations=(Add, Tune))


def generate(random: Random) -> Scenario:
    """Return a random scenario with crashes and network faults. In half of the scenarios, an operator also changes
    log levels.
    """
    clients, servers = random.choice([1, 2, 3]), random.choice([1, 2])
    swarm = swarm_of(clients, servers, [*draw.BASIC_KINDS, draw.jump_clock], most=5)
    is_long = random.random() < 0.04
    calls = draw_calls(
        random, clients, 100 if is_long else draw.logarithmic(random, 1, 12), 5 if is_long else 16
    )
    if random.random() < 0.5:
        tuned = [
            Call(
                random.randrange(HORIZON),
                "console",
                "Tune",
                {
                    "node": random.choice([*swarm.nodes]),
                    "subsystem": random.choice(["net", "net", "timer", "op"]),
                    "level": int(
                        random.choice(
                            [Level.DEBUG, Level.DEBUG, Level.INFO, Level.WARNING, Level.ERROR]
                        )
                    ),
                },
            )
            for _ in range(random.randint(1, 8))
        ]
        calls = tuple(sorted((*calls, *tuned), key=lambda call: call.at))
    shape = {"clients": clients, "servers": servers}
    return Scenario(calls, draw.draw_plan(random, swarm), draw.draw_noise(random, swarm), shape)
