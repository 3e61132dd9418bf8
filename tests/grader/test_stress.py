"""Stress runs stay within a part's faults, replay exactly, and cost points whatever the reference does."""

import pytest
from msgspec.structs import replace

from distlab.check import broken, kept
from distlab.faults import At, Crash, Delay, Drop, Duplicate, FailSync, Pause, Redeliver
from distlab.grade.failure_model import FailureModel, crashes
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.grading import Grading
from distlab.grader.stages.scenarios import RandomRuns
from distlab.grader.stages.stage import Subject
from distlab.grader.stages.stress import StressRuns
from distlab.trace import Kind


def trials(number, code, count, name="reference", **changes):
    lab = load_lab(number)
    part = replace(lab.part(code), **changes)
    solution = load_solution(lab, part, name)
    stage = StressRuns(Subject(lab, part, solution, part.runs))
    return part, solution, [stage.trial(7, n) for n in range(1, count + 1)]


def without_faults(number, code):
    generate = load_lab(number).part(code).generate
    return lambda random: generate(random).with_faults(())


@pytest.mark.parametrize(
    "part", [("0", "B"), ("3", "A"), ("4", "A"), ("6", "D1"), ("10", "C")], ids="".join
)
def test_a_stress_run_replays_exactly(part):
    part, solution, made = trials(*part, 25)
    for trial in made:
        replay = perform(part, solution, Scenario.from_json(trial.scenario.to_json())).run
        assert replay.trace.events == trial.run.trace.events
        assert replay.time == trial.run.time


@pytest.mark.parametrize(
    ("kind", "actions"),
    [
        (FaultKind.MESSAGES, {Drop, Delay, Duplicate, Redeliver}),
        (FaultKind.REDELIVERY, {Duplicate, Redeliver}),
        (FaultKind.POWER, {Crash}),
        (FaultKind.PAUSE, {Pause}),
        (FaultKind.DISK, {FailSync}),
    ],
)
def test_only_the_faults_of_the_part_are_added(kind, actions):
    changes = {"faults": frozenset([kind]), "generate": without_faults("10", "C")}
    _, _, made = trials("10", "C", 40, failure_model=None, **changes)
    assert {type(fault.do) for trial in made for fault in trial.scenario.plan.faults} == actions


def test_no_fault_is_added_that_the_failure_model_forbids():
    changes = {"faults": ALL_FAULTS, "generate": without_faults("10", "C")}
    _, _, made = trials("10", "C", 40, failure_model=FailureModel(crashes("r1")), **changes)
    faults = [fault.do for trial in made for fault in trial.scenario.plan.faults]
    assert {(type(action), action.node) for action in faults} == {(Crash, "r1")}


def test_added_faults_end_before_the_plan_heals():
    _, _, made = trials("10", "C", 40, generate=without_faults("10", "C"))
    for trial in made:
        heal_at = trial.scenario.plan.heal_at
        assert all(
            f.when.time < heal_at for f in trial.scenario.plan.faults if isinstance(f.when, At)
        )
        for event in trial.run.trace.of(Kind.FAULT):
            late = getattr(event.what, "by", 0) + getattr(event.what, "after", 0)
            assert event.time + late <= heal_at


def test_a_part_that_may_reuse_ids_gets_no_late_message_together_with_a_crash():
    _, _, made = trials("10", "C", 40, redelivers_across_restarts=False)
    kinds = [{type(fault.do) for fault in trial.scenario.plan.faults} for trial in made]
    assert any(Crash in each for each in kinds)
    assert not [each for each in kinds if Crash in each and each & {Duplicate, Redeliver}]


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_a_failure_counts_although_the_reference_shares_it(name):
    lab = load_lab("10")
    part = lab.part("C")
    unfair = replace(
        part.promises[0], judge=lambda run: broken("unfair") if run.scenario.plan.faults else kept()
    )
    part = replace(part, promises=[unfair], stress_runs=3)
    solution = load_solution(lab, part, name)
    assert Grading(lab, part, solution, keep=False).first_failure(StressRuns) == "stress run 1"


def test_stress_runs_find_a_bug_in_a_part_whose_generator_draws_no_faults():
    lab = load_lab("4")
    part = replace(lab.part("D"), generate=without_faults("4", "D"), stress_runs=150)
    solution = load_solution(lab, part, "mutant:turns-in-memory")
    assert not Grading(lab, part, solution, keep=False).first_failure(RandomRuns)
    assert (
        Grading(lab, part, solution, keep=False).first_failure(StressRuns).startswith("stress run")
    )
