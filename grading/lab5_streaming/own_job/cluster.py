"""Builds a job's graph and its nodes, which are the same in the simulator and live."""

from __future__ import annotations

import dataclasses
from itertools import pairwise

from msgspec.structs import asdict

from distlab.core import MS, Address, Node
from distlab.core.cluster import Member
from grading.lab5_streaming.own_job.chain import TO_SINK
from grading.lab5_streaming.own_job.stages import JobStage, Settings, stages_of
from grading.lab5_streaming.own_job.task import CHECKPOINT_TIMEOUT, JobTaskConfig
from labs.lab5_streaming.checkpoints import Mode, with_checkpoints
from labs.lab5_streaming.graph import Edge, Job, Vertex

SOURCE, SINK, COORDINATOR = Address("source-0"), Address("sink-0"), Address("coordinator")
RESTART_AFTER = 20 * MS


def graph_of(stages: list[JobStage], parallelism: int) -> Job:
    """Return a graph with a vertex for each stage, followed by the sink."""
    vertices = [_vertex(stage, number, parallelism) for number, stage in enumerate(stages)]
    edges = [Edge(vertex.name, "sink", "global", TO_SINK) for vertex in vertices]
    for stage, (vertex, following) in zip(stages, pairwise(vertices), strict=False):
        partitioner = "key_by" if stage.changes_key else "forward"
        edges.append(Edge(vertex.name, following.name, partitioner))
    return Job((*vertices, Vertex("sink", f"{__package__}.sink:FileSink")), tuple(edges))


def _vertex(stage: JobStage, number: int, parallelism: int) -> Vertex:
    if stage.head is None:
        return Vertex("source", f"{__package__}.source:FileSource")
    if stage.head.windows is None:
        return Vertex(f"state{number}", f"{__package__}.keyed:JobFunction", parallelism)
    shape = dataclasses.asdict(stage.head.windows)
    return Vertex(f"window{number}", f"{__package__}.keyed:JobWindows", parallelism, shape)


def members_of(
    settings: Settings,
    parallelism: int,
    task: type[Node],
    coordinator: type[Node],
    timeout: int = CHECKPOINT_TIMEOUT,
) -> dict[str, Member]:
    stages = stages_of(settings.load_stream())
    graph = graph_of(stages, parallelism)
    numbers = {vertex.name: number for number, vertex in enumerate(graph.vertices[:-1])}
    schedule, configs = with_checkpoints(
        graph, Mode.ALIGNED, buffers=8, interval=20 * MS, timeout=timeout
    )
    members = {str(COORDINATOR): Member(coordinator, schedule, restart_after=RESTART_AFTER)}
    for address, config in configs.items():
        stage = numbers.get(config.name)
        extended = JobTaskConfig(**asdict(config), settings=settings, stage=stage)
        members[address] = Member(task, extended, config.name, restart_after=RESTART_AFTER)
    return members
