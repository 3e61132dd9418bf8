"""``distlab jobs``, on one cluster in which no node fails."""

import json
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from distlab.batch.client import Rejected, submission
from distlab.batch.protocol import log_file
from distlab.cli.program import FAILED, INTERRUPTED, USAGE
from tests.cli.kept_log import until
from tests.cli.kept_scheduler import Sleepers, scheduler
from tests.command_line import COMMAND, output_of
from tests.live.json_client import run_documented_request

pytestmark = pytest.mark.system

linux = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with scheduler(tmp_path_factory.mktemp("jobs")) as running:
        yield running


def test_a_command_gets_the_submitters_arguments_directory_environment_and_umask(cluster, tmp_path):
    words = ["a b", "it's", '"', "$HOME", "`x`;*", "", "--help", "--", "-c", "é\n", "\udcff", "~"]
    line = 'printf "%s|" "$@" "$ODD" "$(pwd -P)" "$(umask)" "${NO_COLOR-unset}"; cat; echo >/dev/stderr'
    variables = cluster.environment | {"ODD": "=\udcfe"}
    del variables["NO_COLOR"]  # the cluster has it
    job = cluster.jobs(
        "submit", "sh", "-c", line, "sh", *words, cwd=tmp_path, env=variables, umask=0o27
    )
    shown = cluster.jobs("logs", "-f", job.strip())
    assert shown.split("|") == [*words, "=\udcfe", str(tmp_path), "0027", "unset", "\n"]


@pytest.mark.parametrize(
    ("command", "code", "reason"),
    [
        (["no-such-program"], 127, "command not found"),
        (["echo hello"], 127, "needs --wrap"),
        (["windows"], 127, "write ./"),
        (["./windows"], 127, "Windows line end"),
        (["./cluster.toml"], 126, "chmod +x"),
        (["x" * 5000], 126, "too long"),
        ("exit 7", 7, "exit code 7"),
        ("kill -INT $$", 130, "signal 2"),
        ("kill -KILL 0", 137, "signal 9"),
    ],
)
def test_a_failed_command_is_explained_and_not_retried(cluster, command, code, reason):
    (cluster.folder / "windows").write_bytes(b"#!/bin/sh\r\n")
    (cluster.folder / "windows").chmod(0o755)
    (task,) = cluster.ended(cluster.submit(command)).tasks
    assert (task.state, task.exit_code, task.attempt) == ("FAILED", code, 1)
    assert reason in task.reason


def test_status_is_json_and_a_failures_output_stays_text(cluster):
    said = cluster.jobs(
        "submit",
        "-W",
        "-a",
        "4-8:4",
        "--wrap",
        r"printf '\033[2J'; exit $SLURM_ARRAY_TASK_ID",
        code=FAILED,
    )
    assert r"| \x1b[2J" in said
    (job,) = json.loads(cluster.jobs("status", "--json", said.split()[0]))
    assert [task["exit_code"] for task in job["tasks"]] == [4, 8]


@pytest.mark.parametrize("size", [10**7, 10**9])
def test_a_large_output_is_kept_whole(cluster, size):
    job = cluster.ended(cluster.submit(f"head -c {size} /dev/zero"))
    line = f"ulimit -d 500000; {shlex.join(COMMAND)} jobs logs {job.job} | wc -c"
    assert int(subprocess.check_output(line, shell=True, env=cluster.environment)) == size
    log_file(job.log_directory, 0, 1).unlink()


@linux
def test_no_process_survives_a_tasks_end_time_limit_or_cancellation(cluster):
    sleepers = Sleepers()
    stubborn = f"trap '' TERM; setsid -f {sleepers.command}; {sleepers.command}"
    cancelled = cluster.submit(stubborn)
    polite = cluster.submit(f"(trap 'sleep 0.3; echo saved' TERM; {sleepers.command} & wait); true")
    sleepers.wait_for(3)
    limited = cluster.submit(stubborn, time_limit=1)
    stopped = cluster.submit("kill -STOP 0", time_limit=1)
    careless = cluster.submit(f"{stubborn} &")
    cluster.cancel(cancelled, polite)
    states = [cluster.ended(job).state for job in (cancelled, limited, stopped, careless)]
    assert states == ["CANCELLED", "TIMEOUT", "TIMEOUT", "COMPLETED"]
    assert not sleepers.pids()
    assert "saved" in cluster.jobs("logs", str(polite))


