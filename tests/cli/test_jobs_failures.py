"""Lab 3's kept cluster under kills and restarts, with both solutions and with a half-finished lab."""

import json
import os
import re
import shlex
import shutil
import signal
from collections import Counter

import pytest

from distlab.cli.program import FAILED, SETUP, USAGE
from tests.cli.kept_log import ROOT, until
from tests.cli.kept_scheduler import PAGE, Scheduler, Sleepers, scheduler
from tests.command_line import output_of
from tests.half_finished import project_with
from tests.live.listing import below, listing

pytestmark = pytest.mark.system

SOLUTIONS = ["reference", "alternative"]
# A lock ends exactly when its process does, so a task that finds all three taken proves that its node is overfull.
TAKE_A_SLOT = """
for (1..3) { open $slot, ">", "$ENV{DISTLAB_NODE}.$_"; last if $has_slot = flock $slot, 6 }
open $done, ">>", $has_slot ? "done" : "overfull";
select undef, undef, undef, 0.1;
print $done "$ENV{DISTLAB_TASK_ID}\n";
"""


@pytest.mark.parametrize("solution", SOLUTIONS)
def test_no_command_is_lost_and_no_node_is_overfull_whoever_is_killed(tmp_path, solution):
    processes = set()
    with scheduler(tmp_path, solution) as cluster:
        job = cluster.submit(["perl", "-e", TAKE_A_SLOT], tasks=200)
        for done, node in ((20, "node-1"), (70, "rm"), (120, "am")):
            until(lambda done=done: cluster.count(job, "COMPLETED") >= done)
            processes.update(below(cluster.server.pid))
            cluster.kill(node)
        ended = cluster.ended(job)
    assert ended.counts == {"COMPLETED": 200}
    assert set(map(int, (tmp_path / "done").read_text().split())) == set(range(200))
    assert not (tmp_path / "overfull").exists()
    assert cluster.shown.count("killed from outside") == 3
    until(lambda: all(row.state[0] == "Z" for row in listing() if row.pid in processes))


@pytest.mark.parametrize("solution", SOLUTIONS)
def test_busy_queues_get_their_shares_and_a_guarantee_preempts(tmp_path, solution):
    sleepers = Sleepers()
    with scheduler(tmp_path, solution) as cluster:

        def used():
            return [queue.used_cpus for queue in cluster.client.cluster().queues]

        blocker = cluster.submit(sleepers.command, tasks=2, cpus=3)
        sleepers.wait_for(2)
        jobs = [
            cluster.submit(sleepers.command, 50, queue=name) for name in ("teaching", "research")
        ]
        cluster.cancel(blocker)
        before = sleepers.wait_for(6)
        assert used() == [4, 2, 0]
        cluster.kill("rm")
        assert cluster.ended(cluster.submit("true", queue="urgent", cpus=2)).state == "COMPLETED"
        assert len(sleepers.wait_for(6) & before) == 4, "only the victims have ended"
        assert used() == [4, 2, 0]
        assert all(cluster.client.show(job).counts.keys() == {"PENDING", "RUNNING"} for job in jobs)
    sleepers.wait_for(0)


def test_only_lost_attempts_count_toward_the_limit(tmp_path):
    config = "nodes = 1\ncpus = 1\n[queues.low]\n[queues.urgent]\nmin_cpus = 1"
    sleepers = Sleepers()
    with scheduler(tmp_path, config=config) as cluster:
        for requeue, attempts in ((True, 4), (False, 1)):
            job = cluster.submit(f"{sleepers.command} & kill -9 $PPID; wait", requeue=requeue)
            (task,) = cluster.ended(job).tasks
            assert (task.state, task.attempt) == ("LOST", attempts)
        assert not sleepers.pids()
        job = cluster.submit(f"test $DISTLAB_ATTEMPT = 5 || {sleepers.command}")
        for _ in range(4):
            sleepers.wait_for(1)
            cluster.ended(cluster.submit("true", queue="urgent"))
        assert cluster.ended(job).state == "COMPLETED"


