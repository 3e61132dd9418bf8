"""Builds the cluster of part 9B: the replicas of one group, which serves all partitions, and its log.

``shape`` may set the number of ``replicas``, and the fields of the ``StoreConfig`` in ``config``.
"""

from __future__ import annotations

from distlab.core import SECOND
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab9_store.merging import fakes
from grading.lab9_store.simulation.cluster import log_of, replicas_of, stable_at
from grading.lab9_store.simulation.fakes import LogConfig
from labs.lab9_store.observed import Unsharded
from labs.lab9_store.protocol import Group, StoreConfig

GROUP = "g1"
LOG = log_of(GROUP)
CATCH_UP_TIME = 2 * SECOND
"""The time within which every replica must reach its final state once the system is stable."""


def config_of(scenario: Scenario) -> StoreConfig:
    group = Group(GROUP, replicas_of(GROUP, scenario.shape.get("replicas", 1)))
    return StoreConfig((group,), GROUP, (LOG,), **scenario.shape.get("config", {}))


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    config = config_of(scenario)
    replicas = config.groups[0].replicas
    server = solution.extended(solution.module("merges").Merges, Unsharded)
    members = {node: Member(server, config, "server") for node in replicas}
    members[LOG] = Member(fakes.ScriptedLog, LogConfig(replicas, len(replicas) // 2 + 1), "log")
    return Stage(
        cluster=Cluster({str(node): member for node, member in members.items()}),
        operations=(
            fakes.Writes,
            fakes.RequestMajorMerge,
            fakes.DropPartition,
            fakes.ReloadReplicas,
        ),
        until=stable_at(scenario) + CATCH_UP_TIME,
        settle=None,
    )
