"""Class lists and tables of late days, as platforms export them and as people type them."""

import io
import tarfile
import zipfile
from pathlib import Path

import pytest
from msgspec.structs import replace

from distlab.cli.terminal.screen import Screen
from distlab.course.classroom.course import Plan, Record
from distlab.course.classroom.seeds import Seeds
from distlab.course.errors import UsageError
from distlab.course.gradebook.class_list import ClassList
from distlab.course.gradebook.feedback import write_feedback
from distlab.course.gradebook.grades import grades
from distlab.course.gradebook.late_policy import LatePolicy
from tests.course.test_merging import graded

PLAN = Plan(Seeds(), ("lab0_rpc",), "a")
ADA = replace(graded("k", p0A=10), name="Ada Lovelace")
CANVAS = "Student,ID,SIS User ID,{}\n    Points Possible,,,10\n'Lovelace, Ada',201,s1,{}\n".replace(
    "'", '"'
)


def written(folder: Path, table: str, *records: Record) -> tuple[str, str]:
    """Return the updated copy of the table and the command's output."""
    (folder / "list.csv").write_text(table)
    text = io.StringIO()
    class_list = ClassList(folder / "list.csv", "", PLAN)
    Screen(text).say_all(class_list.write_grades(records or [ADA], folder))
    return (folder / "grades/list.csv").read_text(), " ".join(text.getvalue().split())


@pytest.mark.parametrize(
    "table",
    [
        "name,email,note,points\nAda Lovelace,a@example.edu,needs extra time,{}\n",
        "name,Lab 0,Lab 1,Lab 10\nAda Lovelace,{},7,\n",
        "name,lab_0 comments,LAB0\nAda Lovelace,,{}\n",
        "name,Lab 0A,Lab 0B\nAda Lovelace,{},\n",
        "name,id,points\nAda Lovelace,,{}\nBob B,2,\n",
        "Name,Surname,points\nAda,Lovelace,{}\n",
        "Name;Vorname;Note\nLovelace;Ada;{}\n",
        "first_name,LastName,Points (10)\nAda,Lovelace,{}\n",
        "Students\n\n Student Name: ,E-Mail,Score\nLOVELACE Ada,,{}\nTotal,,\n",
        'name, email, points\n "Lovelace, Ada", a@example.edu,{}\n',
        "sep=;\nname;points\nLovelace, Ada;{}\nB, Bob, Jr., PhD;\n",
        CANVAS.format("Lab 0: RPC (5501)", "{}"),
    ],
)
def test_points_go_into_the_student_s_cell_and_nowhere_else(tmp_path, table):
    copy, output = written(tmp_path, table.format(""))
    assert copy == table.format(10)
    assert "1 grade to import" in output


@pytest.mark.parametrize("most", ["2E+01", "２０"])
def test_numbers_are_read_as_spreadsheets_rewrite_them(tmp_path, most):
    table = f"Student,ID,Lab 0 (1)\n    Points Possible,,{most}\n---,---\nAda King,201.0,"
    copy, output = written(tmp_path, table, replace(ADA, ids=("canvas 201",)))
    assert copy == f"{table}20"
    assert "left unchanged" not in output


def test_a_short_row_gets_the_missing_cells(tmp_path):
    copy, _ = written(tmp_path, "name,email,points\nAda Lovelace\nBob B,b@example.edu")
    assert copy == "name,email,points\nAda Lovelace,,10\nBob B,b@example.edu"


@pytest.mark.parametrize(
    "table",
    [
        CANVAS.format("Lab 1 (5502)", ""),
        CANVAS.format("Midterm (5502)", "47.00"),
        "name,Lab 1,Lab 2\nAda Lovelace,,\n",
        "name,Lab 0B\nAda Lovelace,\n",
        "name,points,Points\nAda Lovelace,,\n",
    ],
)
def test_a_column_of_another_assignment_is_not_guessed(tmp_path, table):
    with pytest.raises(UsageError, match="--column"):
        written(tmp_path, table)


def test_the_output_counts_written_grades_and_names_the_others(tmp_path):
    records = [replace(ADA, name=name) for name in ("Ada", "Bob", "Eve")]
    copy, output = written(tmp_path, "name,points\nAda,sick\nBob,3\n", *records)
    assert copy == "name,points\nAda,sick\nBob,10\n"
    assert "1 grade to import" in output
    assert "the cell holds text: Ada ('sick')" in output
    assert "replaced an earlier grade: Bob (3 -> 10)" in output
    assert "no row matches: Eve" in output


