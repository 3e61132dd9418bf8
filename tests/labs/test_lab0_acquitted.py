"""Minimal runs of correct programs that the lab 0 judges must not reject."""

from __future__ import annotations

import pytest

from distlab.core import MS
from distlab.faults import At, Crash, Delay, FailSync, Fault, Plan
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import nth
from distlab.grade.solution import load_lab, load_solution
from grading.lab0_rpc.calls.facts import Requests
from grading.lab0_rpc.calls.judges import costs
from grading.lab0_rpc.calls.judges.effects import outcomes_are_true
from grading.lab0_rpc.calls.schedules import add, adding
from grading.lab0_rpc.tracing.judges import levels
from labs.lab0_rpc.protocol import Add
from tests.labs.acquittal import assert_acquitted

NOTHING_WAITS_FOR_THE_DISK = (levels, "_cut_short", lambda _: set())
SYNCS_ARE_INSTANT = (costs, "_after_syncs", lambda run, client, time: time)


@pytest.mark.parametrize(
    "name",
    [
        # The node logs "sent", but crashes before the sync that the message is waiting for.
        "dies-before-its-message-leaves",
        # As above, but the crash discards the confirmation that a log level has changed.
        "dies-before-it-says-so",
    ],
)
@pytest.mark.parametrize("whose", ["reference", "alternative"])
def test_a_correct_program_is_not_rejected(
    monkeypatch: pytest.MonkeyPatch, name: str, whose: str
) -> None:
    excuse = NOTHING_WAITS_FOR_THE_DISK
    assert_acquitted(monkeypatch, name, "lab0", "C", whose, "OP-S2", excuse)


@pytest.mark.parametrize("name", ["reports-later", "syncs-before-each-attempt"])
def test_an_answer_may_come_while_unknown_waits_to_be_reported(name: str) -> None:
    lab = load_lab("lab0")
    part = lab.part("B")
    schedule = adding(
        "an answer right after the deadline",
        "It comes at 30.5 ms, while the second operation's attempt may still be synced.",
        add(10, "c0", "a", 1),
        add(29, "c0", "b", 1),
        faults=[(nth("front", "c0", "Answer"), Delay(13_500 if "later" in name else 11_500))],
        deadline=20 * MS,
    )
    run = perform(part, load_solution(lab, part, f"variant:{name}"), schedule.scenario).run
    assert run is not None
    entry, answer = run.history.of_type(Add)[0], min(Requests(run).answered_at.values())
    assert entry.is_open
    assert answer.id < entry.ret
    assert not outcomes_are_true(run).is_broken


def test_an_outcome_may_wait_for_a_sync_beyond_its_deadline(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    whose, excuse = "variant:syncs-before-each-attempt", SYNCS_ARE_INSTANT
    assert_acquitted(monkeypatch, "deadline-behind-a-sync", "lab0", "B", whose, "RPC-L2", excuse)


@pytest.mark.parametrize(
    "name", ["crash-while-the-outcome-is-synced", "pause-while-the-outcome-is-synced"]
)
def test_a_client_that_is_interrupted_while_it_syncs_has_not_missed_its_deadline(monkeypatch, name):
    whose = "variant:resends-after-a-restart"
    assert_acquitted(monkeypatch, name, "lab0", "B", whose, "RPC-L2", SYNCS_ARE_INSTANT)


def test_a_sync_that_failed_before_the_deadline_does_not_excuse_a_missing_outcome(monkeypatch):
    lab = load_lab("lab0")
    part = lab.part("B")
    solution = load_solution(lab, part, "variant:resends-after-a-restart")
    monkeypatch.setattr(solution.module("client").Client, "on_sync_failed", lambda *_: None)
    plan = Plan(
        (Fault(At(12 * MS), FailSync("c0")), Fault(At(2_900 * MS), Crash("c0"))), 3_000 * MS
    )
    scenario = Scenario((add(0, "c0", "a", 1),), plan, shape={"clients": 1, "servers": 1})
    run = perform(part, solution, scenario).run
    assert run is not None
    assert "never reported an outcome" in costs.answered_in_time(run).reason


def test_a_sync_of_an_earlier_incarnation_does_not_excuse_a_missing_outcome(monkeypatch):
    lab = load_lab("lab0")
    part = lab.part("B")
    solution = load_solution(lab, part, "variant:resends-after-a-restart")
    client = solution.module("client").Client
    start = client.on_start

    def start_with_another_sync(self):
        start(self)
        self.disk.sync("/")

    monkeypatch.setattr(client, "on_start", start_with_another_sync)
    monkeypatch.setattr(client, "settle", lambda *_: None)
    # The failure of the first sync stops the client while the second is pending.
    plan = Plan((Fault(At(MS), FailSync("c0")), Fault(At(4_000 * MS), Crash("c0"))), 100 * MS)
    scenario = Scenario((add(500, "c0", "a", 1),), plan, shape={"clients": 1, "servers": 1})
    run = perform(part, solution, scenario).run
    assert run is not None
    assert "never reported an outcome" in costs.answered_in_time(run).reason
