"""The incident drill, operated through its commands as from a second terminal."""

import os
import re
import subprocess
import sys

import pytest

from distlab.cli.program import run
from distlab.grade.solution import load_definition, root


@pytest.fixture
def project(tmp_path, monkeypatch):
    """A project of its own, so that the test does not meet a drill that is running in the checkout."""
    load_definition("lab9_store")
    for name in ("grading", "labs"):
        (tmp_path / name).symlink_to(root() / name)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.setattr(sys, "path", [*sys.path])
    return tmp_path


def test_commands_need_a_running_drill(project, capsys):
    assert run(["drill", "history"]) == 3
    assert "no incident is in progress" in capsys.readouterr().err


@pytest.mark.system
def test_an_incident_can_be_diagnosed_and_repaired(project, capsys):
    def command(*words, code=0):
        assert run(["drill", *words]) == code
        return capsys.readouterr().out

    arguments = [sys.executable, "-m", "distlab", "drill", "--seed", "0", "--minutes", "2"]
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True) as drill:
        try:
            assert any("ALERT" in line for line in drill.stdout)
            status = command("status")
            assert status.count("no reply") >= 2
            assert "in gcd" in command("stack", "gw1")
            version = re.search(r'version (\d+) .*\n.*-> "0"', command("history"))[1]
            command("rollback", "99", code=2)
            command("answer", version, "crash", code=1)
            command("rollback", version)
            command("restart", "gw1", "gw2")
            assert "Correct" in command("answer", version, "busy-loading")
            assert "Service is restored" in drill.stdout.read()
            assert drill.wait() == 0
        finally:
            drill.terminate()
    for pid in re.findall(r"pid (\d+)", status):
        with pytest.raises(ProcessLookupError):
            os.kill(int(pid), 0)
