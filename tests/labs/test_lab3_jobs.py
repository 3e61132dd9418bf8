"""Simulate lab 1 jobs on a lab 3 cluster: lost tasks are rerun, but completed tasks are not."""

from __future__ import annotations

import pytest

from distlab.check import History
from distlab.core import MS, Allowance
from distlab.core.cluster import Cluster, Member
from distlab.core.objects import Objects
from distlab.faults import Crash, Doing, Fault, Noise, Plan, Survival
from distlab.grade.solution import load_lab, load_whole
from distlab.sim import Simulation
from distlab.trace import Kind

KEY = b"key"
TEXT = b"".join(b"a%d b%d c\n" % (n % 7, n % 11) for n in range(200))


def crash(node: str, verb: str, what: str, n: int) -> Fault:
    return Fault(Doing(node, verb, what, n), Crash(node, 100 * MS, Survival.ALL))


KILLS = {
    "no-kill": (),
    "node, master and manager": (
        crash("node-1", "job", "RunContainer", 2),
        crash("am-1", "send", "StartContainer", 4),
        crash("rm-1", "send", "Allocated", 12),
    ),
    "a master right behind its last word, and at its first": (
        crash("am-1", "store", "out/", 1),
        crash("am-2", "send", "RegisterMaster", 1),
    ),
}


@pytest.mark.parametrize("kills", KILLS)
@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_jobs_write_what_a_sequential_run_writes_whoever_is_killed(name: str, kills: str) -> None:
    load_whole(load_lab("1"), name, is_prior=True)
    solution, _ = load_whole(load_lab("3"), name)
    from labs.lab1_mapreduce.protocol import JobSpec, RunJob, part_key
    from labs.lab1_mapreduce.sequential import run_sequentially

    cluster, scheduling = solution.module("cluster"), solution.module("scheduling")
    jobs = solution.module("job_master")
    manager = solution.module("sharing_manager").SharingManager
    queues = tuple(scheduling.Queue(*queue) for queue in (("root",), ("a", "root"), ("b", "root")))
    members = {
        "rm-1": Member(manager, cluster.ManagerConfig(KEY, queues, peers=("rm-2",))),
        "rm-2": Member(
            manager, cluster.ManagerConfig(KEY, queues, peers=("rm-1",), election=160 * MS)
        ),
    }
    for node in ("node-1", "node-2"):
        room = scheduling.Resources(2048, 2)
        config = cluster.NodeConfig("rm-1", KEY, room, standby=("rm-2",))
        members[node] = Member(solution.module("node_manager").NodeManager, config)
    for am, queue in (("am-1", "a"), ("am-2", "b")):
        config = jobs.JobMasterConfig("rm-1", standby=("rm-2",), queue=queue)
        members[am] = Member(jobs.JobMaster, config)
    specs = [
        JobSpec("words", "WordCount", ("in",), 2, 500),
        JobSpec("index", "InvertedIndex", ("in",), 2, 500),
    ]
    noise = Noise(seed=1, delay=(1 * MS, 5 * MS), loss=0.03, duplicate=0.05)
    simulation = Simulation(Cluster(members, {"in": TEXT}), Plan(KILLS[kills]), noise)
    for at in (5 * MS, 1_500 * MS):  # the client retries if it got no reply
        for am, spec in zip(("am-1", "am-2"), specs, strict=True):
            simulation.call(at, am, RunJob(spec))
    simulation.run(2_500 * MS)

    assert simulation.tally["crash"] == len(KILLS[kills])
    inputs = Objects()
    inputs.put_if_absent("in", TEXT)
    last = History.of(simulation.trace.events).of_type(RunJob)[-2:]
    for entry, spec in zip(last, specs, strict=True):
        outputs, counters = run_sequentially(inputs, spec)
        assert [simulation.store[part_key(spec.name, part)] for part in range(2)] == outputs
        assert entry.value == counters
    left = [probe for probe in simulation.probes().values() if probe is not None]
    assert not any(getattr(probe, "apps", ()) or getattr(probe, "running", ()) for probe in left)
    if not KILLS[kills]:
        ran = [event.what.task.command for event in simulation.trace.of(Kind.JOB)]
        assert len(ran) == len(set(ran)), "each task once"


def test_a_container_may_use_what_its_lease_says() -> None:
    solution, _ = load_whole(load_lab("3"), "reference")
    cluster = solution.module("cluster")
    size = solution.module("scheduling").Resources(768, 2)
    lease = cluster.Lease(1, "app", 1, "node-1", 1, size, "", 0, 1)
    container = solution.module("containers").RunContainer(lease, cluster.Task("task"))
    assert container.allowance() == Allowance(memory=768 * 2**20, processor=1200)


def one_node_cluster(solution) -> Simulation:
    cluster = solution.module("cluster")
    jobs = solution.module("job_master")
    members = {
        "rm": Member(solution.module("manager").ResourceManager, cluster.ManagerConfig(KEY)),
        "node": Member(solution.module("node_manager").NodeManager, cluster.NodeConfig("rm", KEY)),
        "am": Member(jobs.JobMaster, jobs.JobMasterConfig("rm")),
    }
    return Simulation(Cluster(members, {"in": TEXT}))


@pytest.mark.parametrize("phase", ["map", "reduce"])
def test_a_job_that_always_raises_fails_with_its_error(phase, monkeypatch) -> None:
    first, _ = load_whole(load_lab("1"), "reference", is_prior=True)
    simulation = one_node_cluster(load_whole(load_lab("3"), "reference")[0])
    monkeypatch.setattr(first.module(f"{phase}_side"), "run", lambda *_: 1 / 0)
    protocol = first.module("protocol")
    simulation.call(
        MS, "am", protocol.RunJob(protocol.JobSpec("job", "WordCount", ("in",), 2, 900))
    )
    simulation.run(2_500 * MS)
    (entry,) = History.of(simulation.trace.events).of_type(protocol.RunJob)
    assert entry.outcome.reason.startswith(f"job: {phase}-")
    assert "failed 6 times: ZeroDivisionError" in entry.outcome.reason


def test_another_command_is_an_error_outside_the_kept_cluster() -> None:
    solution, _ = load_whole(load_lab("3"), "reference")
    simulation = one_node_cluster(solution)
    cluster = solution.module("cluster")
    task = cluster.Task("task", command=("echo", "hello"))
    simulation.call(MS, "am", cluster.RunApp(cluster.AppSpec("app", (task,))))
    with pytest.raises(Exception, match="not a MapReduce task"):
        simulation.run(500 * MS)
