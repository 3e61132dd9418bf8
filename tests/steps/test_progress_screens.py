"""A step that extends old functions is a task until the student touches them, and a failure from then on."""

import pytest

from distlab.cli.untouched_steps import with_untouched_step
from distlab.cli.views.lab_page import PartPage
from distlab.grader.reports.result import (
    Break,
    Frame,
    LabResult,
    PartResult,
    PromiseResult,
    State,
    StepResult,
)
from tests.steps.student import Student

EXTENDS = 5
"""This step of 0B extends on_start and on_call of the server."""
FAILURE = PromiseResult("RPC-S3", "title", 5, State.FAILED, broken=Break("It is lost.", "run 1"))


@pytest.fixture
def student(tmp_path, monkeypatch):
    student = Student(tmp_path, "0B")
    student.write_steps(*range(1, len(student.part.steps) + 1))
    student.save()
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return student


def screen(student, failing, *, has_stubs=False, is_whole=False):
    """Return the part's page after a grading in which this step is the first that fails."""
    steps = []
    for number, step in enumerate(student.part.steps, 1):
        if number == failing:
            steps.append(StepResult(number, step.title, State.FAILED, failure=FAILURE))
        elif number < failing:
            steps.append(StepResult(number, step.title, State.PASSED))
        else:
            stubs = (Frame("labs/lab0_rpc/client.py", 1, "later", ""),) * has_stubs
            steps.append(StepResult(number, step.title, State.NOT_STARTED, unwritten=stubs))
    result = PartResult("B", "Effects", (), (FAILURE,), steps=tuple(steps))
    result = with_untouched_step(student.lab.name, result)
    page = PartPage(LabResult(0, student.lab.name, "", (result,)), result, is_whole=is_whole)
    return " ".join(" ".join(line.plain for line in page.render(80)).split())


def edit(student, module, old, new):
    file = student.folder / f"{module}.py"
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def test_after_a_step_passes_the_next_one_is_a_task(student):
    screen(student, EXTENDS - 1, has_stubs=True)
    for _ in range(2):
        shown = screen(student, EXTENDS)
        assert "4 of 7 steps pass" in shown
        assert "to do 5 The server survives a crash Extend on_start and on_call" in shown
        assert "FAIL" not in shown


@pytest.mark.parametrize(
    ("module", "new", "word"),
    [
        ("server", "def on_start(self, unused=0)", "FAIL"),
        ("server", "def  on_start(self)", "to do"),
        ("client", "def on_start(self, unused=0)", "to do"),
        ("server", "limit = 3\n    def on_start(self)", "FAIL"),
    ],
)
def test_only_a_change_to_the_steps_code_makes_it_a_failure(student, module, new, word):
    screen(student, EXTENDS - 1, has_stubs=True)
    screen(student, EXTENDS)
    edit(student, module, "def on_start(self)", new)
    assert f"{word} 5" in screen(student, EXTENDS)


@pytest.mark.parametrize(
    "earlier", [(), (1,), (EXTENDS - 1,), (EXTENDS + 1,), (EXTENDS + 1, EXTENDS - 1)]
)
def test_a_program_that_may_be_finished_has_nothing_to_do(student, earlier):
    for failing in earlier:
        screen(student, failing)
    shown = screen(student, EXTENDS, is_whole=True)
    assert "FAIL 5" in shown
    assert "to do" not in shown


def test_later_stubs_show_that_a_program_is_not_finished(student):
    assert "to do 5" in screen(student, EXTENDS, has_stubs=True)


@pytest.mark.parametrize("content", [b"", b"[1]", b"\xff\xfe"])
def test_a_damaged_record_of_the_steps_is_replaced(student, content):
    screen(student, 1)
    (student.project / ".distlab/steps.json").write_bytes(content)
    screen(student, EXTENDS - 1, has_stubs=True)
    assert "to do 5" in screen(student, EXTENDS)


def test_a_failed_step_on_the_way_hides_the_promises_of_later_steps(student):
    screen(student, EXTENDS - 1, has_stubs=True)
    screen(student, EXTENDS)
    edit(student, "client", "class Client", "limit = 3\n\n\nclass Client")
    assert "to do 5" in screen(student, EXTENDS)
    edit(student, "server", "def on_start(self)", "def on_start(self, unused=0)")
    shown = screen(student, EXTENDS)
    assert "FAIL 5" in shown
    assert FAILURE.code not in shown
