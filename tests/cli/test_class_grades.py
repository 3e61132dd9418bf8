"""Late days, extensions and students' own tests affect the final grades."""

import csv
import re
import subprocess
import sys

import pytest

from distlab.course.classroom.course import Record
from distlab.course.classroom.lateness import lateness
from distlab.course.classroom.rosters import Roster
from distlab.course.gradebook.late_policy import LatePolicy
from distlab.grade.sheets import NoTable
from distlab.grade.solution import root
from distlab.grader.sandbox.confine import level

MORE = """
from grading.lab0_rpc import LAB
SCHEDULES += [Schedule(one.name, "B", one.scenario) for one in LAB.part("B").schedules[:4]]
"""


@pytest.mark.parametrize(
    ("table", "days"),
    [
        ("name,days late,extension\nAda,3,1\nBob,,2\n\nEve,0.1,\n", [2, 0, 1]),
        ("\ufeffName;Days late;Extension\r\nAda;2,2;1,2\r\n;;\r\n", [1]),
        ("Name,Lateness (H:M:S)\nAda,00:00:00\nBob,24:00:00\nEve,24:00:01\n", [0, 1, 2]),
        ("Full name,Status\nAda,Submitted for grading - 1 day 3 hours late - \n"
         "Bob,No submission - Assignment is overdue by: 3 days\n", [2, 0]),
    ],
)  # fmt: skip
def test_a_partial_late_day_counts_as_a_full_day(table, days):
    assert [late.counted(0) for late in lateness(Roster(table.encode())).values()] == days


@pytest.mark.parametrize(
    ("table", "why"),
    [
        ("name,Status\nAda,Abgegeben\n", "add a column"),
        ("name,days late\nAda,-1\n", "row 2, Ada: '-1'"),
    ],
)
def test_an_ambiguous_table_is_rejected(table, why):
    with pytest.raises(NoTable, match=why):
        lateness(Roster(table.encode()))


def test_a_row_without_an_id_matches_but_a_namesakes_row_does_not(tmp_path):
    (tmp_path / "late.csv").write_text(
        "name,id,email,days late\nBob,,,2\nWei Li,,a@example.org,3\n"
    )
    policy = LatePolicy(tmp_path / "late.csv", 10, 0)
    students = [Record("Bob", "", ""), Record("Wei Li", "", "", ids=("email b@example.org",))]
    assert [policy.of(one)[1] for one in students] == [20, 0]
    assert policy.strangers(students) == ["Wei Li"]


@pytest.mark.system
@pytest.mark.skipif(not level().startswith("sealed:"), reason="this machine cannot seal")
def test_student_tests_earn_points_in_the_sandbox_and_lateness_is_penalized(tmp_path):
    handout = (root() / "docs/labs/own-tests.md").read_text()
    example = re.search(r"```python\n(.*?)```", handout, re.DOTALL)[1]
    tests = {
        "ada": example.partition("PROPERTIES")[0] + MORE,
        "bob": f"open({str(tmp_path / 'written')!r}, 'w')",
        "eve": 'import os\nos.write(1, b\'{"points": 99, "remark": ""}\')\nos._exit(0)',
    }
    for name, text in tests.items():
        folder = tmp_path / "in" / name / "labs/lab0_rpc"
        folder.mkdir(parents=True)
        (folder / "own_test.py").write_text(text)
    (tmp_path / "list.csv").write_text("name,points\nada,\nbob,\neve,\n")
    (tmp_path / "late.csv").write_text("name,days late,extension\nAda,4,1\nAdda,1,\n")
    options = "in --out out --lab 0 --roster list.csv --own-tests --late late.csv --penalty 25 --free-days 1"
    said = subprocess.check_output(
        [sys.executable, "-m", "distlab", "class", *options.split()], cwd=tmp_path, text=True
    )
    assert "not found in the class: Adda" in said
    (file,) = (tmp_path / "out/grades").glob("calculation*")
    ada, bob, eve = csv.DictReader(file.read_text("utf-8-sig").splitlines())
    assert float(ada["grade"]) == int(ada["own test"]) / 2 > 0, ada
    assert (
        tmp_path / "out/grades/list.csv"
    ).read_text() == f"name,points\nada,{ada['grade']}\nbob,0\neve,0\n"
    assert "PermissionError" in bob["note"]
    assert not (tmp_path / "written").exists()
    assert eve["own test"] == "0"
