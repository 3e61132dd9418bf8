"""Cuts a job into *stages*, each of which becomes one operator.

A stage starts with the source, a window or a process function, and includes the stateless steps that follow it.
Flink calls this chaining: a record crosses a channel only to reach state.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from msgspec import Struct

from distlab.core import SECOND
from distlab.jobs import JobFile
from distlab.streams import Stream
from distlab.streams.plan import Transform


class Settings(Struct, frozen=True):
    """What every task needs to know about its job."""

    job: JobFile
    files: tuple[str, ...]
    follow: bool = False
    batch: int = 2000
    """The number of events that the source reads in one step."""
    pace: int = 1
    """The microseconds between those steps. With 0, the source's task would not return to its event loop."""
    checkpoint_pause: int = SECOND
    seed: int | None = None
    """In the simulator, the module's ``job`` is a function of this seed, and the files are in the shared store."""

    def load_stream(self) -> Stream[Any]:
        job = self.job.load().job
        return job if self.seed is None else job(self.seed)


@dataclass
class JobStage:
    head: Transform | None
    """The step with state, or None for the source."""
    has_input_order: bool = True
    """Whether each subtask has only one path from the source, and so gets its records in the order of the input."""
    steps: list[Transform] = field(default_factory=list)
    following: Transform | None = None
    """The head of the next stage, or None if this stage writes the results."""

    @property
    def changes_key(self) -> bool:
        return any(step.kind == "key_by" for step in self.steps)


def stages_of(stream: Stream[Any]) -> list[JobStage]:
    stages = [JobStage(None)]
    for step in stream.steps:
        last = stages[-1]
        if step.kind in ("window", "process"):
            is_ordered = last.head is None or (last.has_input_order and not last.changes_key)
            last.following = step
            stages.append(JobStage(step, is_ordered))
        else:
            last.steps.append(step)
    return stages
