"""A class run reuses the options of earlier runs, and lists the grades that it changes."""

import shutil
from pathlib import Path

import pytest

from distlab.cli.instructor.class_ import class_
from distlab.course.classroom.course import Plan
from distlab.course.classroom.regrading.settings import OPTIONS
from distlab.course.classroom.seeds import Seeds
from distlab.course.errors import UsageError
from distlab.course.gradebook.settings import RunSettings, forgotten_options
from tests.cli.test_class_course import PROJECT, column, needs_sandbox, put, run
from tests.cli.test_class_course import project as project
from tests.grade.toygrader import reference

SECRET = "0123456789abcdef0123"


def settle(out, labs=("lab0_rpc",), part="", forget=(), is_for_one_student=False, **given):
    settings = RunSettings(out, [], Plan(Seeds(), labs, part), given, forgotten_options(forget))
    settings.save(out, is_for_one_student=is_for_one_student)
    return settings


def test_every_option_is_stored_or_cannot_affect_a_grade():
    others = "submissions out assignment lab part student dry_run fresh executor address jobs partial_sandbox forget"
    assert {one.name for one in class_.params} == {*OPTIONS, *others.split()}


def test_options_are_reused_for_the_same_lab_until_they_are_forgotten(tmp_path):
    settle(tmp_path, runs=5, prior="own", seed=0)
    regraded = settle(tmp_path, part="a", runs=6)
    assert regraded.values == {"runs": 6, "prior": "own", "seed": 0}
    assert regraded.scope.part == "", "the grade still covers the whole lab"
    assert settle(tmp_path, labs=("lab1_mapreduce",), runs=7).values == {"runs": 7}
    with pytest.raises(UsageError, match="different values of --runs"):
        settle(tmp_path, labs=())
    settle(tmp_path, is_for_one_student=True, runs=1000)
    settle(tmp_path, forget=["PRIOR"])
    assert settle(tmp_path).values == {"runs": 6, "seed": 0}
    assert settle(tmp_path, forget=["all"]).values == {}


@pytest.mark.parametrize("change", [Path.unlink, lambda file: file.write_text("x" * 20)])
def test_a_table_survives_its_file_but_a_secret_is_not_stored(tmp_path, change):
    out, late, secret = tmp_path / "out", tmp_path / "late.csv", tmp_path / "secret"
    put(late, "name,late\nBob,1\n")
    put(secret, SECRET)
    settle(out, late=late, penalty=10, secret=secret, per_student=True)
    assert not any(SECRET in file.read_text() for file in out.rglob("*") if file.is_file())
    change(late)
    settings = settle(out)
    assert settings.content("late") == b"name,late\nBob,1\n"
    assert "the stored copy" in settings.warnings[0]
    assert settings.seeds() == Seeds(1, SECRET.encode(), per_student=True)
    change(secret)
    with pytest.raises(UsageError, match="pass --secret FILE"):
        settle(out)
    assert settle(out, seed=3, forget=["late"]).values == {"seed": 3}


@pytest.mark.system
@needs_sandbox
def test_regrading_one_student_keeps_the_other_grades_and_changes_are_listed(project):
    for name in ("ada", "bob"):
        put(project / "in" / name / "keeper.py", reference())
    put(project / "list.csv", "name,points\nada,\nbob,\n")
    put(project / "late.csv", "name,days late\nbob,3\n")
    command, grades = "class in --out out --assignment hw2", project / "out/grades/hw2-list.csv"
    run(project, f"{command} --runs 1 --roster list.csv --late late.csv --penalty 25")
    assert "changed no earlier grade" in run(project, f"{command} --student ada")
    assert column(grades, "points") == ["40", "10"]
    said = run(project, f"{command} --forget penalty")
    assert said.endswith("changed 1 grade: bob: hw2 10 -> 28")
    assert column(grades, "points") == ["40", "28"]


@pytest.mark.system
@needs_sandbox
def test_the_penalties_of_an_earlier_release_are_kept_until_they_are_forgotten(project):
    shutil.copytree(PROJECT / "tests/course/class_of_second_release", project / "out")
    (project / "course.toml").unlink()
    put(project / "in/eve/framing.py", (PROJECT / "labs/lab0_rpc/framing.py").read_text())
    said = run(project, "class in --out out --part 0a")
    assert "--runs 20" in said
    assert "changed no earlier grade" in said
    file = project / "out/grades/calculation-lab0_rpc-a.csv"
    assert column(file, "grade") == ["13.5", "0", "0"]
    assert "ada: lab0_rpc-a 13.5 -> 15" in run(project, "class in --out out --forget late")
    assert column(file, "grade") == ["15", "0", "0"]
