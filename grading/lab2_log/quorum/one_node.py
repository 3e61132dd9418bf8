"""Runs one Raft server among models of its peers, with a client that knows only that server."""

from __future__ import annotations

from random import Random

from msgspec.structs import replace

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.faults import Plan
from distlab.grade.lab import OneNode, Stage, all_of
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.solution import Solution
from grading.lab2_log.quorum import cluster as whole
from grading.lab2_log.quorum.fakes.model_peers import PHASE, model_class
from grading.lab2_log.quorum.fakes.scripted_peers import STUDENT
from grading.lab2_log.quorum.judges import liveness
from grading.lab2_log.quorum.judges.safety import follows
from grading.lab2_log.quorum.schedules.calls import append, get
from labs.lab2_log.quorum import ClientConfig, ServerConfig

DURATION = 5 * PHASE


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    stage = whole.stage(solution, scenario)
    server = stage.cluster.members[Address(STUDENT)]
    assert isinstance(server.config, ServerConfig)
    peer = Member(model_class(server.config, scenario.shape[ONE_NODE]), None, "puppet")
    members: dict[str, Member] = dict.fromkeys(server.config.members, peer)
    members[STUDENT] = server
    # The server seldom leads, so frequent retries would fill the run with redirects.
    client = ClientConfig((Address(STUDENT),), retry=150 * MS)
    members["c1"] = Member(stage.cluster.members[Address("c1")].program, client, "client")
    return replace(stage, cluster=Cluster(members), until=DURATION, settle=None)


def generate(random: Random) -> Scenario:
    """Return a few reads and equal writes."""
    times = sorted(random.sample(range(0, DURATION, MS), random.randint(0, 4)))
    calls = [get(at, "l1") if random.random() < 0.25 else append(at, "l1", "a") for at in times]
    shape = {"servers": random.choice([3, 3, 4, 5]), "batch": random.choice([2, 64, 64])}
    return Scenario(tuple(calls), Plan(heal_at=DURATION), shape=shape)


SERVER = OneNode(
    node=STUDENT,
    cluster=cluster,
    generate=generate,
    runs=20,
    # The models never settle on a leader, so nothing has to complete.
    judges={
        "RF-L1": all_of(liveness.recovers, liveness.campaigns, follows("grant")),
        "RF-L3": follows("backtracking", "no-op"),
    },
    has_real_records=True,
)
