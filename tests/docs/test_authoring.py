"""The checks that docs/instructors/authoring.md uses as examples accept our solutions."""

import re
from typing import Any

import pytest

import labs  # noqa: F401  # otherwise load_lab makes an empty package of this name, which later examples import from
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_lab, load_solution, root

PAGE = root() / "docs/instructors/authoring.md"


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_a_correct_solution_passes_the_example_judge_and_unit_test(name: str) -> None:
    lab = load_lab("lab2_log")
    part = lab.part("G3")
    solution = load_solution(lab, part, name)
    page: dict[str, Any] = {}
    for block in re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL):
        exec(block, page)

    page["joins"](solution)
    for schedule in (part.schedules[0], page["DELAYED_REPLY"]):
        run = perform(part, solution, schedule.scenario).run
        assert run is not None
        assert page["commits_in_its_generation"](run).is_kept
