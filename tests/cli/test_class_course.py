"""``distlab class`` and the Gradescope bundle follow ``course.toml``."""

import csv
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from distlab.course.classroom.course import Origin, Record, release
from distlab.course.classroom.points.scoring import Scoring
from distlab.course.gradebook.feedback import gradescope_results
from distlab.course.pages.class_page import student_page
from distlab.grade.solution import load_lab
from distlab.grader.reports.result import Break, LabResult, PartResult, PromiseResult, Report, State
from distlab.grader.sandbox.confine import hindrance
from tests.command_line import output_of
from tests.grade.toygrader import reference, tree

PROJECT = Path(__file__).parents[2]
REFERENCE = PROJECT / "solutions/lab0_rpc/reference"
HEAD = 'name = "DS"\ntimezone = "America/Chicago"\n[late]\npercent_per_day = 10\n'
TOY = '[[assignment]]\nid = "hw2"\ntitle = "Keeper"\nparts = ["9"]\ndue = 2027-03-05T23:59:00\npoints = 40\n'
FRAMES = '[[assignment]]\nid = "hw1"\ntitle = "Frames"\nparts = ["0A"]\ndue = 2027-02-05T23:59:00\npoints = 20\n'

needs_sandbox = pytest.mark.skipif(bool(hindrance()), reason="this machine has no sandbox")


@pytest.fixture
def project(tmp_path):
    """A project with lab 0 and the toy lab, and an assignment for each."""
    tree(tmp_path)
    (tmp_path / "grading/lab0_rpc").symlink_to(PROJECT / "grading/lab0_rpc")
    (tmp_path / "solutions").mkdir()
    (tmp_path / "solutions/lab0_rpc").symlink_to(REFERENCE.parent)
    (tmp_path / "course.toml").write_text(HEAD + FRAMES + TOY)
    return tmp_path


def run(project, line, code=0):
    return " ".join(output_of(project, *line.split(), code=code).split())


