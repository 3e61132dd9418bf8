"""Our solution keeps its promises in each scenario that the page on students' own tests shows."""

import ast
import re

import pytest

from distlab import testing
from distlab.core import MS
from distlab.grade.solution import load_lab, root
from distlab.grader.pytest_tests import student_tests

PAGE = (root() / "docs/labs/own-tests.md").read_text()
EXAMPLES = re.findall(r"In this scenario for (\d+)(\w+),.*?```python\n(.*?)```", PAGE, re.DOTALL)


@pytest.mark.parametrize(
    ("number", "code", "source"), EXAMPLES, ids=[a + b for a, b, _ in EXAMPLES]
)
def test_a_scenario_runs(number, code, source):
    *definitions, last = map(ast.unparse, ast.parse(source).body)
    names = {name: getattr(testing, name) for name in testing.__all__} | {"MS": MS}
    exec("\n".join([*definitions, f"scenario = {last}"]), names)
    assert not objection(number, [testing.Schedule("an example", code, names["scenario"])])


def test_the_complete_example_passes():
    names = {}
    exec(re.search(r"```python\n(.*?)```", PAGE, re.DOTALL)[1], names)
    assert not objection("0", names["SCHEDULES"])
    assert set("12345") <= {number for number, _, _ in EXAMPLES}


def objection(number, schedules):
    lab = load_lab(number)
    return student_tests._first_objection(
        lab, lab.part(schedules[0].part), "reference", schedules, ()
    )
