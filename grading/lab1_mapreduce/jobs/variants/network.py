"""Correct implementations of part 1B that the grader must accept."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, SECOND, Address, Disk, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab1_mapreduce import (
    protocol,
    shuffle,
)
from labs.lab1_mapreduce.master import Master
from labs.lab1_mapreduce.tasks import JobTable, Task
from labs.lab1_mapreduce.worker import Poll, Worker

variant = Variants("B")

# The original functions, saved so that the variants that replace them can still call them.
shuffle_begin = shuffle.begin
shuffle_due_requests = shuffle.due_requests


@variant(replaces="scheduling:next_task")
def last_task_first(table: JobTable) -> Task | None:
    """Assigns tasks in descending order."""
    tasks = table.reduces if table.all_maps_completed else table.maps
    return next((task for task in reversed(tasks) if task.is_idle), None)


@variant()
class ReportsTwice(Worker):
    """Immediately sends a second copy of each report that an attempt has ended."""

    def report(
        self,
        report: protocol.MapDone
        | protocol.ReduceDone
        | protocol.AttemptFailed
        | protocol.OutputLost,
    ) -> None:
        super().report(report)
        self.send(Address(report.attempt.master), report)


@variant()
class CountsAttemptsByTens(Master):
    """Numbers the attempts in steps of ten."""

    def order(
        self, table: JobTable, task: Task, worker: Address, request: protocol.Request
    ) -> protocol.RunMap | protocol.RunReduce:
        self.attempt_count += 9
        return super().order(table, task, worker, request)


@variant(replaces="shuffle:due_requests")
def half_pieces(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> list[tuple[Address, protocol.Fetch]]:
    """Fetches half a piece at a time."""
    return shuffle_due_requests(fetching, fetches, max(1, piece // 2), retry, now)


@variant()
class JobsTakeTurns(Master):
    """Serves the job that has waited longest for a worker, not the oldest one."""

    def order(
        self, table: JobTable, task: Task, worker: Address, request: protocol.Request
    ) -> protocol.RunMap | protocol.RunReduce:
        self.tables[table.spec.name] = self.tables.pop(table.spec.name)
        return super().order(table, task, worker, request)


@variant()
class WaitsToBeAsked(Master):
    """Does not send a job's outcome unprompted. The client receives the outcome when it resubmits the job."""

    def close_job(self, table: JobTable, record: protocol.JobRecord) -> None:
        table.client = None
        super().close_job(table, record)


@variant(replaces="shuffle:begin")
def largest_output_first(order: protocol.RunReduce, me: Address, disk: Disk) -> shuffle.Shuffle:
    """Fetches the largest inputs first, so that no large one is left for last. The merge order does not change."""
    fetching = shuffle_begin(order, me, disk)
    fetching.missing.sort(key=lambda source: -source.output.size)
    return fetching


@variant()
class RestsLongerEachTime(Worker):
    """Waits longer after each consecutive ``Idle``, up to four times the usual interval."""

    rests: int

    def on_start(self) -> None:
        self.rests = 0
        super().on_start()

    def on_idle(self, idle: protocol.Idle, master: Address) -> None:
        is_answer = idle.request == self.pending_request
        super().on_idle(idle, master)
        if is_answer and self.idle >= len(self.config.masters):
            self.rests = min(self.rests + 1, 4)
            self.set_timer(Poll(), self.rests * self.config.poll)

    def accept_assignment(self, order: protocol.RunMap | protocol.RunReduce) -> None:
        self.rests = 0
        super().accept_assignment(order)


@variant()
class AsksAsOftenAsAllowed(Worker):
    """Sends an ``Ask`` every 8 ms while it is idle, and fetches each piece with three requests."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, poll=8 * MS, piece=-(-self.config.piece // 3))
        super().on_start()


class Delete(Timer, frozen=True):
    """A timer that fires when the worker should delete a file of a finished job."""

    path: str


@variant()
class DeletesAsLateAsAllowed(Worker):
    """Deletes a job's files 1 s after the first ``Idle`` that does not list the job."""

    obsolete: set[str]

    def on_start(self) -> None:
        self.obsolete = set()
        super().on_start()

    def on_idle(self, idle: protocol.Idle, master: Address) -> None:
        jobs = {path: path.partition("/")[0] for path in self.disk.files() if f"/{master}." in path}
        for path, job in jobs.items():
            is_new = job not in idle.jobs and path not in self.obsolete
            if is_new and idle.request == self.pending_request:
                self.obsolete.add(path)
                self.set_timer(Delete(path), SECOND)
        super().on_idle(protocol.Idle(idle.request, tuple(jobs.values())), master)

    def on_delete(self, delete: Delete) -> None:
        self.disk.delete(delete.path)


@variant()
class ListsJobsAsLongAsAllowed(Master):
    """Keeps listing a job in ``Idle`` for 1 s after the job has finished."""

    finished_at: dict[str, int]

    def on_start(self) -> None:
        self.finished_at = {}
        super().on_start()

    def close_job(self, table: JobTable, record: protocol.JobRecord) -> None:
        self.finished_at[table.spec.name] = self.monotonic()
        super().close_job(table, record)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, protocol.Idle):
            recent = [job for job, at in self.finished_at.items() if self.monotonic() - at < SECOND]
            message = protocol.Idle(message.request, (*message.jobs, *recent))
        super().send(to, message)