def test_guesses_and_unread_rows_are_reported(tmp_path):
    (tmp_path / "list.csv").write_bytes("name,note\nJiří Dvořák,\n,moved\n".encode("cp1250"))
    class_list = ClassList(tmp_path / "list.csv", "", PLAN, names=["Jiří Dvořák"])
    assert [one.name for one in class_list.roster.students] == ["Jiří Dvořák"]
    encoding, row, column = class_list.warnings()
    assert "guessed: cp1250" in encoding
    assert row.endswith("were not read: 3")
    assert "no column for grades" in column


def policy(folder: Path, table: str) -> LatePolicy:
    (folder / "late.csv").write_text(table)
    return LatePolicy(folder / "late.csv", 10, 0)


@pytest.mark.parametrize(
    ("table", "off"),
    [
        ("name,days late,extension (days)\nAda Lovelace,3,3\n", 0),
        ("Name,DaysLate,Days of extension\nAda Lovelace,3 days,1\n", 20),
        ("name,Late (hours),extension\nAda Lovelace,25,-\n", 20),
        ("group,days_late\nBlue,1\n", 10),
    ],
)
def test_late_days_are_read_under_typed_headings(tmp_path, table, off):
    assert policy(tmp_path, table).of(replace(ADA, group="Blue"))[1] == off


def test_an_unread_column_of_late_days_is_named(tmp_path):
    (warning,) = policy(tmp_path, "name,days late,grace\nAda Lovelace,3,3\n").warnings()
    assert "not read: grace" in warning


@pytest.mark.parametrize(
    ("table", "why"),
    [
        ("name,days late,extension\nAda,3,\nAda,,3\n", "rows 2 and 3 both name Ada"),
        ("email,days late\na@example.edu,3\nA@example.edu,1\n", "rows 2 and 3"),
        ("name,days late,late days\nAda,1,2\n", "mean the same"),
        ("name,days late\nAda,1,5\n", "row 2 has more cells"),
    ],
)
def test_ambiguous_late_days_are_refused(tmp_path, table, why):
    with pytest.raises(UsageError, match=why):
        policy(tmp_path, table)


def test_late_days_do_not_spread_to_a_similar_name(tmp_path):
    records = [replace(ADA, name=name) for name in ("Wei Li", "Li Wei")]
    late = policy(tmp_path, "name,days late\nWei Li,2\n")
    assert [one.off for one in grades(records, PLAN, late)] == [20, 0]


def test_canvas_feedback_has_the_format_of_the_upload_whose_name_it_gets(tmp_path):
    uploads = ("a_1_11_submission.tar.gz", "b_2_12_lab.zip", "c_3_13_echo.py", "d_4_14_lab.rar")
    records = [replace(ADA, name=name[0], slug="s", sources=(name,)) for name in uploads]
    (tmp_path / "students/s").mkdir(parents=True)
    (tmp_path / "students/s/index.html").write_text("page")
    text = io.StringIO()
    Screen(text).say_all(write_feedback(records, tmp_path))
    with zipfile.ZipFile(tmp_path / "feedback.zip") as archive:
        tar, zipped, source = (io.BytesIO(archive.read(name)) for name in uploads[:3])
    with tarfile.open(fileobj=tar, mode="r:gz") as one, zipfile.ZipFile(zipped) as other:
        assert one.extractfile("feedback.html").read() == other.read("feedback.html") == b"page"
    assert b"10 of 10 points" in source.getvalue()
    assert all(line.startswith(b"#") for line in source)
    assert text.getvalue().rstrip().endswith("upload of: d")


@pytest.mark.parametrize(
    ("heading", "grade"),
    [
        ("Lab 0 Points Grade <Numeric MaxPoints:20 Weight:5 Category:Labs>", "20"),
        ("Lab 0 / 1 Points Grade <Numeric MaxPoints:2.5>", "2.5"),
        ("Lab 0 [Total Pts: 20 Score] |123456", "20"),
        ("Points [Total Pts: up to 100 Score] |123456", "100"),
        ("Points (out of 20)", "20"),
        ("Lab 0 (20 pts)", "20"),
        ("Score/20", "20"),
        ("Lab 0 Points Grade <Numeric Max Points: 20>", "20"),
        ("Points (max. 20)", "20"),
        ("Points (max 3 attempts)", "10"),
        ("Lab 0 (Spring/2027)", "10"),
        ("Lab 0 (5501)", "10"),
    ],
)
def test_points_are_scaled_to_the_maximum_in_the_heading(tmp_path, heading, grade):
    table = f"name,{heading}\nAda Lovelace,"
    assert written(tmp_path, f"{table}\n")[0] == f"{table}{grade}\n"


def test_an_ambiguous_maximum_is_refused(tmp_path):
    with pytest.raises(UsageError, match=r"the maximum 1,000 .* is ambiguous"):
        written(tmp_path, 'name,"Lab 0 [Total Pts: 1,000 Score] |1"\nAda Lovelace,\n')
