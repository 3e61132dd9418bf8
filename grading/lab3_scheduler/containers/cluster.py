"""Builds the clusters of parts 3A and 3E1, and the applications that run on them.

A cluster has ResourceManagers (RMs), NodeManagers (NMs) and ApplicationMasters (AMs). In a scenario's ``shape``,
``nodes`` is a list of ``[memory, vcores, label]``, ``masters`` is the number of AMs, and ``rms`` is the number of
RMs. ``node_lease`` and ``unused_lease`` lengthen those timeouts, and are in milliseconds.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import msgspec

from distlab.core import MS, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import Solution
from distlab.sim import Simulation
from labs.lab3_scheduler.cluster import (
    Books,
    Held,
    KillApp,
    ManagerConfig,
    MasterConfig,
    NodeConfig,
    RunApp,
)
from labs.lab3_scheduler.scheduling import ANY, Limits, Queue, Resources

START = 5 * MS
SLACK = 1_500 * MS
"""The time that an application has to finish after the last fault, in addition to its tasks' total running time.

In 300 random runs of each part, our solutions needed less than half of the combined limit.
"""
SETTLED = 300 * MS
"""All containers must be released within this time after the last application has finished."""

KEY = b"cluster key"
GPU = "gpu"
BOTH = (Limits(), Limits(GPU))
QUEUES = (Queue("root", limits=BOTH), Queue("default", "root", limits=BOTH), Queue("plain", "root"))
"""The queue ``default`` may use all nodes, and the queue ``plain`` may use only nodes without a label."""
LABELS = {"default": ("", GPU), "plain": ("",)}

SMALL, LARGE = (1024, 1), (3072, 3)


# -- Cluster members ---------------------------------------------------------------------------------------------


def machines(shape: dict[str, Any]) -> list[tuple[Address, Resources, str]]:
    """Return the name, capacity and label of each NodeManager."""
    nodes = shape.get("nodes", [[4096, 4, ""]] * 2)
    return [
        (Address(f"node-{n + 1}"), Resources(memory, vcores), label)
        for n, (memory, vcores, label) in enumerate(nodes)
    ]


def masters(shape: dict[str, Any]) -> list[Address]:
    return [Address(f"am-{n + 1}") for n in range(shape.get("masters", 1))]


def managers(shape: dict[str, Any]) -> list[Address]:
    """Return the addresses of the ResourceManagers: ``rm``, and also ``rm-2`` if there are two."""
    return [Address("rm"), Address("rm-2")][: shape.get("rms", 1)]


def timeouts(shape: dict[str, Any]) -> dict[str, int]:
    """Return the fields of the RM's config that differ from their defaults."""
    return {name: shape[name] * MS for name in ("node_lease", "unused_lease") if name in shape}


def extra_wait(shape: dict[str, Any]) -> int:
    """Return how much later an RM may notice the longer timeouts. It may take twice a timeout to notice it."""
    default = ManagerConfig(KEY)
    return sum(2 * (time - getattr(default, name)) for name, time in timeouts(shape).items())


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    """Build a cluster of RMs (``rm``, ``rm-2``), NMs (``node-1``, ...) and AMs (``am-1``, ...)."""
    rm = solution.module("manager").ResourceManager
    node = solution.module("node_manager").NodeManager
    master = solution.module("master").ApplicationMaster
    shape = scenario.shape
    members: dict[str, Member] = {}
    rms, standby = managers(shape), tuple(managers(shape)[1:])
    for number, name in enumerate(rms):
        peers = tuple(other for other in rms if other != name)
        told = ManagerConfig(KEY, QUEUES, peers=peers, election=(100 + 60 * number) * MS)
        members[name] = Member(rm, msgspec.structs.replace(told, **timeouts(shape)), "manager")
    for name, capacity, label in machines(shape):
        config = NodeConfig("rm", KEY, capacity, label=label, standby=standby)
        members[name] = Member(node, config, "node")
    for name in masters(shape):
        members[name] = Member(master, MasterConfig("rm", standby=standby), "master")
    last = max((call.at for call in scenario.calls), default=0)
    settle = SETTLED + extra_wait(shape)
    return Stage(
        cluster=Cluster(members),
        operations=(RunApp, KillApp),
        until=max(scenario.plan.heal_at or 0, last) + slack(scenario) + work(scenario) + settle,
        settle=settle,
        roles=holders,
    )


def holders(simulation: Simulation, role: str) -> list[Address]:
    """Return the nodes that currently have a role: ``leader`` is the active RM, and ``busy`` is any node that runs a
    container.
    """
    if role == "leader":
        return [a for a, p in simulation.probes().items() if isinstance(p, Books) and p.epoch]
    if role != "busy":
        return simulation.cluster.with_role(role)
    return [a for a, p in simulation.probes().items() if isinstance(p, Held) and p.running]


def slack(scenario: Scenario) -> int:
    """Return ``SLACK``, plus one second if RMs may fail in this scenario, and more if its timeouts are longer."""
    return SLACK + (1_000 * MS if "rms" in scenario.shape else 0) + extra_wait(scenario.shape)


def work(scenario: Scenario) -> int:
    """Return the maximum time needed to run all of the scenario's tasks sequentially."""
    steps = sum(
        msgspec.convert(task, _Steps).steps
        for call in scenario.calls
        if call.operation == "RunApp"
        for task in call.arguments["spec"]["tasks"]
    )
    return steps * scenario.noise.job_step[1]


class _Steps(msgspec.Struct):
    """Decodes a task's ``steps`` field and ignores its other fields."""

    steps: int = 20


# -- Workloads ---------------------------------------------------------------------------------------------------


def task(
    name: str,
    steps: int = 20,
    size: Sequence[int] = SMALL,
    *,
    label: str = "",
    prefers: str = ANY,
    priority: int = 0,
) -> dict[str, Any]:
    """Return a task as a dictionary, for use in a scenario."""
    return {
        "name": name,
        "steps": steps,
        "capability": {"memory": size[0], "vcores": size[1]},
        "label": label,
        "prefers": prefers,
        "priority": priority,
    }


def tasks(count: int, steps: int = 20, size: Sequence[int] = SMALL, **more: Any) -> list[Any]:
    """Return ``count`` tasks that differ only in their names."""
    return [task(f"t{n + 1}", steps, size, **more) for n in range(count)]


def run_app(
    wanted: Sequence[dict[str, Any]],
    *,
    name: str = "app-1",
    queue: str = "default",
    at: int = START,
    master: str = "am-1",
) -> Call:
    return Call(
        at, master, "RunApp", {"spec": {"name": name, "queue": queue, "tasks": list(wanted)}}
    )


def kill_app(app: str, at: int, master: str = "am-1") -> Call:
    return Call(at, master, "KillApp", {"app": app})
