"""Runs part 13A's store as real processes, with kills and a partition. Start it with ``make live LAB=13``."""

from __future__ import annotations

from typing import Final

from distlab.core import MS, Operation
from distlab.faults import Crash, Doing, Fault, Partition, Pause, Survival
from distlab.grade.live import LOSSY, LiveStage, judged_by
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab13_design.replication import PART
from grading.lab13_design.replication.cluster import CLIENT, addresses, cluster
from grading.lab13_design.shared.real_sockets import real_cluster
from labs.lab13_design.client import Append, Get

JUDGED: Final = ("DP-S1",)
"""The promises that a live run checks. The others have time limits, or apply only without faults."""
ROUNDS: Final = 40
SERVERS: Final = addresses(3)
FAULTS: Final = tuple(
    # The client's requests trigger the faults, because it sends at least two per round with any design.
    Fault(Doing(CLIENT, "send", "Request", n), action)
    for n, action in (
        (30, Crash("s1", 300 * MS, Survival.ALL)),
        (50, Partition((("s1", "s2"), ("s3",)), 1_500 * MS)),
        (70, Crash("s2", 300 * MS, Survival.ALL)),
    )
)
SCRIPT_FAULTS: Final = (
    # A script's traffic does not pass through distlab, so a pause takes the place of the partition.
    Fault(Doing(CLIENT, "finish", n=15), Crash("s1", 300 * MS, Survival.ALL)),
    Fault(Doing(CLIENT, "finish", n=35), Pause("s3", 1_500 * MS)),
    Fault(Doing(CLIENT, "finish", n=55), Crash("s2", 300 * MS, Survival.ALL)),
)
WORKLOAD: Final = "a client appends to two lists on 3 servers, and reads them"


def stage(solution: Solution) -> LiveStage:
    if solution.is_script("kv"):
        return LiveStage(
            about=[WORKLOAD, "each server is a process of kv.py, on real sockets"],
            dangers=["s1 and s2 will be killed (SIGKILL), and s3 will be paused (SIGSTOP)"],
            cluster=real_cluster(solution, SERVERS),
            faults=SCRIPT_FAULTS,
            rounds=[_round(number) for number in range(ROUNDS)],
            judge=judged_by(PART.promises, JUDGED),
        )
    return LiveStage(
        about=[WORKLOAD],
        dangers=["s1 and s2 will be killed (SIGKILL), and s3 will be partitioned"],
        cluster=cluster(solution, Scenario()).cluster,
        faults=FAULTS,
        noise=LOSSY,
        rounds=[_round(number) for number in range(ROUNDS)],
        judge=judged_by(PART.promises, JUDGED),
    )


def _round(number: int) -> list[tuple[str, Operation]]:
    key, writer, reader = "xy"[number % 2], SERVERS[number % 3], SERVERS[(number + 1) % 3]
    return [(CLIENT, Append(key, f"v{number}", writer)), (CLIENT, Get(key, reader))]
