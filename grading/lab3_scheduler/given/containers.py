"""The background job that runs a container's task for a NodeManager. Given.

A task without a command computes a chain of SHA-256 hashes, only to take time. A task with a command runs a
MapReduce task of lab 1 (see mapreduce.py), which reads and writes the shared store. The job's outcome is
``Failed`` if its process is killed or exceeds the limits of its lease.

A container is a job rather than a separate node because it needs no network address: tasks exchange data only
through the store. A job can be killed, ends when its node crashes, and reports its outcome to its node. In a live
run, each job is a separate process.
"""

from __future__ import annotations

import hashlib

from distlab.core import Allowance, Job, JobContext, Steps
from distlab.core.errors import BadValue
from labs.lab3_scheduler.cluster import Lease, Task

PROCESSOR_TIME = 600
"""The CPU time limit, in seconds per vcore of the lease. An rlimit cannot restrict the number of cores in use."""


class RunContainer(Job, frozen=True):
    """A job that runs ``task`` in the container that ``lease`` describes."""

    Result = bytes

    lease: Lease
    task: Task

    def run(self, io: JobContext) -> Steps:
        if self.task.command:
            # An ordinary exception would only fail the container, which the AM would retry forever.
            if len(self.task.command) != 3 or self.task.command[0] not in ("map", "reduce"):
                raise BadValue(
                    f"{self.task.command} is not a MapReduce task. To run other commands, see docs/labs/lab3-jobs.md"
                )
            # Imported here because only MapReduce commands require lab 1.
            from labs.lab3_scheduler import mapreduce

            yield from mapreduce.run(self.task.command, self.lease, io)
            return b""
        state = self.task.name.encode()
        for step in range(self.task.steps):
            for _ in range(self.task.effort):
                state = hashlib.sha256(state).digest()
            yield step
        return state

    def allowance(self) -> Allowance:
        """Return the lease's resource limits. A container that exceeds them fails without affecting the others."""
        granted = self.lease.resources
        return Allowance(granted.memory << 20, PROCESSOR_TIME * max(1, granted.vcores))
