"""The second tier stops at its deadline, says what it has not reached, and continues in its next run."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tools import second_tier
from tools.steps import ROOT

# The deadline comes when a test asks for it, so that the result does not depend on the machine's speed.
PROGRAM = """
import pathlib, sys
from tools import second_tier, steps

class Deadline(float):
    def __lt__(self, now):
        return pathlib.Path("state/late").exists()

steps.PATIENCE = 2
second_tier.usable_cores = lambda: 1
sys.exit(not second_tier.run(Deadline()))
"""
HEADER = """
import fcntl, pathlib, signal, subprocess, time, pytest
pytestmark = pytest.mark.nightly

def note(name):
    with open("state/log", "a") as log:
        print(name, file=log)

def reach_the_deadline():
    if pathlib.Path("state/lock").exists():
        return
    lock = open("state/lock", "w")
    fcntl.flock(lock, fcntl.LOCK_EX)
    subprocess.run("sleep 300 &", shell=True, start_new_session=True, stdout=lock)
    pathlib.Path("state/late").touch()
    time.sleep(300)
    note("too late")
"""
REACTIONS = {
    "stops": "reach_the_deadline()",
    "ignores": "signal.signal(signal.SIGINT, signal.SIG_IGN); reach_the_deadline()",
    "fails": "signal.signal(signal.SIGINT, lambda *_: 1 / 0); reach_the_deadline()",
}


@pytest.fixture
def project(tmp_path):
    shutil.copytree(ROOT / "tools", tmp_path / "tools")
    (tmp_path / ".venv").symlink_to(sys.prefix)
    (tmp_path / "pytest.ini").write_text("[pytest]\npythonpath = .\nmarkers = nightly")
    (tmp_path / "state").mkdir()
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/test_first_tier.py").write_text("def test(): assert False")
    write(tmp_path, "b", "note('b')")
    return tmp_path


def write(project, name, *bodies):
    tests = "".join(f"def test_{number}(): {body}\n" for number, body in enumerate(bodies))
    (project / f"tests/test_{name}.py").write_text(HEADER + tests)


def run(project, *arguments):
    """Return the exit code and the last line."""
    (project / "state/late").unlink(missing_ok=True)
    command = [sys.executable, *(arguments or ("-c", PROGRAM))]
    done = subprocess.run(command, cwd=project, stdout=subprocess.PIPE, text=True)
    print(done.stdout)
    return done.returncode, done.stdout.splitlines()[-1].removeprefix("second tier: ")


@pytest.mark.skipif(not Path("/proc").exists(), reason="daemons are found through /proc")
@pytest.mark.parametrize("reaction", REACTIONS)
def test_the_deadline_ends_every_process_and_fails_no_test(project, reaction):
    write(project, "a", "note('a')", REACTIONS[reaction])
    assert run(project) == (0, "1 passed, 0 failed, 0 skipped, 2 not reached")
    assert (project / "state/log").read_text() == "a\n"
    # pytest and its daemon held this lock. The kernel may still be closing their files.
    subprocess.run(["flock", "--wait=20", project / "state/lock", "true"], check=True)


@pytest.mark.nightly
def test_the_next_run_continues_even_if_pytest_was_killed(project):
    write(project, "a", "note('a')", REACTIONS["ignores"])
    run(project)
    assert run(project) == (0, "3 passed, 0 failed, 0 skipped, 0 not reached")
    assert (project / "state/log").read_text() == "a\nb\n"


@pytest.mark.parametrize("reaction", ["stops", "ignores"])
def test_a_failure_before_the_deadline_fails_the_tier(project, reaction, capsys):
    write(project, "a", "assert False", REACTIONS[reaction])
    assert run(project)[0] == 1
    assert "failed: tests/test_a.py::test_0" in capsys.readouterr().out


@pytest.mark.nightly
def test_a_failure_that_an_earlier_test_causes_is_repeated(project):
    write(project, "a", "time.is_spoiled = True", "assert not hasattr(time, 'is_spoiled')")
    assert [run(project)[0], run(project)[0]] == [1, 1]


@pytest.mark.nightly
@pytest.mark.parametrize(("file", "log"), [("nohup.out", "b\n"), ("Makefile", "b\nb\n")])
def test_results_are_dropped_only_if_a_source_changes_during_the_run(project, file, log):
    write(project, "a", f"pathlib.Path({file!r}).touch()")
    run(project)
    (project / file).unlink()
    run(project)
    assert (project / "state/log").read_text() == log


@pytest.mark.nightly
def test_a_failure_does_not_stop_the_other_files(project):
    write(project, "a", "assert False")
    assert run(project) == (1, "1 passed, 1 failed, 0 skipped, 0 not reached")


def test_without_time_the_command_counts_the_tests_and_starts_none(project):
    shutil.copy(ROOT / "pyproject.toml", project)
    result = run(project, "-m", "tools.check", "--second", "--seconds=-5")
    assert result == (0, "0 passed, 0 failed, 0 skipped, 1 not reached")
    assert not (project / "state/log").exists()


@pytest.mark.nightly
def test_a_file_that_cannot_be_imported_fails_the_tier(project):
    write(project, "a", "(")
    assert run(project) == (1, "FAIL  the tests could not be collected")


def test_affected_files_come_first_and_the_commit_chooses_the_next():
    assert second_tier.in_order([*"abcde"], [*"dxb"], "4") == [*"dbcea"]


def test_every_file_gets_its_turn_although_all_are_affected():
    files = [f"{number:03}" for number in range(second_tier.NEAREST + 20)]
    reached = set()
    for commit in range(20):
        reached.update(second_tier.in_order(files, files, f"{commit:x}")[: second_tier.NEAREST + 1])
    assert reached == set(files)
