"""A part without steps names the tests that pass, and the next function in its handout's order."""

import pytest

from distlab.course.teaching.route import handout_of
from distlab.grade.project.placeholders import placeholders
from distlab.grade.solution import lab_names, load_definition
from tests.command_line import output_of
from tests.steps.student import ROOT, Student
from tools.workbench import HEADING


def report(student, modules, *options, **changes):
    student.written = {name for name in student.sizes if name.partition(".")[0] in modules}
    student.save(**changes)
    options = options or [f"--part={student.lab.name_of(student.part)}"]
    return " ".join(output_of(student.project, "grade", *options, code=1).split())


@pytest.mark.system
def test_a_first_file_is_acknowledged_and_the_second_comes_next(tmp_path):
    student = Student(tmp_path, "1A")
    text = report(student, ["partition"])
    assert "so far: partition_of() returns known values" in text
    assert "Continue in labs/lab1_mapreduce/records.py" in text
    assert "A test also needs labs/lab1_mapreduce/" in text
    assert "docs/labs/lab1-sorting.md" in text


@pytest.mark.system
def test_the_overview_counts_such_a_part_as_begun(tmp_path):
    overview = report(Student(tmp_path, "1A"), ["partition"], "--seed=1")
    assert "parts B, C, D, E not started" in overview


@pytest.mark.system
def test_tests_behind_an_unwritten_function_still_get_a_result(tmp_path):
    student = Student(tmp_path, "2G1")
    student.written = {"assignors.round_robin", *student.helpers}
    for mistakes, row in (({}, "so far: "), ({"assignors.round_robin": "1 / 0"}, "FAIL     ")):
        student.save(mistakes)
        assert f"{row}Javadoc: round-robin" in output_of(tmp_path, "grade", "--part=2g1", code=1)


@pytest.mark.system
def test_an_untouched_part_gets_no_credit_for_an_earlier_one(tmp_path):
    text = report(Student(tmp_path, "3E1"), [])
    assert "Begin in" in text
    assert "so far" not in text


@pytest.mark.parametrize("lab", lab_names())
def test_the_modules_are_in_the_order_of_the_handout(lab):
    definition = load_definition(lab)
    for part in (part for part in definition.parts if not part.steps):
        page = (ROOT / "docs" / handout_of(definition.number, part)).read_text()
        start = next((one.start() for one in HEADING.finditer(page) if one[2] == part.code), 0)
        files = [ROOT / "labs" / lab / f"{module}.py" for module in part.modules]
        with_stubs = [file for file in files if placeholders(file.read_text(), file, part.code)]
        places = [page.find(f"`{file.name}`", start) for file in with_stubs]
        named = [place for place in places if place >= 0]
        assert named == sorted(named), part.code
