"""However a run ends, no process of it remains."""

import gc
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from distlab.core.cluster import Cluster, Member
from distlab.live import Live
from distlab.live.system.forkserver import ForkServer
from tests.live.helpers import COUNTER, KV, eventually, processes
from tests.programs import wrong

pytestmark = pytest.mark.system

ROOT = Path(__file__).parents[2]

PROGRAM = """
import sys
from distlab.core import SECOND
from distlab.live import Live
from distlab.live.system.forkserver import fork_server
from tests.live.helpers import COUNTER
from tests.programs import counter

with Live(COUNTER, proxied=True) as live:
    live.call("counter", counter.Begin())
    folder = live.folder / "nodes" / "counter" / "disk"
    assert live.wait(lambda: (folder / "forever").exists())
    print(live.pid("counter"), live._supervisor.proxy.pid, live.folder, live._launch_spec._sockets, flush=True)
    if sys.argv[1] == "stuck":
        live.pause("counter", 60 * SECOND)
    if sys.argv[1] == "exception":
        raise ValueError("the supervisor has a bad day")
    if sys.argv[1] == "exit":
        sys.exit(3)
    if sys.argv[1] == "no server":
        fork_server().close()
        sys.exit(3)
    print("waiting", flush=True)
    live.run_for(60 * SECOND)
"""


ELSEWHERE = """
import os
import distlab.live.system.parent_death

distlab.live.system.parent_death._libc = None
fork = os.fork


def fork_alone():
    threads = len(os.listdir("/proc/self/task"))
    if threads > 1:
        open(os.environ["FORKED"], "a").write(f"{os.getpid()} forks and has {threads} threads")
    return fork()


os.fork = fork_alone
"""
"""Startup code for each process: it disables the parent-death signal and records any fork with running threads."""


@pytest.fixture(params=["linux", "elsewhere"])
def run(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Runs]:
    runs = Runs(tmp_path if request.param == "elsewhere" else None)
    yield runs
    for folder in (runs.folder, runs.sockets):  # what kill -9 of the supervisor leaves behind
        shutil.rmtree(folder, ignore_errors=True)
    assert not (tmp_path / "forked").exists(), (tmp_path / "forked").read_text()


class Runs:
    """A supervisor in a process of its own, with a node that has a job, and a proxy."""

    def __init__(self, elsewhere: Path | None) -> None:
        self.environment = {**os.environ}
        if elsewhere is not None:
            (elsewhere / "sitecustomize.py").write_text(ELSEWHERE)
            more = {"PYTHONPATH": str(elsewhere), "FORKED": str(elsewhere / "forked")}
            self.environment |= more

    def start(self, how: str) -> None:
        self.process = subprocess.Popen(
            [sys.executable, "-c", PROGRAM, how],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            cwd=ROOT,
            env=self.environment,
        )
        assert self.process.stdout is not None
        node, proxy, self.folder, self.sockets = self.process.stdout.readline().split()
        self.groups = int(node), int(proxy)

    def signal_when_waiting(self, number: int) -> None:
        assert self.process.stdout is not None
        assert self.process.stdout.readline() == "waiting\n"
        assert all(processes(group) for group in self.groups)
        self.process.send_signal(number)

    def errors(self) -> str:
        return self.process.communicate(timeout=20)[1]

    def leaves_nothing(self) -> bool:
        return eventually(lambda: not any(processes(group) for group in self.groups))


def test_no_process_remains_after_ctrl_c(run: Runs) -> None:
    run.start("wait")
    run.signal_when_waiting(signal.SIGINT)
    assert "KeyboardInterrupt" in run.errors()
    assert run.leaves_nothing()
    assert not Path(run.folder).exists()
    assert not Path(run.sockets).exists()


def test_no_process_remains_after_an_exception(run: Runs) -> None:
    run.start("exception")
    assert "the supervisor has a bad day" in run.errors()
    assert run.leaves_nothing()


def test_no_process_remains_after_exit(run: Runs) -> None:
    run.start("exit")
    run.errors()
    assert run.process.returncode == 3
    assert run.leaves_nothing()


def test_a_run_ends_quietly_if_its_fork_server_is_closed_first(run: Runs) -> None:
    """A second Ctrl-C has this effect."""
    run.start("no server")
    assert run.errors() == ""
    assert run.leaves_nothing()


@pytest.mark.parametrize("how", ["wait", "stuck"])
def test_no_process_remains_after_kill_9_of_the_supervisor(run: Runs, how: str) -> None:
    run.start(how)
    run.signal_when_waiting(signal.SIGKILL)
    run.errors()
    assert run.process.returncode == -signal.SIGKILL
    assert run.leaves_nothing()


SLEEPER = """
import time
import distlab.live.system.parent_death

def prepare():
    distlab.live.system.parent_death._libc = None

def begin():
    time.sleep(600)
"""


def test_a_fork_server_ends_the_children_that_cannot_notice_the_end_of_its_client(tmp_path):
    (tmp_path / "sleeper.py").write_text(SLEEPER)
    server = ForkServer("sleeper", environment={"PYTHONPATH": str(tmp_path)})
    child = server.fork()
    try:
        assert processes(child)
        server._socket.close()
        assert eventually(lambda: not processes(child))
    finally:
        server.close()
        if processes(child):
            os.killpg(child, signal.SIGKILL)


def test_no_process_remains_after_sigterm(run: Runs) -> None:
    run.start("wait")
    run.signal_when_waiting(signal.SIGTERM)
    run.errors()
    assert run.leaves_nothing()


def test_ctrl_c_at_a_terminal_reaches_the_supervisor_alone() -> None:
    with Live(KV) as live:
        groups = {os.getpgid(live.pid(address) or 0) for address in ("store", "client")}
    assert os.getpgrp() not in groups


def descriptors() -> int:
    """Count this process's open files, if the system reports them. Unreferenced files are excluded."""
    gc.collect()
    folder = Path("/proc/self/fd")
    return len(list(folder.iterdir())) if folder.exists() else 0


def test_nothing_leaks_after_many_runs_in_one_process() -> None:
    before = descriptors()
    for _ in range(3):
        with Live(COUNTER) as live:
            group = live.pid("counter")
        assert group is not None
        assert not processes(group)
    assert descriptors() == before


def test_a_node_that_hangs_is_killed_too() -> None:
    with Live(Cluster({"wrong": Member(wrong.Wrong)})) as live:
        live.call("wrong", wrong.Hang())
        assert live.wait(lambda: "hanging" in live.log("wrong"))
        group = live.pid("wrong")
    assert group is not None
    assert not processes(group)