@linux
def test_a_task_is_killed_for_memory_that_it_uses_and_not_for_memory_that_it_maps(cluster):
    greedy = cluster.submit(
        [sys.executable, "-c", "import time; x = b'x' * 10**8; time.sleep(30)"], memory=50
    )
    modest = cluster.submit(
        [sys.executable, "-c", "import time; x = bytes(10**9); time.sleep(1)"], memory=50
    )
    assert [cluster.ended(job).state for job in (greedy, modest)] == ["OUT_OF_MEMORY", "COMPLETED"]


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"cpus": 4}, "each node has 3 CPUs and 4G"),
        ({"memory": 4097}, "can never fit"),
        ({"cpus": 3, "queue": "urgent"}, "max_cpus = 2"),
        ({"queue": "other"}, "there are research, teaching, urgent"),
        ({"tasks": 10_001}, "10000"),
        ({"line": "\0"}, "null character"),
        ({"line": "x" * 2**20}, "1 MiB"),
    ],
)
def test_an_impossible_request_is_refused(cluster, options, reason):
    with pytest.raises(Rejected, match=reason):
        cluster.submit(**{"line": "true"} | options)


def test_a_repeated_submission_makes_one_job(cluster):
    job = submission(["true"], Path("/"))
    assert cluster.client.submit(job) == cluster.client.submit(job)


def test_json_clients_can_submit_but_cannot_start_applications(cluster):
    job = run_documented_request(cluster)
    assert cluster.ended(job).state == "COMPLETED"
    assert cluster.call("am", "RunApp", spec={"name": "a", "tasks": []})["outcome"] == "Fail"


def test_status_says_why_each_job_waits(cluster):
    sleepers = Sleepers()
    jobs = []
    for options, running, reason in [
        ({"tasks": 3, "max_running": 1}, 1, "only 1 at a time"),
        ({"tasks": 3, "queue": "urgent"}, 3, "max_cpus = 2"),
        (
            {"tasks": 10_000},
            6,
            "no node has 1 CPU free; queue research uses 4 CPUs, urgent uses 2 CPUs",
        ),
        *[({}, 6, "no node has")] * 7,
        ({}, 6, "older jobs are waiting"),
    ]:
        jobs.append(cluster.submit(sleepers.command, **options))
        sleepers.wait_for(running)
        assert reason in cluster.client.show(jobs[-1], with_tasks=False).reason
    assert "no job 9999" in cluster.jobs("cancel", "9999", str(jobs[0]), code=USAGE)
    cluster.cancel(f"{jobs[0]}_2")
    assert cluster.client.show(jobs[0]).counts == {"PENDING": 1, "RUNNING": 1, "CANCELLED": 1}
    cluster.cancel(*jobs)
    assert not sleepers.pids()
    with cluster.control() as control:
        until(lambda: not control.probe().probes.get("rm", {"apps": 1})["apps"])


@pytest.mark.parametrize("kind", ["command", "mapreduce"])
def test_ctrl_c_cancels_the_job(cluster, kind):
    sleepers = Sleepers()
    (cluster.folder / "slow.py").write_text(f"mapper = {sleepers.command!r}")
    words = f"jobs submit --wait {sleepers.command}"
    if kind == "mapreduce":
        words = "live --lab=3 --job=slow.py --input=slow.py --out=slow"
    with subprocess.Popen(
        [*COMMAND, *words.split()], cwd=cluster.folder, env=cluster.environment
    ) as client:
        sleepers.wait_for(1)
        client.send_signal(signal.SIGINT)
    assert client.returncode == INTERRUPTED
    assert not sleepers.pids()


def test_a_mapreduce_job_runs_in_its_queue_or_shows_its_error(cluster):
    (cluster.folder / "job.py").write_text(
        "def map(line):\n    yield int(line) % 2, 1\ndef reduce(key, values):\n    return sum(values)\n"
    )
    (cluster.folder / "in").write_text("1000001\n1000002\n" * 20_000 + "x\n")
    words = ("live", "--lab=3", "--job=job.py", "--input=in", "--out=out", "--queue=teaching")
    assert "input: in, line 40001" in output_of(cluster.folder, *words, code=FAILED)
    output_of(cluster.folder, *words, "--skip=1")
    lines = (cluster.folder / "out/part-00000").read_text().splitlines()
    assert sorted(lines) == ["0\t20000", "1\t20000"]
    assert re.search(r"job step-1 reduce +teaching +COMPLETED", cluster.jobs("status"))


def test_the_runs_files_are_private(cluster):
    assert [path.stat().st_mode & 0o777 for path in (cluster.run, cluster.run / "jobs")] == [
        0o700
    ] * 2
