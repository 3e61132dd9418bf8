"""A job names the student's parts that have not passed in their current form."""

import pytest

from distlab.cli.clusters.doubts import doubts
from distlab.cli.progress import remember
from distlab.grader.reports.result import LabResult, PartResult, PromiseResult, Report, State
from tests.command_line import output_of
from tests.steps.student import Student

JOB = """
def map(line):
    yield line, 1

def reduce(key, values):
    yield key, sum(values)
"""


def solved(project):
    student = Student(project, "1A")
    student.written = set(student.sizes)
    student.save()
    return student


def store(student, state, promises=slice(None)):
    lab, part = student.lab, student.part
    results = tuple(
        PromiseResult(p.code, p.title, p.points, state) for p in part.promises[promises]
    )
    modules = tuple(f"labs/{lab.name}/{module}.py" for module in part.modules)
    graded = LabResult(1, lab.name, lab.title, (PartResult("A", part.title, modules, results),))
    remember(Report((graded,), "0", 1, "own", "reference"))


def test_only_a_whole_pass_of_the_current_files_ends_the_doubt(tmp_path, monkeypatch):
    def is_doubted():
        return bool(doubts(student.lab, ["A", "B"], [student.lab.part("B")]))

    student = solved(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (student.folder / "runs.py").write_text("from . import my_outer")
    (student.folder / "my_outer.py").write_text("from . import my_inner")
    assert is_doubted()
    store(student, State.PASSED, slice(1))
    assert is_doubted()
    store(student, State.FAILED)
    assert is_doubted()
    for file, matters in (("notes", False), ("master", False), ("my_inner", True), ("runs", True)):
        store(student, State.PASSED)
        assert not is_doubted()
        (student.folder / f"{file}.py").write_text("CHANGED = 1")
        assert is_doubted() == matters, file


@pytest.mark.system
def test_a_job_warns_at_its_start_and_next_to_its_result(tmp_path):
    solved(tmp_path)
    (tmp_path / "job.py").write_text(JOB)
    (tmp_path / "in.txt").write_text("a\n")
    output = output_of(tmp_path, "live", "--lab=1", "--job=job.py", "--input=in.txt", "--out=out")
    before, after = output.split("done after")
    assert "your 1A has not passed" in before
    assert "your 1A has not passed" in after
