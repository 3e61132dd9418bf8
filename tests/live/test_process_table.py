"""Without /proc, as on macOS, processes are still found, and still get their own group."""

import os
import signal
import subprocess

import pytest

from distlab.live.system import forkserver, process_table, process_tree


@pytest.fixture(params=[True, False], ids=["proc", "ps"])
def source(request, monkeypatch):
    if not request.param:
        monkeypatch.setattr(process_table, "has_proc", lambda: False)


@pytest.mark.system
def test_a_process_that_outlives_its_shell_is_a_survivor(source):
    command = ["sh", "-c", "sleep 600 > /dev/null & echo $!"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, process_group=0) as shell:
        orphan = int(shell.communicate()[0])
    try:
        assert orphan in process_tree.survivors(shell.pid)
        assert orphan not in process_tree.survivors(-1)
    finally:
        os.kill(orphan, signal.SIGKILL)


@pytest.mark.system
def test_the_descendants_are_those_that_were_started(source):
    before = set(process_tree.descendants())
    command = ["sh", "-c", "exec 3<&0; cat <&3 & echo $!; wait"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        child = int(shell.stdout.readline())
        found = [pid for pid in process_tree.descendants() if pid not in before]
    assert found == [shell.pid, child]


def test_the_loser_of_the_race_for_a_process_group_goes_on(monkeypatch):
    calls = []

    def refuse(*arguments):
        calls.append(arguments)
        raise PermissionError

    monkeypatch.setattr(os, "setpgid", refuse)
    forkserver._start_group(0)
    assert calls == [(0, 0)]
