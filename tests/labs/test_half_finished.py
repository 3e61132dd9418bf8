"""A part needs only its own blocks, and those of the parts that it builds on."""

import pytest

from distlab.grade.project.markers import blocks
from distlab.grade.solution import lab_names, load_definition, solutions_folder
from tests.command_line import output_of
from tests.half_finished import project_with, with_prerequisites


def shares_a_file_with_stubs(lab, part):
    """Only then do stubs run at all, because our modules replace the files of the other parts."""
    solved = with_prerequisites(lab.name_of(part))
    for module in part.modules:
        source = (solutions_folder(lab.name) / "reference" / f"{module}.py").read_text()
        if any(f"{lab.number}{block.part}" not in solved for block in blocks(source)):
            return True
    return False


def all_parts():
    for lab in map(load_definition, lab_names()):
        for part in lab.parts:
            marks = () if shares_a_file_with_stubs(lab, part) else pytest.mark.nightly
            yield pytest.param(lab.name_of(part), part.points, id=lab.name_of(part), marks=marks)


@pytest.mark.parametrize(("name", "points"), list(all_parts()))
def test_a_part_gets_full_points_without_the_later_ones(tmp_path, name, points):
    project = project_with(tmp_path, with_prerequisites(name))
    assert f" {points}/{points} points" in output_of(project, "grade", "--part", name)
