"""Local grading reports calls that the sandbox forbids, and ``--sandbox`` shows the points that they cost."""

from pathlib import Path

import pytest

from distlab.cli import program
from distlab.grader.reports.result import State
from tests.grade.toygrader import HANDLER, grade, promise, reference, tree


def refused(folder: Path, line: str) -> tuple[str, ...]:
    """Return the report for a correct program with this line added to its handler."""
    report = grade(tree(folder, reference().replace(HANDLER, f"        {line}\n{HANDLER}")))
    assert promise(report).state is State.PASSED
    return report.labs[0].parts[0].refused


@pytest.mark.system
@pytest.mark.parametrize(
    ("line", "what"),
    [
        ("import logging; logging.basicConfig(filename='/dev/null')", "writes a file"),
        ("import time; time.sleep(0)", "sleeps"),
        ("from threading import Thread; Thread(target=int).start()", "starts a thread"),
        ("import socket; socket.socket().close()", "uses the network"),
        ("import subprocess; subprocess.run(['true'])", "starts a process"),
        ("open('/etc/hostname').close()", "reads a file that is not its own"),
    ],
)
def test_a_forbidden_call_is_reported_with_its_line(tmp_path: Path, line: str, what: str) -> None:
    at = reference().splitlines(keepends=True).index(HANDLER) + 1
    assert refused(tmp_path, line) == (f"labs/lab9_toy/keeper.py:{at} {what}",)


@pytest.mark.system
def test_allowed_calls_are_not_reported(tmp_path: Path) -> None:
    assert refused(tmp_path, "import csv; open(__file__).close(); print('hello')") == ()


@pytest.mark.system
def test_local_sandboxed_grading_matches_class_grading(tmp_path: Path) -> None:
    line = "import time; time.sleep(0.001)"
    root = tree(tmp_path, reference().replace(HANDLER, f"        {line}\n{HANDLER}"))
    assert grade(root).earned == 10
    sandboxed = promise(grade(root, isolation="sealed"))
    assert (sandboxed.state, sandboxed.earned) == (State.CRASHED, 0)


def test_an_unavailable_sandbox_is_reported(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.platform", "darwin")
    assert program.run(["grade", "--lab", "0", "--sandbox"]) == 3
    assert "sandboxed grading needs Linux" in capsys.readouterr().err
