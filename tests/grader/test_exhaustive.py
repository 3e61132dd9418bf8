"""Grading a part by exhaustive search of small scopes."""

from pathlib import Path

import pytest

from distlab.grader.reports.result import State
from tests.grade.toygrader import grade, promise, reference, tree

pytestmark = pytest.mark.system

SCOPE = "exhaustive: one put, one crash"

# The toy lab's schedules and random runs would also catch these bugs. These tests isolate the exhaustive search.
ALONE = """
from grading.lab9_toy.storing.model import ONE_CRASH
from msgspec.structs import replace

(PART,) = PARTS
(PROMISE,) = PART.promises
PROMISES = (replace(PROMISE, needs=(), unit_tests=()),)
PARTS = (replace(PART, schedules=(), runs=0, exhaustive=(ONE_CRASH,), promises=PROMISES),)
"""


def alone(folder: Path, keeper: str, budget: int = 5_000) -> Path:
    """The toy lab's tree, graded by its small state space only."""
    root = tree(folder, keeper)
    storing = root / "grading/lab9_toy/storing"
    (storing / "__init__.py").write_text((storing / "__init__.py").read_text() + ALONE)
    model = (storing / "model.py").read_text()
    (storing / "model.py").write_text(model.replace("budget=5_000", f"budget={budget}"))
    return root


def without_sync() -> str:
    return reference().replace('        self.disk.sync("wal", "/")\n', "")


def test_a_correct_solution_is_searched_whole_and_kept(tmp_path: Path) -> None:
    result = promise(grade(alone(tmp_path, reference())))
    assert (result.state, result.runs) == (State.PASSED, 1)


def test_a_violation_is_an_ordinary_counterexample(tmp_path: Path) -> None:
    root = alone(tmp_path, without_sync())
    result = promise(grade(root))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert result.broken.found == SCOPE
    assert result.broken.size.endswith("steps, the shortest possible")
    saved = root / ".distlab" / "runs" / f"{result.broken.counterexample}.json"
    assert b'"type": "Hold"' in saved.read_bytes()
    assert saved.with_name(f"{saved.stem}.trace.jsonl").exists()


def test_the_judge_also_detects_a_duplicate(tmp_path: Path) -> None:
    twice = reference().replace("if put.id not in self.kept:", "if True:")
    result = promise(grade(alone(tmp_path, twice)))
    assert result.state is State.FAILED
    assert result.broken is not None
    assert result.broken.counterexample
    assert "applied 2 times" in result.broken.reason


def test_out_of_budget_is_unknown_and_earns_nothing(tmp_path: Path) -> None:
    result = promise(grade(alone(tmp_path, reference(), budget=5)))
    assert (result.state, result.earned) == (State.UNKNOWN, 0)
    assert "the budget of 5 states is spent" in result.unseen[0]


def test_an_unreached_situation_gives_unknown(tmp_path: Path) -> None:
    silent = reference().replace("        self.send(sender, Stored(put.id))\n", "")
    result = promise(grade(alone(tmp_path, silent)))
    assert result.state is State.UNKNOWN
    assert "explored states reached these required situations" in result.unseen[0]
    assert "the put was answered" in result.unseen[0]


def test_an_unexplorable_program_is_unknown_with_a_reason(tmp_path: Path) -> None:
    timed = reference().replace(
        "        if put.id not in self.kept:\n",
        "        if self.now() < 0:\n            return\n        if put.id not in self.kept:\n",
    )
    result = promise(grade(alone(tmp_path, timed)))
    assert result.state is State.UNKNOWN
    assert "cannot explore this program: Keeper.on_put (keeper.py:" in result.unseen[0]
    assert "now() is compared" in result.unseen[0]


def test_an_exception_is_a_crash_with_its_line(tmp_path: Path) -> None:
    trips = reference().replace(
        "        self.send(sender, Stored(put.id))\n", "        raise KeyError(put.id)\n"
    )
    result = promise(grade(alone(tmp_path, trips)))
    assert result.state is State.CRASHED
    assert result.broken is not None
    assert result.broken.problem is not None
    assert result.broken.problem.text == "KeyError: 7"


def test_sandboxed_grading_reports_that_it_cannot_search(tmp_path: Path) -> None:
    result = promise(grade(alone(tmp_path, reference()), isolation="sealed"))
    assert (result.state, result.earned) == (State.UNKNOWN, 0)
    assert "cannot copy the state of a sandboxed program" in result.unseen[0]
