"""The alternative solutions get full points with the students' budget, and the later labs' variants pass."""

import pytest

from distlab.grade.solution import lab_names, load_definition, load_solution
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import GradePart
from distlab.grader.reports.result import State
from distlab.grader.selfcheck.verify import SolutionResult, correct_solutions, variants_of
from tools.selection import has_variants_in_ci

LABS = map(load_definition, lab_names(with_drafts=True))
WITH_ALTERNATIVE = [lab for lab in LABS if "alternative" in correct_solutions(lab)]


@pytest.mark.nightly
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("lab", WITH_ALTERNATIVE, ids=lambda lab: lab.name)
def test_the_alternative_passes_every_promise(lab):
    asks = [GradePart(lab.name, part.code, "alternative", seed=1, runs=None) for part in lab.parts]
    states = {
        (ask.part, promise.code): promise.state
        for ask, answer in answers(asks)
        for promise in answer.result.promises
    }
    promises = [(part.code, promise.code) for part in lab.parts for promise in part.promises]
    assert states == dict.fromkeys(promises, State.PASSED)


@pytest.mark.nightly
@pytest.mark.parametrize("name", [name for name in lab_names() if not has_variants_in_ci(name)])
def test_the_variants_that_ci_omits_break_no_promise(name):
    lab = load_definition(name)
    load_solution(lab, lab.parts[0], "reference")
    asks = []
    for part in lab.parts:
        asks += [GradePart(name, part.code, each, runs=0) for each in variants_of(lab, part)]
    assert asks or lab.is_capstone
    for ask, answer in answers(asks):
        result = SolutionResult(name, ask.part, ask.solution, answer.result)
        assert result.accusations == [], ask.solution
