"""The interface between the command that runs a user's job and the lab that provides its cluster."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from distlab.core.cluster import Cluster
from distlab.core.store import Store
from distlab.core.values import Address
from distlab.faults import Plan
from distlab.jobs.job_file import JobFile


@dataclass(frozen=True, kw_only=True)
class JobRequest:
    job: JobFile
    files: Sequence[Path]
    out: Path
    parallelism: int
    follow: bool
    """Whether to wait for more lines at the end of the input."""


@dataclass(frozen=True)
class JobStatus:
    lines: Sequence[str]
    """The progress for the screen, or the summary once the job is done."""
    progress: object
    """A value that changes as long as the job is not stuck."""
    is_done: bool = False


@dataclass(frozen=True, kw_only=True)
class PreparedJob:
    about: Sequence[str]
    parts: Sequence[str]
    """The codes of the parts that this job uses."""
    cluster: Cluster
    crashes: Plan
    """The faults of ``CRASH=1``."""
    poll: Callable[[Mapping[Address, Any], Store], JobStatus]
    """Publishes new output, given the nodes' probes and the shared store. It is called several times a second."""
