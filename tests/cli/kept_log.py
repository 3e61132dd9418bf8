"""A temporary project with a running playground: lab 2's log, unless a subclass names another lab."""

import contextlib
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from distlab.live.supervision.control_socket import ControlClient
from tests.command_line import COMMAND
from tests.live.json_client import call, connected
from tests.live.listing import below, listing

ROOT = Path(__file__).resolve().parents[2]
PATIENCE = 120
"""The timeout in seconds. It is long because the machine may be busy."""


def until(condition):
    """Poll the condition and return its first true value."""
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < deadline, "it did not happen"
        time.sleep(0.02)
    return found


class Project:
    """A temporary project with a running log cluster."""

    lab = "lab2_log"

    def __init__(self, folder: Path) -> None:
        for name in ("labs", "grading"):
            if not (folder / name).exists():
                (folder / name).symlink_to(ROOT / name)
        self.folder = folder
        self.run = folder / ".distlab" / "live" / self.lab
        self.environment = {
            **os.environ,
            "DISTLAB_ROOT": str(folder),
            "NO_COLOR": "1",
            "DISTLAB_KAFKA_PORT": "0",
            "DISTLAB_ZOOKEEPER_PORT": "0",
        }
        self.options: list[str] = []
        self.server: subprocess.Popen[str] | None = None

    def start(self, solution: str = "reference") -> None:
        self.server = subprocess.Popen(
            [*COMMAND, "live", "--lab", self.lab, "--keep", "--solution", solution, *self.options],
            cwd=self.folder, env=self.environment, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
        socket_path = self.run / "door"
        deadline = time.monotonic() + 60
        while not socket_path.exists():
            assert self.server.poll() is None, self.server.communicate()[0]
            assert time.monotonic() < deadline
            time.sleep(0.05)

    def stop(self) -> str:
        assert self.server is not None
        self.server.send_signal(signal.SIGINT)
        shown, _ = self.server.communicate(timeout=30)
        return shown

    def kill_all(self) -> None:
        """Kill the command and all of its processes with SIGKILL."""
        assert self.server is not None
        processes = [self.server.pid, *below(self.server.pid)]
        for number in (signal.SIGSTOP, signal.SIGKILL):  # stopped processes cannot react
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
        self.server.communicate(timeout=30)
        until(lambda: all(row.state[0] == "Z" for row in listing() if row.pid in processes))
        (self.run / "door").unlink()  # `start` waits for this file

    def control(self):
        return ControlClient(Path(until((self.run / "door").read_text)))

    def call(self, node, op, /, **args):
        """Send a JSON request, and return the reply."""
        with connected((self.run / "endpoint").read_text()) as socket:
            return call(socket, node, op, **args)

    def nodes(self):
        with self.control() as control:
            return {node.name: node for node in control.probe().nodes}

    def crash(self, node, seconds=1):
        with self.control() as control:
            control.crash(node, int(seconds * 1e6))

    def take_down(self, node, seconds=3600):
        """Kill a node, and return once the cluster has seen its process end."""
        pid = self.nodes()[node].pid
        self.crash(node, seconds)
        until(lambda: pid is None or self.nodes()[node].pid != pid)

    def restart(self, node):
        """Start a node that is down, and wait for its process."""
        life = self.nodes()[node].life
        self.crash(node, 0)
        until(lambda: (now := self.nodes()[node]).life > life and now.state != "starting")

    def log(self, *words: str, given: str = "", code: int | None = 0) -> str:
        """Run a command and return its stdout and stderr. Check its exit code, if one is given."""
        done = subprocess.run(
            [*COMMAND, "log", *words], cwd=self.folder, env=self.environment,
            input=given, capture_output=True, text=True, check=False, timeout=60,
        )  # fmt: skip
        assert code in (None, done.returncode), done.stdout + done.stderr
        return done.stdout + done.stderr

    def begin(self, *words: str) -> subprocess.Popen[str]:
        """Start a long-running command. The caller must stop it."""
        return subprocess.Popen(
            [*COMMAND, "log", *words], cwd=self.folder, env=self.environment, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip


class HttpProject(Project):
    def start(self):
        self.environment["DISTLAB_HTTP_PORT"] = "0"
        super().start()
        self.port = next(
            int(found[1])
            for line in self.server.stdout
            if (found := re.search(r"serving http://127.0.0.1:(\d+)", line))
        )
        self.host = f"127.0.0.1:{self.port}"
