"""The cluster of part 4B: that of 4A with gateways as participants, plus a deadlock detector and an administrator."""

from __future__ import annotations

from distlab.core import MS
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab4_transactions.twophase.cluster import (
    ANSWERED_IN,
    CLEAN_IN,
    OPENING,
    accounts,
    holders,
    names,
)
from labs.lab4_transactions.databases import GatewayConfig, Interfere
from labs.lab4_transactions.hosting import Dba, DbaConfig
from labs.lab4_transactions.teller import Teller
from labs.lab4_transactions.twophase import CoordinatorConfig, TellerConfig, Transact


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    """Return a stage with the applications, coordinators, gateways, deadlock detector and administrator."""
    shape = scenario.shape
    tms, rms = names(shape, "tm", 1), names(shape, "rm", 2)
    coordinator = solution.module("coordinator").Coordinator
    gateway = solution.module("gateway").Gateway
    deadlocks = solution.module("deadlocks")
    members: dict[str, Member] = {}
    for tm in tms:
        members[tm] = Member(coordinator, CoordinatorConfig(rms), "coordinator")
    lock_wait, idle = shape.get("lock_wait", 300) * MS, shape.get("idle", 600) * MS
    for rm in rms:
        own = tuple((n, OPENING) for n in accounts(shape) if n.startswith(f"{rm}/"))
        config = GatewayConfig(own, lock_wait=lock_wait, idle=idle)
        members[rm] = Member(gateway, config, "participant")
    members["detector"] = Member(deadlocks.Detector, deadlocks.DetectorConfig(), "detector")
    members["dba"] = Member(Dba, DbaConfig(), "dba")
    for number, ap in enumerate(names(shape, "ap", 1)):
        turn = number % len(tms)
        members[ap] = Member(Teller, TellerConfig(tms[turn:] + tms[:turn]), "application")
    last = max((call.at for call in scenario.calls), default=0)
    # Abandoned work may get its locks at the end of its wait, and hold them until it is idle.
    clean_in = max(CLEAN_IN, lock_wait + idle + 100 * MS)
    until = max(scenario.plan.heal_at or 0, last) + ANSWERED_IN + clean_in
    settle: int | None = clean_in
    if "look_at" in shape:  # end early, so that the probes show in-doubt and blocked transactions
        until, settle = shape["look_at"] * MS, None
    return Stage(
        cluster=Cluster(members),
        operations=(Transact, Interfere),
        until=until,
        settle=settle,
        outlasts_message_faults=True,
        roles=holders,
        notes={"clean_in": clean_in},
    )
