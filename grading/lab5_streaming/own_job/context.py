"""The configuration of a job's tasks, and the context through which its operators use them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import cast

from distlab.core import SECOND, Address, Store
from distlab.streams.graph import Graph
from grading.lab5_streaming.own_job.stages import JobStage, Settings
from labs.lab5_streaming.chain import ChainConfig
from labs.lab5_streaming.checkpoints import CheckpointedConfig
from labs.lab5_streaming.eventtime import TimedContext
from labs.lab5_streaming.operators import Context
from labs.lab5_streaming.stream import Records

SOURCE = Address("source-0")
CHECKPOINT_TIMEOUT = 24 * 3600 * SECOND
"""A user's function may be slow, and a failure ends a checkpoint without any timeout."""


class JobTaskConfig(CheckpointedConfig, frozen=True, kw_only=True):
    settings: Settings
    stage: int | None
    """The index of the task's stage, or None for the sink."""
    paced_by: tuple[Address, ...]
    """The tasks with state, which tell the source how many events a round may have."""


@dataclass
class JobContext(TimedContext):
    @property
    def settings(self) -> Settings:
        return self.task.config.settings

    @property
    def graph(self) -> Graph:
        return self.task.job_graph

    @property
    def stage(self) -> JobStage:
        return self.task.job_stage

    @property
    def channels(self) -> int:
        """The number of input channels."""
        return sum(len(end.senders) for end in self.task.config.inputs)

    def partitioner(self, tag: str) -> tuple[Callable[[Records, Random], dict[int, Records]], int]:
        """Return the function that deals the records of an outgoing edge, and its number of targets."""
        (end,) = (end for end in self.task.config.outputs if end.tag == tag)
        return self.task.partitioners[end.edge].deal, len(end.targets)

    # The sink of part 5E1 expects the following members from a chain.

    @property
    def config(self) -> ChainConfig:
        names = "", "sinks:TransactionalSink"
        times = CHECKPOINT_TIMEOUT, CHECKPOINT_TIMEOUT
        return ChainConfig(*names, self.subtask, self.parallelism, *times, not self.settings.follow)

    @property
    def store(self) -> Store:
        return self.task.store

    @property
    def checkpoint(self) -> int:
        return self.task.job_checkpoint


def job_context(context: Context) -> JobContext:
    """Every task of a job passes a ``JobContext``, but the signatures of ``Operator`` cannot say so."""
    return cast(JobContext, context)
