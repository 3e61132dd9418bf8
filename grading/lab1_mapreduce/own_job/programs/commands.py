"""Runs a user's shell command so that none of its processes outlives the attempt."""

from __future__ import annotations

import functools
import os
import subprocess
from typing import BinaryIO

from distlab.jobs import JobFailed


@functools.cache
def _group_leader() -> subprocess.Popen[bytes]:
    """Start a process that kills its group when its input closes, which happens even if this process is killed."""
    return subprocess.Popen(
        "read _; kill -s KILL 0",
        shell=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        process_group=0,
    )


def run_command(
    command: str, stdin: BinaryIO, stdout: BinaryIO, stderr: BinaryIO, accepted: int = 0
) -> None:
    """Run the command on these files. Raises ``JobFailed`` unless its exit code is 0 or ``accepted``."""
    # Without pipefail, a mapper that crashes in front of a "| sort" would succeed.
    code = subprocess.call(
        ["bash", "-o", "pipefail", "-c", command],
        stdin=stdin,
        stdout=stdout,
        stderr=stderr,
        process_group=_group_leader().pid,
    )
    closed_pipe = 141  # the usual result of "| head"
    if code not in (0, accepted, closed_pipe):
        stderr.seek(max(0, stderr.seek(0, os.SEEK_END) - 2000))
        said = stderr.read().decode(errors="replace").splitlines()
        lines = [line for line in said if not line.startswith("reporter:")][-10:]
        ending = f"exit code {code}" if code > 0 else f"signal {-code}"
        raise JobFailed("\n  ".join([f"the command {command!r} ended with {ending}", *lines]))
