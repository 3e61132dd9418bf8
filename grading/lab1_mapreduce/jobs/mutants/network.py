"""Mutants of part 1B: echoes, losses, the barrier, and what a network costs that is asked too often."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address, Disk, Message
from distlab.grade.mutants import Mutants
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce import scheduling, shuffle
from labs.lab1_mapreduce.master import Master
from labs.lab1_mapreduce.tasks import Accepted, JobTable, Task
from labs.lab1_mapreduce.worker import Retry, Worker

mutant = Mutants("B")

# Functions that mutants replace, and call themselves.
shuffle_due_requests = shuffle.due_requests
shuffle_begin = shuffle.begin
shuffle_append_piece = shuffle.append_piece


@mutant("MR-S4", replaces="scheduling:next_task")
def no_barrier(table: JobTable) -> Task | None:
    """The master assigns reduce tasks once all map tasks are assigned, instead of waiting until they have
    completed.
    """
    idle = next((task for task in table.maps if task.is_idle), None)
    return idle or next((task for task in table.reduces if task.is_idle), None)


@mutant("MR-C2", replaces="shuffle:append_piece", kind="safety")
def appends_echoes(fetching: shuffle.Shuffle, piece: p.Piece, disk: Disk, now: int) -> None:
    """The reducer appends duplicate pieces, which corrupts its copy of the map output."""
    source = shuffle.source_of(fetching, piece)
    if source is not None:
        disk.append(source.path, piece.data)
        source.bytes_fetched += len(piece.data)
        source.next_request_at = source.retry_interval = 0
        if source.bytes_fetched >= source.output.size:
            fetching.missing.remove(source)


@mutant("MR-S1", replaces="shuffle:append_piece")
def inputs_as_they_come(fetching: shuffle.Shuffle, piece: p.Piece, disk: Disk, now: int) -> None:
    """The reducer merges its inputs in the order in which they finished downloading, so a key's values are in the
    wrong order.
    """
    before = [source.path for source in fetching.missing]
    shuffle_append_piece(fetching, piece, disk, now)
    left = [source.path for source in fetching.missing]
    complete = [path for path in before if path not in left]
    fetching.files = [path for path in fetching.files if path not in complete] + complete


@mutant("MR-S1", replaces="shuffle:begin")
def inputs_by_name(order: p.RunReduce, me: Address, disk: Disk) -> shuffle.Shuffle:
    """The reducer sorts its inputs by name, so map task 10 comes before map task 2."""
    inputs = tuple(sorted(order.inputs, key=lambda output: output.attempt.path))
    return shuffle_begin(structs.replace(order, inputs=inputs), me, disk)


@mutant("MR-L1")
class TaskForEveryAsk(Master):
    """The master ignores request numbers, so a duplicate Ask gets a second task and the first is never executed."""

    def on_ask(self, ask: p.Ask, worker: Address) -> None:
        self.renew_worker_lease(worker)
        order = self.order_for(worker, ask.request)
        self.send(worker, order or p.Idle(ask.request, tuple(self.tables)))


@mutant("MR-L1")
class AsksOnce(Worker):
    """The worker sends each Ask only once, so it waits forever if the request or reply is lost."""

    def on_retry(self, retry: Retry) -> None:
        wish, self.pending_request = self.pending_request, None
        super().on_retry(retry)
        self.pending_request = wish


@mutant("MR-L1")
class ReportsOnce(Worker):
    """The worker reports a completion only once, without waiting for Noted."""

    def on_retry(self, retry: Retry) -> None:
        reports, self.reports = self.reports, {}
        super().on_retry(retry)
        self.reports = reports


@mutant("MR-L1")
class ConfirmsOnce(Master):
    """The master does not acknowledge a duplicate report, so a worker whose Noted was lost resends its report
    forever.
    """

    def on_map_done(self, done: p.MapDone, worker: Address) -> None:
        table = self.table_of(done.attempt)
        if table is not None and table.task(done.attempt).accepted is not None:
            return
        super().on_map_done(done, worker)


@mutant("MR-L1")
class FetchesOnce(Worker):
    """The reducer requests each piece only once, so it waits forever if a piece is lost."""

    def on_retry(self, retry: Retry) -> None:
        fetching, self.fetching = self.fetching, None
        wish, self.pending_request = (
            self.pending_request,
            self.pending_request if fetching is None else None,
        )
        super().on_retry(retry)
        self.fetching, self.pending_request = fetching, wish


@mutant("MR-S7", source="paper §4.9: the effects of duplicate executions must be eliminated")
class CountsReports(Master):
    """The master adds up counters as reports arrive, so a duplicate report is counted twice."""

    def on_map_done(self, done: p.MapDone, worker: Address) -> None:
        table = self.table_of(done.attempt)
        before = () if table is None else table.task(done.attempt).counters or ()
        super().on_map_done(done, worker)
        if table is not None:
            sums = dict(before)
            for name, value in done.counters:
                sums[name] = sums.get(name, 0) + value
            table.task(done.attempt).counters = tuple(sorted(sums.items()))


@mutant("MR-C4", replaces="shuffle:due_requests")
def herd_of_fetches(
    fetching: shuffle.Shuffle, fetches: int, piece: int, retry: int, now: int
) -> list[tuple[Address, p.Fetch]]:
    """Whenever a piece arrives, the reducer requests the next piece from every source again."""
    for source in fetching.missing:
        source.next_request_at = 0
    return shuffle_due_requests(fetching, len(fetching.missing), piece, retry, now)


@mutant("MR-S4", replaces="shuffle:begin")
def starts_early(order: p.RunReduce, me: Address, disk: Disk) -> shuffle.Shuffle:
    """The reducer starts reducing before the outputs of slow workers have arrived."""
    begun = shuffle_begin(order, me, disk)
    begun.missing = begun.missing[:2]
    return begun


@mutant("MR-C2")
class TakesEveryOrder(Worker):
    """The worker accepts a task that it is not waiting for, so a duplicate assignment runs the task again."""

    def on_run_map(self, order: p.RunMap, master: Address) -> None:
        if self.order is None:
            self.pending_request = order.request
        super().on_run_map(order, master)


@mutant("MR-C2")
class AsksBeforeNoted(Worker):
    """The worker sends a new Ask before its report is acknowledged. If the Ask arrives first, the master assigns
    the task again.
    """

    def ask(self) -> None:
        reports, self.reports = self.reports, {}
        super().ask()
        self.reports = reports

    def on_noted(self, noted: p.Noted, master: Address) -> None:
        self.reports.pop(noted.attempt, None)


@mutant("MR-S4")
class EndsEarly(Master):
    """The master finishes the job when the last reduce task has been assigned, before it has completed."""

    def record_completion(self, done: Accepted, counters: p.Counters) -> None:
        super().record_completion(done, counters)
        table = self.table_of(done.attempt)
        if table is None or any(task.is_idle for task in table.reduces):
            return
        if any(task.accepted is not None for task in table.reduces):
            self.commit_job_outcome(table)


@mutant("MR-S1", replaces="shuffle:source_of")
def any_partition(fetching: shuffle.Shuffle, about: p.Piece | p.Gone) -> shuffle.Source | None:
    """The reducer does not check a piece's partition, so it accepts a duplicate piece from its previous reduce
    task.
    """
    return next((s for s in fetching.missing if s.output.attempt == about.output), None)


@mutant("MR-L1", source="D. Mills, RFC 5905: clocks are stepped when they are far off")
class WaitsByTheWall(Worker):
    """The worker measures its timeouts with the wall clock, so it waits too long if the clock is set back."""

    def monotonic(self) -> int:
        return self.now()


@mutant("MR-C2")
class IdleForOneJob(Master):
    """The master lists only its first job in Idle, so idle workers delete the map outputs of the other jobs."""

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, p.Idle):
            message = p.Idle(message.request, message.jobs[:1])
        super().send(to, message)


@mutant("MR-C2")
class EndsAllJobs(Master):
    """The master discards all jobs when one finishes, so the other jobs start over."""

    def close_job(self, table: JobTable, record: p.JobRecord) -> None:
        super().close_job(table, record)
        self.tables.clear()


@mutant("MR-C5")
class NeverRests(Worker):
    """The worker sends another Ask immediately after each Idle."""

    def on_idle(self, idle: p.Idle, master: Address) -> None:
        is_ours = idle.request == self.pending_request
        super().on_idle(idle, master)
        if is_ours:
            self.ask()


@mutant("MR-L1")
class NeverGivesUp(Master):
    """The master retries a failing task forever instead of aborting the job."""

    def on_start(self) -> None:
        self.config = structs.replace(self.config, max_failures=1_000_000)
        super().on_start()


@mutant("MR-L1")
class AddsUpAllDeaths(Master):
    """The master counts failures per job instead of per task, so it aborts a job in which no task has failed often."""

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        if (table := self.table_of(failed.attempt)) is not None:
            task = table.task(failed.attempt)
            task.failures = sum(each.failures for each in table.tasks)
        super().on_attempt_failed(failed, worker)


@mutant("MR-C2")
class SaysItOnce(Master):
    """The master replies Working to the first Submit, but not to repeated ones."""

    def on_submit(self, submit: p.Submit, client: Address) -> None:
        if submit.spec.name not in self.tables:
            super().on_submit(submit, client)


@mutant("MR-S4", replaces="shuffle:source_of")
def piece_of_any_job(fetching: shuffle.Shuffle, about: p.Piece | p.Gone) -> shuffle.Source | None:
    """The reducer does not check a piece's job, so it accepts a duplicate piece from another job."""
    if about.part != fetching.order.attempt.task:
        return None
    return next((s for s in fetching.missing if s.output.attempt.task == about.output.task), None)


