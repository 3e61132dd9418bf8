"""Builds the cluster of part 8C: our root, the student's leaves (leaf1, leaf2) and their devices (dev1, dev2).

In a scenario's ``shape``, ``batch_every`` and ``max_reordering`` configure the leaves.
"""

from __future__ import annotations

import msgspec

from distlab.core import SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab8_tail.queues.fakes import Device, DeviceConfig, Queries, TyingRoot
from labs.lab8_tail.protocol import LeafConfig


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    series = [msgspec.convert(call.arguments, Queries) for call in scenario.calls]
    devices = DeviceConfig({one.name: one for one in series})
    settings = {k: v for k, v in scenario.shape.items() if k in ("batch_every", "max_reordering")}
    members = {"root": Member(TyingRoot, role="root")}
    for leaf in sorted({"leaf1", *(leaf for one in series for leaf in one.leaves)}):
        device = Address(leaf.replace("leaf", "dev"))
        config = LeafConfig(device, **settings)
        members[leaf] = Member(solution.module("leaf").Leaf, config, "leaf")
        members[device] = Member(Device, devices)
    return Stage(cluster=Cluster(members), operations=(Queries,), until=20 * SECOND)
