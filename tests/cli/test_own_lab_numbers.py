"""An instructor's own lab keeps its number when distlab ships a lab with the same one."""

import re
import shutil

import click
import pytest

from distlab.cli.targets import chosen
from distlab.grade.project import layout
from distlab.grade.project.layout import NoSuchThing, find_lab_name, lab_names, root
from tests.cli.test_commands import Toy
from tests.cli.test_course import said
from tests.course.test_drafts import add_lab

PROJECT = root()
COURSE = """name = "C"
timezone = "UTC"
[[assignment]]
id = "hw1"
parts = ["4A"]
due = 2099-02-05T23:59:00
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    """The instructor's lab4_toy, next to our lab 4 and to lab 11, which runs it."""
    add_lab(tmp_path, 4)
    for top in ("grading", "labs", "solutions"):
        for name in ("lab4_transactions", "lab11_payments"):
            shutil.copytree(PROJECT / top / name, tmp_path / top / name)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return tmp_path


def test_the_list_of_shipped_labs_is_complete():
    listed = {file.parent.name for file in PROJECT.glob("grading/lab*_*/listing.toml")}
    assert listed == set(layout.SHIPPED)


def test_our_code_never_loads_another_lab_by_its_number():
    call = re.compile(r"""\b(play|load_beside|load_component|load_definition)\(["']\d""")
    files = (file for top in ("grading", "src") for file in (PROJECT / top).rglob("*.py"))
    assert [file for file in files if call.search(file.read_text())] == []


@pytest.mark.system
def test_a_number_selects_the_own_lab_and_a_full_name_selects_ours(project):
    assert lab_names() == ["lab4_toy", "lab11_payments"]
    assert find_lab_name("lab4") == "lab4_toy"
    assert chosen("", "4a", "", 1, "own", "reference").labs == ("lab4_toy",)
    ours = "lab4_transactions"
    assert chosen(ours, "4a", "", 1, "own", "reference").labs == (ours,)
    with pytest.raises(click.UsageError, match="the same number"):
        chosen(f"4,{ours}", "", "", 1, "own", "reference")


@pytest.mark.system
def test_two_own_labs_with_one_number_are_refused_by_name(project):
    shutil.copytree(project / "grading/lab4_toy", project / "grading/lab4_zoo")
    for look_up in (lab_names, lambda: find_lab_name("4")):
        with pytest.raises(NoSuchThing, match="lab4_toy and lab4_zoo"):
            look_up()
    assert find_lab_name("lab4_zoo") == "lab4_zoo"


@pytest.mark.system
def test_an_assignment_has_only_the_own_lab(project):
    (project / "course.toml").write_text(COURSE)
    assert "10/10" in said(Toy(project), "grade", "--assignment", "hw1", "--runs", "1")
    ours = ("grade", "--assignment", "hw1", "--lab", "lab4_transactions")
    assert "is not in hw1" in said(Toy(project), *ours, code=2)


@pytest.mark.system
def test_a_capstone_still_runs_our_lab(project):
    command = ("combine", "--lab", "11", "--part", "a", "--solution", "reference")
    assert "lab4_transactions" in said(Toy(project), *command, "--earlier", "reference")
