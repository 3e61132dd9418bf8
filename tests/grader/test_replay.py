"""Descriptions of faults that never triggered, and neighboring scenarios. tests/cli covers the outcomes of replays."""

import os

import msgspec
import pytest

from distlab.check import Verdict, broken, kept
from distlab.core import MS
from distlab.faults import At, Crash, Doing, Drop, Fault, Noise, Nth, Plan
from distlab.grade.failure_model import Condition, FailureModel
from distlab.grade.failure_model.expectations import expectation
from distlab.grade.lab import Promise, Run
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import load_lab, load_solution
from distlab.grader.engine.replay import SHIFT, Outcome, neighbour, ordinal, replay, trigger_words
from distlab.grader.failures.counterexample import Counterexample
from distlab.sim import stream

SCENARIO = Scenario(
    calls=(Call(0, "c", "Put", {"x": 1}), Call(90 * MS, "c", "Get")),
    plan=Plan(
        (Fault(At(50 * MS), Crash("n1")), Fault(Nth("c", "n1", 3), Drop())), heal_at=500 * MS
    ),
    noise=Noise(seed=4),
)


def test_a_neighbour_differs_only_in_when_things_happen() -> None:
    for number in range(50):
        other = neighbour(SCENARIO, stream(1, "neighbour", number))
        assert other != SCENARIO
        for one, moved in zip(SCENARIO.calls, other.calls, strict=True):
            assert abs(one.at - moved.at) <= SHIFT
            assert moved.at >= 0
            assert msgspec.structs.replace(moved, at=one.at) == one
        assert [fault.do for fault in other.plan.faults] == [
            fault.do for fault in SCENARIO.plan.faults
        ]
        assert other.plan.faults[1] == SCENARIO.plan.faults[1]
        assert other.plan.heal_at == SCENARIO.plan.heal_at
        other.plan.check()


def test_a_neighbour_keeps_the_order_of_calls_and_faults() -> None:
    calls = tuple(Call(at, "c", "Put") for at in (0, 0, 1, 2 * MS))
    scenario = Scenario(calls=calls, plan=Plan((Fault(At(3 * MS), Crash("n1")),), heal_at=4 * MS))
    for number in range(50):
        other = neighbour(scenario, stream(1, number))
        times = [*(call.at for call in other.calls), other.plan.faults[0].when.time, 4 * MS]
        assert times == sorted(times)


def test_the_expectations_of_an_old_counterexample_do_not_apply_to_its_neighbours() -> None:
    unsigned = Scenario(shape={"straggler": True})
    assert expectation(neighbour(unsigned, stream(1), load_lab("1").part("D")), "straggler") is None


def test_a_neighbour_stays_within_the_latency_of_the_failure_model() -> None:
    part = load_lab("6").part("D2")
    slow = Scenario(noise=Noise(delay=(8 * MS, 8 * MS)))
    assert neighbour(slow, stream(1), part).noise.delay[1] == part.failure_model.latency


@pytest.mark.parametrize(
    ("excuse", "outcome"),
    [("none", Outcome.MOVED), ("model", Outcome.FIXED), ("reference", Outcome.FIXED)],
)
def test_an_unfair_neighbour_does_not_count(excuse: str, outcome: Outcome) -> None:
    lab = load_lab("0")
    scenario = Scenario(shape=lab.part("B").schedules[0].scenario.shape)
    process = os.getpid()  # the reference runs in a fork

    def judge(run: Run) -> Verdict:
        is_affected = excuse == "reference" or os.getpid() == process
        return broken("too slow") if is_affected and run.scenario != scenario else kept()

    condition = Condition("No other timing.", lambda other: excuse != "model" or other == scenario)
    part = msgspec.structs.replace(
        lab.part("B"),
        promises=[Promise("X", "It must hold.", 1, judge=judge)],
        failure_model=FailureModel(conditions=[condition]),
    )
    saved = Counterexample(
        lab=lab.name,
        part="B",
        promise="X",
        title="",
        scenario=scenario,
        reason="",
        found="",
        was="",
        solution="reference",
        prior="reference",
        seed=1,
    )
    solution = load_solution(lab, part, "reference")
    assert replay(lab, part, solution, saved, neighbours=2).outcome is outcome


def test_the_same_number_gives_the_same_neighbour() -> None:
    first, second = (neighbour(SCENARIO, stream(1, "neighbour", 7)) for _ in range(2))
    assert first == second


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        (Fault(At(1500), Crash("a")), "Crash, at 1.5 ms"),
        (Fault(Nth("a", "b", 3, "Write"), Drop()), "Drop, at the 3rd Write from a to b"),
        (Fault(Nth("a", "b", 11), Drop()), "Drop, at the 11th message from a to b"),
        (
            Fault(Doing("@leader", "sync", "wal", 2), Crash("@leader")),
            "Crash, when @leader does its 2nd sync wal",
        ),
    ],
)
def test_a_trigger_has_a_readable_description(fault: Fault, words: str) -> None:
    assert trigger_words(fault) == words


def test_ordinals_are_english() -> None:
    assert [ordinal(n) for n in (1, 2, 3, 4, 11, 12, 13, 21, 102, 111)] == [
        "1st", "2nd", "3rd", "4th", "11th", "12th", "13th", "21st", "102nd", "111th",
    ]  # fmt: skip
