"""The kept coordinator decides nothing without its log."""

# ruff: noqa: E402

import pytest

from distlab.core.solo import Solo
from distlab.sql.protocol import COORDINATOR, TELLER
from tests.jobs.kept_labs import load_reference
from tests.labs.solutions import sent

load_reference("4")

from grading.lab4_transactions.playground.coordinator import (
    IDENTITY,
    KeptCoordinator,
    KeptCoordinatorConfig,
    LostLog,
)
from grading.lab4_transactions.playground.teller import steps_for
from labs.lab4_transactions import twophase as m


@pytest.fixture(scope="module", autouse=True)
def reference():
    """Decoding the log needs the solution's module, which each later load of the lab removes."""
    load_reference("4").module("coordinator")


def start_with_empty_log(folder):
    config = KeptCoordinatorConfig(("db1", "db2"), folder=str(folder), running=("db1",))
    return Solo(KeptCoordinator, config, COORDINATOR)


@pytest.fixture
def coordinator(tmp_path):
    (tmp_path / IDENTITY).write_text("log1")
    return start_with_empty_log(tmp_path)


def decide(coordinator, vote, database="db1"):
    """Run a transaction with one participant, and return whether it has committed."""
    (began,) = sent(coordinator.deliver(m.Begin(1), TELLER))
    steps = steps_for(database, "b1", 1)
    coordinator.deliver(m.Execute(began.txn, steps), TELLER)
    seen = tuple(m.Seen(step.account, 1, None) for step in steps)
    coordinator.deliver(m.Worked(began.txn, 1, seen), database)
    (outcome,) = sent(coordinator.deliver(m.Vote(began.txn, vote), database), m.Outcome)
    return outcome.committed


def test_a_coordinator_whose_directory_was_emptied_does_not_start(tmp_path):
    with pytest.raises(LostLog, match="must not decide anything"):
        start_with_empty_log(tmp_path)
    assert list(tmp_path.iterdir()) == []


def test_a_coordinator_that_has_forgotten_a_commit_does_not_start(coordinator, tmp_path):
    assert decide(coordinator, "yes")
    with pytest.raises(LostLog, match="has forgotten a commit"):
        start_with_empty_log(tmp_path)


def test_a_coordinator_may_forget_an_abort(coordinator, tmp_path):
    assert not decide(coordinator, "no")
    assert decide(start_with_empty_log(tmp_path), "yes")


@pytest.mark.parametrize("vote", ["yes", "no"])
def test_a_coordinator_that_has_its_log_decides_again_after_a_restart(coordinator, vote):
    decide(coordinator, "yes")
    coordinator.crash()
    coordinator.start()
    assert decide(coordinator, vote) == (vote == "yes")


def test_only_the_databases_of_this_run_receive_messages(coordinator):
    decide(coordinator, "yes", "db1")
    decide(coordinator, "yes", "db2")
    assert sent(coordinator.effects, m.Decision, to="db1")
    assert sent(coordinator.effects, to="db2") == []
