"""Builds the simulated cluster of part 2E: three controllers that run Raft, the brokers, producers and a consumer.

These keys of a scenario's ``shape`` configure the cluster. All times are in milliseconds.

- ``brokers``, ``partitions``: the number of each.
- ``min_insync``, ``lag``, ``snapshot_after``: the minimum ISR size, ``lag_time``, and Raft's snapshot threshold.
- ``unclean``: whether unclean elections are allowed.
- ``log``: fields of ``LogConfig``.
- ``slow``: a factor for the controllers' election and session timeouts.
- ``restart_after``: the time until a broker that has shut down restarts. By default, it waits for the faults to heal.
- ``rest``: how long the run continues after its last call.
- ``until``: the time at which the run ends, even if operations are pending.

These keys tell the judges what to expect:

- ``well_from``: the time from which the cluster can recover, if some fault never ends.
- ``calm``: the scenario has no faults.
- ``untouched``: no fault affects a broker, so the ISR must not shrink.
- ``able``: the brokers that must be eligible for election at the end.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from distlab.grade.stability import healed_at
from distlab.sim import Simulation
from grading.lab2_log.controller import model
from grading.lab2_log.storage.cluster import log_config
from grading.lab2_log.storage.fakes.clients import Client, ClientConfig
from labs.lab2_log.brokers import Append, BrokerConfig, Drain, PartitionState, Poll, ShutDown
from labs.lab2_log.metadata import ControllerConfig, ControllerProbe, ElectPreferred, Rules

PARTITION = "orders-0"
CONTROLLERS = ("k1", "k2", "k3")
IN_TIME = 2_000 * MS
"""The time after the last fault within which a partition must have a leader, if one can be elected, and a full ISR."""
ELECTION = (150 * MS, 300 * MS)
SESSION = 200 * MS


def brokers(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"b{n + 1}" for n in range(shape.get("brokers", 3)))


def partitions(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"orders-{n}" for n in range(shape.get("partitions", 1)))


def client_of(partition: str) -> str:
    """Return the name of the client that writes to the partition."""
    return "client" if partition == PARTITION else f"client-{partition}"


def recovers_from(scenario: Scenario) -> int:
    """Return the time from which the cluster can recover. A schedule may set it in its shape, in milliseconds."""
    return healed_at(scenario, not_before=scenario.shape.get("well_from", 0) * MS)


def stage(solution: Solution, scenario: Scenario) -> Stage:
    """Return the simulation setup: the controllers, brokers and clients, or the nodes of the small model in
    ``model.py``.
    """
    shape = scenario.shape
    if "model" in shape:
        return model.stage(solution, scenario)
    names = brokers(shape)
    least = shape.get("min_insync", 2)
    broker_config = BrokerConfig(
        controllers=CONTROLLERS,
        log=log_config(shape),
        min_insync=least,
        lag_time=shape.get("lag", 300) * MS,
    )
    slow = shape.get("slow", 1)
    controller_config = ControllerConfig(
        members=tuple(map(Address, CONTROLLERS)),
        election=(slow * ELECTION[0], slow * ELECTION[1]),
        session=slow * SESSION,
        snapshot_after=shape.get("snapshot_after", 20),
        replicas={p: names[n:] + names[:n] for n, p in enumerate(partitions(shape))},
        rules=Rules(least, shape.get("unclean", False)),
    )
    controller, broker = solution.module("controller").Controller, solution.module("broker").Broker
    restart_after = shape["restart_after"] * MS if "restart_after" in shape else None
    cast = {
        **{
            client_of(p): Member(Client, ClientConfig(names, p), "client")
            for p in partitions(shape)
        },
        "consumer": Member(Client, ClientConfig(names), "client"),
        **{name: Member(controller, controller_config, "controller") for name in CONTROLLERS},
        **{
            name: Member(broker, broker_config, "broker", restart_after=restart_after)
            for name in names
        },
    }
    last = max((call.at for call in scenario.calls), default=0)
    until = max(last, recovers_from(scenario) + IN_TIME) + shape.get("rest", 250) * MS
    return Stage(
        cluster=Cluster(cast),
        operations=(Append, Poll, Drain, ShutDown, ElectPreferred),
        until=min(until, shape.get("until", until // MS) * MS),
        settle=None,
        roles=holders,
    )


def holders(simulation: Simulation, role: str) -> list[Address]:
    """Return the nodes that currently have a role: ``active`` or ``standby`` controllers, ``leader`` or ``follower``
    brokers.
    """
    here = [a for a in simulation.cluster.with_role("controller") if a in simulation.up]
    found = {a: simulation.up[a].node.probe() for a in here}
    if role in ("active", "standby"):
        ranked = sorted(found, key=lambda a: -found[a].epoch if found[a].is_active else 1)
        active = [a for a in ranked[:1] if found[a].is_active]
        return active if role == "active" else [a for a in ranked if a not in active]
    if role in ("leader", "follower"):
        state = newest(found.values())
        leader = state.leader if state is not None else ""
        names = simulation.cluster.with_role("broker")
        return [b for b in names if (b == leader) == (role == "leader")]
    return simulation.cluster.with_role(role)


def newest(probes: Any) -> PartitionState | None:
    """Return the newest state of the partition in any controller's probe, or None if no controller has one."""
    states = [
        p.cluster.partitions[PARTITION]
        for p in probes
        if isinstance(p, ControllerProbe) and PARTITION in p.cluster.partitions
    ]
    return max(states, key=lambda state: state.version, default=None)
