"""The cluster of part 4A: applications, coordinators, participants.

``Scenario.shape`` has the number of coordinators (``tms``), participants (``rms``) and applications (``aps``), and
``opening``, the balance at the start of every account that ``balances`` does not list. Each participant holds accounts
``a`` and ``b``, unless ``letters`` names others.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.sim import Simulation
from grading.lab4_transactions.twophase.fakes import Forge, Forger
from labs.lab4_transactions.teller import Teller
from labs.lab4_transactions.twophase import (
    CoordinatorConfig,
    Desk,
    Holdings,
    ParticipantConfig,
    TellerConfig,
    Transact,
)

OPERATIONS = (Transact, Forge)
OPENING = 100
"""The opening balance of every account."""
ANSWERED_IN = 2_000 * MS
"""The time limit for a transaction's reply, measured from its request or from the end of the faults."""
CLEAN_IN = 1_000 * MS
"""The time after the last reply by which no lock may be held and no participant may be in doubt."""


def names(shape: dict[str, Any], kind: str, default: int) -> tuple[Address, ...]:
    return tuple(Address(f"{kind}{n + 1}") for n in range(shape.get(f"{kind}s", default)))


def accounts(shape: dict[str, Any]) -> tuple[str, ...]:
    letters = shape.get("letters", "ab")
    return tuple(f"{rm}/{letter}" for rm in names(shape, "rm", 2) for letter in letters)


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    """Return the stage for a scenario. It includes the ``Forger`` client only if a call needs it."""
    shape = scenario.shape
    tms, rms = names(shape, "tm", 1), names(shape, "rm", 2)
    balances, usual = shape.get("balances", {}), shape.get("opening", OPENING)
    opening = {name: balances.get(name, usual) for name in accounts(shape)}
    coordinator = solution.module("coordinator").Coordinator
    participant = solution.module("participant").Participant
    members: dict[str, Member] = {}
    for tm in tms:
        members[tm] = Member(coordinator, CoordinatorConfig(rms), "coordinator")
    for rm in rms:
        own = tuple(item for item in opening.items() if item[0].startswith(f"{rm}/"))
        lock_wait, idle = shape.get("lock_wait", 200) * MS, shape.get("idle", 600) * MS
        config = ParticipantConfig(own, lock_wait=lock_wait, idle=idle)
        members[rm] = Member(participant, config, "participant")
    for number, ap in enumerate(names(shape, "ap", 1)):
        turn = number % len(tms)
        members[ap] = Member(Teller, TellerConfig(tms[turn:] + tms[:turn]), "application")
    if any(call.operation == "Forge" for call in scenario.calls):
        members["forger"] = Member(Forger, TellerConfig(tms), "application")
    last = max((call.at for call in scenario.calls), default=0)
    return Stage(
        cluster=Cluster(members),
        operations=OPERATIONS,
        until=max(scenario.plan.heal_at or 0, last) + ANSWERED_IN + CLEAN_IN + 10 * MS,
        settle=CLEAN_IN,
        outlasts_message_faults=True,
        roles=holders,
    )


def holders(simulation: Simulation, role: str) -> list[Address]:
    """Return the nodes that currently have this role.

    Fault plans may use ``@doubtful`` for participants in doubt, and ``@deciding`` for coordinators with
    unfinished transactions.
    """
    if role not in ("doubtful", "deciding"):
        return simulation.cluster.with_role(role)
    found = []
    for address, probe in simulation.probes().items():
        match probe:
            case Holdings(in_doubt=in_doubt) if role == "doubtful" and in_doubt:
                found.append(address)
            case Desk(active, open_) if role == "deciding" and (active or open_):
                found.append(address)
    return found
