"""``distlab grade --search`` finds bugs that keep full points."""

import re
import signal
import subprocess
import time
from pathlib import Path

import click
import pytest

from distlab.cli.student.search import parse_duration
from tests.cli.test_commands import COMMAND, FORGETFUL, planted
from tests.grade.toygrader import reference
from tests.live.listing import below

AFTER_THREE_RESTARTS = """
from distlab.grade.limits.cpu_limit import processor_time
processor_time.share = 0.2  # ends a hang sooner

_on_start = Keeper.on_start

def on_start(self):
    _on_start(self)
    if self._context.incarnation >= 3:
        {}

Keeper.on_start = on_start
"""


def words(done):
    return " ".join((done.stdout + done.stderr).split())


@pytest.mark.system
@pytest.mark.parametrize(
    ("bug", "expected"),
    [
        ("self.kept = []", "BROKEN TOY-S1"),
        ("raise KeyError(4)", "CRASHED KeyError in on_start"),
        ("self.probe = lambda: 7", "CRASHED"),
        ("while True: pass", "STUCK"),
        ("import os; os._exit(1)", "ended its process"),
    ],
)
def test_a_bug_that_keeps_full_points_is_found(tmp_path, bug, expected):
    toy = planted(tmp_path, reference() + AFTER_THREE_RESTARTS.format(bug))
    # Without crashes in its random runs, grading restarts the server at most twice.
    generator = toy.root / "grading/lab9_toy/storing/generate.py"
    generator.write_text(generator.read_text().replace("draw.crash, ", ""))
    part = generator.with_name("__init__.py")
    part.write_text(part.read_text().replace("FaultKind.DISK", "FaultKind.POWER"))
    done = toy.run("grade", "--lab", "9", "--search", "30s", "--jobs", "1", "--details")
    shown = words(done)
    assert done.returncode == 1, shown
    assert "10/10 points" in shown
    assert expected in shown
    assert shown.endswith("Your points are unchanged: 10/10.")
    replayed = toy.run("replay", "--id", re.search(r"replay ID=(\w+)", shown)[1])
    assert replayed.returncode == (3 if "_exit" in bug else 1), words(replayed)
    if "BROKEN" in expected:
        assert "minimized from" in shown
        assert "still broken" in words(replayed).lower()


@pytest.mark.system
def test_without_a_finding_the_runs_are_counted(tmp_path):
    done = planted(tmp_path).run("grade", "--search", "4s")
    assert done.returncode == 0
    assert re.search(r"found no failure in [1-9][\d,]* runs", words(done))


@pytest.mark.system
def test_a_part_without_full_points_is_not_searched(tmp_path):
    done = planted(tmp_path, FORGETFUL).run("grade", "--search", "1h")
    assert done.returncode == 1
    assert "Nothing to search" in done.stdout


@pytest.mark.system
def test_ctrl_c_ends_the_search_and_its_processes(tmp_path):
    toy = planted(tmp_path)
    with subprocess.Popen(
        [*COMMAND, "grade", "--search", "50s", "--jobs", "2"],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env=toy.environment,
        text=True,
    ) as running:
        assert any("Searching 1 part" in line for line in running.stdout)
        while len(children := below(running.pid)) < 3 and running.poll() is None:
            time.sleep(0.05)  # until the fork server has a child for each job
        running.send_signal(signal.SIGINT)
        rest = running.stdout.read()
    assert running.returncode == 130
    assert "The search found no failure in" in rest
    assert "Traceback" not in rest
    assert not any(Path(f"/proc/{pid}").exists() for pid in children)


def test_durations():
    assert [parse_duration(text) for text in ("30s", "10m", "1h", "1.5H")] == [30, 600, 3600, 5400]


@pytest.mark.parametrize("text", ["", "10", "0s", "-1m", "ten", "1d", "infh"])
def test_a_bad_duration_is_a_usage_error(text):
    with pytest.raises(click.UsageError, match="such as 30s, 10m or 1h"):
        parse_duration(text)
