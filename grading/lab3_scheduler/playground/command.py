"""Runs a user's command so that none of its processes outlives the container.

A container ends with SIGKILL, so it cannot clean up. It therefore forks a *monitor*, which leaves the node's process
group, starts the command, and kills all its processes as soon as the container's socket closes. If the monitor is
killed instead, the container does that. If both are, the leader of the command's process group kills that group.

A batch script leads its own group, as in Slurm, so a *guard* outside the group does the leader's work. Other commands
do not, because ``setsid`` would then fork, and the task would end early.
"""

from __future__ import annotations

import contextlib
import errno
import math
import os
import select
import shutil
import signal
import socket
import subprocess
import time
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import BinaryIO, Final

import msgspec
from msgspec import Struct

from distlab.batch.notation import memory_text
from distlab.batch.protocol import DEFAULT_PATH, State, Submit, SubmitScript, to_bytes
from distlab.batch.slurm import launch
from distlab.live.system import process_tree

GRACE_SECONDS: Final = 3
"""The time between SIGTERM and SIGKILL."""
_CHECK_SECONDS: Final = 0.1
_MEMORY_CHECK_SECONDS: Final = 0.5
_DISK_RESERVE: Final = 64 << 20
"""The free space that a large log must leave, so that the cluster can still record results."""
_CHUNK: Final = 1 << 20


class Ending(Struct, frozen=True):
    """How a command ended. ``PENDING`` means that it was interrupted, and may run again."""

    state: State
    reason: str = ""
    exit_code: int | None = None


class Command(Struct, frozen=True):
    job: Submit
    variables: Mapping[str, object]
    log: Path
    interruption: Callable[[], Ending | None]
    """Is called periodically, and returns a reason to stop the command."""


def run_command(command: Command) -> Ending:
    process_tree.adopt_orphans()
    ours, theirs = socket.socketpair()
    monitor = os.fork()
    if not monitor:
        try:
            ours.close()
            os.setsid()
            ending = _monitor(command, theirs)
            with contextlib.suppress(ConnectionError):
                theirs.sendall(msgspec.json.encode(ending) + b"\n")
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(0)
    theirs.close()
    with ours, ours.makefile("rb") as replies:
        reply = replies.readline()
    os.waitpid(monitor, 0)
    process_tree.kill_descendants()
    return msgspec.json.decode(reply, type=Ending) if reply else Ending(State.PENDING)


def _monitor(command: Command, container: socket.socket) -> Ending:
    process_tree.adopt_orphans()
    try:
        with command.log.open("wb") as log:
            return _Monitor(command, container, log).run()
    except OSError as error:
        return Ending(State.FAILED, f"the command cannot be run or logged: {error.strerror}")
    finally:
        process_tree.kill_descendants()


