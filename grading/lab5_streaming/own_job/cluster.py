"""Builds a job's graph and its nodes, which are the same in the simulator and live."""

from __future__ import annotations

import dataclasses

from msgspec.structs import asdict

from distlab.core import MS, Address, Node
from distlab.core.cluster import Member
from grading.lab5_streaming.own_job.chain import TO_SINK
from grading.lab5_streaming.own_job.context import CHECKPOINT_TIMEOUT, JobTaskConfig
from grading.lab5_streaming.own_job.stages import JobStage, Settings, stages_of
from labs.lab5_streaming.checkpoints import Mode, with_checkpoints
from labs.lab5_streaming.graph import Edge, Job, Vertex

SINK, COORDINATOR = Address("sink-0"), Address("coordinator")
RESTART_AFTER = 20 * MS
_OPERATORS = {
    "process": "keyed_function:JobFunction",
    "window": "keyed_windows:JobWindows",
    "interval_join": "keyed_join:JobJoin",
}
_BUFFERS = 4
"""A barrier waits for this many rounds on each channel of its path."""


def graph_of(stages: list[JobStage], parallelism: int) -> Job:
    """Return a graph with a vertex for each stage, followed by the sink."""
    edges = [Edge(stage.name, "sink", "global", TO_SINK) for stage in stages]
    for stage in stages:
        for target in stage.targets.values():
            partitioner = "key_by" if target in stage.reshuffled else "forward"
            edges.append(Edge(stage.name, target.name, partitioner, target.name))
    vertices = [_vertex(stage, parallelism) for stage in stages]
    return Job((*vertices, Vertex("sink", f"{__package__}.sink:FileSink")), tuple(edges))


def _vertex(stage: JobStage, parallelism: int) -> Vertex:
    if not stage.number:
        return Vertex(stage.name, f"{__package__}.source:FileSource")
    shape = dataclasses.asdict(stage.head.windows) if stage.head.windows else {}
    return Vertex(stage.name, f"{__package__}.{_OPERATORS[stage.head.kind]}", parallelism, shape)


def members_of(
    settings: Settings,
    parallelism: int,
    task: type[Node],
    coordinator: type[Node],
    timeout: int = CHECKPOINT_TIMEOUT,
) -> dict[str, Member]:
    stages = stages_of(settings.load_graph())
    numbers = {stage.name: stage.number for stage in stages}
    schedule, configs = with_checkpoints(
        graph_of(stages, parallelism),
        Mode.ALIGNED,
        buffers=_BUFFERS,
        interval=20 * MS,
        timeout=timeout,
    )
    keyed = tuple(address for address, config in configs.items() if numbers.get(config.name))
    members = {str(COORDINATOR): Member(coordinator, schedule, restart_after=RESTART_AFTER)}
    for address, config in configs.items():
        stage = numbers.get(config.name)
        extended = JobTaskConfig(**asdict(config), settings=settings, stage=stage, paced_by=keyed)
        members[address] = Member(task, extended, config.name, restart_after=RESTART_AFTER)
    return members
