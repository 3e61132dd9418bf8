"""Resource limits are permanent, and are raised as far as allowed. Each test uses a separate process."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.system

ROOT = Path(__file__).resolve().parents[2]


def said(program: str) -> str:
    """Return the output of a program that starts with a low soft limit on open files and a higher hard limit."""
    head = "import resource as r; from distlab.live.system import rlimits; from distlab.core import Allowance\n"
    head += "r.setrlimit(r.RLIMIT_NOFILE, (64, min(1000, r.getrlimit(r.RLIMIT_NOFILE)[1])))\n"
    done = subprocess.run(
        [sys.executable, "-c", head + program], capture_output=True, check=True, cwd=ROOT, text=True
    )
    return done.stdout.strip()


def test_a_job_cannot_lift_its_limits() -> None:
    """A job may catch the signal for an exceeded time limit, but it is killed one second later."""
    program = "rlimits.keep_to(Allowance(memory=1 << 28, processor=5))\n"
    program += "print(*map(r.getrlimit, (r.RLIMIT_DATA, r.RLIMIT_CPU, r.RLIMIT_CORE)))"
    assert said(program) == f"({1 << 28}, {1 << 28}) (5, 6) (0, 0)"


def test_lowering_a_limit_never_exceeds_the_inherited_one() -> None:
    program = "r.setrlimit(r.RLIMIT_CPU, (3, 3)); rlimits.lower(r.RLIMIT_CPU, 5, 1)\n"
    assert said(program + "print(r.getrlimit(r.RLIMIT_CPU))") == "(3, 3)"


@pytest.mark.parametrize(
    "user",
    [
        "rlimits.allow_many_files()",
        "from distlab.grader.processes.runner import open_children\nwith open_children(): pass",
        "from tests.live.helpers import COUNTER; from distlab.live import Live\nwith Live(COUNTER): pass",
    ],
)
def test_the_open_file_limit_is_raised_as_far_as_allowed(user: str) -> None:
    assert said(f"{user}\nprint(r.getrlimit(r.RLIMIT_NOFILE))") == "(1000, 1000)"


def test_a_live_run_says_at_once_that_it_needs_more_files() -> None:
    command = f"ulimit -n 64; exec {sys.executable} -m distlab live --lab 0 --solution reference"
    done = subprocess.run(
        ["bash", "-c", command], capture_output=True, check=False, cwd=ROOT, text=True, timeout=60
    )
    assert done.returncode == 3
    assert "only 64 files may be open at once here, and a live run needs 256" in done.stderr
