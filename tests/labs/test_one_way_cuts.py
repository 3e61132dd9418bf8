"""A leader that can send but not receive, in the labs whose leaders are not elected by the student's consensus.

Some designs replace such a leader during the cut. The others detect only a silent leader, so they may be unavailable
until the cut ends. Their handouts promise progress only from then on.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple

import pytest

from distlab.core import MS
from distlab.grade.lab import Run
from distlab.grade.runs.perform import judge, perform
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import call, crash, cut, from_steps
from distlab.grade.solution import load_lab, load_solution
from distlab.trace import Kind

CUT_MS = 3_000
"""The length of each cut, which is several times the longest failure detection timeout."""


class Case(NamedTuple):
    lab: int
    part: str
    leader: str
    at: int
    """The start of the cut, in milliseconds."""
    workload: Scenario | str
    """The calls, further faults and shape, or the name of the part's schedule that has them."""
    progress: Callable[[Run], list[int]] | None = None
    """The times of the events that require a new leader, or None if the design does not replace this leader."""
    sources: tuple[str, ...] = ("*",)


def succeeded(operation: str, client: str, **fields: Any) -> Callable[[Run], list[int]]:
    return lambda run: [
        entry.ended
        for entry in run.history
        if (type(entry.operation).__name__, entry.client) == (operation, client)
        and all(getattr(entry.operation, name) == value for name, value in fields.items())
        and entry.is_ok
        and entry.ended is not None
    ]


def k2_replied_to_a_member(run: Run) -> list[int]:
    return [e.time for e in run.trace.of(Kind.SEND) if (e.node, e.peer) == ("k2", "m1")]


# The first append may time out at the old partition leader, because the client does not resend it.
APPENDS = [call(at, "client", "Append", values=[f"v{at}"], acks=-1) for at in (1_700, 3_000)]
BROKER_CRASH = from_steps(crash(1_100, "@leader", down=CUT_MS - 100), *APPENDS)
WORK = (call(20, "c2", "Work", steps=40), call(60, "c3", "Work", steps=1))
CREATE = from_steps(call(2_000, "c1", "Create", path="/a"))
PUT = call(600, "c1", "Put", key="apple", value="1")
JOB = "long tasks, no faults"
TWO_MASTERS = "the master is paused in the map phase"
APPENDED, JOB_DONE = succeeded("Append", "client"), succeeded("RunJob", "client")

CASES = {
    "1C worker": Case(1, "C", "worker-1", 20, JOB, JOB_DONE),
    "1E master": Case(1, "E", "master-1", 20, TWO_MASTERS, JOB_DONE),
    "2E controller": Case(2, "E", "@active", 1_000, BROKER_CRASH, APPENDED),
    "2E controller, from its peers": Case(
        2, "E", "@active", 1_000, BROKER_CRASH, APPENDED, ("k1", "k2", "k3")
    ),
    "2E partition leader": Case(2, "E", "@leader", 1_000, from_steps(*APPENDS)),
    "2G2 coordinator": Case(2, "G2", "k1", 500, from_steps(end=5_500), k2_replied_to_a_member),
    "3E1 ResourceManager": Case(3, "E1", "rm", 10, "two RMs, six tasks"),
    "3E2 ApplicationMaster": Case(3, "E2", "am-1", 15, "six tasks"),
    "4F2 coordinator": Case(
        4, "F2", "c1", 50, "one transaction without faults", succeeded("Transact", "a1")
    ),
    "6B leader": Case(6, "B", "s1", 1_000, CREATE),
    "6D1 lock holder": Case(6, "D1", "c2", 100, from_steps(*WORK), succeeded("Granted", "c3")),
    "6E1 lease holder": Case(
        6, "E1", "p1", 500, from_steps(leases=[600, 600]), succeeded("App", "p2", state="RUNNING")
    ),
    "9C group leader": Case(9, "C", "g1a", 500, from_steps(PUT)),
    "9C root": Case(9, "C", "roota", 500, from_steps(PUT, roots=2)),
}


def scenario_of(case: Case) -> Scenario:
    """Return the case's workload with its cut. A named schedule contributes no faults."""
    if isinstance(case.workload, str):
        schedules = load_lab(f"lab{case.lab}").part(case.part).schedules
        workload = next(s.scenario for s in schedules if s.name == case.workload).with_faults(())
    else:
        workload = case.workload
    cuts = (cut(case.at, source, case.leader, CUT_MS) for source in case.sources)
    steps = (*workload.calls, *cuts, *workload.plan.faults)
    return from_steps(*steps, heal_at=(case.at + CUT_MS) * MS, **workload.shape)


@pytest.mark.parametrize("solution", ["reference", "alternative"])
@pytest.mark.parametrize("name", CASES)
def test_the_service_recovers_from_a_leader_that_cannot_receive(name: str, solution: str) -> None:
    case = CASES[name]
    lab = load_lab(f"lab{case.lab}")
    part = lab.part(case.part)
    performance = perform(part, load_solution(lab, part, solution), scenario_of(case))
    assert performance.problem is None
    run = performance.run
    assert run is not None
    assert not [p.code for p in part.promises if p.judge and judge(p, performance).is_broken]
    if case.progress is not None:
        assert any(case.at * MS < time < run.well_from for time in case.progress(run))
