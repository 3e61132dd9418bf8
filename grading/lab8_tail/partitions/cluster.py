"""Builds the cluster of part 8E: the student's balancer, and our fleet of servers (s1, s2, ...).

In a scenario's ``shape``, ``servers`` is their number, and ``config`` holds fields of the ``BalancerConfig``. Each
entry of ``partitions`` is a partition's load followed by the numbers of the servers that have it.
"""

from __future__ import annotations

from distlab.core.cluster import Cluster, Member
from distlab.faults import At, Crash
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab8_tail.partitions import fakes
from grading.lab8_tail.partitions.facts import BALANCER
from labs.lab8_tail.fleet import BalancerConfig

MAX_ROUNDS = 200
"""The number of rounds after the last change within which the balancer must reach its goal and stop."""


def last_change(scenario: Scenario) -> int:
    """Return the time of the last operation, of the balancer's last restart, or of the healing."""
    restarts = (
        fault.when.time + (fault.do.restart_after or 0)
        for fault in scenario.plan.faults
        if isinstance(fault.when, At) and isinstance(fault.do, Crash)
    )
    return max([scenario.plan.heal_at or 0, *(call.at for call in scenario.calls), *restarts])


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    shape, changed = scenario.shape, last_change(scenario)
    rules = BalancerConfig(**shape.get("config", {}))
    placement = tuple(tuple(servers) for _, *servers in shape["partitions"])
    loads = tuple(load for load, *_ in shape["partitions"])
    fleet = fakes.FleetConfig(placement, loads, shape["servers"], rules, changed)
    balancer = Member(solution.module("balancer").Balancer, rules, "balancer")
    return Stage(
        cluster=Cluster({BALANCER: balancer, "fleet": Member(fakes.Fleet, fleet)}),
        operations=(fakes.SetLoad, fakes.SetSlowdown, fakes.FailCopies),
        until=changed + (MAX_ROUNDS + fakes.QUIET_ROUNDS + 3) * fakes.ROUND,
    )
