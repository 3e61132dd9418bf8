"""Child processes of the supervisor: start, stop, continue, kill.

Each child leads a process group of its own, so that SIGSTOP and SIGKILL reach all processes that it has started, and
Ctrl-C at a terminal reaches the supervisor alone. The child and all its forks hold the other end of a channel: end of
file means that all of them are gone.
"""

from __future__ import annotations

import os
import signal
import socket
from contextlib import suppress
from pathlib import Path

from distlab.live.system.forkserver import fork_server
from distlab.live.wire.child_protocol import Channel, ControlMessage, Ended, FromChild

_FROM_OUTSIDE = (
    signal.SIGKILL, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2
)  # fmt: skip
"""The signals that people send. Others, such as SIGSEGV, mean that the program has crashed."""


class Child:
    """A process group: one child, and all processes that it has started, with the channel to one of its nodes."""

    def __init__(self, errors: Path, parent_pipe: int, nodes: int = 1) -> None:
        """Start a process, whose standard error goes to ``errors``. ``siblings`` has one child for each node."""
        pairs = [socket.socketpair() for _ in range(nodes)]
        first, *more = (theirs.fileno() for _, theirs in pairs)
        with errors.open("ab") as file:
            pid = fork_server().fork(first, file.fileno(), parent_pipe, *more)
        children = [self, *(Child.__new__(Child) for _ in more)]
        for child, (ours, theirs) in zip(children, pairs, strict=True):
            theirs.close()
            child._attach(pid, ours, children)

    def _attach(self, pid: int, end: socket.socket, siblings: list[Child]) -> None:
        end.setblocking(False)
        self.pid = pid
        self.siblings = siblings
        """All children that share this process, including this one."""
        self.code: int | None = None
        """The exit code, once the process has been reaped."""
        self.channel = Channel(end, FromChild)
        self.ended: Ended | None = None
        """The child's report of why it ended, if it sent one."""
        self.is_killed = False
        """Whether :meth:`kill` was called."""
        self.is_paused = False
        self.paused_until = 0

    @property
    def is_unknown(self) -> bool:
        """Whether the process is on another host, which is silent."""
        return False

    @property
    def is_lost(self) -> bool:
        """Whether the process, which has ended, was on another host and was killed from outside the run."""
        return False

    @property
    def outside_signal(self) -> str:
        """The name of the signal with which another program ended this process, or an empty string."""
        is_explained = self.is_killed or any(one.ended for one in self.siblings)
        if is_explained or self.code is None or -self.code not in _FROM_OUTSIDE:
            return ""
        return signal.Signals(-self.code).name

    def send(self, message: ControlMessage) -> None:
        self.channel.send(message)

    def pause(self) -> None:
        """Send SIGSTOP to the process group."""
        for child in self.siblings:
            child.is_paused = True
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Send SIGCONT to the process group."""
        for child in self.siblings:
            child.is_paused = False
        self._signal(signal.SIGCONT)

    def kill(self) -> None:
        """Send SIGKILL to the process group. The channel reaches end of file when all its processes have exited."""
        for child in self.siblings:
            child.is_killed = True
        self._signal(signal.SIGKILL)

    def force_exit(self) -> None:
        """Kill a process that has closed a channel but may still run. This does not count as :meth:`kill`."""
        self._signal(signal.SIGKILL)

    def reap(self) -> int:
        """Wait for a child whose channel has ended; returns its exit code, negative for a signal."""
        self.force_exit()
        self.channel.close()
        code = self._wait() if self.code is None else self.code
        for child in self.siblings:
            child.code = code
        return code

    def _wait(self) -> int:
        return fork_server().reap(self.pid)

    def _signal(self, number: int) -> None:
        if self.code is not None:  # another process may now have the ID
            return
        # macOS raises PermissionError for a zombie's process group.
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(self.pid, number)
