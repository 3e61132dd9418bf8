"""Builds the cluster for a scenario of part 5E: chains (a source and a sink each), their input, and a coordinator.

``shape["rows"]`` holds the input as (write time in ms, "history" or "log", partition, event time, ID). A row
without an event time closes that partition of the history.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.faults import Clog, Crash, Nth, Plan
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab5_streaming.end_to_end.fakes import (
    PERIOD,
    Coordinator,
    CoordinatorConfig,
    Outside,
    OutsideConfig,
)
from labs.lab5_streaming.chain import ChainConfig

TAIL = 6
"""The number of checkpoints for which a run continues after all input is written and all faults have ended."""


def chains_of(shape: dict[str, Any]) -> list[Address]:
    return [Address(f"chain-{n}") for n in range(shape["chains"])]


def downtime_of(plan: Plan) -> int:
    """Return an upper bound on a chain's downtime, even if it crashes several times in a row."""
    crashes = (f.do.restart_after for f in plan.faults if isinstance(f.do, Crash))
    return 50 * MS + sum((plan.heal_at or 0) if down is None else down for down in crashes)


def interval_of(plan: Plan) -> int:
    """Return an upper bound on the time until a checkpoint completes. Six periods cover four lost messages."""
    lost = sum(isinstance(fault.when, Nth) for fault in plan.faults)
    held = sum(fault.do.duration for fault in plan.faults if isinstance(fault.do, Clog))
    return (2 + max(4, lost)) * PERIOD + held


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    program, shape = solution.module("pipeline").Pipeline, scenario.shape
    chains = chains_of(shape)
    downtime = downtime_of(scenario.plan)
    members = {
        str(chain): Member(
            program,
            ChainConfig(
                "sources:HybridSource",
                "sinks:TransactionalSink",
                subtask,
                len(chains),
                interval=interval_of(scenario.plan),
                downtime=downtime,
                bounded=shape["bounded"],
            ),
            "chain",
        )
        for subtask, chain in enumerate(chains)
    }
    rows = tuple(tuple(row) for row in shape["rows"])
    members["outside"] = Member(Outside, OutsideConfig(rows), "outside")
    members["coordinator"] = Member(Coordinator, CoordinatorConfig(tuple(chains)), "coordinator")
    last = max((row[0] for row in rows), default=0) * MS
    until = max(last, scenario.plan.heal_at or 0) + downtime + TAIL * PERIOD
    return Stage(cluster=Cluster(members), until=until, settle=None)
