"""Builds the cluster of one broker and its models. With ``follows`` in the shape, the broker is a follower."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.solution import Solution
from grading.lab2_log.replication import cluster as whole
from grading.lab2_log.replication.one_node import peers
from grading.lab2_log.replication.one_node.histories import EPOCHS
from grading.lab2_log.storage.fakes.clients import Client, ClientConfig


def follows(scenario: Scenario) -> bool:
    return "follows" in scenario.shape


def stage(solution: Solution, scenario: Scenario) -> Stage:
    shape = scenario.shape
    real = whole.stage(solution, scenario)
    members: dict[str, Member] = {peers.NODE: real.cluster.members[Address(peers.NODE)]}
    for name in ("client", "consumer"):
        members[name] = Member(Client, ClientConfig((peers.NODE,)), "client")
    last = max((call.at for call in scenario.calls), default=0)
    controller: type[peers.SteadyController]
    if follows(scenario):
        names = (*(f"b{epoch + 2}" for epoch in range(EPOCHS)), peers.NODE)
        for epoch in range(EPOCHS):
            config = peers.LeaderConfig(shape[ONE_NODE], epoch)
            members[names[epoch]] = Member(peers.Leader, config, "model")
        controller = peers.RotatingController
        until = max(last, scenario.plan.heal_at or 0) + whole.IN_TIME + 10 * MS
    else:
        names = whole.brokers(shape)
        for name in names[1:]:
            members[name] = Member(peers.Follower, role="model")
        controller = peers.ReelectingController if shape.get("auto") else peers.SteadyController
        until = last + 300 * MS
    members["controller"] = Member(
        controller, whole.controller_config(shape, names, auto=False), "controller"
    )
    operations = (*real.operations, peers.Pace)
    return replace(real, cluster=Cluster(members), operations=operations, until=until, settle=None)
