"""The operations of the node ``am``, and their results. Memory is in MiB, and times are in seconds."""

from __future__ import annotations

import os
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Final

from msgspec import Meta, Struct

from distlab.core.values import Address, Operation

MASTER: Final = Address("am")
MAX_TASKS: Final = 10_000
MAX_NUMBER: Final = 10**9
MAX_COMMAND_BYTES: Final = 1 << 20
DEFAULT_PATH: Final = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

Number = Annotated[int, Meta(ge=0, le=MAX_NUMBER)]
Name = Annotated[str, Meta(max_length=100)]
OsText = str | tuple[Annotated[int, Meta(ge=0, le=255)], ...]
"""An argument, a variable or a path: text if it is valid UTF-8, and otherwise its bytes."""


def to_os_text(text: str) -> OsText:
    data = os.fsencode(text)
    try:
        return data.decode()
    except UnicodeDecodeError:
        return tuple(data)


def to_bytes(text: OsText) -> bytes:
    return text.encode() if isinstance(text, str) else bytes(text)


class Submit(Operation, frozen=True):
    """Accept a job. The result is its ID, once the job is on disk."""

    command: Annotated[tuple[OsText, ...], Meta(min_length=1)]
    directory: OsText = "/"
    environment: tuple[OsText, ...] = ()
    """The variables, each as ``NAME=value``."""
    umask: Annotated[int, Meta(ge=0, le=0o777)] = 0o022
    name: Name = ""
    queue: Name = ""
    """The default is the cluster's first queue."""
    array: Annotated[tuple[Number, ...], Meta(max_length=MAX_TASKS)] = ()
    """The index of each task. Without an array, the only task has index 0."""
    max_running: Number = 0
    cpus: Annotated[int, Meta(ge=1, le=MAX_NUMBER)] = 1
    memory: Number = 0
    time_limit: Number = 0
    requeue: bool = True
    token: Name = ""
    """A random string, with which a repeated request returns the first one's ID."""


class After(StrEnum):
    """The types of Slurm's dependencies."""

    START = "after"
    OK = "afterok"
    NOT_OK = "afternotok"
    ANY = "afterany"
    CORRESPONDING = "aftercorr"
    SINGLETON = "singleton"


class Condition(Struct, frozen=True, forbid_unknown_fields=True):
    kind: After
    job: Number = 0
    task: Number | None = None

    def __str__(self) -> str:
        if self.kind is After.SINGLETON:
            return self.kind.value
        return f"{self.kind}:{self.job}" + ("" if self.task is None else f"_{self.task}")


class Dependency(Struct, frozen=True, forbid_unknown_fields=True):
    conditions: Annotated[tuple[Condition, ...], Meta(max_length=MAX_TASKS)] = ()
    is_any_enough: bool = False


class SubmitScript(Submit, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Accept a batch script, whose name and arguments are in ``command``. Each task of an array takes a job ID.

    It is a separate operation so that an older cluster refuses it, and a spool that contains it.
    """

    script: OsText
    input: OsText = os.devnull
    output: OsText = "slurm-%j.out"
    error: OsText = "slurm-%j.out"
    """The three files are Slurm's patterns, relative to ``directory``."""
    appends: bool = False
    dependency: Dependency = Dependency()
    project: OsText = ""
    """The directory in which the script's own ``sbatch`` finds the cluster."""

    def id_offset(self, task: int) -> int:
        """Return a task's job ID minus the array's. As in Slurm, the last task has the array's ID."""
        return (self.array.index(task) + 1) % len(self.array) if self.array else 0


class Cancel(Operation, frozen=True):
    """Begin to end a job, or one of its tasks."""

    job: Number
    task: Number | None = None


class ShowJob(Operation, frozen=True):
    """Return a :class:`JobInfo` that describes the job, or only one task."""

    job: Number
    task: Number | None = None
    with_tasks: bool = True


class ListJobs(Operation, frozen=True):
    """Return the next few hundred jobs with an ID above ``after``, without their tasks."""

    after: Number = 0


class ListQueues(Operation, frozen=True):
    """Return a :class:`ClusterInfo`."""


class State(StrEnum):
    PENDING = "PENDING"
    RUNNING = "RUNNING"
    COMPLETED = "COMPLETED"
    FAILED = "FAILED"
    TIMEOUT = "TIMEOUT"
    OUT_OF_MEMORY = "OUT_OF_MEMORY"
    LOST = "LOST"
    CANCELLED = "CANCELLED"

    @property
    def is_final(self) -> bool:
        return self not in (State.PENDING, State.RUNNING)


class TaskInfo(Struct, frozen=True):
    """A task's state. The other fields describe the attempt that decided it, or else the latest one."""

    task: int
    state: State
    reason: str = ""
    exit_code: int | None = None
    attempt: int = 0
    node: str = ""
    started: float | None = None
    ended: float | None = None


class JobInfo(Struct, frozen=True, kw_only=True):
    job: int
    name: str
    queue: str
    state: State
    reason: str
    """Why tasks wait, or else why the first unsuccessful one ended."""
    counts: dict[str, int]
    """The number of tasks in each state."""
    is_array: bool
    cpus: int
    memory: int
    log_directory: str
    tasks: tuple[TaskInfo, ...] = ()


def log_file(directory: str | Path, task: int, attempt: int) -> Path:
    return Path(directory, f"{task}.{attempt}.log")


def output_links(log: Path) -> tuple[Path, Path]:
    """Return the symbolic links to the output file and the error file of a script's attempt. Either may be missing."""
    return log.with_suffix(".out.log"), log.with_suffix(".err.log")


class QueueInfo(Struct, frozen=True, kw_only=True):
    name: str
    weight: int
    min_cpus: int
    max_cpus: int | None
    used_cpus: int
    used_memory: int
    running: int
    pending: int


class NodeInfo(Struct, frozen=True, kw_only=True):
    name: str
    is_up: bool
    cpus: int
    memory: int
    used_cpus: int
    used_memory: int


class ClusterInfo(Struct, frozen=True):
    policy: str
    queues: tuple[QueueInfo, ...]
    nodes: tuple[NodeInfo, ...]
