"""Builds the simulated cluster of Raft servers and clients for a scenario of part 2D.

A scenario's ``shape`` may set ``servers`` (their number), ``members`` (the number or names of the initial
members; by default, all servers), ``clients``, ``snapshot_after`` and ``batch``. Two more keys are for the
judges. ``well_from`` is the time from which a majority is up and connected, in a scenario whose faults never
heal. ``steady`` is the time after which no election is justified. If ``play`` names a scripted test, mock peers
replace all servers but one (see fakes/scripted_peers.py). With ``pinned``, client n begins each command at server n.
With ``optional_changes``, membership changes become reads unless the solution includes part D5. With
``optional_members``, all servers are then initial members.

Most written values are unique, so a read identifies the write that it saw. This makes the linearizability check
fast.
"""

from __future__ import annotations

from typing import Any
from weakref import WeakKeyDictionary

from distlab.core import MS, Address, Operation
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import ScenarioError
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import renamed_schedules
from distlab.grade.solution import Solution
from distlab.sim import Simulation
from distlab.trace import Trace
from grading.lab2_log.quorum.fakes.load_client import Burst, Pacer, PinnedClient
from grading.lab2_log.quorum.fakes.scripted_peers import STUDENT, Script, peer_class
from grading.lab2_log.quorum.judges import restarts
from grading.lab2_log.quorum.judges.liveness import CAUGHT_UP, IN_TIME
from grading.lab2_log.quorum.schedules.scripts import SCRIPTS
from labs.lab2_log.quorum import (
    AddServer,
    Append,
    Cas,
    ClientConfig,
    Get,
    Put,
    RemoveServer,
    ServerConfig,
    Status,
)

OPERATIONS = (Put, Get, Append, Cas, Burst, AddServer, RemoveServer)
HORIZON = 1_500 * MS
"""Faults are injected before this time, and all of them heal at this time."""
_HAS_MEMBERS: WeakKeyDictionary[Solution, bool] = WeakKeyDictionary()


# -- nodes -------------------------------------------------------------------------------------------------------------


def servers(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"s{n + 1}" for n in range(shape.get("servers", 3)))


def members_of(shape: dict[str, Any]) -> tuple[Address, ...]:
    """Return the addresses of the cluster's initial members."""
    members = shape.get("members")
    if isinstance(members, list):
        return tuple(map(Address, members))
    return tuple(map(Address, servers(shape)[:members]))


def clients(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"c{n + 1}" for n in range(shape.get("clients", 1)))


def _has_members(solution: Solution) -> bool:
    """Return whether the solution implements part D5. The result is cached, so saving a file cannot change it during
    grading.
    """
    if solution not in _HAS_MEMBERS:
        _HAS_MEMBERS[solution] = solution.has_written("members")
    return _HAS_MEMBERS[solution]


def stage(solution: Solution, scenario: Scenario) -> Stage:
    """Build a cluster of servers and clients. In a scripted test, all servers but one are mock peers."""
    shape = scenario.shape
    addresses = tuple(map(Address, servers(shape)))
    is_fixed = "optional_members" in shape and not _has_members(solution)
    members = addresses if is_fixed else members_of(shape)
    config = ServerConfig(
        members, batch=shape.get("batch", 64), snapshot_after=shape.get("snapshot_after")
    )
    program = solution.module("raft").Raft
    cast = {name: Member(program, config, "server") for name in servers(shape)}
    recorder = restarts.Recorder()
    notes: dict[str, Any] = {restarts.NOTE: recorder.statuses}
    if "play" in shape:
        name = shape["play"]  # a saved counterexample may use an old name
        scripted = SCRIPTS.get(name) or SCRIPTS[renamed_schedules("lab2_log")[name]]
        if not scripted.shape.items() <= shape.items():
            raise ScenarioError(f"the scripted test {shape['play']!r} needs all of its nodes")
        peers = tuple(name for name in addresses if name != STUDENT)
        script = notes["play"] = Script(scripted.steps, peers)
        script.has_members = _has_members(solution)
        cast |= {name: Member(peer_class(script), None, "puppet") for name in peers}
    for name in clients(shape):
        asks = tuple(map(Address, shape.get("servers_of", {}).get(name, addresses)))
        first = int(name[1:]) - 1 if shape.get("pinned") else 0
        client = PinnedClient if shape.get("pinned") else Pacer
        cast[name] = Member(client, ClientConfig(asks[first:] + asks[:first]), "client")
    well = shape.get("well_from", scenario.plan.heal_at or 0)
    last = max((call.at for call in scenario.calls), default=0)
    until = max(well, last) + IN_TIME + CAUGHT_UP + 100 * MS
    settle: int | None = CAUGHT_UP + 50 * MS
    if "play" in shape:
        until, settle = scripted.until, None
    elif shape.get("pace") or shape.get("brief"):
        settle = 50 * MS
    if "until" in shape:
        until, settle = shape["until"], None
    return Stage(
        cluster=Cluster(cast),
        operations=OPERATIONS,
        until=until,
        settle=settle,
        roles=holders,
        notes=notes,
        observe=recorder.attach,
        fill_in=_without_changes
        if "optional_changes" in shape and not _has_members(solution)
        else None,
    )


def _without_changes(trace: Trace, operation: Operation) -> Operation:
    return Get("l1") if isinstance(operation, AddServer | RemoveServer) else operation


def holders(simulation: Simulation, role: str) -> list[Address]:
    """Return the nodes that currently have ``role``. Servers with higher terms come first."""
    probes = {a: p for a, p in simulation.probes().items() if isinstance(p, Status)}
    if role in ("leader", "follower", "candidate"):
        found = [address for address, status in probes.items() if status.role == role]
        return sorted(found, key=lambda a: -probes[a].term)
    return simulation.cluster.with_role(role)
