"""Mutants of the master, which miscount failures or mistime leases."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS
from distlab.grade.mutants import Mutants
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.master import AttemptSilent, Master
from labs.lab1_mapreduce.tasks import JobTable

mutant = Mutants("B")


@mutant("MR-L1")
class OneFailureTooMany(Master):
    """The master aborts a job only when a task has failed more than ``max_failures`` times."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, max_failures=self.config.max_failures + 1)
        super().on_start()


@mutant("MR-L1")
class RetriesMapsForever(Master):
    """The master applies ``max_failures`` only to reduce tasks."""

    def commit_job_outcome(self, table: JobTable, failure: str = "") -> None:
        if not failure.startswith("map"):
            super().commit_job_outcome(table, failure)


@mutant("MR-L1")
class AtMostEightFailures(Master):
    """The master aborts a job after eight failures of a task, even if ``max_failures`` is higher."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, max_failures=min(8, self.config.max_failures))
        super().on_start()


@mutant("MR-S5", part="C")
class FixedAttemptLease(Master):
    """The master presumes an attempt dead after 200 ms, and uses ``config.lease`` only for workers."""

    def renew_attempt_lease(self, attempt: p.Attempt) -> None:
        if self.config.lease is not None:
            self.set_timer(AttemptSilent(attempt), 200 * MS)
