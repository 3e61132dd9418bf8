"""The nodes and queues of the cluster, as the file that ``CONFIG`` names describes them."""

from __future__ import annotations

import os
from typing import Annotated

from msgspec import Meta, Struct, field

from distlab.batch.notation import memory_text, parse_memory
from distlab.batch.protocol import MAX_NUMBER
from distlab.live import usable_cores
from labs.lab3_scheduler.scheduling import Limits, Queue, Resources

_Count = Annotated[int, Meta(ge=1, le=1024)]
_Name = Annotated[str, Meta(pattern=r"^[\w.-]{1,40}\Z")]


class QueueSettings(Struct, frozen=True, forbid_unknown_fields=True):
    weight: _Count = 1
    min_cpus: Annotated[int, Meta(ge=0)] = 0
    max_cpus: _Count | None = None

    def __post_init__(self) -> None:
        if not self.allows(self.min_cpus):
            raise ValueError("min_cpus must not exceed max_cpus")

    def allows(self, cpus: int) -> bool:
        return self.max_cpus is None or cpus <= self.max_cpus


class Settings(Struct, forbid_unknown_fields=True):
    """The keys are nodes, cpus and memory (such as "4G"), and under [queues.NAME], weight, min_cpus and max_cpus."""

    nodes: Annotated[int, Meta(ge=1, le=16)] = 2
    cpus: _Count | None = None
    memory: str | int | None = None
    queues: Annotated[dict[_Name, QueueSettings], Meta(min_length=1, max_length=32)] = field(
        default_factory=lambda: {"default": QueueSettings(), "high": QueueSettings(weight=3)}
    )

    def __post_init__(self) -> None:
        self.cpus = self.cpus or max(2, usable_cores() // self.nodes)
        if self.memory is None:
            machine = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
            self.memory = (machine >> 20) // self.nodes
        self.memory = parse_memory(str(self.memory))
        if self.memory < 256:
            raise ValueError("a node needs at least 256M of memory")
        if sum(queue.min_cpus for queue in self.queues.values()) > self.total_cpus:
            raise ValueError(f"the queues' min_cpus must add up to at most {self.total_cpus}")

    @property
    def capacity(self) -> Resources:
        """The size of each node."""
        return Resources(int(self.memory or 0), self.cpus or 0)

    @property
    def total_cpus(self) -> int:
        return self.nodes * self.capacity.vcores

    @property
    def node_names(self) -> list[str]:
        return [f"node-{number + 1}" for number in range(self.nodes)]

    def queue_tree(self) -> tuple[Queue, ...]:
        root = Queue("(root)")  # no user's queue can have this name
        tree = [root]
        for name, queue in self.queues.items():
            most = Resources(MAX_NUMBER, queue.max_cpus) if queue.max_cpus else None
            limits = Limits(min=Resources(0, queue.min_cpus), max=most)
            tree.append(Queue(name, root.name, queue.weight, (limits,)))
        return tuple(tree)

    def why_impossible(self, queue: str, size: Resources) -> str:
        """Return why a task of this size could never start, or an empty string."""
        if queue not in self.queues:
            return f"there is no queue {queue!r}; there are {', '.join(self.queues)}"
        if not size.fits(self.capacity):
            return (
                f"a task with {size_text(size)} can never fit, because each node has {size_text(self.capacity)}. "
                "Ask for less, or configure larger nodes"
            )
        if not self.queues[queue].allows(size.vcores):
            limit = self.queues[queue].max_cpus
            return f"a task with {size_text(size)} can never fit, because queue {queue} has max_cpus = {limit}"
        return ""


def size_text(size: Resources) -> str:
    cpus = "1 CPU" if size.vcores == 1 else f"{size.vcores} CPUs"
    return f"{cpus} and {memory_text(size.memory)}" if size.memory else cpus
