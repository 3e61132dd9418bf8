"""The solution's worker for a user's job. Its attempts are forked from it, so it imports their modules once."""

from __future__ import annotations

import grading.lab1_mapreduce.own_job.adapter  # noqa: F401
from labs.lab1_mapreduce import map_side, reduce_side, without_recovery  # noqa: F401
from labs.lab1_mapreduce.worker import Worker


class JobWorker(Worker):
    """The unchanged worker."""


class WorkerWithoutRecovery(without_recovery.Worker, Worker):  # type: ignore[misc]
    """The worker of a student who has not written part 1C."""
