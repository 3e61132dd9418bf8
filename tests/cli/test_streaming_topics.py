"""A streaming job reads a topic that kcat has written, and kcat reads its results exactly once."""

import json
import os
import shutil
import signal
import subprocess
from collections import Counter
from contextlib import contextmanager
from random import Random

import pytest

from tests.cli.kept_log import PATIENCE, until
from tests.cli.topic_log import running_log  # noqa: F401
from tests.command_line import COMMAND, output_of
from tests.live.listing import below, listing

pytestmark = [
    pytest.mark.skipif(shutil.which("kcat") is None, reason="there is no kcat here"),
    pytest.mark.timeout(5 * PATIENCE),
]

JOB = """
import os, pathlib
from distlab.streams import read_jsonl, tumbling

def result(window):
    pathlib.Path("tasks", str(os.getpid())).touch()
    return [window.key, int(window.start.timestamp()), window.value]

job = (
    read_jsonl(time="t", unit="s", max_delay=600)
    .key_by(lambda event: event["user"])
    .window(tumbling(60))
    .sum(lambda event: event["amount"])
    .map(result)
)
"""
RUN = "live", "--lab=5", "--solution=reference", "--job=job.py", "--out=out"
RUN += "--input=topic:payments", "--topic=sums"


@contextmanager
def following(project):
    with subprocess.Popen([*COMMAND, *RUN, "--follow"], cwd=project) as process:
        try:
            yield process
        finally:
            children = below(process.pid)
            process.kill()
    until(lambda: all(row.state[0] == "Z" for row in listing() if row.pid in children))


@pytest.mark.system
@pytest.mark.parametrize("count", [8000, 100_000])
def test_sums_arrive_once_while_a_broker_a_task_and_the_job_are_killed(log, tmp_path, count):
    random, expected, lines = Random(1), Counter(), []
    for second in range(count):
        user, amount = f"user-{random.randrange(50)}", random.randrange(100)
        expected[user, second // 60 * 60] += amount
        lines.append(f"{user}|{json.dumps({'t': second, 'user': user, 'amount': amount})}\n")
    (tmp_path / "job.py").write_text(JOB)
    (tmp_path / "tasks").mkdir()
    log.log("topics", "create", "payments", "--partitions", "3")
    log.log("topics", "create", "sums", "--partitions", "1")

    def write(quarter):
        text = "".join(lines[quarter * count // 4 : (quarter + 1) * count // 4])
        log.kcat("-P -t payments -K| -X enable.idempotence=true", text.encode())

    def sums():
        return list(map(json.loads, log.kcat("-C -t sums -e -X isolation.level=read_uncommitted")))

    def has_results_of(quarter):
        return any(start > quarter * count // 4 for _, start, _ in sums())

    write(0)
    with following(tmp_path) as job:
        until(sums)
        write(1)
        log.kill_leader("sums")
        log.kill_leader("payments")
        until(lambda: has_results_of(1))
        write(2)
        tasks = {int(file.name) for file in (tmp_path / "tasks").iterdir()}
        os.kill(min(tasks.intersection(below(job.pid))), signal.SIGKILL)
        until(lambda: has_results_of(2))
        write(3)
    shown = output_of(tmp_path, *RUN)
    assert "continued from checkpoint" in shown
    assert "late records" not in shown
    assert sorted(sums()) == sorted([*window, total] for window, total in expected.items())
