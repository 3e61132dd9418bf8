"""The judges' shared definitions of a fault-free run and of the time from which a system is stable."""

from types import SimpleNamespace

import pytest

from distlab.faults import At, Crash, Noise, Plan
from distlab.grade.scenario import Scenario
from distlab.grade.stability import has_settled, healed_at, is_fault_free, stable_from

CRASH = Plan.of((At(10), Crash("a")), heal_at=100)
ALLOWED_BY = {"loss": "allow_loss", "duplicate": "allow_duplicates", "straggle": "allow_stragglers"}


def run_of(plan=None, time=0, ends=(), **noise):
    scenario = Scenario(plan=plan or Plan(heal_at=100), noise=Noise(**noise))
    history = [SimpleNamespace(ended=ended) for ended in ends]
    return SimpleNamespace(scenario=scenario, time=time, history=history)


def test_a_planned_fault_always_counts_and_latency_never_does() -> None:
    assert is_fault_free(run_of(delay=(1, 50_000)))
    assert not is_fault_free(run_of(CRASH), **dict.fromkeys(ALLOWED_BY.values(), True))


@pytest.mark.parametrize("kind", ALLOWED_BY)
def test_noise_counts_unless_its_own_kind_is_allowed(kind) -> None:
    run = run_of(**{kind: 0.1})
    assert not is_fault_free(run)
    for option in ALLOWED_BY.values():
        assert is_fault_free(run, **{option: True}) == (option == ALLOWED_BY[kind])


def test_faults_end_at_the_later_of_the_plan_and_the_given_time() -> None:
    assert healed_at(Scenario()) == 0
    assert [healed_at(Scenario(plan=CRASH), not_before=time) for time in (50, 150)] == [100, 150]


def test_only_a_run_with_faults_gets_time_to_recover() -> None:
    runs = [run_of(), run_of(duplicate=0.1), run_of(loss=0.1), run_of(straggle=0.1), run_of(CRASH)]
    assert [stable_from(run, recovery=30) for run in runs] == [0, 0, 130, 130, 130]


@pytest.mark.parametrize(
    ("ends", "not_before", "settled_at"), [((), 0, 120), ((200, None), 0, 220), ((200,), 300, 320)]
)
def test_a_run_settles_after_its_last_fault_and_operation(ends, not_before, settled_at) -> None:
    assert has_settled(run_of(CRASH, settled_at, ends), 20, not_before=not_before)
    assert not has_settled(run_of(CRASH, settled_at - 1, ends), 20, not_before=not_before)
