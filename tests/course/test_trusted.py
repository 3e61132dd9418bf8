"""The grader's private copies of modules that students write, and the recorded answers that replace them."""

import importlib
import re
import zlib
from pathlib import Path
from shutil import copytree

import pytest
from msgspec.structs import replace

import labs  # noqa: F401
from distlab.course.pages.states import why_unknown
from distlab.course.publish.answers import recorded_answers
from distlab.grade.limits.meters import Lines
from distlab.grade.runs import recorded
from distlab.grade.runs import trusted as copies
from distlab.grade.runs.trusted import trusted
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.engine.direct_tests import run_unit_tests
from distlab.grader.engine.findings import Findings
from distlab.grader.reports.result import State

LAB = "lab2_log"
REFERENCE = root() / "solutions" / LAB / "reference"


def load():
    lab = load_lab(LAB)
    return load_solution(lab, lab.parts[0], "reference")


@pytest.fixture
def student(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """The lab directory of a student whose release has no reference solution."""
    load()
    (tmp_path / "grading").symlink_to(root() / "grading")
    monkeypatch.setattr(copies, "root", lambda: tmp_path)
    monkeypatch.setattr(copies, "solutions_folder", lambda lab: tmp_path / "withheld")
    yield copytree(REFERENCE, tmp_path / "labs" / LAB)
    load()


def test_changes_to_the_graded_modules_do_not_reach_the_copies():
    solution = load()
    batch = importlib.import_module("grading.lab2_log.storage.fakes.codec").batch_of(["a"], [], 0)
    correct = solution.module("batch").seal(batch)
    solution = load()
    solution.module("checksum").crc32c = lambda data: 0
    assert solution.module("batch").seal(batch) != correct
    assert trusted(LAB, "batch").seal(batch) == correct
    assert trusted(LAB, "batch").unseal(correct) == batch
    load()


def test_the_lines_of_a_copy_do_not_count_as_the_programs_cost():
    def lines(crc32c):
        counter = Lines((str(REFERENCE),))
        crc32c(b"123456789")
        return counter.stop()

    assert lines(load().module("checksum").crc32c) > 9
    assert lines(trusted(LAB, "checksum").crc32c) == 0


@pytest.mark.parametrize(
    "line",
    [
        "from .helper import crc32c",
        "from labs.lab2_log.helper import crc32c",
        "from labs.lab2_log import batches, helper; crc32c = helper.crc32c",
        "from . import helper; crc32c = helper.crc32c",
    ],
)
def test_without_a_reference_the_students_modules_are_used(student: Path, line: str):
    (student / "helper.py").write_text("def crc32c(data): return 7\n")
    (student / "checksum.py").write_text(line)
    assert trusted(LAB, "batch").crc32c(b"") == 7


def test_a_missing_module_counts_as_not_started(student: Path):
    (student / "batch.py").unlink()
    with pytest.raises(NotImplementedError, match=r"there is no batch\.py"):
        trusted(LAB, "batch")


@pytest.mark.system
def test_recorded_answers_replace_the_reference_in_unit_tests(tmp_path, monkeypatch):
    lab = load_lab("6")
    tests = [test for promise in lab.part("A1").promises for test in promise.unit_tests]
    ((path, content),) = recorded_answers(root(), lab.name, ["tree"]).items()
    assert recorded_answers(root(), lab.name, ["lock"]) == {}

    def verdicts(name):
        solution = load_solution(lab, lab.part("A1"), name)
        return [test.check(solution).finding for test in tests]

    load_solution(lab, lab.part("A1"), "reference")
    mutants = [f"mutant:{bug.name}" for bug in lab.mutants() if bug.part == "A1"][:3]
    expected = {name: verdicts(name) for name in ["alternative", *mutants]}
    assert all(expected[name] != expected["alternative"] for name in mutants)

    (tmp_path / path).parent.mkdir(parents=True)
    (tmp_path / path).write_bytes(content)
    monkeypatch.setattr(recorded, "root", lambda: tmp_path)
    monkeypatch.setattr(copies, "solutions_folder", lambda lab: tmp_path / "withheld")
    assert {name: verdicts(name) for name in expected} == expected


@pytest.mark.parametrize("state", ["missing", "truncated", "not JSON", "one answer less"])
def test_an_input_without_an_answer_earns_nothing(student: Path, tmp_path, monkeypatch, state):
    lab = load_lab(LAB)
    ((part, promise, test),) = [
        (part, promise, test)
        for part in lab.parts
        for promise in part.promises
        for test in promise.unit_tests
        if "partition_law" in repr([cell.cell_contents for cell in test.check.__closure__ or ()])
    ]
    solution = load_solution(lab, part, "reference")
    with monkeypatch.context() as full, recorded.recording() as answers:
        full.setattr(recorded, "_stored", lambda *_: None)
        assert test.check(solution).is_kept
    whole = recorded.encoded(answers)
    answers.popitem()
    contents = {
        "whole": whole,
        "truncated": whole[:-9],
        "not JSON": zlib.compress(b"<<<<<<< HEAD"),
        "one answer less": recorded.encoded(answers),
    }

    def graded(state):
        (file := tmp_path / state / "grading" / LAB / recorded.FILE).parent.mkdir(parents=True)
        if state in contents:
            file.write_bytes(contents[state])
        monkeypatch.setattr(recorded, "root", lambda: tmp_path / state)
        only = replace(promise, unit_tests=[test], needs=())
        run_unit_tests(only, solution, findings := Findings(part, [only]), explain=False)
        return findings.result(only, None, "")

    assert graded("whole").earned == promise.points
    result = graded(state)
    assert (result.state, result.earned) == (State.UNKNOWN, 0)
    assert re.search("^not checked: .*no recorded answer.*latest release", why_unknown(result))
