"""Starts, measures and kills the sandbox process.

The child inherits only its socket, and has a minimal environment and no standard input or output. It confines
itself before it imports the submission (:mod:`distlab.grader.sandbox.confine`). Its process ID is read from the
socket (SCM_CREDENTIALS), which is correct in any namespace.
"""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import distlab
from distlab.core.errors import ScenarioError
from distlab.grade.project.layout import root
from distlab.grader.sandbox import handle
from distlab.grader.sandbox.affinity import draw_near
from distlab.grader.sandbox.channel import Closed
from distlab.grader.sandbox.confine import PROCESSOR_LIMIT, hindrance
from distlab.grader.sandbox.frames import Prepare

STARTING_LIMIT = 600.0
"""The timeout for the sandbox's first message, in seconds. No student code has run yet, but the machine may be busy."""

LAST_MOMENT = 0.5
"""Seconds that a process may live after its socket is closed."""

_CREDENTIALS = struct.Struct("3i")


def spawn_child(command: Sequence[str], inherited: socket.socket) -> subprocess.Popen[bytes]:
    """Start ``command``, which inherits this socket and nothing else."""
    return subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        pass_fds=[inherited.fileno()],
        env={
            "PYTHONHASHSEED": os.environ.get("PYTHONHASHSEED", "0"),
            "PYTHONPATH": str(Path(distlab.__file__).parents[1]),
            "DISTLAB_ROOT": str(root()),
        },
    )


class ForkServer:
    """A sandbox process that has loaded no submission, from which others can be forked quickly."""

    def __init__(self, prepare: Prepare | None = None) -> None:
        """With ``prepare``, the server imports the given modules that the grader has used."""
        ahead = []
        if prepare is not None and not prepare.mutant:
            ahead = [prepare.package, prepare.folders[0], *filter(sys.modules.get, prepare.given)]
        self._sock, theirs = socket.socketpair()
        with theirs:
            self._process = spawn_child([*_command(theirs), "forkserver", *ahead], theirs)

    def fork(self, theirs: socket.socket) -> None:
        """Fork a process that gets this socket."""
        socket.send_fds(self._sock, [b"."], [theirs.fileno()])

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        self._sock.close()


def _command(inherited: socket.socket) -> list[str]:
    return [sys.executable, "-P", "-m", "distlab.grader.sandbox.inside", str(inherited.fileno())]


class Child:
    """A sandbox process, which is either started directly or forked by a fork server."""

    def __init__(self, fork_server: ForkServer | None = None) -> None:
        if reason := hindrance():
            raise ScenarioError(reason)
        self.socket, theirs = socket.socketpair()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        self._process: subprocess.Popen[bytes] | None = None
        with theirs:
            if fork_server is None:
                self._process = spawn_child(_command(theirs), theirs)
            else:
                fork_server.fork(theirs)
        self._number = self._greeted()
        self._handle = handle.opened(self._number)
        self._is_killed = False

    def _greeted(self) -> int:
        """Wait for the first message; returns the sender's process id, from the kernel."""
        self.socket.settimeout(STARTING_LIMIT)
        try:
            greeting, extra, _, _ = self.socket.recvmsg(1, socket.CMSG_SPACE(_CREDENTIALS.size))
        except OSError:
            greeting, extra = b"", []
        if not greeting or not extra:
            if self._process is not None:
                self._process.kill()
            raise Closed
        self.socket.settimeout(None)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 0)
        return int(_CREDENTIALS.unpack(extra[0][2])[0])

    def draw_near(self) -> None:
        """Give the process this thread's CPU affinity (:mod:`~distlab.grader.sandbox.affinity`)."""
        if not self._is_killed:
            draw_near(self._number)

    def processor_seconds(self) -> float:
        """Return the CPU seconds used so far. Raises ``Closed`` if the process has ended."""
        # Linux: the clock of a process is named by its id (clock_getcpuclockid(3)).
        try:
            return time.clock_gettime((~self._number << 3) | 2)
        except OSError:
            raise Closed from None

    def is_waiting(self) -> bool:
        """Return whether the process is sleeping or has ended, as opposed to runnable, waiting for a disk, or
        stopped.
        """
        try:
            stat = Path(f"/proc/{self._number}/stat").read_text(encoding="utf-8")
        except OSError:
            return True
        return stat.rpartition(")")[2].split()[0] in "SZ"

    def ask_where_it_stands(self) -> None:
        with contextlib.suppress(OSError):
            handle.send(self._handle, signal.SIGVTALRM)

    def how_it_ended(self) -> str:
        """Return a short description of how the process ended."""
        if self._process is None:
            return "a separate process for one incarnation"
        try:
            code = self._process.wait(LAST_MOMENT)
        except subprocess.TimeoutExpired:
            return "it closed its socket"
        match -code:
            case signal.SIGXCPU:
                return f"it used more than {PROCESSOR_LIMIT} s of CPU time"
            case int(number) if number > 0:
                return f"signal {signal.Signals(number).name}"
        return f"exit code {code}"

    def kill(self) -> None:
        if self._is_killed:
            return
        self._is_killed = True
        with contextlib.suppress(OSError):
            handle.send(self._handle, signal.SIGKILL)
        if self._process is not None:
            self._process.kill()
            self._process.wait()
        os.close(self._handle)
        self.socket.close()