@mutant("MR-S1")
class TidiesByPrefix(Master):
    """Cleanup deletes private objects by job name prefix, so finishing ``job`` also deletes the objects of
    ``job2``.
    """

    def close_job(self, table: JobTable, record: p.JobRecord) -> None:
        for key in self.store.keys(f"private/{table.spec.name}"):
            self.store.delete(key)
        super().close_job(table, record)


@mutant("MR-C2")
class StartsAfresh(Master):
    """The master restarts a job whenever the client submits it again."""

    def on_submit(self, submit: p.Submit, client: Address) -> None:
        self.tables.pop(submit.spec.name, None)
        super().on_submit(submit, client)


@mutant("MR-L1")
class BlamesEchoes(Master):
    """The master counts a duplicate AttemptFailed as another failure, so it aborts the job too early."""

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        if (table := self.table_of(failed.attempt)) is not None:
            scheduling.begin(table.task(failed.attempt), failed.attempt, worker, self.monotonic())
        super().on_attempt_failed(failed, worker)


@mutant("MR-C5")
class KeepsAllFiles(Worker):
    """The worker never deletes the map outputs of finished jobs."""

    def on_idle(self, idle: p.Idle, master: Address) -> None:
        jobs = tuple(path.partition("/")[0] for path in self.disk.files())
        super().on_idle(p.Idle(idle.request, jobs), master)


