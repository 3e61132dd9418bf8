"""distlab works next to editors, installers and other projects' tests."""

import os
import subprocess
import sys

import pytest

from distlab.cli.student.watch import stamp, unparsed
from distlab.grade.project import commands
from tests.grade.toygrader import grade, reference, tree

LITTER = ["._keeper.py", "keeper (1).py", "flycheck_keeper.py", ".history/keeper.py", "keeper.py~"]


@pytest.mark.system
def test_an_editors_files_affect_neither_watching_nor_grading(tmp_path):
    lab = tree(tmp_path, reference()) / "labs/lab9_toy"
    before = stamp(lab)
    (lab / ".#keeper.py").symlink_to("student@laptop.42")
    for name in LITTER:
        (lab / name).parent.mkdir(exist_ok=True)
        (lab / name).write_bytes(b"\0import time; def (")
    assert (unparsed(lab), stamp(lab)) == ("", before)
    assert grade(tmp_path).earned == 10
    (lab / "helper.py").write_text("def (")
    assert unparsed(lab).startswith("helper.py, line 1")


@pytest.mark.system
@pytest.mark.parametrize("value", ["x" * 300, "loop"])
def test_the_pytest_plugin_accepts_any_option_of_an_unrelated_project(tmp_path, value):
    (tmp_path / "loop").symlink_to("loop")
    (tmp_path / "conftest.py").write_text(
        "def pytest_addoption(parser): parser.addoption('--token')"
    )
    (tmp_path / "test_one.py").write_text("def test_one(): pass")
    environment = {name: text for name, text in os.environ.items() if name != "DISTLAB_ROOT"}
    command = [sys.executable, "-m", "pytest", "--token", value]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("has_pip", "start"), [(True, sys.executable), (False, "uv pip install")])
def test_an_install_command_suits_the_environment(monkeypatch, has_pip, start):
    monkeypatch.setattr(commands, "find_spec", lambda name: has_pip)
    command = commands.install_command("aiohttp>=3")
    assert command.startswith(start)
    assert sys.executable in command
    assert command.endswith(" 'aiohttp>=3'")
