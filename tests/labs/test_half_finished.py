"""A part needs only its own blocks, and those of the parts that it builds on."""

import pytest

from distlab.grade.project.markers import blocks
from distlab.grade.solution import lab_names, load_definition, solutions_folder
from tests.command_line import output_of
from tests.half_finished import project_with, with_prerequisites

pytestmark = pytest.mark.system


def shares_a_file_with_stubs(lab, part):
    """Only then do stubs run at all, because our modules replace the files of the other parts."""
    solved = with_prerequisites(lab.name_of(part))
    for module in part.modules:
        source = (solutions_folder(lab.name) / "reference" / f"{module}.py").read_text()
        if any(f"{lab.number}{block.part}" not in solved for block in blocks(source)):
            return True
    return False


def parts_beside_stubs():
    for lab in map(load_definition, lab_names()):
        for part in lab.parts:
            if shares_a_file_with_stubs(lab, part):
                yield pytest.param(lab.name_of(part), part.points, id=lab.name_of(part))


@pytest.mark.parametrize(("name", "points"), list(parts_beside_stubs()))
def test_a_part_gets_full_points_without_the_later_ones(tmp_path, name, points):
    project = project_with(tmp_path, with_prerequisites(name))
    assert f" {points}/{points} points" in output_of(project, "grade", "--part", name)


def test_the_sandbox_grades_1b_beside_the_stubs_of_1c(tmp_path):
    project = project_with(tmp_path, ["1B"])
    assert " 25/25 points" in output_of(project, "grade", "--part=1B", "--runs=1", "--sandbox")


def test_a_part_that_extends_a_finished_one_is_not_broken_before_it_is_begun(tmp_path):
    project = project_with(tmp_path, ["3A"])
    command = "grade", "--part=3E1", "--runs=1"
    shown = output_of(project, *command, code=1)
    assert "to do" in shown
    assert "AttributeError" not in shown
    solution = solutions_folder("lab3_scheduler") / "reference/leadership.py"
    (project / "labs/lab3_scheduler/leadership.py").write_text(solution.read_text())
    assert "AttributeError" in output_of(project, *command, code=1)
