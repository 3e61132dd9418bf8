"""A class run changes only the students whom it names or receives, and keeps namesakes apart."""

import io
import os
import shutil
import tarfile
import tempfile
from concurrent.futures import Executor, Future
from contextlib import chdir, redirect_stdout
from pathlib import Path

import msgspec
import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, rule, run_state_machine_as_test
from msgspec.structs import replace

from distlab.cli.program import run
from distlab.course.classroom import executors
from distlab.course.classroom.course import Record
from distlab.course.classroom.work import Graded
from distlab.grader.sandbox.confine import hindrance
from tests.cli.test_class_course import FRAMES, HEAD, PROJECT, column, put

pytestmark = pytest.mark.skipif(bool(hindrance()), reason="this machine has no sandbox")
NAMES = ("ada", "bob", "eve")
FULL_MARKS = PROJECT / "tests/course/class_of_second_release/students/ada/record.json"


class Recorded(Executor):
    """An executor that answers with a stored report of part 0A, so that no program runs."""

    def submit(self, *_):
        report, future = msgspec.json.decode(FULL_MARKS.read_bytes(), type=Record).report, Future()
        future.set_result(msgspec.json.encode(Graded(replace(report, seed=1), [], 0.0)))
        return future


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    for name in ("grading", "solutions", "labs"):
        (tmp_path / name).symlink_to(PROJECT / name)
    put(tmp_path / "course.toml", HEAD + FRAMES)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.setattr(executors, "open_executor", lambda *_: Recorded())
    monkeypatch.chdir(tmp_path)
    return tmp_path


def grade(names, options="", late=None):
    """Grade a batch of students in the working directory, and return the output."""
    shutil.rmtree("in", ignore_errors=True)
    for name in names:
        put(Path("in", name, "framing.py"), "")
    if late is not None:
        put(Path("late.csv"), "name,days late\n" + "".join(f"{k},{v}\n" for k, v in late.items()))
        options += " --late late.csv"
    with redirect_stdout(io.StringIO()) as said:
        assert run(["class", "in", "--out", "out", *options.split()]) == 0
    return " ".join(said.getvalue().split())


def grades(assignment="hw1"):
    file = Path(f"out/grades/calculation-{assignment}.csv")
    return dict(zip(column(file, "student"), map(float, column(file, "grade")), strict=True))


def edit_course(old, new):
    file = Path(os.environ["DISTLAB_ROOT"], "course.toml")
    file.write_text(file.read_text().replace(old, new))


class Runs(RuleBasedStateMachine):
    """Mixes batches, students, tables and options with edits of ``course.toml``."""

    def __init__(self):
        super().__init__()
        self.id, self.percent = "hw1", 10
        put(Path(os.environ["DISTLAB_ROOT"], "course.toml"), HEAD + FRAMES)
        os.chdir(tempfile.mkdtemp(dir=os.environ["DISTLAB_ROOT"]))
        grade(NAMES[:2], late={"ada": 3, "bob": 1})
        self.grades, self.is_policy_edited = grades(), False

    @rule(
        batch=st.lists(st.sampled_from(NAMES), min_size=1, unique=True),
        is_for_one=st.booleans(),
        late=st.none() | st.dictionaries(st.sampled_from(NAMES), st.integers(0, 4), min_size=1),
        option=st.just("")
        | st.sampled_from(
            ["--penalty 0", "--penalty 25", "--free-days 1", "--max-days 2", "--forget all"]
        ),
    )
    def run_class(self, batch, is_for_one, late, option):
        grade(batch, option + f" --student {batch[0]}" * is_for_one, late)
        named = {batch[0]} if is_for_one else set(NAMES) if option else {*batch, *(late or ())}
        if not (option or late or self.is_policy_edited):
            named = set()  # the same files, without options, get the same grade
        before, self.grades = self.grades, grades(self.id)
        assert {name for name in before if self.grades[name] != before[name]} <= named

    @rule()
    def rename(self):
        edit_course(f'"{self.id}"', f'"{self.id}x"')
        self.id += "x"

    @rule()
    def edit_policy(self):
        edit_course(f"day = {self.percent}", f"day = {self.percent + 1}")
        self.percent, self.is_policy_edited = self.percent + 1, True


def test_no_grade_changes_unless_its_student_or_the_class_is_named(project):
    few = settings(max_examples=15, stateful_step_count=8, derandomize=True, deadline=None)
    with chdir(project):
        run_state_machine_as_test(Runs, settings=few)