def test_jobs_survive_the_kill_of_every_process(tmp_path):
    sleepers = Sleepers()
    with scheduler(tmp_path, "reference", "--data=data") as cluster:
        finished = cluster.ended(cluster.submit("echo once"))
        job = cluster.submit(f"test -e restarted || {sleepers.command}", tasks=8)
        sleepers.wait_for(6)
        cluster.cancel(f"{job}_7")
        cluster.kill_all()
        (tmp_path / "restarted").touch()
        cluster.start()
        assert cluster.client.show(finished.job) == finished
        tasks = Counter((task.state, task.attempt) for task in cluster.ended(job).tasks)
        assert tasks == {("COMPLETED", 2): 6, ("COMPLETED", 1): 1, ("CANCELLED", 0): 1}
        assert cluster.jobs("logs", "1") == "once\n"
    spool = tmp_path / "data/distlab-data/lab3_scheduler/reference/jobs"
    start = ("live", "--lab=3", "--solution=reference", "--data=data")
    (spool / "1.json").write_text("{")
    assert "1.json is damaged" in output_of(tmp_path, *start, code=SETUP)
    spool.chmod(0o777)
    assert "other users have access" in output_of(tmp_path, *start, code=SETUP)


def test_a_paused_nodes_task_runs_elsewhere_and_its_first_attempt_ends(tmp_path):
    sleepers = Sleepers()
    with scheduler(tmp_path) as cluster:
        job = cluster.submit(f"test $DISTLAB_ATTEMPT = 2 || {sleepers.command}")
        sleepers.wait_for(1)
        os.killpg(cluster.nodes()[cluster.client.show(job).tasks[0].node].pid, signal.SIGSTOP)
        assert cluster.ended(job).state == "COMPLETED"
        sleepers.wait_for(0)


def withhold_lab_3(project):
    (project / "grading").unlink()
    (project / "solutions").unlink()
    shutil.copytree(ROOT / "grading/lab3_scheduler", project / "grading/lab3_scheduler")
    embargo = {"assignment": "hw3", "due": "Friday", "position": 0}
    withheld = dict.fromkeys(["3A", "3B", "3C", "3D", "3E1", "3E2", "3F"], embargo)
    (project / "grading/released.json").write_text(
        json.dumps({"assignments": [], "withheld": withheld})
    )


@pytest.mark.parametrize("is_withheld", [True, False])
def test_part_3a_alone_runs_the_pages_examples_and_survives_its_managers_death(
    tmp_path, is_withheld
):
    project_with(tmp_path, ["3A"])
    if is_withheld:
        withhold_lab_3(tmp_path)
    examples = re.findall(r"^\$ distlab jobs (.*)\n([^$`]*)", PAGE, re.MULTILINE)
    assert len(examples) == 5
    sleepers = Sleepers()
    with scheduler(tmp_path, "own") as cluster:
        for line, shown in examples:
            assert cluster.jobs(*shlex.split(line), code=FAILED * ("FAILED" in shown)).endswith(
                shown
            )
        job = cluster.submit(f"test $DISTLAB_ATTEMPT = 2 || {sleepers.command}")
        sleepers.wait_for(1)
        cluster.kill("rm")
        assert cluster.ended(job).state == "COMPLETED"
        assert not sleepers.pids()
    assert "your code in this run: 3A\n" in cluster.shown
    assert ("first come, first served" in cluster.shown) == is_withheld


def test_deleted_stubs_do_not_count_as_failover_and_a_manager_may_read_its_scheduler(tmp_path):
    lab = project_with(tmp_path, ["3A", "3E1"]) / "labs/lab3_scheduler"
    for name, old, new in (
        ("master.py", "def on_master_unknown", "def unused"),
        ("manager.py", "self.machines = {}", "self.machines = dict(self.scheduler.nodes)"),
    ):
        (lab / name).write_text((lab / name).read_text().replace(old, new))
    with scheduler(tmp_path, "own") as cluster:
        assert cluster.ended(cluster.submit("true")).state == "COMPLETED"
    assert "your code in this run: 3A\n" in cluster.shown


def test_a_master_that_skips_tasks_or_raises_is_reported(tmp_path):
    master = project_with(tmp_path, ["3A"]) / "labs/lab3_scheduler/master.py"
    master.write_text(master.read_text().replace("in spec.tasks}", "in [spec.tasks[1]]}"))
    with scheduler(tmp_path, "own") as cluster:
        assert cluster.ended(cluster.submit("true", tasks=2)).counts == {"COMPLETED": 1, "LOST": 1}
        assert "master is down" in cluster.jobs("submit", "-W", "true", code=SETUP)


def test_a_missing_cluster_hosts_and_a_wrong_configuration_are_explained(tmp_path):
    assert "LAB=3 KEEP=1" in Scheduler(tmp_path).jobs("status", code=SETUP)
    (tmp_path / "a.toml").write_text('[[host]]\nname = "localhost"')
    start = ("live", "--lab=3", "--keep", "--solution=reference")
    assert "one machine only" in output_of(tmp_path, *start, "--hosts=a.toml", code=USAGE)
    assert "The keys are nodes" in output_of(tmp_path, *start, "--config=a.toml", code=USAGE)
