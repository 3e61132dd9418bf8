"""Builds the cluster of part 8B: a client, the student's root, and scripted leaves (leaf1, leaf2, ...).

In a scenario's ``shape``, ``shards`` is the number of shards, and ``racks`` lists each leaf's failure domain. Every
leaf has every shard, and the primary of shard n is leaf n + 1, modulo the number of leaves. ``config`` holds fields
of the ``RootConfig``.
"""

from __future__ import annotations

import msgspec

from distlab.core import SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab8_tail.hedging.fakes import ROOT, Client, ScriptConfig, ScriptedLeaf, Searches
from labs.lab8_tail.protocol import Replica, RootConfig


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    shape = scenario.shape
    racks = enumerate(shape.get("racks", "ab"), 1)
    leaves = [Replica(Address(f"leaf{number}"), f"rack-{rack}") for number, rack in racks]
    starts = [shard % len(leaves) for shard in range(shape.get("shards", 2))]
    shards = tuple((*leaves[start:], *leaves[:start]) for start in starts)
    config = RootConfig(shards, **shape.get("config", {}))
    members = {"client": Member(Client), ROOT: Member(solution.module("root").Root, config, "root")}
    series = (msgspec.convert(call.arguments, Searches) for call in scenario.calls)
    searches = {one.name: one for one in series}
    for index, replica in enumerate(leaves):
        primary_of = tuple(shard for shard, start in enumerate(starts) if start == index)
        members[replica.leaf] = Member(ScriptedLeaf, ScriptConfig(searches, primary_of), "leaf")
    return Stage(cluster=Cluster(members), operations=(Searches,), until=20 * SECOND)
