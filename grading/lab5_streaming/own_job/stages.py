"""Cuts a job into *stages*, each of which becomes one operator.

A stage starts with the sources or with a step that has state, and includes the stateless steps that follow.
Flink calls this chaining: a record crosses a channel only to reach state.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from msgspec import Struct

from distlab.core import SECOND
from distlab.jobs import JobFile
from distlab.streams import Stream
from distlab.streams.graph import Graph, Node, stateful_consumers
from distlab.streams.plan import Transform

_OPERATOR_NAMES = {"window": "window", "process": "state", "interval_join": "join"}


class Settings(Struct, frozen=True, kw_only=True):
    """What every task needs to know about its job."""

    job: JobFile
    files: dict[str, tuple[str, ...]]
    """The files of each input, by its name."""
    partitions: dict[str, tuple[str, ...]] = {}
    """The partitions of each input's topics."""
    follow: bool = False
    may_rotate: bool = False
    """Whether this run or an earlier one follows the files."""
    batch: int = 2000
    """The rows after which the source ends a round. It bounds the pending work when a step suddenly becomes slow."""
    pace: int = 1
    """The microseconds between rounds. With 0, the source's task would not return to its event loop."""
    checkpoint_pause: int = SECOND
    seed: int | None = None
    """In the simulator, the module's ``job`` is a function of this seed, and the files are in the shared store."""

    def load_graph(self) -> Graph:
        job = self.job.load().job
        stream: Stream[Any] = job if self.seed is None else job(self.seed)
        return Graph(stream.source, stream.steps)


@dataclass(eq=False)
class JobStage:
    number: int
    starts: Sequence[Node]
    """The nodes of all sources, or the one node that has state."""
    targets: dict[Node, JobStage] = field(default_factory=dict)
    """The stages that this one feeds, by their first node."""
    reshuffled: set[JobStage] = field(default_factory=set)
    """Those of them whose keys may belong to another subtask."""

    @property
    def head(self) -> Transform:
        """The step with state. The sources' stage, whose number is 0, has none."""
        step = self.starts[0].step
        assert step is not None
        return step

    @property
    def name(self) -> str:
        return f"{_OPERATOR_NAMES[self.head.kind]}{self.number}" if self.number else "source"


def stages_of(graph: Graph) -> list[JobStage]:
    keyed = {node: JobStage(number, [node]) for number, node in enumerate(graph.stateful, start=1)}
    stages = [JobStage(0, graph.roots), *keyed.values()]
    for stage in stages:
        for start in stage.starts:
            for node, has_new_key in stateful_consumers(start):
                stage.targets[node] = keyed[node]
                if has_new_key:
                    stage.reshuffled.add(keyed[node])
    return stages
