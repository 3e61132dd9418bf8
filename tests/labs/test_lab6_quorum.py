"""Lab 6's log on lab 2D's Raft, in the simulator: the servers keep their promises while its nodes fail."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest
from msgspec import structs

from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster, Member
from distlab.faults import At, Crash, Fault, Noise, Plan, Survival
from distlab.grade import draw
from distlab.grade.lab import RECORD_MESSAGES, Run
from distlab.grade.runs.perform import as_run, set_up
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import load_lab, load_whole
from distlab.trace import NOTICED

LAB = load_lab("6")

from grading.lab6_coordination.playground.quorum import QUORUM, quorum  # noqa: E402
from grading.lab6_coordination.service import generate  # noqa: E402
from grading.lab6_coordination.service.cluster import LOG, cluster  # noqa: E402
from grading.lab6_coordination.service.facts import facts  # noqa: E402
from labs.lab6_coordination.replica import Committed, Expire, ServerConfig  # noqa: E402

SAFETY = ("ZK-S1", "ZK-S2", "ZK-S8", "ZK-S5", "ZK-S11", "ZK-S12", "ZK-S3", "ZK-S13")
JUDGES = {one.code: one.judge for part in LAB.parts for one in part.promises if one.code in SAFETY}
FAULTS = draw.Swarm(
    nodes=(*QUORUM, *generate.SERVERS),
    targets=QUORUM,
    kinds=(draw.crash, draw.crash, draw.pause, draw.partition),
    horizon=2 * SECOND,
    outage=(100 * MS, 800 * MS),
    losses=(0.0, 0.02),
    delays=((1 * MS, 4 * MS),),
)
LAST = Call(4 * SECOND, "c1", "Create", {"path": "/last"})


@pytest.fixture(params=["reference", "alternative"])
def log(request: pytest.FixtureRequest) -> dict[str, Member]:
    """The quorum's members, on each Raft of lab 2 in turn."""
    return quorum(request.param, generate.SERVERS).members


def performed(log: dict[str, Member], scenario: Scenario) -> Run:
    stage = cluster(load_whole(LAB, "reference")[0], scenario)
    members = {
        name: structs.replace(one, config=ServerConfig(QUORUM)) if one.role == "server" else one
        for name, one in stage.cluster.members.items()
        if name != LOG
    }
    stage = structs.replace(stage, cluster=Cluster({**members, **log}))
    simulation = set_up(stage, scenario, NOTICED | RECORD_MESSAGES)
    simulation.run(stage.until)
    return as_run(simulation, stage, scenario, simulation.probes())


def troubled(seed: int) -> Scenario:
    """Generate random requests with crashes of two quorum nodes and other random faults."""
    random = Random(seed)
    drawn = generate.generator(watch=0.5, ephemeral=0.4)(random).calls
    calls = [structs.replace(one, at=one.at + 400 * MS) for one in drawn if one.client != LOG]
    scenario = generate.troubled(random, FAULTS, [*calls, LAST])
    at = random.randrange(500, 1_400) * MS
    crashes = (
        Fault(At(at), Crash(n, 300 * MS, Survival.NOTHING)) for n in random.sample(QUORUM, 2)
    )
    plan = structs.replace(scenario.plan, faults=(*scenario.plan.faults, *crashes))
    return structs.replace(scenario, plan=plan)


def outcome(run: Run, path: str) -> Any:
    return next(one for one in run.history if getattr(one.operation, "path", "") == path)


def test_the_servers_keep_their_promises_while_the_quorums_nodes_fail(
    log: dict[str, Member],
) -> None:
    publishers = 0
    for seed in range(12):
        run = performed(log, troubled(seed))
        for code, judge in JUDGES.items():
            assert judge is not None
            assert (verdict := judge(run)).is_kept, (seed, code, verdict.reason)
        entries: dict[int, Any] = {}
        for event in run.trace.sent(Committed):
            for zxid, entry in enumerate(event.what.entries, event.what.after + 1):
                assert entries.setdefault(zxid, entry) == entry, (seed, zxid)
        assert outcome(run, "/last").is_ok, seed
        publishers += len({event.node for event in run.trace.sent(Committed)}) > 1
    assert publishers >= 4


def test_an_acknowledged_write_survives_a_power_failure_of_all_nodes(
    log: dict[str, Member],
) -> None:
    calls = (
        Call(600 * MS, "c1", "Create", {"path": "/kept", "data": "x"}),
        Call(3 * SECOND, "c2", "Create", {"path": "/kept/child"}),
    )
    all_nodes = (*QUORUM, *generate.SERVERS)
    cut = tuple(Fault(At(630 * MS), Crash(n, 100 * MS, Survival.NOTHING)) for n in all_nodes)
    run = performed(log, Scenario(calls, Plan(cut), Noise()))
    assert outcome(run, "/kept").ended < 630 * MS
    assert outcome(run, "/kept/child").value.path == "/kept/child"


def test_concurrent_writes_share_batches(log: dict[str, Member]) -> None:
    calls = tuple(Call(SECOND, "c1", "Create", {"path": f"/{n}"}) for n in range(100))
    run = performed(log, Scenario(calls, Plan(), Noise()))
    assert all(outcome(run, f"/{n}").is_ok for n in range(100))
    assert len({step.commit for step in facts(run).log if step.time > SECOND}) <= 3


def test_sessions_outlive_a_time_without_a_quorum(log: dict[str, Member]) -> None:
    mine = Call(600 * MS, "c1", "Create", {"path": "/mine", "ephemeral": True})
    crashes = tuple(Fault(At(SECOND), Crash(node, 2 * SECOND)) for node in QUORUM[:2])
    run = performed(log, Scenario((mine, LAST), Plan(crashes), Noise()))
    assert any(isinstance(change, Expire) for change, _ in facts(run).proposals)
    assert {"/mine", "/last"} <= facts(run).log[-1].nodes.keys()