class _Monitor:
    def __init__(self, command: Command, container: socket.socket, log: BinaryIO) -> None:
        self._command = command
        self._container = container
        self._log = log
        # The output goes through a pipe, because "> /dev/stderr" would truncate a file.
        self._output, self._commands_output = os.pipe()
        os.set_blocking(self._output, False)
        self._child_exits = _signal_pipe()
        self._is_script = isinstance(command.job, SubmitScript)
        self._guard = _start_guard() if self._is_script else process_tree.start_group_leader()
        self._group = self._guard.pid
        self._started = self._memory_checked = time.monotonic()
        self._exit_code: int | None = None

    def run(self) -> Ending:
        try:
            process = self._start()
        except OSError as error:
            explain = _failure_of_script if self._is_script else _failure_to_start
            ending = explain(self._command, error)
            self._log.write(f"distlab: {ending.reason}\n".encode())
        else:
            ending = self._supervise(process.pid)
        for group in (self._group, self._guard.pid):
            with contextlib.suppress(OSError):  # the command may have killed its own group
                os.killpg(group, signal.SIGKILL)
        self._guard.wait()
        process_tree.kill_descendants()
        self._copy_output()
        return ending

    def _start(self) -> subprocess.Popen[bytes]:
        job = self._command.job
        environment = {}
        for variable in (
            *job.environment,
            *(f"{n}={v}" for n, v in self._command.variables.items()),
        ):
            name, _, value = to_bytes(variable).partition(b"=")
            environment[name] = value
        environment.pop(b"", None)
        # Nodes ignore SIGINT, and nohup ignores SIGHUP. A program would inherit that.
        for number in (signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
            signal.signal(number, signal.SIG_DFL)
        if isinstance(job, SubmitScript):
            return self._start_script(job, environment)
        program = None
        if not job.environment:  # a JSON request; Python's default path still takes precedence
            environment[b"PATH"] = os.fsencode(":".join([DEFAULT_PATH, *os.get_exec_path()]))
            if b"/" not in (name := to_bytes(job.command[0])):
                program = shutil.which(name, path=os.defpath)
        return subprocess.Popen(
            list(map(to_bytes, job.command)),
            executable=program,
            cwd=to_bytes(job.directory),
            env=environment,
            umask=job.umask,
            stdin=subprocess.DEVNULL,
            stdout=self._commands_output,
            stderr=self._commands_output,
            process_group=self._group,
        )

    def _start_script(
        self, job: SubmitScript, environment: Mapping[bytes, bytes]
    ) -> subprocess.Popen[bytes]:
        variables = {os.fsdecode(name): os.fsdecode(value) for name, value in environment.items()}
        script = launch.prepare(job, variables, self._command.log)
        process = subprocess.Popen(
            script.command,
            cwd=to_bytes(job.directory),
            env=script.environment,
            stdin=script.stdin,
            stdout=script.stdout,
            stderr=script.stderr,
            process_group=0,
        )
        self._group = process.pid
        assert self._guard.stdin
        os.write(self._guard.stdin.fileno(), b"%d\n" % process.pid)
        return process

    def _supervise(self, pid: int) -> Ending:
        while self._wait(pid):
            if self._exit_code is not None:
                return self._refusal() or _ending_of(self._exit_code)
            if ending := self._command.interruption() or self._refusal() or self._exceeded_limit():
                if ending.state is not State.OUT_OF_MEMORY:
                    self._terminate(pid)
                return ending
        return Ending(State.PENDING)

    def _refusal(self) -> Ending | None:
        reason = self._is_script and launch.refusal(self._command.log)
        return Ending(State.FAILED, reason) if reason else None

    def _terminate(self, pid: int) -> None:
        """Let all processes clean up. A shell exits at once, so it is not enough to wait for the first one."""
        process_tree.terminate_descendants(self._group)
        deadline = time.monotonic() + GRACE_SECONDS
        next_check = 0.0
        while time.monotonic() < deadline and self._wait(pid):
            # Without /proc, a check runs ps, whose exit ends the next wait at once.
            if self._exit_code is None or time.monotonic() < next_check:
                continue
            next_check = time.monotonic() + _CHECK_SECONDS
            if process_tree.survivors(self._group) <= {self._guard.pid}:
                return

    def _wait(self, pid: int) -> bool:
        """Copy output until a child exits or a check is due. Return False if the container has ended."""
        sources = [self._output, self._child_exits, self._container.fileno()]
        deadline = time.monotonic() + _CHECK_SECONDS
        while (left := deadline - time.monotonic()) > 0:
            ready, _, _ = select.select(sources, [], [], left)
            if self._container.fileno() in ready:
                return False
            self._copy_output()
            if self._child_exits in ready:
                os.read(self._child_exits, _CHUNK)
                self._reap(pid)
                break
        return True

    def _reap(self, pid: int) -> None:
        """Reap the command, and the adopted orphans that have ended."""
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] == pid:
                    self._exit_code = os.waitstatus_to_exitcode(ended[1])

    def _copy_output(self) -> None:
        with contextlib.suppress(BlockingIOError):
            self._log.write(os.read(self._output, _CHUNK))
            self._log.flush()
            if self._log.tell() > _CHUNK and shutil.disk_usage(self._log.name).free < _DISK_RESERVE:
                raise OSError(errno.ENOSPC, "the disk is almost full")

    def _exceeded_limit(self) -> Ending | None:
        job = self._command.job
        now = time.monotonic()
        if now - self._started >= (job.time_limit or math.inf):
            return Ending(State.TIMEOUT, f"it reached its time limit of {job.time_limit} s")
        if job.memory and now - self._memory_checked >= _MEMORY_CHECK_SECONDS:
            self._memory_checked = now
            if (used := process_tree.memory_of_descendants()) > job.memory:
                reason = f"it used {memory_text(used)}, but asked for {memory_text(job.memory)}"
                return Ending(State.OUT_OF_MEMORY, reason)
        return None


def _start_guard() -> subprocess.Popen[bytes]:
    """Start a process that reads a group's ID, and kills that group when its input closes."""
    return subprocess.Popen(
        "trap '' HUP INT TERM; read group || exit; read _; kill -s KILL -- -$group",
        shell=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        process_group=0,
    )


def _signal_pipe() -> int:
    """Return a descriptor that becomes readable when a child exits."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    signal.signal(signal.SIGCHLD, lambda number, frame: None)
    signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
    return reader


def _ending_of(code: int) -> Ending:
    if code < 0:
        reason = f"it was ended by signal {-code} ({signal.strsignal(-code)})"
        return Ending(State.FAILED, reason, 128 - code)
    return (
        Ending(State.FAILED, f"exit code {code}", code) if code else Ending(State.COMPLETED, "", 0)
    )


def _failure_of_script(command: Command, error: OSError) -> Ending:
    file = os.fsdecode(error.filename or "")
    if Path(file).parent == command.log.parent:
        reason = f"cannot run the script: {error.strerror}; check the interpreter in its #! line"
    else:
        reason = f"cannot open {file[-200:]!r}: {error.strerror}"
    return Ending(State.FAILED, reason, 1)


def _failure_to_start(command: Command, error: OSError) -> Ending:
    """Explain the error, with the exit code that a shell would return."""
    job = command.job
    directory = os.fsdecode(to_bytes(job.directory))
    program = os.fsdecode(to_bytes(job.command[0]))
    if os.fsdecode(error.filename or "") == directory != program:
        return Ending(State.FAILED, f"cannot enter {directory[-100:]!r}: {error.strerror}", 126)
    is_here = os.path.isfile(Path(directory, program))  # noqa: PTH113 - Path.is_file raises for a long name
    if is_here and "/" not in program:
        advice = "it is not on the PATH; write ./ in front of it"
    elif is_here and error.errno == errno.EACCES:
        advice = "it is not executable; run chmod +x on it"
    elif is_here and error.errno in (errno.ENOENT, errno.ENOEXEC):
        advice = (
            "its first line must name an interpreter, such as #!/bin/sh, without a Windows line end"
        )
    elif error.errno == errno.ENOENT:
        advice = "command not found" + (
            "; a line for the shell needs --wrap" if " " in program else ""
        )
    else:
        advice = str(error.strerror)
    code = 127 if error.errno == errno.ENOENT else 126
    return Ending(State.FAILED, f"cannot run {program[:100]!r}: {advice}", code)
