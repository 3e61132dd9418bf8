"""``distlab.ray`` with several nodes, with killed processes, and with a student's unfinished or faulty code."""

import os
import re
import shutil
import signal
import subprocess
import sys
import time

import numpy as np
import pytest

import distlab.ray as ray
from distlab.ray import exceptions
from distlab.ray.cluster_utils import Cluster
from tests.live.helpers import ROOT, processes
from tests.live.listing import below, listing
from tools import ray_examples

MB = 1 << 20
FAR = {"far": 1}

pytestmark = [pytest.mark.system, pytest.mark.timeout(300)]


@pytest.fixture
def cluster():
    patient = {"node_timeout": 300, "infeasible_timeout": 300}
    with Cluster(True, True, {"num_cpus": 0}, solution="reference", **patient) as started:
        yield started
    ray.shutdown()


@pytest.fixture
def course(tmp_path, monkeypatch):
    """A course directory in which no part of lab 7 is written."""
    for name in ("grading", "solutions"):
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "labs/lab7_tasks").mkdir(parents=True)
    shutil.copy(ROOT / "solutions/lab7_tasks/reference/assembly.py", tmp_path / "labs/lab7_tasks")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.delenv("DISTLAB_SOLUTION", raising=False)
    yield tmp_path / "labs/lab7_tasks"
    ray.shutdown()


