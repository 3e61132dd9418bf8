"""Mutants of the master, which miscount failures, mistime leases and replies, or overreact to a loss."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Message
from distlab.grade.mutants import Mutants
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.master import AttemptSilent, Master, WorkerSilent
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


@mutant("MR-S7")
class CountersOfTheFirstTask(Master):
    """The master adds up only the counters that the first map task has."""

    def commit_job_outcome(self, table: JobTable, failure: str = "") -> None:
        for task in table.maps[1:]:
            names = dict(table.maps[0].counters or ())
            task.counters = tuple(each for each in task.counters or () if each[0] in names)
        super().commit_job_outcome(table, failure)


@mutant("MR-S5", part="C")
class FixedAttemptLease(Master):
    """The master presumes an attempt dead after 200 ms, and uses ``config.lease`` only for workers."""

    def renew_attempt_lease(self, attempt: p.Attempt) -> None:
        if self.config.lease is not None:
            self.set_timer(AttemptSilent(attempt), 200 * MS)


@mutant("MR-C5")
class HoldsRequestsForever(Master):
    """The master replies to a request only when it has a task, so workers never learn that a job has finished."""

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, p.Idle):
            super().send(to, message)


@mutant("MR-S5", part="C", kind="cost")
class ShortensAttemptLeases(Master):
    """The master presumes an attempt dead after nine tenths of its lease."""

    def renew_attempt_lease(self, attempt: p.Attempt) -> None:
        if self.config.lease is not None:
            self.set_timer(AttemptSilent(attempt), self.config.lease * 9 // 10)


@mutant("MR-S5", part="C", kind="cost")
class ReplacesAllReducers(Master):
    """The master replaces all running reducers when a worker or an attempt times out, even if no input was lost."""

    def on_worker_silent(self, timer: WorkerSilent) -> None:
        super().on_worker_silent(timer)
        self.forget_reducers()

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        super().on_attempt_silent(timer)
        self.forget_reducers()

    def forget_reducers(self) -> None:
        for table in self.tables.values():
            for task in table.reduces:
                task.running.clear()
