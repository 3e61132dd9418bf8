"""Lab 6's playground shortens its log, and its servers recover from their archives. These tests use the simulator."""

import importlib
import sys
from collections import defaultdict
from random import Random

import pytest
from msgspec import structs

from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster, Member
from distlab.faults import At, Crash, Noise, Partition, Plan, Survival
from distlab.grade import draw
from distlab.grade.solution import load_lab, load_whole
from distlab.sim import Simulation
from distlab.trace import NOTICED, Kind

LAB = load_lab("6")

from grading.lab6_coordination.playground import extended  # noqa: E402
from grading.lab6_coordination.playground.archive import FILE, ArchiveChunk  # noqa: E402
from grading.lab6_coordination.playground.backlog import Backlogged  # noqa: E402
from grading.lab6_coordination.playground.quorum import QUORUM, quorum  # noqa: E402
from grading.lab6_coordination.service.fakes.caller import Caller  # noqa: E402
from labs.lab6_coordination import protocol as p  # noqa: E402
from labs.lab6_coordination.client import ClientConfig  # noqa: E402
from labs.lab6_coordination.replica import ServerConfig  # noqa: E402
from labs.lab6_coordination.service import Service  # noqa: E402

SERVERS = ("s1", "s2", "s3")
WRITES, START, EVERY, DATA = 200, 600 * MS, 10 * MS, "x" * 100
KEPT_SERVER = "grading.lab6_coordination.playground.kept_server"


@pytest.fixture(params=["reference", "alternative"])
def members(request):
    """The servers and the log of one solution, with limits so small that a short run exceeds them many times."""
    log = quorum(request.param, SERVERS).members
    load_whole(LAB, request.param)

    class Server(importlib.import_module(KEPT_SERVER).KeptServer):
        ARCHIVE_INTERVAL = 500
        probe = Service.probe

        def send(self, to, message):
            if not isinstance(message, extended.Moved):  # only the playground's gateway knows it
                Backlogged.send(self, to, message)

    small = structs.replace(log["q1"].config, retained=2_000, snapshot_after=8)
    return {
        **{name: structs.replace(one, config=small) for name, one in log.items()},
        **{name: Member(Server, ServerConfig(QUORUM), "server") for name in SERVERS},
        "c1": Member(Caller, ClientConfig(SERVERS, 20 * SECOND), "client"),
        "c2": Member(Caller, ClientConfig(SERVERS[::-1], 20 * SECOND), "client"),
        "c3": Member(Caller, ClientConfig(SERVERS, SECOND), "client"),
    }


def simulate(members, plan=None, noise=None, write=lambda n: p.Create(f"/{n}", DATA)):
    record = NOTICED | {Kind.DELIVER}
    simulation = Simulation(Cluster(members), plan or Plan(), noise or Noise(), record=record)
    simulation.call(START - 100 * MS, "c2", p.Create("/ephemeral", ephemeral=True))
    simulation.call(START - 100 * MS, "c3", p.Create("/doomed", ephemeral=True))
    for n in range(WRITES):
        simulation.call(START + n * EVERY, "c1", write(n))
    simulation.call(5 * SECOND, "c2", p.Create("/last"))
    simulation.run(6 * SECOND)
    return simulation


def common_tree(simulation):
    """Check that all servers have the same tree, with every acknowledged znode, and return it."""
    trees = [simulation.probes()[name].nodes for name in SERVERS]
    assert trees[0] == trees[1] == trees[2]
    results = [getattr(e.what[1], "value", None) for e in simulation.trace.of(Kind.RETURN)]
    created = {result.path for result in results if result and result.path}
    assert {"/ephemeral", "/last"} <= created
    assert created - {"/doomed"} <= trees[0].keys()
    return trees[0]


def copies(simulation):
    return [event for event in simulation.trace.delivered(ArchiveChunk) if event.what.is_last]


def test_the_log_and_the_archives_stay_small_while_one_znode_is_overwritten(members):
    def write(n):
        return p.SetData("/ephemeral", DATA)

    simulation = simulate(members, write=write)
    assert common_tree(simulation)["/ephemeral"].stat.version == WRITES
    for name in QUORUM:
        node = simulation.up[name].node
        status = sys.modules["labs.lab2_log.raft"].Raft.probe(node)
        assert node.last_zxid > WRITES
        assert max(len(node.entries), len(status.state.items), status.kept) < WRITES / 10
    assert all(
        simulation.up[name].node.disk.size(FILE) < WRITES * len(DATA) / 3 for name in SERVERS
    )
    assert not copies(simulation)


def test_a_server_that_was_down_briefly_catches_up_from_the_log(members):
    simulation = simulate(members, Plan.of((At(1_500 * MS), Crash("s2", 30 * MS))))
    assert len(common_tree(simulation)) == WRITES + 4
    assert not copies(simulation)


@pytest.mark.parametrize(
    "fault",
    [
        Crash("s3", 1_500 * MS),
        Partition((("s3", "q3"), ("s1", "s2", "q1", "q2")), 1_500 * MS),
    ],
    ids=["restarted", "partitioned"],
)
def test_a_server_that_needs_released_entries_copies_an_archive(members, fault):
    simulation = simulate(members, Plan.of((At(SECOND), fault)))
    assert len(common_tree(simulation)) == WRITES + 4
    assert "s3" in {event.node for event in copies(simulation)}


def test_data_and_sessions_survive_a_power_failure_of_all_nodes(members):
    cut = [(At(2 * SECOND), Crash(n, 100 * MS, Survival.NOTHING)) for n in (*QUORUM, *SERVERS)]
    tree = common_tree(simulate(members, Plan.of(*cut, (At(2 * SECOND), Crash("c3")))))
    assert len(tree) > WRITES / 2
    assert "/doomed" not in tree


def test_a_state_that_cannot_be_pickled_is_archived_as_changes(members):
    class WithLambda(members["s1"].program):
        table: dict

        def on_start(self):
            self.table = defaultdict(lambda: 0)
            super().on_start()

    members |= {name: structs.replace(members[name], program=WithLambda) for name in SERVERS}
    simulation = simulate(members, Plan.of((At(SECOND), Crash("s3", 1_500 * MS))))
    assert len(common_tree(simulation)) == WRITES + 4
    assert {event.what.checkpoint for event in copies(simulation)} == {0}


def test_writes_wait_while_no_majority_can_archive_them(members):
    for name in QUORUM:
        config = structs.replace(members[name].config, capacity=5_000)
        members[name] = structs.replace(members[name], config=config)
    down = [(At(SECOND), Crash(name, 2 * SECOND)) for name in ("s2", "s3")]
    simulation = simulate(members, Plan.of(*down))
    assert len(common_tree(simulation)) == WRITES + 4
    returns = [event.time for event in simulation.trace.of(Kind.RETURN)]
    assert not [time for time in returns if 1_500 * MS < time < 3 * SECOND]


@pytest.mark.parametrize("seed", range(3))
def test_acknowledged_writes_survive_random_faults(members, seed):
    nodes, random = (*QUORUM, *SERVERS), Random(seed)
    swarm = draw.Swarm(
        nodes=nodes,
        targets=nodes,
        kinds=(draw.crash, draw.crash, draw.pause, draw.partition),
        horizon=2_500 * MS,
        outage=(100 * MS, SECOND),
        losses=(0.0, 0.02),
        delays=((1 * MS, 4 * MS),),
    )
    plan = draw.draw_plan(random, swarm)
    later = [structs.replace(fault, when=At(fault.when.time + START)) for fault in plan.faults]
    common_tree(simulate(members, Plan(tuple(later), 3_200 * MS), draw.draw_noise(random, swarm)))
