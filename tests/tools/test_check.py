"""An interrupted ``make test`` reports the interruption and stops its children. ``make check`` meets its time limit."""

import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
import yaml

from tools import check, steps
from tools.pythons import VERSIONS

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = """
import sys
from tools import check

code = "import os, sys, time; open(sys.argv[1], 'w').write(str(os.getpid())); time.sleep(60)"
steps = [check.Step(name, ("python", "-c", code, f"{sys.argv[1]}/{name}")) for name in ("one", "two")]
check.all_rows = lambda: [tuple(steps)]
sys.exit(check.main())
"""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_ctrl_c_ends_in_a_sentence_and_leaves_no_process(
    number: signal.Signals, tmp_path: Path
) -> None:
    checking = subprocess.Popen(
        [sys.executable, "-c", PROGRAM, str(tmp_path)],
        cwd=ROOT,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    files = [tmp_path / "one", tmp_path / "two"]
    deadline = time.monotonic() + 30
    while not all(file.exists() and file.read_text() for file in files):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    checking.send_signal(number)
    output, errors = checking.communicate(timeout=30)
    assert (checking.returncode, errors) == (130, "")
    assert output == "\nstopped: no check is running any more\n"
    for file in files:
        with pytest.raises(ProcessLookupError):
            os.kill(int(file.read_text()), 0)


def test_a_partial_run_is_not_a_success(capsys: pytest.CaptureFixture[str]) -> None:
    def step(name: str, code: str, sums_up: bool = True) -> check.Step:
        return check.Step(name, ("python", "-c", f"import sys, time; {code}"), sums_up=sums_up)

    some = step("some", f"print('1 of 2'); sys.exit({steps.PARTLY})")
    endless = step("endless", "time.sleep(60)", sums_up=False)
    assert check.pass_all((some,))
    assert check.pass_all((endless,), time.monotonic() + 3)
    assert not check.pass_all((step("wrong", "print('a fault'); sys.exit(1)"),))
    lines = [line.split() for line in capsys.readouterr().out.splitlines()]
    assert [(line[0], line[1], line[-1]) for line in lines] == [
        ("part", "some", "2"),
        ("part", "endless", "stopped"),
        ("a", "fault", "fault"),
        ("FAIL", "wrong", "CPU"),
    ]


def test_a_step_that_passes_prints_its_slowest_and_its_skipped_tests(tmp_path, capsys) -> None:
    (tmp_path / "test_one.py").write_text("import pytest\ndef test_one(): pytest.skip('no Go')")
    command = (*check.PYTEST, *check.DURATIONS, "--durations-min=0", "-ra", str(tmp_path))
    assert check.pass_all((check.Step("tests", command),))
    result, *durations, skipped = capsys.readouterr().out.splitlines()
    assert result.startswith("ok")
    assert [line.rpartition("::")[2] for line in durations] == ["test_one"] * 3
    assert skipped.endswith("no Go")


def test_steps_of_a_lane_run_in_order_next_to_other_lanes_and_after_a_failure(tmp_path) -> None:
    def step(name, lane, script):
        return check.Step(name, ("sh", "-c", f"cd {tmp_path}; {script}"), lane=lane)

    first = step("first", "a", "until [ -e other ]; do sleep 0.01; done; echo 1 >> log; false")
    second = step("second", "a", "echo 2 >> log")
    assert not check.pass_all((first, second, step("other", "b", "sleep 0.2; touch other")))
    assert (tmp_path / "log").read_text() == "1\n2\n"


@pytest.mark.skipif(not Path("/proc").exists(), reason="daemons are found through /proc")
def test_a_step_that_ends_by_itself_leaves_no_daemon(tmp_path) -> None:
    lock = tmp_path / "lock"
    script = f"exec 3> {lock}; flock 3; setsid sh -c 'sleep 100 &'"
    assert check.pass_all((check.Step("crash", ("sh", "-c", script)),))
    subprocess.run(["flock", "--wait=20", lock, "true"], check=True)


def test_a_step_whose_program_is_missing_fails(capsys) -> None:
    assert not check.pass_all((check.Step("javascript", ("no-such-npm",)),))
    assert "no-such-npm" in capsys.readouterr().out.splitlines()[0]


def files_of(*tiers):
    """Return the test files of each pytest step, together with the step's marker expression."""
    found = []
    for step in (step for tier in tiers for row in tier for step in row):
        if step.command[0] != "pytest":
            continue
        words = step.command
        ignored = tuple(word.partition("=")[2] for word in words if word.startswith("--ignore="))
        marker = words[words.index("-m") + 1] if "-m" in words else ""
        for file in ROOT.glob("tests/**/test_*.py"):
            name = file.relative_to(ROOT).as_posix()
            paths = {name, *map(str, Path(name).parents)}
            if name in words or (paths & set(words) and not paths & set(ignored)):
                found.append((name, marker))
    return found


def test_the_other_tiers_run_exactly_the_tests_that_the_second_does_not() -> None:
    names = sorted(file.relative_to(ROOT).as_posix() for file in ROOT.glob("tests/**/test_*.py"))
    found = files_of(check.quick_rows(), check.ci_rows(), check.third_rows())
    first = (["not nightly"], ["not slow and not nightly", "slow and not nightly"])
    for name in names:
        markers = [marker for file, marker in found if file == name]
        assert markers in ([[""]] if name.startswith(check.SOAK) else first), name


@pytest.mark.parametrize(("code", "word"), [(steps.FOUND, "found"), (1, "FAIL")])
def test_the_findings_of_a_search_are_shown_and_only_its_own_error_fails(capsys, code, word):
    search = check.Step("seeds", ("sh", "-c", f"echo seed 7; exit {code}"), sums_up=True)
    assert check.pass_all((search,)) == (word == "found")
    assert capsys.readouterr().out.split()[:4] == ["seed", "7", word, "seeds"]


def test_github_has_a_job_for_each_step_of_ci() -> None:
    jobs = yaml.safe_load((ROOT / ".github/workflows/ci.yml").read_text())["jobs"]
    names = [step.name for row in check.ci_rows() for step in row]
    assert sorted(jobs["linux"]["strategy"]["matrix"]["step"]) == sorted(
        ["make test", *names, "second tier"]
    )


def test_the_last_line_counts_the_tests_of_all_steps(tmp_path, capsys) -> None:
    (tmp_path / "test_one.py").write_text(
        "import pytest\n"
        "def test_good(): pass\n"
        "def test_skipped(): pytest.skip()\n"
        "def test_bad(): print('7 passed in 0.1s'); assert False\n"
        "def test_error(no_such_fixture): pass\n"
    )
    row = [check.Step(name, (*check.PYTEST, str(tmp_path))) for name in ("one", "two")]
    assert not check.check_rows([(*row, check.Step("lint", ("false",)))], is_quick=True)
    last = capsys.readouterr().out.splitlines()[-1]
    assert last == "2 passed, 4 failed, 2 skipped; these checks failed: lint"


def test_a_running_step_shows_its_progress(capsys) -> None:
    step = check.Step("tests", ("sh", "-c", "echo '.. [  5%]'; echo '.. [ 40%]'; sleep 2"))
    assert check.pass_all((step,), progress_seconds=0)
    assert "running: tests 40%" in capsys.readouterr().out


def test_every_python_version_is_tested() -> None:
    rows = check.third_rows()
    tested = {step.command[-1] for row in rows for step in row if "tools.pythons" in step.command}
    assert tested | {f"{sys.version_info.major}.{sys.version_info.minor}"} >= set(VERSIONS)


@pytest.mark.skipif(not shutil.which("actionlint"), reason="there is no actionlint here")
def test_the_workflows_are_valid() -> None:
    files = list(ROOT.glob(".github/workflows/*.yml"))
    assert files
    subprocess.run(["actionlint", *files], check=True)
