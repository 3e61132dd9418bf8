"""Starts, measures and kills the process of the inside.

The child inherits only its socket, and has no standard input and output and a minimal environment. It applies its
sandbox before it imports the submission (:mod:`distlab.grade.sandbox.confine`). Its process id comes from the socket
(SCM_CREDENTIALS), which is right in any namespace.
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
from distlab.grade.sandbox import handle
from distlab.grade.sandbox.affinity import draw_near
from distlab.grade.sandbox.channel import Closed
from distlab.grade.sandbox.confine import PROCESSOR_LIMIT, hindrance
from distlab.grade.solution import root

STARTING_LIMIT = 600.0
"""Timeout in seconds for the first message of the inside. No student code has run by then, but machines are busy."""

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
    """Fork server: an inside without a submission, from which others are forked quickly."""

    def __init__(self) -> None:
        self._sock, theirs = socket.socketpair()
        with theirs:
            self._process = spawn_child([*_command(theirs), "forkserver"], theirs)

    def fork(self, theirs: socket.socket) -> None:
        """Fork a process that gets this socket."""
        socket.send_fds(self._sock, [b"."], [theirs.fileno()])

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        self._sock.close()


def _command(inherited: socket.socket) -> list[str]:
    return [sys.executable, "-P", "-m", "distlab.grade.sandbox.inside", str(inherited.fileno())]


class Child:
    """The process of an inside: started, or forked by a fork server."""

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
        """Let the process run where this thread may (:mod:`~distlab.grade.sandbox.affinity`)."""
        if not self._is_killed:
            draw_near(self._number)

    def processor_seconds(self) -> float:
        """Processor seconds used so far. Raises ``Closed`` if the process has ended."""
        # Linux: the clock of a process is named by its id (clock_getcpuclockid(3)).
        try:
            return time.clock_gettime((~self._number << 3) | 2)
        except OSError:
            raise Closed from None

    def is_waiting(self) -> bool:
        """Whether the process sleeps or has ended: it is not runnable, waiting for a disk, or stopped."""
        try:
            stat = Path(f"/proc/{self._number}/stat").read_text()
        except OSError:
            return True
        return stat.rpartition(")")[2].split()[0] in "SZ"

    def ask_where_it_stands(self) -> None:
        with contextlib.suppress(OSError):
            handle.send(self._handle, signal.SIGVTALRM)

    def how_it_ended(self) -> str:
        """The reason for its end, in a few words."""
        if self._process is None:
            return "a life by itself"
        try:
            code = self._process.wait(LAST_MOMENT)
        except subprocess.TimeoutExpired:
            return "it closed its end"
        match -code:
            case signal.SIGXCPU:
                return f"it used more than {PROCESSOR_LIMIT} s of processor time"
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