def test_a_run_with_a_killed_node_gives_the_sequential_result(cluster, tmp_path):
    started, resume = tmp_path / "started", tmp_path / "resume"

    def step(array, number):
        with (tmp_path / f"step{number}").open("a") as file:
            file.write("x")
        return (array * 31 + number) % 1009

    @ray.remote
    def finish(array):
        children = [ray.remote(np.sum).remote(part) for part in np.split(array, 4)]
        started.touch()
        while not resume.exists():
            time.sleep(0.01)
        return [int(total) for total in ray.get(children)]

    victim = cluster.add_node(num_cpus=2)
    expected = result = np.arange(MB // 8)
    for number in range(6):
        result = ray.remote(step).remote(result, number)
        expected = (expected * 31 + number) % 1009
    result = finish.remote(result)
    while not started.exists():
        time.sleep(0.01)
    cluster.remove_node(victim)
    resume.touch()
    cluster.add_node(num_cpus=1)
    cluster.add_node(num_cpus=1)
    assert ray.get(result) == [int(part.sum()) for part in np.split(expected, 4)]
    assert [file.read_text() for file in tmp_path.glob("step*")] == ["xx"] * 6
    assert [node["Alive"] for node in ray.nodes()] == [True, False, True, True]


def test_an_actor_with_checkpoints_keeps_its_state_when_its_node_is_killed(cluster):
    @ray.remote(resources=FAR, max_restarts=1, checkpoint_every=7)
    class Counter:
        count = 0

        def add(self):
            self.count += 1
            return self.count

    victim = cluster.add_node(num_cpus=1, resources=FAR)
    counter = Counter.remote()
    counts = ray.get([counter.add.remote() for _ in range(30)])
    cluster.remove_node(victim)
    later = [counter.add.remote() for _ in range(30)]
    cluster.add_node(num_cpus=1, resources=FAR)
    assert counts + ray.get(later) == list(range(1, 61))


def test_an_object_is_transferred_once_and_a_put_is_lost_with_its_node(cluster):
    @ray.remote(resources=FAR)
    def measure(data):
        return [ray.put(len(data))]

    victim = cluster.add_node(num_cpus=1, resources=FAR)
    data = ray.put(bytes(MB))
    (fetched,), (unfetched,) = ray.get([measure.remote(data), measure.remote(data)])
    assert ray.get(fetched) == MB
    driver, far = (node["BytesReceived"] for node in ray.nodes())
    assert driver < 1000 < MB < far < MB + 1000
    cluster.remove_node(victim)
    with pytest.raises(exceptions.ObjectLostError, match="cannot be recomputed"):
        ray.get(unfetched)


PROGRAM = """
import os, subprocess, time
import ray
from ray.cluster_utils import Cluster

cluster = Cluster(True, True, {"num_cpus": 1, "object_store_memory": 1 << 20})
cluster.add_node(num_cpus=1, resources={"far": 1})
spilled = [ray.put(bytes(600_000)) for _ in range(3)]

@ray.remote(resources={"far": 1})
def start_a_program():
    import ray
    subprocess.Popen(["sleep", "1000"])
    print(os.getpgrp() if ray.is_initialized() else "no alias")
    time.sleep(1000)

ray.get(start_a_program.remote())
"""


def test_nothing_outlives_a_driver_that_is_killed(tmp_path):
    (tmp_path / "program.py").write_text(PROGRAM)
    (scratch := tmp_path / "tmp").mkdir()
    command = [sys.executable, "-m", "distlab.ray", "--solution", "reference"]
    environment = os.environ | {"TMPDIR": str(scratch), "DISTLAB_ROOT": str(ROOT)}
    with subprocess.Popen(
        [*command, tmp_path / "program.py"], stdout=subprocess.PIPE, env=environment
    ) as driver:
        try:
            group = int(driver.stdout.readline())
            members = {row.pid for row in listing() if row.group == group}
            assert len(members) == 6  # the supervisor, the head, two nodes, a worker and sleep
            assert members == set(below(driver.pid))
        finally:
            driver.send_signal(signal.SIGKILL)
    while processes(group):
        time.sleep(0.02)
    assert not list(scratch.iterdir())


def test_an_unwritten_lab_is_reported_with_advice(course):
    with pytest.raises(exceptions.RaySystemError, match=r"no part .* DISTLAB_SOLUTION=reference"):
        ray.init()
    assert not ray.is_initialized()


def test_an_exception_in_the_students_code_is_raised_in_the_driver(course, capfd):
    source = (ROOT / "solutions/lab7_tasks/reference/local.py").read_text()
    faulty = source.replace("self.waiting[task.id] = task", "self.waiting[task.idd] = task")
    (course / "local.py").write_text(faulty)
    ray.init(num_cpus=1)
    assert "our solution is used: B, C, D, E" in capfd.readouterr().err
    with pytest.raises(exceptions.RaySystemError) as caught:
        ray.get(ray.remote(os.getpid).remote())
    assert re.search(r"(?s)node n1 raised.*local.py.*in enqueue.*'idd'", str(caught.value))


def test_the_tool_for_rays_tests_runs_every_parameter_and_reports_a_failure(tmp_path, capsys):
    (file := tmp_path / "python/ray/tests/test_wait.py").parent.mkdir(parents=True)
    file.write_text(
        "import ray._private\n"
        "@pytest.mark.parametrize('value', [1, 2])\n"
        "def test_wait(ray_start_regular, value):\n"
        "    assert ray.get(ray.put(value)) == 1, f'got {value}'\n"
    )
    assert not ray_examples.check("test_wait", tmp_path, "reference")
    assert "AssertionError: got 2" in capsys.readouterr().out


def test_a_cluster_that_was_frozen_keeps_its_nodes():
    with Cluster(True, True, {"num_cpus": 0}, solution="reference", node_timeout=9) as cluster:
        cluster.add_node(num_cpus=1)
        driver, worker = (node["Pid"] for node in ray.nodes())
        os.killpg(os.getpgid(driver), signal.SIGSTOP)
        time.sleep(10)
        for row in listing():  # the head wakes before the worker's node
            if row.group == os.getpgid(driver) and row.pid != worker:
                os.kill(row.pid, signal.SIGCONT)
        time.sleep(0.5)
        os.killpg(os.getpgid(driver), signal.SIGCONT)
        alive = [node["Alive"] for node in ray.nodes()]
    ray.shutdown()
    assert alive == [True, True]
