"""Writing grades into a platform's table changes only the bytes of the grade cells."""

import csv
import io

import pytest
from hypothesis import given
from hypothesis import strategies as st

from distlab.course.classroom.matching import listed
from distlab.course.classroom.rosters import NOTHING, Roster
from distlab.course.classroom.submissions import Submission
from distlab.grade.sheets import NoTable, Sheet
from tests.course.downloads import Person, gradebook, worksheet

PEOPLE = [Person(number, {}) for number in range(12)]


@given(
    st.lists(st.text('a"ü,;\r\n\t', max_size=6), max_size=8).map("".join),
    st.sampled_from(["utf-8", "utf-16"]),
)
def test_a_table_keeps_its_bytes(text: str, encoding: str) -> None:
    content = text.encode(encoding)
    assert bytes(Sheet(content)) == content


@given(st.lists(st.lists(st.text('a"ü,\n'), min_size=2, max_size=2), min_size=1), st.text('a"ü,\n'))
def test_a_table_says_what_csv_says(rows: list[list[str]], value: str) -> None:
    text = io.StringIO()
    csv.writer(text, quoting=csv.QUOTE_ALL).writerows(rows)
    sheet = Sheet(text.getvalue().encode())
    if sheet.separator == ",":
        assert sheet.rows == rows
        sheet.put(0, 1, value)
        assert next(csv.reader(io.StringIO(bytes(sheet).decode(), newline=""))) == [
            rows[0][0],
            value,
        ]


def filled(content: bytes, earned: dict[int, int], column: str = "") -> bytes:
    """Return the table with scores out of 50 for the students with these IDs."""
    roster = Roster(content)
    at = roster.grade_column(column, [0])
    assert at is not None
    numbers = {number: (f"moodle {1000 + number}", f"canvas {1000 + number}") for number in earned}
    rows = {roster.find(ids, "")[0].row: earned[number] for number, ids in numbers.items()}
    assert roster.fill(at, rows, of=50) in (100, 20)
    return bytes(roster.sheet)


def test_moodle_s_worksheet_gets_grades_as_it_writes_them() -> None:
    lines = worksheet(PEOPLE).split(b"\r\n")
    for number, grade in ((3, b'"82,00"'), (5, b'"100,00"')):
        lines[number + 1] = lines[number + 1].replace(b"abgegeben,,", b"abgegeben,%b," % grade)
    assert filled(worksheet(PEOPLE), {3: 41, 5: 50}) == b"\r\n".join(lines)


def test_canvas_s_gradebook_gets_grades_in_the_column_of_the_lab() -> None:
    lines = gradebook(PEOPLE).split(b"\n")
    lines[2 + 4] = lines[2 + 4].replace(b"7,50;;", b"7,50;16,40;")
    assert filled(gradebook(PEOPLE), {4: 41}) == b"\n".join(lines)
    assert filled(gradebook(PEOPLE), {4: 41}, "lab 0") == b"\n".join(lines)


def test_an_excused_student_stays_excused() -> None:
    excused = gradebook(PEOPLE).replace(b"7,50;;", b"7,50;EX;")
    assert filled(excused, {4: 41}) == excused


@pytest.mark.parametrize(
    ("table", "column", "why"),
    [
        (b"", "", "no column of names"),
        (b"a,b\n1,2\n", "", "no column of names"),
        (b"name,email\n", "", "names no student"),
        (b"PK\x03\x04", "", "save it as CSV"),
        (
            b"Student,ID,Essay (1),Quiz (2)\nAda,7,,\n",
            "",
            "--column takes one of Essay (1), Quiz (2)",
        ),
        (b"name,points\nAda,\n", "mark", "no column 'mark': it has name, points"),
    ],
)
def test_an_ambiguous_table_asks_for_clarification(table: bytes, column: str, why: str) -> None:
    with pytest.raises(NoTable) as told:
        Roster(table).grade_column(column, [0])
    assert why in str(told.value)


@pytest.mark.parametrize(
    ("table", "ids"),
    [
        ("Identifier,Full name\nParticipant 7,Ada Lovelace\n", "moodle 7"),
        (
            "Student,ID,SIS Login ID,Section\n    Points Possible,,,\n'Lovelace, Ada',7,ada,1\n",
            "canvas 7",
        ),
        (
            "First Name,Last Name,SID,Email\nAda,Lovelace,7,Ada@example.org\n",
            "email ada@example.org",
        ),
        ("identifier,github_username,github_id,name\nx7,Ada,1,Ada Lovelace\n", "github ada"),
        ("Class of 2026\n\nname;points\nAda Lovelace;\n", ""),
        (
            "Vorname\tNachname\tE-Mail-Adresse\nAda\tLovelace\tada@example.org\n",
            "email ada@example.org",
        ),
    ],
)
def test_class_lists_of_all_platforms_are_read(table: str, ids: str) -> None:
    roster = Roster(table.replace("'", '"').encode())
    assert len(roster.students) == 1
    assert roster.find([ids], "unknown" if ids else "lovelace, ADA") == roster.students


def test_missing_students_are_listed_and_groups_expand_to_their_members() -> None:
    table = b"Identifier,Full name,Group\nParticipant1,Ada,Red\nParticipant2,Bob,Red\nParticipant3,Eve,\n"
    found = [Submission("Red", {"x": b""}, ids=("moodle 77",)), Submission("Mallory", {"x": b""})]
    ada, bob, eve, mallory = listed(found, Roster(table))
    assert (ada.name, ada.ids, ada.group, ada.files) == ("Ada", ("moodle 1",), "Red", {"x": b""})
    assert (bob.name, bob.files) == ("Bob", {"x": b""})
    assert (eve.name, eve.refused) == ("Eve", NOTHING)
    assert mallory.remarks == ("not in the class list",)


CLASSROOM = "identifier,github_username,github_id,name\n"


@pytest.mark.parametrize(
    ("table", "name"),
    [
        (CLASSROOM + '"Example, Ann",owl42,501,', "Example, Ann"),
        (CLASSROOM + '"Sample, Bo",fox7,502,Foxy', "Sample, Bo"),
        (CLASSROOM + ",fox7,502,Foxy", "Foxy"),
        (CLASSROOM + ",Fox7,502,", "Fox7"),
        ("github_username,roster_identifier\nfox7,Émile Zola", "Émile Zola"),
        ("email,points\nAda@Example.org,", "Ada@Example.org"),
        ("identifier,github,name\nx7,ada,Ada Lovelace", "Ada Lovelace"),
    ],
)
def test_a_student_has_the_name_that_the_instructor_typed(table: str, name: str) -> None:
    assert [student.name for student in Roster(table.encode()).students] == [name]


def test_a_github_profile_name_is_only_weak_evidence() -> None:
    roster = Roster(
        f"{CLASSROOM}Ann Example,owl42,1,\nS2,fox7,2,Ann Example\nS3,elk,3,Cy Young".encode()
    )
    found = [Submission(name, {name: b""}) for name in ("Ann Example", "Cy Young")]
    ann, bo, cy = listed(found, roster)
    assert (list(ann.files), bo.refused, list(cy.files)) == (["Ann Example"], NOTHING, ["Cy Young"])
    assert cy.remarks[0].startswith("check the match")
