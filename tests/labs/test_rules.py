"""Each rule quotes its handout and belongs to a promise, and runs of one node replay exactly."""

import re

import pytest

from distlab.grade.rules import steps_of
from distlab.grade.runs.allowed import why_not
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import lab_names, load_definition, load_solution, root
from distlab.grader.stages.one_node import OneNodeRuns
from distlab.grader.stages.stage import Subject


def words(text):
    without_links = re.sub(r"\]\([^)]*\)", "", text)
    return " ".join(re.findall(r"\w+", without_links)).lower()


@pytest.mark.parametrize("name", lab_names())
def test_each_rule_quotes_the_handout_and_belongs_to_a_promise(name):
    lab = load_definition(name)
    pages = {part.page.partition("#")[0] for part in lab.parts}
    handouts = words(" ".join((root() / "docs" / page).read_text() for page in pages))
    codes = {promise.code for part in lab.parts for promise in part.promises}
    for rules in {rules for part in lab.parts for rules in part.rules}:
        for step in (step for step in steps_of(rules) if step.promise):
            assert step.promise in codes, step.method
            assert len(step.sentence.split()) > 3, step.method
            assert words(step.sentence) in handouts, step.method


@pytest.mark.parametrize("name", lab_names())
def test_a_run_of_one_node_is_an_allowed_scenario_that_replays_exactly(name):
    lab = load_definition(name)
    for part in (part for part in lab.parts if part.one_node):
        solution = load_solution(lab, part, "reference")
        stage = OneNodeRuns(Subject(lab, part, solution, part.runs))
        trials = [stage.trial(1, number) for number in range(1, 7)]
        assert any(trial.scenario.plan.faults for trial in trials)
        for trial in trials:
            again = perform(part, solution, Scenario.from_json(trial.scenario.to_json())).run
            assert why_not(part, trial.scenario, again.cluster) is None
            assert again.trace.events == trial.run.trace.events
