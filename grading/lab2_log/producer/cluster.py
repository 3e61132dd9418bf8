"""Builds the simulated cluster of part 2F: brokers, a mock controller and producers.

A scenario's ``shape`` may set ``brokers`` and ``partitions`` (their numbers), ``min_insync``, ``expiry`` (how
long brokers remember an idle producer), ``producer`` (fields of ``ProducerConfig``) and ``log`` (fields of
``LogConfig``). If the faults never heal, ``well`` is the time from which they no longer prevent delivery. The
times in ``expiry``, ``producer`` and ``well`` are in milliseconds.
"""

from __future__ import annotations

from typing import Any

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from distlab.sim import Simulation
from grading.lab2_log.producer.fakes import Lead, Registry, RegistryConfig
from grading.lab2_log.replication.fakes import Rotate
from labs.lab2_log.brokers import BrokerConfig, LogConfig
from labs.lab2_log.producing import Flush, ProducerConfig, Send

HORIZON = 700 * MS
RECOVERY_TIME = 800 * MS
"""Records that are sent at least this long after the last fault has healed must be delivered."""

TIMES = (
    "linger",
    "request_timeout",
    "retry_backoff",
    "retry_backoff_max",
    "metadata_retry",
    "delivery_timeout",
)


def brokers(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"b{n + 1}" for n in range(shape.get("brokers", 3)))


def partitions(shape: dict[str, Any]) -> tuple[str, ...]:
    return tuple(f"orders-{n}" for n in range(shape.get("partitions", 2)))


def producer_config(shape: dict[str, Any]) -> ProducerConfig:
    """Return the producers' config for a scenario's shape."""
    fields = dict(shape.get("producer", {}))
    fields |= {name: int(fields[name] * MS) for name in TIMES if name in fields}
    return ProducerConfig(brokers(shape), partitions(shape), **fields)


def stage(solution: Solution, scenario: Scenario) -> Stage:
    """Build a cluster with brokers ``b1``, ``b2`` and so on, the controller, and producers ``p1`` and ``p2``."""
    shape = scenario.shape
    names = brokers(shape)
    config = BrokerConfig(
        log=LogConfig(**shape.get("log", {})),
        min_insync=shape.get("min_insync", 2),
        fetch_wait=100 * MS,
        retry=200 * MS,
        lag_time=400 * MS,
        producer_expiry=shape.get("expiry", 60_000) * MS,
    )
    producer, broker = solution.module("producer").Producer, solution.module("broker").Broker
    told = producer_config(shape)
    members = {name: Member(producer, told, "producer") for name in ("p1", "p2")}
    members["controller"] = Member(Registry, RegistryConfig(names, partitions(shape)), "controller")
    members |= {name: Member(broker, config, "broker") for name in names}

    def roles(simulation: Simulation, role: str) -> list[Any]:
        if role != "leader":
            return simulation.cluster.with_role(role)
        if "controller" not in simulation.up:
            return []
        registry: Any = simulation.up[Address("controller")].node
        leaders = {state.leader for state in registry.states.values()}
        return [b for b in names if b in leaders]

    last = max((call.at for call in scenario.calls), default=0)
    healed = max(last, scenario.plan.heal_at or 0)
    return Stage(
        cluster=Cluster(members),
        operations=(Send, Flush, Lead, Rotate),
        until=healed + told.delivery_timeout + told.linger + 1 * SECOND,
        settle=300 * MS,
        roles=roles,
        notes={},
    )


# -- scenarios --------------------------------------------------------------------------------------------------------


def send(at: float, value: int | str, key: str | None = None, **more: Any) -> Call:
    client = more.pop("client", "p1")
    arguments = {"value": f"v{value}", **more}
    if key is not None:
        arguments["key"] = key
    return Call(int(at * MS), client, "Send", arguments)


def flush(at: float, client: str = "p1") -> Call:
    return Call(int(at * MS), client, "Flush", {})


def lead(at: float, leader: str, partition: int = 0) -> Call:
    arguments = {"partition": f"orders-{partition}", "leader": leader}
    return Call(int(at * MS), "controller", "Lead", arguments)
