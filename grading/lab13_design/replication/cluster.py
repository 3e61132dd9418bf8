"""Builds the cluster of part 13A: the student's servers s1, s2 and so on, and one client.

In a scenario's ``shape``, ``servers`` is the number of servers.
"""

from __future__ import annotations

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.faults import Split, Stall
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grade.stability import quiet_from
from grading.lab13_design.shared.scripts import simulated_cluster
from labs.lab13_design.client import Append, Client, Get
from labs.lab13_design.protocol import ServerConfig

CLIENT = "client"
DEADLINE = 5 * SECOND
"""The time within which an operation must finish once a majority can communicate."""


def addresses(count: int) -> tuple[Address, ...]:
    return tuple(Address(f"s{number}") for number in range(1, count + 1))


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    config = ServerConfig(addresses(scenario.shape.get("servers", 3)))
    is_script = solution.is_script("kv")
    return Stage(
        cluster=simulated_cluster(solution, config) if is_script else _nodes(solution, config),
        operations=(Get, Append),
        until=quiet_from(scenario) + DEADLINE + MS,
        settle=10 * MS,
        event_limit=200_000,
        ignored_faults=() if is_script else (Stall, Split),
    )


def _nodes(solution: Solution, config: ServerConfig) -> Cluster:
    server = Member(solution.module("kv").Server, config, "server")
    members: dict[str, Member] = dict.fromkeys(config.servers, server)
    return Cluster(members | {CLIENT: Member(Client, config)})
