"""``distlab docs`` finds a free port, and explains what is missing."""

import os
import socket
import tomllib
from pathlib import Path

import pytest

from distlab.cli.program import SETUP, USAGE, run
from distlab.cli.student import docs

PROJECT = Path(__file__).resolve().parents[2]


@pytest.fixture(autouse=True)
def started(monkeypatch):
    """The MkDocs commands that would have replaced this process."""
    commands = []
    monkeypatch.chdir(PROJECT)
    monkeypatch.setattr(os, "execve", lambda _, command, __: commands.append(command))
    return commands


@pytest.fixture
def taken(monkeypatch):
    """The default port, on which another server listens."""
    with socket.socket() as other:
        other.bind((docs.HOST, 0))
        other.listen()
        monkeypatch.setattr(docs, "DEFAULT_PORT", port := other.getsockname()[1])
        monkeypatch.setattr(docs, "PORTS_TRIED", 200)
        yield port


@pytest.mark.system
def test_the_next_free_port_is_used(taken, started, capsys):
    assert run(["docs"]) == 0
    host, port = started[0][-1].split(":")
    assert host == "127.0.0.1"
    assert int(port) > taken
    said = capsys.readouterr().out
    assert f"Port {taken} is in use" in said
    assert f"http://127.0.0.1:{port}/" in said
    assert run(["docs", "--port", port]) == 0
    assert started[1] == started[0]


@pytest.mark.system
def test_a_requested_port_is_not_replaced(taken, started, capsys):
    assert run(["docs", "--port", str(taken)]) == SETUP
    assert f"port {taken} is in use: try make docs PORT=" in capsys.readouterr().err
    assert not started


@pytest.mark.parametrize("port", ["abc", "-1", "0", "65536", "²"])
def test_an_invalid_port_is_refused(port, capsys):
    assert run(["docs", "--port", port]) == USAGE
    assert "is not a port: give a number" in capsys.readouterr().err


def test_without_mkdocs_one_line_names_the_packages_of_the_extra(monkeypatch, capsys):
    monkeypatch.setattr("distlab.cli.extras.find_spec", lambda name: name != "material")
    assert run(["docs"]) == SETUP
    (line,) = capsys.readouterr().err.splitlines()
    project = tomllib.loads((PROJECT / "pyproject.toml").read_text())["project"]
    wanted = " ".join(f"'{one}'" for one in project["optional-dependencies"]["docs"])
    assert line.endswith(f"-m pip install {wanted}")