def put(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def column(file, heading):
    return [row[heading] for row in csv.DictReader(file.read_text("utf-8-sig").splitlines())]


@pytest.mark.system
@needs_sandbox
def test_two_assignments_keep_their_own_lateness_and_totals(project):
    for name in ("framing.py", "echo.py"):
        put(project / "one/Blue_7_assignsubmission_file" / name, (REFERENCE / name).read_text())
    edited = HEAD + FRAMES.replace("2027", "2030").replace("= 20\n", "= 999\n")
    put(project / "one/Blue_7_assignsubmission_file/course.toml", edited)  # must have no effect
    late = 'Blue,Submitted for grading - 1 day 2 hours late,,100,"Sunday, 7 February 2027, 1:59 AM"'
    put(
        project / "sheet.csv",
        "Identifier,Full name,Group,Status,Grade,Maximum Grade,Last modified (submission)\n"
        f"Participant 1,Ada Lovelace,{late}\nParticipant 2,Bob Stone,{late}\n",
    )
    first = "class one --out out --runs 20 --assignment hw1"
    said = run(project, f"{first} --roster sheet.csv")
    assert (
        "Bob Stone: submitted Sun 2027-02-07 01:59 CST (Moodle's worksheet); 2 days late (1.08 rounded up); 20% off"
        in said
    )
    grades = project / "out/grades"
    assert column(grades / "hw1-sheet.csv", "Grade") == ["80", "80"]
    assert column(grades / "calculation-hw1.csv", "days late") == ["1.08"] * 2
    assert column(grades / "calculation-hw1.csv", "started days late after extension") == ["2"] * 2
    final = "Final grade for hw1: 16 of 20 points (20 points earned, 2 days late, 20% off)."
    with zipfile.ZipFile(project / "out/feedback.zip") as feedback:
        page = feedback.read("Blue_7_assignsubmission_file/feedback.html").decode()
    assert "<h1>Blue: 20 of 20 points before adjustments</h1>" in page
    assert final in page

    put(project / "two/lovelaceada_LATE_11_5_keeper.py", reference())
    put(
        project / "book.csv",
        "Student,ID,Frames (1),Keeper (2)\nAda Lovelace,11,,\nBob Stone,12,,\n",
    )
    said = run(project, "class two --out out --runs 1 --lab 9 --roster book.csv")
    assert "Ada Lovelace: Canvas marks the submission as late but not by how much" in said
    assert "nothing was handed in: Bob Stone" in said
    assert "another release" not in said
    assert column(grades / "hw2-book.csv", "Keeper (2)") == ["40", ""]
    assert column(grades / "calculation-hw2.csv", "days late") == ["0"]
    with zipfile.ZipFile(project / "out/feedback.zip") as feedback:
        assert b"Part 0A" not in feedback.read("lovelaceada_LATE_11_5_keeper.py")
        assert b"Final grade" not in feedback.read("lovelaceada_LATE_11_5_keeper.py")
    (ada,) = project.glob("out/students/ada*/index.html")
    assert final in ada.read_text()

    put(project / "course.toml", HEAD + FRAMES.replace("= 20\n", "= 50\n") + TOY)
    before = json.loads((project / "out/class.json").read_text())["processor_seconds"]
    assert "another release" not in run(project, f"{first} --roster sheet.csv --penalty 25")
    assert column(grades / "calculation-hw1.csv", "grade") == ["25", "25"]
    assert ada.read_text().count("Final grade") == 1
    assert "Final grade for hw1: 25 of 50 points" in ada.read_text()
    assert column(project / "out/class.csv", "hw1 total") == ["50", "50"]
    assert column(project / "out/class.csv", "hw2 total") == ["40", ""]
    after = json.loads((project / "out/class.json").read_text())["processor_seconds"]
    assert after == pytest.approx(before), "nothing is graded again"
    assert not list((project / "out").glob("students/*/earlier"))


@pytest.mark.system
@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ("", "which assignment? Add ASSIGNMENT=hw1; course.toml has hw1, hw2"),
        ("--lab 0 --roster list.csv", "not those of one assignment"),
        ("--assignment hw2 --roster list.csv", "which column is for hw2?"),
        ("--assignment hw1 --due Friday", "not a date with a time"),
    ],
)
def test_an_unclear_request_is_refused(project, options, advice):
    put(project / "in/ada/keeper.py", "")
    put(project / "list.csv", "Student,ID,Frames (1)\nAda,1,\n")
    assert advice in run(project, f"class in {options}", code=2)


@pytest.mark.system
@needs_sandbox
def test_a_part_that_needs_the_students_own_modules_keeps_its_points(project):
    put(project / "course.toml", HEAD + FRAMES.replace("0A", "0B"))
    folder = shutil.copytree(REFERENCE, project / "in/ada/lab0_rpc")
    with (folder / "framing.py").open("a") as framing, (folder / "client.py").open("a") as client:
        framing.write("\nseal.is_mine = True\n")
        client.write("\nfrom labs.lab0_rpc.framing import seal\nassert seal.is_mine\n")
    run(project, "class in --out out --runs 1")
    assert column(project / "out/class.csv", "points") == ["20"]
    note = "own modules for the other parts; with ours it earns 0 of 20 points"
    for name in ("class.csv", "students/ada/index.html", "students/ada/results.json"):
        assert note in (project / "out" / name).read_text()
    run(project, "class in --out out --runs 1 --prior reference")
    assert column(project / "out/class.csv", "points") == ["0"]


@pytest.mark.parametrize(
    ("seeds", "command"),
    [("seed 7", "make grade PART=0A SEED=7 RUNS=20"), ("a hidden seed (secret 12ab)", "")],
)
def test_feedback_has_only_commands_that_work_for_the_student(seeds, command):
    failed = PromiseResult(
        "P", "", 1, State.FAILED, broken=Break("lost", "run 1", counterexample="f57386")
    )
    lab = LabResult(0, "lab0_rpc", "", (PartResult("A", "", (), (failed,)),))
    origin = Origin("", seeds, "", "reference", "20 random schedules a part")
    report = Report((lab,), "", 7, "own", "reference")
    record = Record("Ada", "ada", "", report, origins={"0A": origin})
    for text in (student_page(record), gradescope_results(record)):
        assert re.findall(r"make [\w =]+", text) == ([command] if command else [])


