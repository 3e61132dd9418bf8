"""Follows the page on which all five systems work together, with its kills, on a student's core parts."""

import json
import os
import re
import runpy
import shlex
import signal
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from distlab.course.teaching.route import tracks
from distlab.grade.solution import root
from tests.cli.kept_log import PATIENCE, Project, until
from tests.half_finished import project_with

pytestmark = pytest.mark.system

PAGE = (root() / "docs/labs/lab5-together.md").read_text()
EXAMPLES = root() / "docs/examples/together"
PRELUDE = """set -e -o pipefail
make() { distlab from-make "$@"; }
"""


class Cluster(Project):
    def __init__(self, folder, lab, options):
        self.lab = lab
        super().__init__(folder)
        self.options = options


def follow(block, folder, environment):
    """Run a block's commands, check that they print its other lines in order, and return their output."""
    commands = re.findall(r"(?m)^\$ (.*)", block)
    done = subprocess.run(
        ["bash", "-c", PRELUDE + "\n".join(commands)], cwd=folder, env=environment, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * PATIENCE,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout
    shown = [line for line in block.splitlines() if not line.startswith("$ ")]
    pattern = "\n(.*\n)*".join(re.escape(line).replace(r"\.\.\.", ".*") for line in shown)
    assert re.search(f"(?m)^{pattern}$" if shown else "", done.stdout), done.stdout
    return done.stdout


def plain_totals(capsys, monkeypatch):
    monkeypatch.setattr("time.sleep", lambda _: None)
    runpy.run_path(EXAMPLES / "orders.py")
    totals = Counter()
    for order in map(json.loads, capsys.readouterr().out.splitlines()):
        totals[order["shop"]] += order["cents"]
    monkeypatch.undo()
    return "".join(f"{shop}\t{cents}\n" for shop, cents in sorted(totals.items()))


def test_the_totals_equal_plain_pythons_although_a_process_of_each_system_is_killed(
    tmp_path, capsys, monkeypatch
):
    expected = plain_totals(capsys, monkeypatch)
    folder = project_with(tmp_path, tracks()[1].parts)
    (folder / "docs").symlink_to(root() / "docs")
    for name, source in re.findall(r'(?s)title="(.+?)"\n(.*?)```', PAGE):
        assert (folder / name).read_text().endswith(source)
    labs = {"2": "lab2_log", "3": "lab3_scheduler", "4": "lab4_transactions"}
    with ExitStack() as stack:
        clusters = {}
        for number, rest in re.findall(r"(?m)^make live LAB=(\d) KEEP=1(.*)", PAGE):
            options = [f"--{word.replace('DATA', 'data')}" for word in shlex.split(rest)]
            clusters[number] = Cluster(folder, labs[number], options)
            clusters[number].start("own")
            stack.callback(lambda cluster=clusters[number]: print(cluster.stop()))
        path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
        environment = clusters["2"].environment | {"PATH": path}
        # Each section is one script, because it may wait for a command in the background.
        found = (re.findall(r"(?s)```console\n(.*?)```", each) for each in PAGE.split("\n## "))
        *sections, last = ("".join(blocks) for blocks in found if blocks)
        _, stream, loaded, mapped = (follow(each, folder, environment) for each in sections)
        with ThreadPoolExecutor() as pool:
            scheduled = pool.submit(follow, last, folder, environment)
            until(lambda: "node-1" in busy_nodes(folder, environment) or scheduled.done())
            os.kill(clusters["3"].nodes()["node-1"].pid, signal.SIGKILL)
        assert all(expected in output for output in (loaded, mapped, scheduled.result()))
        assert all("kill -9" in output for output in (stream, mapped))
        assert clusters["2"].nodes()["b1"].life > 1
        assert max(task["attempt"] for task in tasks(folder, environment)) > 1


def tasks(folder, environment):
    command = ["distlab", "jobs", "status", "1", "--json"]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True)
    return json.loads(done.stdout)[0]["tasks"] if done.returncode == 0 else []


def busy_nodes(folder, environment):
    return {task["node"] for task in tasks(folder, environment) if task["state"] == "RUNNING"}
