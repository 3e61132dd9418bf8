"""Each part's scenarios lie within its failure model, and its judges accept our solutions anywhere in that model."""

from random import Random

import pytest
from msgspec.structs import replace

from distlab.core import MS
from distlab.faults import At, Crash, Fault
from distlab.grade import failure_model
from distlab.grade.runs.allowed import SCRIPTED, why_not
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_definition, load_solution, tutorial_and_lab_names
from distlab.grader.selfcheck.false_alarms import false_alarms
from distlab.grader.selfcheck.model_scenarios import ModelScenarios
from distlab.grader.selfcheck.verify import correct_solutions
from distlab.grader.stages.known_failures import listed
from tests.labs.solutions import lab_and_part
from tests.sizes import size

LABS = tutorial_and_lab_names()


def simulated(lab):
    return [part for part in lab.parts if part.cluster]


@pytest.mark.parametrize("name", LABS)
def test_the_model_allows_every_schedule_and_generated_scenario(name):
    lab = load_definition(name)
    for part in simulated(lab):
        assert part.failure_model is not None, part.code
        solution = load_solution(lab, part, "reference")
        saved = [one for one in listed(lab) if one.run and one.run[0] == part.code and one.scenario]
        scenarios = [schedule.scenario for schedule in part.schedules]
        scenarios += [Scenario.from_json(one.scenario) for one in saved]
        scenarios += [part.generate(Random(seed)) for seed in range(30 if part.generate else 0)]
        for scenario in scenarios:
            cluster = part.cluster(solution, scenario).cluster
            assert why_not(part, scenario, cluster) is None, (part.code, scenario)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("name", LABS)
def test_our_solutions_keep_every_promise_in_scenarios_of_the_model(name):
    lab, seeds = load_definition(name), range(size(5, 100))
    for part in simulated(lab):
        for solution in correct_solutions(lab):
            alarms = false_alarms(lab, part, load_solution(lab, part, solution), seeds)
            assert [(part.code, solution, alarm) for alarm in alarms] == []


def test_a_model_that_is_wider_than_its_judges_raises_a_false_alarm():
    lab, part = lab_and_part("3A")
    wide = replace(part, failure_model=failure_model.FailureModel(failure_model.crashes("am-*")))
    assert next(false_alarms(lab, wide, load_solution(lab, part, "reference"), range(30)), None)


def test_the_drawn_scenarios_have_every_kind_of_allowed_fault_and_more_or_fewer_calls():
    lab, part = lab_and_part("0B")
    plain = replace(part, generate=None, schedules=part.schedules[:1])
    scenarios = ModelScenarios(plain, load_solution(lab, part, "reference"))
    drawn = [scenarios.draw(Random(seed)) for seed in range(60)]
    kinds = {type(fault.do) for scenario in drawn for fault in scenario.plan.faults}
    assert all(kinds & {*each.actions} for each in part.failure_model.allowances)
    counts = [len(scenario.calls) for scenario in drawn]
    assert min(counts) < len(part.schedules[0].scenario.calls) < max(counts)


def test_scripted_peers_accept_no_other_fault():
    lab, part = lab_and_part("2D1")
    scenario = next(each.scenario for each in part.schedules if "play" in each.scenario.shape)
    cluster = part.cluster(load_solution(lab, part, "reference"), scenario).cluster
    more = scenario.with_faults((*scenario.plan.faults, Fault(At(MS), Crash("s1", 7 * MS))))
    assert why_not(part, more, cluster) == SCRIPTED
