"""Builds the cluster of part 10D: the student's nodes r1, r2 and so on, on which operations are called directly.

In a scenario's ``shape``, ``nodes`` is the number of nodes, ``n`` is the number of home replicas of a key, and
``timeout`` is in milliseconds. A write gets its context when it begins, from its client's latest read.
``undisturbed`` exempts the run from the limit on the growth of messages if the grader adds faults.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from msgspec.structs import replace

from distlab.check import History
from distlab.core import MS, SECOND, Operation
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grade.stability import quiet_from
from distlab.trace import Kind, Trace
from grading.lab10_leaderless.dynamo.facts import latest_read
from grading.lab10_leaderless.network.cluster import addresses
from labs.lab10_leaderless.version_protocol import DynamoConfig, Read, Write

SETTLING_TIME = 1 * SECOND
"""The time after the last fault and the last timeout, within which all handoffs must finish."""


def config_of(shape: Mapping[str, Any]) -> DynamoConfig:
    nodes = addresses(shape.get("nodes", 5))
    return DynamoConfig(nodes, shape.get("n", 3), shape.get("timeout", 600) * MS)


def with_context(trace: Trace, operation: Operation) -> Operation:
    if not isinstance(operation, Write):
        return operation
    read = latest_read(History.of([*trace.of(Kind.CALL), *trace.of(Kind.RETURN)]), operation)
    return replace(operation, context=read.value.context) if read else operation


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    config = config_of(scenario.shape)
    node = Member(solution.module("versions").DynamoNode, config, "replica")
    last_call = max((call.at for call in scenario.calls), default=0)
    return Stage(
        cluster=Cluster(dict.fromkeys(config.nodes, node)),
        operations=(Read, Write),
        fill_in=with_context,
        until=max(quiet_from(scenario), last_call + config.timeout) + SETTLING_TIME,
        settle=None,
    )