@mutant("MR-C5")
class ListsJobsForEver(Master):
    """The master keeps listing a finished job in ``Idle``, so workers never delete its files."""

    def close_job(self, table: JobTable, record: p.JobRecord) -> None:
        super().close_job(table, record)
        self.tables[table.spec.name] = table


@mutant("MR-L1", kind="liveness")
class IgnoresLateMaps(Master):
    """The master does not acknowledge ``MapDone`` for a finished job, so that worker never asks for work again."""

    def on_map_done(self, done: p.MapDone, worker: Address) -> None:
        if self.table_of(done.attempt) is not None:
            super().on_map_done(done, worker)


@mutant("MR-L1")
class NotedByTask(Worker):
    """The worker matches ``Noted`` by task, so a delayed one acknowledges the report of a newer attempt."""

    def on_noted(self, noted: p.Noted, master: Address) -> None:
        task = noted.attempt.job, noted.attempt.phase, noted.attempt.task
        attempt = next((a for a in self.reports if (a.job, a.phase, a.task) == task), noted.attempt)
        super().on_noted(p.Noted(attempt, noted.accepted), master)


@mutant("MR-L1")
class IgnoresLateFailures(Master):
    """The master does not acknowledge ``AttemptFailed`` for a finished job."""

    def on_attempt_failed(self, failed: p.AttemptFailed, worker: Address) -> None:
        if self.table_of(failed.attempt) is not None:
            super().on_attempt_failed(failed, worker)


@mutant("MR-L1")
class BelievesAnyIdle(Worker):
    """An idle worker takes a delayed ``Idle`` for the current one, and deletes the outputs of a newer job."""

    def on_idle(self, idle: p.Idle, master: Address) -> None:
        super().on_idle(p.Idle(self.pending_request or idle.request, idle.jobs), master)
