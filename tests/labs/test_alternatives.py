"""The alternative solutions get full points with the students' budget."""

import pytest

from distlab.grade.solution import lab_names, load_definition
from distlab.grader.processes.children import answers
from distlab.grader.processes.request import GradePart
from distlab.grader.reports.result import State
from distlab.grader.selfcheck.verify import correct_solutions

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
