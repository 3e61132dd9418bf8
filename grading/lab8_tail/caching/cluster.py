"""Builds the cluster of part 8F: the student's controller and our cache server. A round takes 100 ms.

In a scenario's ``shape``, ``allocations`` holds the initial allocations and ``floor`` their lower limit.
"""

from __future__ import annotations

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab8_tail.caching.fakes import CONTROLLER, CacheConfig, CacheServer, ReportRequests
from labs.lab8_tail.caches import ControllerConfig

PERIOD = 100 * MS
ALLOCATIONS = {"ads": 500_000, "prices": 300_000, "users": 200_000}


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    config = ControllerConfig(Address("cache"), scenario.shape.get("floor", 0), PERIOD)
    controller = Member(solution.module("robinhood").Controller, config, "controller")
    cache = Member(CacheServer, CacheConfig(scenario.shape.get("allocations", ALLOCATIONS)))
    members: dict[str, Member] = {CONTROLLER: controller, config.cache: cache}
    return Stage(cluster=Cluster(members), operations=(ReportRequests,), settle=3 * PERIOD)
