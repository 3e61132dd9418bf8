"""Grading of part 4A: points, schedules, hints, and the judges' findings in faulty runs."""

from __future__ import annotations

from pathlib import Path

import pytest

from distlab.core import MS
from distlab.faults import Crash, Doing, Plan
from distlab.grade.lab import Lab
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Scenario
from distlab.grade.solution import load_solution
from distlab.trace import EVERYTHING, Kind
from grading.lab4_transactions.shared.families import TIMED
from tests.labs.solutions import assert_done_alone


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_the_tour_of_crashes_covers_every_send_and_sync(lab: Lab, name: str) -> None:
    """The schedule crashes a node before every send and every sync of the first transaction."""
    from grading.lab4_transactions.twophase.schedules import steps

    part = lab.part("A")
    tour = steps._tour().scenario
    run = perform(part, load_solution(lab, part, name), tour, record=EVERYTHING).run
    assert run is not None
    over = next(e.time for e in run.trace.of(Kind.RETURN)) + 50_000
    for node, points in steps.SENDS.items():
        sends = [e for e in run.trace.of(Kind.SEND) if e.node == node and e.time < over]
        assert len(sends) in points, node
    for node, points in steps.SYNCS.items():
        syncs = [e.what for e in run.trace.of(Kind.SYNC) if e.node == node and e.time < over]
        assert sum(map(len, syncs)) in points, node


@pytest.mark.system
@pytest.mark.parametrize(
    ("part", "modules"),
    [
        ("a", ("wal", "locks", "coordinator", "participant")),
        ("b", ("gateway", "sqlite_store", "deadlocks")),
    ],
)
def test_a_part_passes_while_the_others_are_unwritten(
    tmp_path: Path, part: str, modules: tuple[str, ...]
) -> None:
    assert_done_alone(tmp_path, "4", part, modules)


def test_a_waiter_whose_coordinator_restarted_needs_no_refusal(lab: Lab) -> None:
    from grading.lab4_transactions.twophase.generate import transfer
    from grading.lab4_transactions.twophase.judges import locks

    part = lab.part("A")
    scenario = Scenario(
        tuple(transfer(ms * MS, "rm1/a", "rm2/a") for ms in (10, 11, 60)),
        Plan.of((Doing("tm1", "send", "Prepare"), Crash("tm1", 5 * MS))),
        shape={TIMED: True, "lock_wait": 200, "idle": 600},
    )
    run = perform(part, load_solution(lab, part, "variant:replies-to-everything"), scenario).run
    assert run is not None
    assert locks.claims(run)
    assert locks.queues_are_fair(run).is_kept
