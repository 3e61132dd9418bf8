"""Our solution keeps its promises in each scenario that the page on students' own tests shows."""

import ast
import re

import pytest

from distlab import testing
from distlab.core import MS
from distlab.grade.runs.perform import judge, perform
from distlab.grade.solution import load_lab, load_solution, root

PAGE = (root() / "docs/labs/own-tests.md").read_text()
EXAMPLES = re.findall(r"In this scenario for (\d+)(\w+),.*?```python\n(.*?)```", PAGE, re.DOTALL)


@pytest.mark.parametrize(
    ("number", "code", "source"), EXAMPLES, ids=[a + b for a, b, _ in EXAMPLES]
)
def test_a_scenario_runs(number, code, source):
    *definitions, last = map(ast.unparse, ast.parse(source).body)
    names = {name: getattr(testing, name) for name in testing.__all__} | {"MS": MS}
    exec("\n".join([*definitions, f"scenario = {last}"]), names)
    lab = load_lab(number)
    part = lab.part(code)
    performance = perform(part, load_solution(lab, part, "reference"), names["scenario"])
    assert performance.problem is None
    assert not [p.code for p in part.promises if p.judge and judge(p, performance).is_broken]
