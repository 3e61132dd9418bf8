"""The correct variants of the later labs pass their unit tests and schedules. The gate omits them."""

import pytest

from distlab.grade.solution import load_lab, load_solution
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import GradePart
from distlab.grader.selfcheck.verify import SolutionResult, variants_of
from tests.grader.test_graders import LATER

pytestmark = pytest.mark.system


@pytest.mark.parametrize("name", LATER)
def test_the_variants_pass_their_parts(name):
    lab = load_lab(name)
    load_solution(lab, lab.parts[0], "reference")
    asks = [
        GradePart(name, part.code, variant, seed=1, runs=0)
        for part in lab.parts
        for variant in variants_of(lab, part)
    ]
    results = [
        SolutionResult(name, ask.part, ask.solution, answer.result, is_brief=True)
        for ask, answer in answers(asks, 0)
    ]
    assert len(results) == len(asks)
    assert not [(a.solution, p.code, p.state, p.broken) for a in results for p in a.accusations]
