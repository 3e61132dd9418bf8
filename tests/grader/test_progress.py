"""A violated promise is reported while grading continues. Unstarted work is not reported as a violation."""

from pathlib import Path

import pytest

from distlab.grade.solution import root
from distlab.grader.processes.runner import Request, Step, grade

pytestmark = pytest.mark.system


@pytest.fixture(autouse=True)
def elsewhere(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Counterexamples are saved in the project's folder."""
    for name in ("labs", "grading"):
        (tmp_path / name).symlink_to(root() / name)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))


def steps_of(part: str, solution: str) -> list[Step]:
    steps: list[Step] = []
    grade(Request(labs=("lab0_rpc",), part=part, solution=solution, runs=5), steps.append)
    return steps


def test_a_violation_is_reported_before_the_part_finishes() -> None:
    *early, last = steps_of("b", "mutant:life-not-synced")
    assert last.finished is not None
    broken = {promise.code for promise in last.finished.promises if promise.broken is not None}
    assert set(early[-1].lost) == broken != set()


@pytest.mark.parametrize("solution", ["own", "reference"])
def test_a_skeleton_or_correct_program_reports_no_violation(solution: str) -> None:
    assert not any(step.lost for step in steps_of("b", solution))
