"""Runs `make test` and live runs, also on several hosts, with another version of Python.

It works in a temporary copy of the project, which sets up its own .venv as a new clone does.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
VERSIONS = ("3.11", "3.12", "3.13", "3.14", "3.15")
"""The supported versions, oldest first."""
LIVE_RUNS = ("tests/live/test_lab1_live.py", "tests/live/test_hosts.py", "tests/hosted")
INTROSPECTION = "tests/cli/test_protocol_in_a_project.py"
"""Tests of code that reads bytecode and stack frames, which differ between versions."""


def interpreter(version: str) -> str:
    """Return the path of this version's interpreter. If none on PATH is usable, install conda-forge's in .cache/."""
    prefix = ROOT / ".cache" / "pythons" / version
    installed = str(prefix / "bin" / "python")
    for found in (shutil.which(f"python{version}"), shutil.which(installed)):
        # A version manager's shim is on PATH even if its version is not enabled.
        if found and _can_create_environments(found):
            return found
    if not shutil.which("micromamba"):
        sys.exit(f"Python {version} is missing. Put python{version} or micromamba on PATH.")
    create = ["micromamba", "create", "--quiet", "--yes", "--prefix", str(prefix)]
    channel = ["--override-channels", "--channel", "conda-forge"]
    subprocess.run([*create, *channel, f"python={version}"], check=True)
    return installed


def _can_create_environments(python: str) -> bool:
    return subprocess.call([python, "-c", "import ensurepip"], stderr=subprocess.DEVNULL) == 0


def copy_project(target: Path) -> None:
    """Copy the project, without .git and the top-level entries that .gitignore lists."""
    ignored = [".git", *(line.strip("/") for line in (ROOT / ".gitignore").read_text().split())]
    for entry in ROOT.iterdir():
        if any(entry.match(pattern) for pattern in ignored):
            continue
        if entry.is_dir():
            shutil.copytree(entry, target / entry.name, ignore=shutil.ignore_patterns("*.pyc"))
        else:
            shutil.copy2(entry, target)


def main() -> int:
    """Return 0 if all checks pass with the version, and 1 otherwise."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version", choices=VERSIONS)
    asked = parser.parse_args()
    python = interpreter(asked.version)
    # An outer make passes its own PYTHON in MAKEFLAGS.
    environment = os.environ | {"PYTHON": python, "MAKEFLAGS": ""}
    types = [".venv/bin/python", "-m", "tools.typecheck"]
    options = ["--quiet", "--disable-pip-version-check", "--require-hashes", "--no-deps"]
    optional = [".venv/bin/python", "-m", "pip", "install", *options, "-r", "requirements-ci.lock"]
    # `make test` must pass without the optional packages, but some of its tests need mrjob.
    rest = [".venv/bin/pytest", "--quiet", "tests/jobs", "tests/grader/test_outcomes.py"]
    tests = [["make", "test"], optional, types, [*rest, INTROSPECTION]]
    live = [".venv/bin/pytest", "--quiet", "--timeout=1800", *LIVE_RUNS]
    with tempfile.TemporaryDirectory(prefix="distlab-python-") as copy:
        copy_project(Path(copy))
        for command in (*tests, live, [".venv/bin/python", "--version"]):
            if subprocess.call(command, cwd=copy, env=environment):
                return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
