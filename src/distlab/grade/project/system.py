"""What a lab's solution can do outside the grader: run as a kept cluster, run users' jobs, and span machines.

A lab declares this in ``Lab.system``. The declaration names modules instead of importing them, because most can be
imported only after a solution is loaded, and no grading should pay for them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal

from msgspec import Struct

ClusterArgument = Literal["data", "folder", "is_remote"]


class KeptCluster(Struct, frozen=True, kw_only=True):
    """The cluster of ``make live KEEP=1``, which ``playground.cluster.playground(solution)`` returns."""

    arguments: Sequence[ClusterArgument] = ()
    """What that function also takes: the directory ``DATA``, the run's directory, and whether it is on ``HOSTS``."""
    settings: str = ""
    """The name of a Struct in that module. ``CONFIG`` is read into it, and passed as ``settings``.

    Its docstring is shown after a mistake in the file.
    """
    default_data: str = ""
    """A directory of the project, for a cluster that must always keep its data."""
    optional_parts: Sequence[str] = ()
    """The parts that are left out while they are unwritten, so that they do not displace finished parts."""
    part: str = ""
    """The code of the part that it runs, if it runs only one. ``PART`` may then name that part."""


class Jobs(Struct, frozen=True, kw_only=True):
    """The jobs of ``make live JOB=``, which ``own_job.launch.prepare`` sets up (see :mod:`distlab.jobs`)."""

    options: Sequence[str] = ()
    """The fields of ``JobOptions`` that it accepts, apart from ``parallelism`` and ``crash``."""
    only_for_crashes: Sequence[str] = ()
    """The parts whose stubs may remain in other parts' files, unless the user asks for crashes."""
    resumes: bool = False
    """Whether an interrupted job continues from its stored state."""
    stored_by: Sequence[str] = ()
    """The solution's modules that decide the format of that state."""
    solution_of: str = ""
    """Another lab, if the parts and modules belong to its solution."""
    named_inputs: bool = False
    """Whether ``INPUT`` may give names to its files, and may name topics."""
    preloaded: Sequence[str] = ()
    """The modules that are imported once for all of the job's nodes. They must start no thread."""


class System(Struct, frozen=True, kw_only=True):
    """Everything that ``make live`` needs to know about a lab. Modules are named relative to the lab's package."""

    kept: KeptCluster | None = None
    jobs: Jobs | None = None
    runs_on_hosts: bool = False
    """Whether the nodes share no files, so that they can run on several machines."""
    replaced_on_hosts: Mapping[str, str] = {}
    """For each live run whose judges open the nodes' files, the run to use on several machines."""
    serves_http: bool = False
    """Whether it needs the extra package aiohttp."""
    modules: Sequence[str] = ()
    """The modules and packages that no grading imports. Changing them outdates no stored result."""

    @property
    def keeps_data(self) -> bool:
        return self.kept is not None and "data" in self.kept.arguments

    def paths(self, lab: str) -> tuple[str, ...]:
        """Return the prefixes of the paths of ``modules`` in the project."""
        paths: list[str] = []
        for module in self.modules:
            path = f"grading/{lab}/{module.replace('.', '/')}"
            paths += (f"{path}/", f"{path}.py")
        return tuple(paths)
