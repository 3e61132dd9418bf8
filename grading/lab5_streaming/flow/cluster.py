"""From a scenario to the cluster of part 5A1: a job whose sources read numbers, and whose sinks write them down.

The scenario's shape describes the job: ``sources`` and ``stages`` are parallelisms, the last stage being the sink;
``how[i]`` is the partitioner before stage i. A record's value is its route: its id, then the subtask of each operator
that it went through.
"""

from __future__ import annotations

from math import prod
from typing import Any

from distlab.core import MS, SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from labs.lab5_streaming.graph import Edge, Job, Vertex
from labs.lab5_streaming.hosting import Console
from labs.lab5_streaming.stream import TaskConfig

HORIZON = 600 * MS
"""Time by which all faults are mended."""
CONSOLE = "console"
SINK = "sink"
SLACK = 1 * SECOND
"""Time that a job may take beyond its work and its messages (CH-L1)."""
ROUNDS = 3
"""Limit of a ``swift`` job, in multiples of the round trips that it needs with full use of its credit (CH-L1)."""


def vertex_names(shape: dict[str, Any]) -> list[str]:
    """The operators after the sources, in order."""
    return [f"op{n}" for n in range(len(shape["stages"]) - 1)] + [SINK]


def source_names(shape: dict[str, Any]) -> list[str]:
    return [f"src{n}" for n in range(len(shape["sources"]))]


def rows_of(shape: dict[str, Any], source: int, subtask: int) -> list[list[Any]]:
    """Rows (key, time, [id, subtask]) that one subtask of a source reads."""
    first = source * 100_000 + subtask * 10_000
    keys = shape["keys"]
    return [[f"k{n % keys}", n, [first + n, subtask]] for n in range(shape["records"])]


def copies_before(shape: dict[str, Any]) -> list[int]:
    """Copies that are sent of each record on its way into each stage: a broadcast makes several."""
    hops = zip(shape["how"], shape["stages"], strict=True)
    return [parallelism if how == "broadcast" else 1 for how, parallelism in hops]


def job_of(shape: dict[str, Any]) -> Job:
    names, stages = vertex_names(shape), shape["stages"]
    pace = shape.get("pace", {})
    vertices, edges = [], []
    for number, parallelism in enumerate(shape["sources"]):
        shares = [rows_of(shape, number, subtask) for subtask in range(parallelism)]
        arguments = {"shares": shares, "size": shape["size"], "pace": pace.get(f"src{number}", 0)}
        vertices.append(Vertex(f"src{number}", "operators:Rows", parallelism, arguments))
        edges.append(Edge(f"src{number}", names[0], shape["how"][0]))
    for number, (name, parallelism) in enumerate(zip(names, stages, strict=True)):
        is_hoard = shape.get("hoard") == name
        operator = "operators:Hoard" if is_hoard else "operators:Stamp"
        operator = "operators:Sink" if name == SINK else operator
        vertices.append(Vertex(name, operator, parallelism, {"pace": pace.get(name, 0)}))
        if number:
            edges.append(Edge(names[number - 1], name, shape["how"][number]))
    return Job(tuple(vertices), tuple(edges))


def configs_of(shape: dict[str, Any]) -> dict[Address, TaskConfig]:
    """Configurations of all tasks. ``slow`` gives single tasks a pace of their own."""
    configs = job_of(shape).deploy(shape["buffers"])
    for address, pace in shape.get("slow", {}).items():
        configs[Address(address)].arguments["pace"] = pace
    return configs


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    task = solution.module("task").Task
    configs = configs_of(scenario.shape)
    members = {
        str(address): Member(task, config, "source" if config.is_source else config.name)
        for address, config in configs.items()
    }
    members[CONSOLE] = Member(Console, None, CONSOLE)
    deadline = deadline_of(scenario)
    notes = {"configs": configs, "deadline": deadline}
    return Stage(cluster=Cluster(members), until=deadline + 100 * MS, settle=None, notes=notes)


def deadline_of(scenario: Scenario) -> int:
    """Time by which everything must be written, even if all work and all messages come one after the other."""
    shape, noise = scenario.shape, scenario.noise
    copies = prod(copies_before(shape))
    batches = sum(shape["sources"]) * -(-shape["records"] // shape["size"])
    tasks = sum(shape["stages"]) + sum(shape["sources"])
    paces = [*shape.get("pace", {}).values(), *shape.get("slow", {}).values()]
    most = min(
        batches * max(shape["stages"]) ** len(shape["stages"]),
        shape["records"] * sum(shape["sources"]),
    )
    work = most * copies * sum(paces)
    if shape.get("swift") and not scenario.plan.faults:
        trips = -(-shape["records"] // shape["size"] // shape["buffers"]) * 2 * noise.delay[1]
        return ROUNDS * trips + batches * sum(paces) + 200 * MS
    straggling = 50 * MS if noise.straggle else 0
    wire = most * copies * 2 * (noise.delay[1] + straggling) + tasks * straggling
    return (scenario.plan.heal_at or 0) + work + wire + SLACK