def test_a_students_own_option_lasts_until_it_is_forgotten():
    grade(NAMES, late={"ada": 3, "bob": 1})
    grade(NAMES, "--student bob --penalty 0")
    assert "bob has own options: --penalty 0" in grade(NAMES, "--penalty 20")
    assert grades() == {"ada": 8, "bob": 20, "eve": 20}
    grade(NAMES, "--student bob --forget penalty")
    assert grades() == {"ada": 8, "bob": 16, "eve": 20}


def test_a_batchs_table_leaves_the_other_students_days():
    grade(["ada"], late={"ada": 3})
    grade(["bob"], late={"bob": 1})
    grade(NAMES)
    assert grades() == {"ada": 14, "bob": 18, "eve": 20}


def test_settings_follow_an_assignment_whose_id_another_one_takes(project):
    both = HEAD + FRAMES + FRAMES.replace("hw1", "hw2").replace("0A", "0B")
    put(project / "course.toml", both)
    grade(["ada"], "--assignment hw1 --penalty 25", late={"ada": 2})
    put(
        project / "course.toml",
        both.replace("hw2", "hw3").replace("hw1", "hw2").replace("hw3", "hw1"),
    )
    assert "reused" not in grade(["bob"], "--assignment hw1")
    grade(["ada"], "--assignment hw2")
    assert grades("hw2")["ada"] == 10


def test_lateness_is_stale_after_the_deadline_moves_until_the_table_is_passed_again():
    assert "stale" not in grade(NAMES, late={"ada": 3})
    edit_course("02-05", "02-07")
    for _ in range(2):
        assert "lateness of ada is stale: the days in late.csv count from Fri" in grade(NAMES)
    assert "stale" not in grade(["bob"], late={"ada": 1})
    assert grades()["ada"] == 18


def test_a_timestamp_is_stale_after_the_deadline_moves_until_it_is_graded_again():
    sheet = "name,Last modified (submission)\nada,2027-02-07 12:00\nbob,2027-02-01 12:00\n"
    put(Path("sheet.csv"), sheet)
    grade(NAMES[:2], "--roster sheet.csv")
    edit_course("02-05", "02-07")
    assert "lateness of ada is stale: the deadline has moved" in grade(["bob"])
    assert grades()["ada"] == 16
    assert "stale" not in grade(["ada"])
    assert grades()["ada"] == 20


@pytest.mark.parametrize("roster", ["", "Identifier,Full name,Maximum Grade\nParticipant 9,Sam,20"])
def test_namesakes_in_separate_runs_get_their_own_records(roster):
    put(Path("sheet.csv"), roster)
    for number in (101, 102, 101, 103, 102):
        grade([f"Sam_{number}_assignsubmission_file"], "--roster sheet.csv" * bool(roster))
    assert len(grades()) == 3


def test_a_namesake_who_is_missing_from_the_class_list_is_pointed_out():
    put(Path("list.csv"), "name,email\nSam,sam@example.org\n")
    said = [grade([f"Sam_{n}_assignsubmission_file"], "--roster list.csv") for n in (101, 101, 102)]
    assert ["another Moodle number" in text for text in said] == [False, False, True]


def test_a_student_keeps_one_record_under_another_assignments_number(project):
    put(project / "course.toml", HEAD + FRAMES + FRAMES.replace("hw1", "hw2").replace("0A", "0B"))
    grade(["Sam_101_assignsubmission_file"], "--assignment hw1")
    grade(["Sam_201_assignsubmission_file"], "--assignment hw2")
    assert column(Path("out/class.csv"), "student") == ["Sam"]


@pytest.mark.parametrize("options", ["", "--student bob"])
def test_results_of_the_third_release_keep_their_grades(options):
    """Commit abee0590 wrote the fixture, with a class list, --penalty 25, and 3 and 1 late days for ada and bob."""
    with tarfile.open(PROJECT / "tests/course/class_of_third_release.tar.xz") as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall("out")
    assert grades() == {"ada": 5, "bob": 15}
    for batch, words, late in ((["bob"], options, {"bob": 1}), (NAMES[:2], "", None)):
        assert "changed no earlier grade" in grade(batch, words, late)
        assert column(Path("out/grades/hw1-list.csv"), "points") == ["5", "15"]
