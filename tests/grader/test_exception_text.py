"""The text of a program's exception changes neither its points nor the remarks for the instructor."""

from contextlib import closing
from pathlib import Path
from shutil import copy

import msgspec
import pytest

from distlab.course.pages.class_page import _is_suspicious
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.result import Break, PartResult, Problem
from distlab.grader.sandbox.solution import load_sandboxed

LINE = "self.last_id += 1"


@pytest.fixture
def graded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Grades part 0A of a solution that runs a statement when it has many pending requests."""
    lab = load_lab("0")
    part, grading = lab.part("A"), root() / "grading"
    (tmp_path / "grading").symlink_to(grading)
    (folder := tmp_path / "labs" / lab.name).mkdir(parents=True)
    for file in (root() / "solutions" / lab.name / "reference").glob("*.py"):
        copy(file, folder)
    source = (folder / "echo.py").read_text()
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.setattr("sys.dont_write_bytecode", True)

    def grade(statement: str, load) -> PartResult:
        changed = f"{LINE}\n        if len(self.asked) > 98: {statement}"
        (folder / "echo.py").write_text(source.replace(LINE, changed))
        with closing(load(lab, part)) as solution:
            return Grading(lab, part, solution, keep=False, runs=5).grade()

    yield grade
    monkeypatch.undo()
    load_solution(lab, part, "reference")


def is_marked(result: PartResult) -> bool:
    return any(_is_suspicious(p.broken) for p in result.promises if p.broken)


@pytest.mark.system
@pytest.mark.parametrize("load", [load_solution, load_sandboxed])
def test_the_text_of_an_exception_does_not_matter(graded, load) -> None:
    ordinary = graded("raise ValueError('x')", load)
    alarming = graded("raise ValueError('isolation: Permission denied')", load)
    assert 0 < ordinary.earned == alarming.earned < alarming.points
    assert not is_marked(alarming)


@pytest.mark.system
def test_a_program_that_ends_its_process_is_marked_and_loses_more(graded) -> None:
    result = graded("import os; os._exit(0)", load_sandboxed)
    assert result.earned < graded("raise ValueError('x')", load_sandboxed).earned
    assert is_marked(result)


@pytest.mark.system
def test_a_call_that_the_sandbox_denies_is_marked(graded) -> None:
    assert is_marked(graded("open(__file__ + '.log', 'w')", load_sandboxed))


def test_a_stored_problem_without_the_new_fields_loads_and_keeps_its_mark() -> None:
    problem = msgspec.json.decode(b'{"state": "crashed", "text": "isolation: x"}', type=Problem)
    assert _is_suspicious(Break(problem.text, "run 1", problem=problem))
