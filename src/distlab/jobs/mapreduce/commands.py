"""Runs a user's shell command in a process group that ends with the attempt."""

from __future__ import annotations

import functools
import os
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any, BinaryIO

from distlab.jobs import JobFailed
from distlab.live.system.process_tree import start_group_leader

_group_leader = functools.cache(start_group_leader)


def end_commands() -> None:
    """Kill whatever the commands have left running. A worker's attempt does that by exiting."""
    if _group_leader.cache_info().currsize:
        _group_leader().communicate()
        _group_leader.cache_clear()


def _drain(pipe: Any, file: BinaryIO) -> None:
    with pipe:
        shutil.copyfileobj(pipe, file)
    file.flush()


def run_command(
    command: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO, accepted: int = 0
) -> None:
    """Run the command on these files. Raises ``JobFailed`` unless its exit code is 0 or ``accepted``."""
    # Without pipefail, a mapper that crashes in front of a "| sort" would succeed.
    process = subprocess.Popen(
        ["bash", "-o", "pipefail", "-c", command],
        stdin=stdin,
        stdout=subprocess.PIPE,  # "> /dev/stdout" would truncate a file
        stderr=subprocess.PIPE,
        process_group=_group_leader().pid,
    )
    with ThreadPoolExecutor() as pool:
        try:
            list(pool.map(_drain, (process.stdout, process.stderr), (stdout, stderr)))
        except BaseException:
            end_commands()  # Ctrl-C does not reach their group, and the pool would wait for them
            process.wait()
            raise
    code = process.wait()
    if code in (-signal.SIGKILL, 128 + signal.SIGKILL):  # no record is to blame
        raise ChildProcessError(f"the command {command!r} was killed, perhaps for lack of memory")
    if code == 128 + signal.SIGPIPE:
        raise ChildProcessError(
            f"a part of {command!r} stopped reading, which can hide an error: replace head with sed -n 1,10p"
        )
    if code not in (0, accepted):
        stderr.seek(max(0, stderr.seek(0, os.SEEK_END) - 2000))
        said = stderr.read().decode(errors="replace").splitlines()
        lines = [line for line in said if not line.startswith("reporter:")][-10:]
        ending = f"exit code {code}" if code > 0 else f"signal {-code}"
        raise JobFailed("\n  ".join([f"the command {command!r} ended with {ending}", *lines]))
