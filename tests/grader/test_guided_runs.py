"""The Hypothesis stage: it injects faults, finds bugs, is steered by the score, and depends only on the seed."""

import os
import subprocess
import sys

import pytest

import labs  # noqa: F401
from distlab.grade.solution import lab_names, load_lab, load_solution, root
from distlab.grader.engine.grading import Grading
from distlab.grader.reports.sources import Source
from distlab.grader.stages.guided_runs import explore


def drawn(lab, part, seed=1, examples=16, score=lambda scenario: 0):
    scenarios = []

    def test(scenario):
        scenarios.append(scenario)
        return score(scenario)

    explore(lab, part, seed, examples, test)
    return scenarios


@pytest.mark.parametrize("name", lab_names(with_drafts=True))
def test_every_part_with_a_cluster_gets_valid_and_different_scenarios(name):
    lab = load_lab(name)
    for part in (part for part in lab.parts if part.cluster is not None):
        scenarios = drawn(lab, part)
        assert 8 <= len({scenario.to_json() for scenario in scenarios}) == len(scenarios) <= 16
        for scenario in scenarios:
            scenario.plan.check()
        assert not part.faults or any(scenario.plan.faults for scenario in scenarios), part.code


def test_the_example_with_the_highest_score_is_varied():
    lab = load_lab("0")

    def score(scenario):
        return len(scenario.plan.faults)

    scenarios = drawn(lab, lab.part("B"), score=score)
    best = max(map(score, scenarios))
    assert [score(scenario) for scenario in scenarios[-3:]] == [best] * 3
    assert len({scenario.noise.seed for scenario in scenarios[-3:]}) == 3


def test_an_error_in_the_test_is_raised_without_a_second_try():
    lab, calls = load_lab("0"), []

    def fail(scenario):
        calls.append(scenario)
        raise KeyError("mine")

    with pytest.raises(KeyError, match="mine"):
        drawn(lab, lab.part("B"), score=fail)
    assert len(calls) == 1


def test_the_stage_alone_finds_a_bug_and_the_full_grading_includes_it():
    lab = load_lab("0")
    part = lab.part("B")
    mutant = load_solution(lab, part, "mutant:fresh-id-per-attempt")
    result = Grading(lab, part, mutant, keep=False).grade_with_hypothesis_only()
    assert {p.broken.source for p in result.promises if p.broken} == {Source.HYPOTHESIS}
    grading = Grading(lab, part, load_solution(lab, part, "reference"), keep=False, runs=50)
    assert grading.grade().earned == part.points
    assert "Hypothesis example 1" in grading.events


DIGEST = """
import zlib, numbers_of_a_student
from tests.grader.test_guided_runs import drawn, load_lab
lab = load_lab("0")
print(zlib.crc32(b"".join(scenario.to_json() for scenario in drawn(lab, lab.part("B"), seed={}))))
"""


@pytest.mark.system
def test_scenarios_depend_on_the_seed_but_not_on_imported_code_or_the_environment(tmp_path):
    def digest(seed, literals, **environment):
        (tmp_path / "numbers_of_a_student.py").write_text(f"NUMBERS = {literals}\n")
        environment |= {"PYTHONPATH": f"{tmp_path}:{root()}", "PYTHONDONTWRITEBYTECODE": "1"}
        command = [sys.executable, "-c", DIGEST.format(seed)]
        return subprocess.check_output(command, env=os.environ | environment, cwd=tmp_path)

    first = digest(1, [], PYTHONHASHSEED="1")
    assert digest(1, list(range(100, 250)), PYTHONHASHSEED="2", CI="true") == first
    assert digest(2, [], PYTHONHASHSEED="1") != first
