"""Installed as a wheel and run outside a project, commands write neither into the environment nor the directory."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab
from distlab.cli.program import SETUP

COMMANDS = ["update --input ../release", "grade", "doctor", "log topics", "submit", "hint", "docs"]


@pytest.mark.system
def test_commands_write_nothing_outside_a_project(tmp_path: Path) -> None:
    packages = tmp_path / "lib" / "python3" / "site-packages"
    shutil.copytree(Path(distlab.__file__).parent, packages / "distlab")
    for name in ("empty", "release"):
        (tmp_path / name).mkdir()
    (tmp_path / "release" / ".release.json").write_text('{"Makefile": ""}')
    (tmp_path / "release" / "Makefile").write_text("all:\n")
    before = set(tmp_path.rglob("*"))
    environment = os.environ | {"PYTHONPATH": str(packages), "PYTHONDONTWRITEBYTECODE": "1"}
    environment.pop("DISTLAB_ROOT", None)
    for command in COMMANDS:
        done = subprocess.run(
            [sys.executable, "-m", "distlab", *command.split()],
            cwd=tmp_path / "empty", env=environment, capture_output=True, text=True, check=False,
        )  # fmt: skip
        assert str(packages.parent) not in done.stdout + done.stderr, command
        assert "an internal error" not in done.stderr, command
        assert set(tmp_path.rglob("*")) == before, command
        if command in ("grade", "docs"):
            assert done.returncode == SETUP
            assert "distlab init" in done.stderr
        if command.startswith("update"):
            assert done.returncode == SETUP
            assert "is not in a distlab project" in done.stderr
