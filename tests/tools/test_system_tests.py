"""``make test-system`` continues after a failure or an interruption, and starts again after a change."""

import shutil
import subprocess
import sys

import pytest

from tools.steps import ROOT

pytestmark = pytest.mark.system

TEST = """
import os, pathlib, pytest

@pytest.mark.system
def test_it():
    name = pathlib.Path(__file__).stem
    with open("../ran", "a") as file:
        print(name, file=file)
    if os.environ.get("INTERRUPT") == name:
        os.kill(os.getppid(), 9)
    assert os.environ.get("FAIL") != name

@pytest.mark.system
@pytest.mark.protects
def test_of_the_gate():
    assert False
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Return a function that runs the command in a small project, and returns its exit code, output and tests."""
    project = tmp_path / "project"
    shutil.copytree(ROOT / "tools", project / "tools")
    (project / ".venv").symlink_to(sys.prefix)
    (project / ".gitignore").write_text(".*\n__pycache__\n")
    (project / "pytest.ini").write_text("[pytest]\nmarkers =\n system\n protects")
    (project / "tests/live").mkdir(parents=True)
    for name in ("log", "sql"):
        (project / f"tests/live/test_{name}.py").write_text(TEST)
    for words in ("init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm first"):
        subprocess.run(["git", *words.split()], cwd=project, check=True)

    def run(only="", **variables):
        (tmp_path / "ran").write_text("")
        code = f"from tools.system_tests import run; raise SystemExit(not run({only!r}))"
        command = ["env", *(f"{name}={value}" for name, value in variables.items()), sys.executable]
        done = subprocess.run([*command, "-c", code], cwd=project, capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr, (tmp_path / "ran").read_text().split()

    return run


@pytest.mark.parametrize("mishap", ["FAIL", "INTERRUPT"])
def test_the_next_run_has_only_the_files_that_have_not_passed(run, mishap):
    code, _, ran = run(**{mishap: "test_sql"})
    assert code
    assert ran == ["test_log", "test_sql"]
    code, output, ran = run()
    assert (code, ran) == (0, ["test_sql"])
    assert "2 of 2 tests are in files that have passed." in output


def test_one_subsystem_runs_alone_and_again_after_a_change(run, tmp_path):
    code, output, ran = run("sql")
    assert (code, ran) == (0, ["test_sql"])
    assert "Not checked: 1 more, in files without 'sql'" in output
    (tmp_path / "project/notes.md").write_text("new")
    assert run("sql")[2] == ["test_sql"]


def test_a_run_that_allows_skips_does_not_count_for_one_that_forbids_them(run):
    assert run("sql", DISTLAB_NO_SKIPS="")[2] == run("sql", DISTLAB_NO_SKIPS="1")[2] == ["test_sql"]


def test_an_unknown_subsystem_is_an_error(run):
    code, output, ran = run("sqll")
    assert (code, ran) == (1, [])
    assert "No file of system tests has 'sqll' in its path" in output
