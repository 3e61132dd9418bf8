"""Runs, results and progress that the first release stored in ``.distlab/`` still load after an update.

``first_release/`` contains such files in their original form (format 1). Never regenerate them.
"""

import shutil
from pathlib import Path

import pytest

from distlab.cli.program import PASSED, run

ROOT = Path(__file__).resolve().parents[2]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A student's project after an update."""
    (tmp_path / "grading").symlink_to(ROOT / "grading")
    shutil.copytree(ROOT / "labs", tmp_path / "labs")
    shutil.copytree(Path(__file__).parent / "first_release", tmp_path / ".distlab")
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.system
def test_a_counterexample_is_run_again(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["replay", "--solution", "reference", "--neighbours", "0"]) == PASSED
    assert "OP-S1" in capsys.readouterr().out


def test_its_run_is_drawn_and_written_for_other_tools(project: Path) -> None:
    assert run(["show", "--id", "af848c"]) == PASSED
    (page,) = (project / ".distlab" / "pictures").glob("*.html")
    assert "c0#1" in page.read_text()
    assert run(["trace", "--id", "af848c", "--format", "jsonl", "--out", "run.jsonl"]) == PASSED
    events = (project / "run.jsonl").read_text().splitlines()
    kept = (project / ".distlab/runs/af848c.trace.jsonl").read_text().splitlines()
    assert len(events) == len(kept)


def test_stored_results_and_hint_progress_are_preserved(
    project: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["submit", "--lab", "0"]) == PASSED
    assert "last graded here: 10/10 points" in capsys.readouterr().out
    assert run(["hint", "--lab", "0", "--promise", "OP-S1"]) == PASSED
    assert "2 of 3" in capsys.readouterr().out
