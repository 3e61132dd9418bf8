"""Builds the simulated cluster of parts 2B and 2C: the brokers, the grader's controller, a producer and a consumer.

A scenario's ``shape`` may set ``brokers`` (their number), ``min_insync``, ``auto`` (whether the controller elects
leaders by itself), ``log`` (fields of ``LogConfig``), ``lag`` (``lag_time`` in milliseconds) and ``fetch_bytes``.
It may also set the controller's ``rotation``, ``first_epoch`` and ``versions_per_epoch``.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from distlab.sim import Simulation
from grading.lab2_log.replication.fakes import Controller, ControllerConfig, Elect, Rotate
from grading.lab2_log.storage.cluster import log_config
from grading.lab2_log.storage.fakes.clients import Client, ClientConfig
from labs.lab2_log.brokers import ALL, Append, BrokerConfig, Drain, LookUp, Poll, Read

PARTITION = "orders-0"
HORIZON = 700 * MS
IN_TIME = 1_500 * MS
"""The time after the last fault within which all replicas must be in sync again (RL-L1)."""


def brokers(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"b{n + 1}" for n in range(shape.get("brokers", 3)))


def controller_config(
    shape: dict[str, Any], names: tuple[str, ...], *, auto: bool
) -> ControllerConfig:
    return ControllerConfig(
        names,
        auto=auto,
        rotation=shape.get("rotation", 0),
        first_epoch=shape.get("first_epoch", 0),
        versions_per_epoch=shape.get("versions_per_epoch"),
    )


def stage(solution: Solution, scenario: Scenario) -> Stage:
    """Return the simulation setup for a scenario: the brokers, the controller, a producer (``client``) and a
    consumer.
    """
    shape = scenario.shape
    names = brokers(shape)
    config = BrokerConfig(
        log=log_config(shape),
        min_insync=shape.get("min_insync", 2),
        lag_time=shape.get("lag", 300) * MS,
        fetch_bytes=shape.get("fetch_bytes", BrokerConfig().fetch_bytes),
    )
    members = {
        "client": Member(Client, ClientConfig(names), "client"),
        "consumer": Member(Client, ClientConfig(names), "client"),
        "controller": Member(
            Controller, controller_config(shape, names, auto=shape.get("auto", False)), "controller"
        ),
    }
    broker = solution.module("broker").Broker
    members |= {name: Member(broker, config, "broker") for name in names}

    def roles(simulation: Simulation, role: str) -> list[Any]:
        if role not in ("leader", "follower"):
            return simulation.cluster.with_role(role)
        if "controller" not in simulation.up:
            return []
        controller: Any = simulation.up[Address("controller")].node
        leader = controller.current.leader
        return [b for b in names if (b == leader) == (role == "leader")]

    last = max((call.at for call in scenario.calls), default=0)
    return Stage(
        cluster=Cluster(members),
        operations=(Append, Read, LookUp, Poll, Drain, Elect, Rotate),
        until=max(last, scenario.plan.heal_at or 0) + IN_TIME + 3_000 * MS,
        settle=150 * MS,
        roles=roles,
        notes={},
    )


# -- scenarios --------------------------------------------------------------------------------------------------------


def append(at: int, n: int | str, acks: int = ALL, **more: Any) -> Call:
    values = more.pop("values", [f"v{n}"])
    return Call(int(at * MS), "client", "Append", {"values": values, "acks": acks, **more})


def poll(at: int, **more: Any) -> Call:
    return Call(int(at * MS), "consumer", "Poll", more)


def elect(at: int, leader: str, *isr: str) -> Call:
    arguments: dict[str, Any] = {"leader": leader}
    if isr:
        arguments["isr"] = list(isr)
    return Call(int(at * MS), "controller", "Elect", arguments)


def drain(at: int) -> Call:
    return Call(int(at * MS), "consumer", "Drain", {})
