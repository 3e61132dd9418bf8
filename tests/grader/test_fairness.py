"""No stage and no minimizing blames a program for a run beyond the failure model, and budgets end their work."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from distlab.check import broken, kept
from distlab.core import MS, Message, Node, Timer
from distlab.core.cluster import Cluster, Member
from distlab.faults import Noise, Pause
from distlab.grade.failure_model import Condition, FailureModel, delays, losses, pauses
from distlab.grade.failure_model.expectations import EXTRA_FAULT
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Solution, Stage
from distlab.grade.runs.invariants import Monitor, claims
from distlab.grade.runs.perform import perform
from distlab.grade.schedules import at, from_steps, late
from distlab.grader.engine.grading import Grading
from distlab.grader.failures.counterexample import load
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.failures.shrinking import _strikes_too_late
from distlab.grader.protocols.faults import NUMBERED, Faults
from distlab.grader.protocols.search import lab_with
from distlab.grader.reports.result import Break
from distlab.sim import Simulation
from distlab.testing import Drop, Nth, ProtocolFailure, check_protocol


class Tick(Timer):
    pass


class Ping(Message):
    pass


class Sender(Node):
    def on_start(self):
        self.set_timer(Tick(), 10 * MS)

    def on_tick(self):
        self.send("b", Ping())
        self.on_start()


class Receiver(Node):
    last: int = 0
    silence: int = 0

    def on_ping(self, ping: Ping):
        self.silence = self.monotonic() - self.last
        self.last = self.monotonic()


CLUSTER = Cluster({"a": Member(Sender), "b": Member(Receiver)})
NO_FAULT = Promise(
    "P-S1", "", 1, judge=lambda run: broken("a fault") if run.scenario.plan.faults else kept()
)
BOTH_PAUSE = from_steps(at(10, Pause("a", 20 * MS)), at(10, Pause("b", 20 * MS)))


@pytest.fixture(autouse=True)
def empty_project(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def subject(*allowances, **options):
    part = Part(
        code="A",
        title="",
        modules=(),
        promises=(NO_FAULT,),
        failure_model=FailureModel(*allowances, **options),
        cluster=lambda solution, scenario: Stage(
            cluster=CLUSTER, operations=(), until=100 * MS, settle=None
        ),
        has_free_design=True,
        record=RECORD_MESSAGES,
    )
    lab = lab_with(part)
    return lab, part, Solution(lab, "reference", [])


@pytest.mark.parametrize("at_once", [1, 2])
def test_added_faults_that_exceed_the_model_together_cost_no_points(at_once):
    grading = Grading(*subject(pauses(at_once=at_once)), keep=False)
    failure = grading.look("run 1", replace(BOTH_PAUSE, shape={EXTRA_FAULT: True}))
    assert (failure is None) == (at_once == 1)


def faults_after_minimizing(*conditions, seconds=1000):
    with closing(
        Explainer(*subject(pauses(), conditions=conditions), 1, "own", lambda: None)
    ) as explainer:
        explainer.limit_time(lambda: seconds)
        shown = explainer.smaller(Found(Break("a fault", "run 1"), BOTH_PAUSE, NO_FAULT))
    assert not shown.unexplained
    return len(load(shown.counterexample).scenario.plan.faults)


def test_minimizing_stays_within_the_model_and_its_time():
    assert faults_after_minimizing() == 1
    assert (
        faults_after_minimizing(Condition("Both or none.", lambda s: len(s.plan.faults) != 1)) == 2
    )
    assert faults_after_minimizing(seconds=0) == 2


@pytest.mark.parametrize(("number", "is_late"), [(2, False), (7, True)])
def test_a_fault_of_a_numbered_message_must_end_before_the_healing(number, is_late):
    _, part, solution = subject(losses(), delays())
    noisy = from_steps(noise=Noise(loss=0.5), heal_at=50 * MS)
    lost = from_steps((Nth("a", "b", number), Drop()), heal_at=50 * MS)
    assert _strikes_too_late(perform(part, solution, lost), noisy) == is_late
    delayed = replace(
        from_steps(late("a", "b", "", 10, n=number), heal_at=75 * MS), shape={NUMBERED: True}
    )
    assert (
        Faults(CLUSTER, [delays()], (), 75 * MS).is_fair(perform(part, solution, delayed).run)
        != is_late
    )


def test_invariants_are_no_longer_checked_once_their_cpu_time_is_spent(monkeypatch):
    checks = []
    monkeypatch.setattr("time.process_time", lambda: len(checks))
    simulation = Simulation(CLUSTER)
    Monitor(claims(lambda nodes: checks.append(1), "invariant"), seconds=2.5).attach(simulation)
    simulation.run(100 * MS)
    assert len(checks) == 3


@pytest.mark.parametrize("fault", [delays(longest=100 * MS), pauses("a", longest=100 * MS)])
def test_a_search_reaches_the_longest_duration_but_does_not_exceed_it(fault):
    def search(timeout):
        def is_heard(nodes):
            assert nodes["b"].silence <= timeout * MS

        check_protocol(CLUSTER, always=[is_heard], faults=[fault], settle=100 * MS, runs=30)

    search(140)
    with pytest.raises(ProtocolFailure):
        search(90)
