"""A command that runs under ``nice`` keeps its low priority in the processes that it forks."""

from pathlib import Path

import pytest

from tests.interpreter import run_python

PROGRAM = """
import os, sys
from distlab.live.system.forkserver import ForkServer

os.nice(19)
reader, writer = os.pipe()
server = ForkServer("tests.live.test_niceness", environment={"PYTHONPATH": os.getcwd()})
server.reap(server.fork(writer))
print(os.read(reader, 100).decode())
"""
SESSION = Path("/proc/self/autogroup")


def prepare():
    pass


def begin(descriptor):
    with Path(f"/dev/fd/{descriptor}").open("w") as pipe:
        pipe.write(SESSION.read_text())


@pytest.mark.system
@pytest.mark.skipif(not SESSION.exists(), reason="this system does not schedule by session")
def test_the_session_of_a_fork_server_has_its_niceness():
    assert run_python("-c", PROGRAM).stdout.split()[1:] == ["nice", "19"]