def test_the_better_of_two_results_is_chosen_with_the_current_points():
    import labs  # noqa: F401

    promises = load_lab("0").part("A").promises
    dearest = max(promises, key=lambda promise: promise.points)

    def passing(chosen, points):
        results = (
            PromiseResult(p.code, "", points, State.PASSED if p is chosen else State.FAILED)
            for p in promises
        )
        return PartResult("A", "", (), tuple(results))

    ours = passing(min(promises, key=lambda promise: promise.points), 99)
    report = Report((LabResult(0, "lab0_rpc", "", (ours,)),), "", 1, "own", "reference")
    origin = Origin(release(), "", "", "reference", other=passing(dearest, 1))
    record = Scoring().scored(Record("Ada", "ada", "", report, origins={"0A": origin}))
    assert (record.earned, record.origins["0A"].on_own_modules) == (dearest.points, True)


@pytest.mark.system
@needs_sandbox
def test_results_of_an_earlier_release_get_the_courses_points(project):
    shutil.copytree(PROJECT / "tests/course/class_of_first_release", project / "out")
    put(project / "in/late/keeper.py", reference())
    run(project, "class in --out out --runs 1 --assignment hw2")
    file = project / "out/grades/calculation-hw2.csv"
    assert dict(zip(column(file, "student"), column(file, "grade"), strict=True)) == {
        "late": "40", "right": "40", "wrong": "0",
    }  # fmt: skip
    assert "40 of 40 points" in (project / "out/students/right/index.html").read_text()


@pytest.mark.system
@needs_sandbox
@pytest.mark.parametrize(("has_course", "grade"), [(False, "13.5"), (True, "18")])
def test_results_of_the_second_release_merge(project, has_course, grade):
    """The fixture was written by commit c111e9d9: ada has 15 of 15 points, bob has 0, and eve is missing."""
    shutil.copytree(PROJECT / "tests/course/class_of_second_release", project / "out")
    if not has_course:
        (project / "course.toml").unlink()
    put(project / "in/eve/framing.py", (PROJECT / "labs/lab0_rpc/framing.py").read_text())
    put(project / "late.csv", "name,days late\nada,1\n")
    run(project, "class in --out out --runs 1 --part 0a --late late.csv --penalty 10")
    file = project / "out/grades" / f"calculation-{'hw1' if has_course else 'lab0_rpc-a'}.csv"
    assert column(file, "student") == ["ada", "bob", "eve"]
    assert column(file, "grade") == [grade, "0", "0"]
    assert not list((project / "out").rglob("*.yours*"))


@pytest.mark.system
@needs_sandbox
def test_gradescopes_score_has_the_courses_points_and_late_penalty(project, tmp_path_factory):
    for name in ("Makefile", "LICENSE", "README.md", "pyproject.toml", "requirements.lock"):
        shutil.copy(PROJECT / name, project)
    put(project / "course.toml", HEAD + TOY)
    run(project, "gradescope --out a.zip")
    top = tmp_path_factory.mktemp("autograder")
    with zipfile.ZipFile(project / "a.zip") as archive:
        archive.extractall(top / "source")
    put(top / "submission/keeper.py", reference())
    put(top / "submission_metadata.json", '{"created_at": "2027-03-06T08:00:00.000000-08:00"}')
    (top / "results").mkdir()
    script = (top / "source/run_autograder").read_text().replace("/autograder", str(top))
    script = script.replace(
        ".venv/bin/distlab class", f"{sys.executable} -m distlab class --runs 1"
    )
    environment = os.environ | {"DISTLAB_ROOT": str(top / "source/distlab")}
    subprocess.run(["bash", "-c", script], env=environment, check=True)
    results = json.loads((top / "results/results.json").read_text())
    assert (results["score"], results["tests"][0]["score"]) == (36, 40)
    assert "1 day late (0.42 rounded up); 10% off" in results["output"]
