"""Builds the cluster of part 8D: our users, the student's frontend and servers (s1, s2), and our databases (db1, db2).

In a scenario's ``shape``, ``servers`` is the number of servers, and ``config`` holds fields of the ``FrontendConfig``.
"""

from __future__ import annotations

from distlab.core import SECOND, Address, Node
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab8_tail.overload import fakes
from labs.lab8_tail.rpc import FrontendConfig, ServerConfig


def cluster_of(frontend: type[Node], server: type[Node], scenario: Scenario) -> Stage:
    """Return the cluster with these two programs."""
    config = FrontendConfig(**scenario.shape.get("config", {}))
    series = (call.arguments for call in scenario.calls if call.operation == "Requests")
    database = fakes.DatabaseConfig({one["name"]: one.get("errors", 0) for one in series})
    members = {"users": Member(fakes.Users), fakes.FRONTEND: Member(frontend, config, "frontend")}
    for number in range(1, scenario.shape.get("servers", 1) + 1):
        members[f"s{number}"] = Member(server, ServerConfig(Address(f"db{number}")), "server")
        members[f"db{number}"] = Member(fakes.Database, database)
    operations = (fakes.Requests, fakes.Stall)
    return Stage(cluster=Cluster(members), operations=operations, until=60 * SECOND)


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    admission = solution.module("admission")
    return cluster_of(admission.Frontend, admission.Server, scenario)
