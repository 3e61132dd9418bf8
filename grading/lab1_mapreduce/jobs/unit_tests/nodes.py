"""Unit tests for a single master or worker. They cover rules of parts 1B and 1C that a cluster run cannot check.

Mock peers send one message per tick and resend it as real peers do, so the tested node need not reply
immediately.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from distlab.core import MS, Message
from distlab.grade.narrator import counted
from distlab.grade.simulated import Objects
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, Wrong, require
from grading.lab1_mapreduce.jobs.cluster import LEASE
from grading.lab1_mapreduce.jobs.judges.liveness import BOUND
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.attempts import MapAttempt

TICK = 20 * MS
TICKS = 50
"""The number of ticks for which a test waits for the node to act. They add up to one second, or five leases."""

_LINE = b"a b\n"
_COUNTERS = (("records", 1), ("skipped", 0))
_MASTER = "master-1"

EXPIRIES = 15
"""The number of times that a worker's lease expires in one test. It exceeds the default ``max_failures``."""

MAX_CHECKPOINT_BYTES = 250_000
"""The limit on the master's disk use in a job of 100 map tasks. The reference solution needs under a tenth of it."""


def _job(maps: int) -> tuple[p.JobSpec, Objects]:
    """Return a job with ``maps`` map tasks and one reduce task, and a store that holds its input."""
    store = Objects()
    store.put_if_absent("in/0", _LINE * maps)
    return p.JobSpec("job", "WordCount", ("in/0",), 1, len(_LINE)), store


def _in_words(answer: p.RunMap | p.RunReduce | p.Idle | None) -> str:
    """Describe the master's reply to a request for work, for a failure message."""
    if isinstance(answer, p.Idle):
        return f"an Idle message (no task) that lists the running jobs {list(answer.jobs)}"
    return "no reply" if answer is None else f"a {answer.attempt.phase} task"


class _Master(Bench):
    """A master under test that has received one job. The test simulates its workers."""

    def __init__(self, solution: Solution, maps: int, lease: int | None = LEASE) -> None:
        self.spec, store = _job(maps)
        self.saying: dict[str, Message] = {}
        """For each mock worker, the message that it sends in every tick."""
        self.requests = 0
        config = p.MasterConfig(lease=lease, backups=False)
        super().__init__(solution.module("master").Master, config, _MASTER, store=store)
        self.deliver(p.Submit(self.spec), "client")

    def tick(self) -> None:
        for worker, message in self.saying.items():
            self.deliver(message, worker)
        self.advance(TICK)

    def answer(self, worker: str) -> Any:
        """Send a new request for work from ``worker``. Return the reply, or None if none arrives within five ticks."""
        self.requests += 1
        request = (1, self.requests)
        self.saying[worker] = p.Ask(request)
        for _ in range(5):
            self.tick()
            for answer in self.said(p.RunMap, p.RunReduce, p.Idle, to=worker):
                if answer.request == request:
                    self.beats(worker, None if isinstance(answer, p.Idle) else answer.attempt)
                    return answer
        return None

    def attempt(self, worker: str, kind: type[p.RunMap | p.RunReduce]) -> p.Attempt:
        """Ask for work until ``worker`` is assigned a task of this kind, and return the attempt."""
        for _ in range(10):
            if isinstance(answer := self.answer(worker), kind):
                attempt: p.Attempt = answer.attempt
                return attempt
        raise Wrong(
            f"Node {worker} asked for work ten times, but the master did not assign it the task that was "
            "waiting.",
            "a map task" if kind is p.RunMap else "a reduce task",
            _in_words(answer),
        )

    def report(self, worker: str, report: p.MapDone | p.ReduceDone | p.OutputLost) -> None:
        """Resend a report from ``worker`` until the master acknowledges it, for at most ``TICKS`` ticks."""
        self.saying[worker] = report
        for _ in range(TICKS):
            self.tick()
            if any(noted.attempt == report.attempt for noted in self.said(p.Noted, to=worker)):
                break
        self.beats(worker, None)

    def beats(self, worker: str, attempt: p.Attempt | None) -> None:
        """Make ``worker`` send a heartbeat in every tick from now on, or nothing if leases are disabled."""
        self.saying[worker] = p.Heartbeat(attempt)
        if self.config.lease is None:
            del self.saying[worker]

    def expire_lease(self, worker: str) -> None:
        """Keep ``worker`` silent for twice the duration of a lease."""
        del self.saying[worker]
        for _ in range(2 * LEASE // TICK):
            self.tick()

    def mapped(self, worker: str) -> p.Attempt:
        """Make ``worker`` request and complete a map task, and return the attempt."""
        attempt = self.attempt(worker, p.RunMap)
        self.report(worker, p.MapDone(attempt, (20,), _COUNTERS))
        return attempt


def missed_output_is_made_again(solution: Solution) -> None:
    """Check that a map task is re-executed if reducers cannot fetch its output, even though its worker is alive.

    The master may wait until several reducers have reported the loss.
    """
    master = _Master(solution, maps=1)
    output = master.mapped("worker-1")
    for turn in range(TICKS):
        worker = f"worker-{2 + turn % 3}"
        answer = master.answer(worker)
        if isinstance(answer, p.RunMap):
            return
        if isinstance(answer, p.RunReduce):
            master.report(worker, p.OutputLost(answer.attempt, output))
    raise Wrong(
        "The master never re-executed a map task, although reducers repeatedly reported its output as "
        "lost. It must do so even if the worker that holds the output is alive.",
        "a new attempt of the map task",
        "no new attempt",
    )


def any_message_renews_the_lease(solution: Solution) -> None:
    """Check that a worker keeps its lease, and its map output, while it sends nothing but one repeated report."""
    for is_reducer in (False, True):
        master = _Master(solution, maps=2)
        held = master.mapped("worker-1")
        report: Message
        if is_reducer:
            other = master.mapped("worker-2")
            report = p.OutputLost(master.attempt("worker-1", p.RunReduce), other)
        else:
            report = p.AttemptFailed(master.attempt("worker-1", p.RunMap), "killed", None)
        master.saying["worker-1"] = report
        for _ in range(2 * LEASE // TICK):
            master.tick()
        for worker in ("worker-3", "worker-4"):
            answer = master.answer(worker)
            require(
                not isinstance(answer, p.RunMap) or answer.attempt.task != held.task,
                f"The master re-executed map task {held.task}, although the worker that holds its output "
                f"was alive. That worker kept sending {type(report).__name__} messages, and any message "
                "must count as a sign that its sender is alive.",
                "no new attempt of the task",
                f"a new attempt on {worker}",
            )


def configured_lease_is_used(solution: Solution) -> None:
    """Check that a worker does not lose its map output when it is silent for half of an unusually long lease."""
    lease = 8 * LEASE
    master = _Master(solution, maps=1, lease=lease)
    master.mapped("worker-1")
    del master.saying["worker-1"]
    for _ in range(lease // 2 // TICK):
        master.tick()
    require(
        not isinstance(master.answer("worker-2"), p.RunMap),
        f"The master re-executed a map task after its worker had been silent for about {lease // 2 // MS} "
        f"ms, but config.lease is {lease // MS} ms. It must not presume a worker dead before the "
        "configured lease has expired.",
        "no new attempt of the task",
        "a new attempt on worker-2",
    )


def returning_worker_gets_work(solution: Solution) -> None:
    """Check that the only worker gets a task, no matter how often its lease has expired."""
    master = _Master(solution, maps=1)
    master.attempt("worker-1", p.RunMap)
    for expiries in range(1, EXPIRIES + 1):
        master.expire_lease("worker-1")
        deadline = master.time + BOUND
        while not isinstance(answer := master.answer("worker-1"), p.RunMap):
            require(
                master.time < deadline,
                f"The master's only worker timed out {counted(expiries, 'time')} and then asked for "
                "work again, but got no task. A worker that returns must get work, no matter how "
                "often it has timed out.",
                f"a map task within {BOUND // MS} ms",
                _in_words(answer),
            )


def rejected_counters_are_ignored(solution: Solution) -> None:
    """Check that only the accepted attempt's counters are used, whichever of two map attempts reports first."""
    for order in (("worker-1", "worker-2"), ("worker-2", "worker-1")):
        master = _Master(solution, maps=1)
        attempts = {"worker-1": master.attempt("worker-1", p.RunMap)}
        master.expire_lease("worker-1")
        attempts["worker-2"] = master.attempt("worker-2", p.RunMap)
        counts = {attempts["worker-1"]: 10, attempts["worker-2"]: 200}
        for worker in order:
            counters = (("matches", counts[attempts[worker]]), *_COUNTERS)
            master.report(worker, p.MapDone(attempts[worker], (20,), counters))
        accepted = {counts[noted.attempt] for noted in master.said(p.Noted) if noted.accepted}
        reduced = master.attempt("worker-3", p.RunReduce)
        master.objects.put_if_absent(p.part_key("job", 0), b"a\t1\nb\t1\n")
        master.report("worker-3", p.ReduceDone(reduced))
        master.deliver(p.Submit(master.spec), "client")
        master.tick()
        for over in master.said(p.JobOver):
            total = dict(over.record.counters).get("matches")
            require(
                total in accepted,
                f"The job's only map task ran twice, finishing first on {order[0]} and then on "
                f"{order[1]}. The job's counter 'matches' must have the value from the run that the "
                "master accepted, but it has another value.",
                f"a total of {' or '.join(map(str, sorted(accepted)))}",
                f"a total of {total}",
            )


def checkpoints_stay_small(solution: Solution) -> None:
    """Check that the master's disk use depends on its state, not on the number of checkpoints that it has written."""
    master = _Master(solution, maps=100, lease=None)
    for completed in range(1, 101):
        master.mapped("worker-1")
        size = sum(map(master.files.size, master.files.files()))
        require(
            size <= MAX_CHECKPOINT_BYTES,
            f"The master's checkpoint files take too much disk space after {completed} of 100 map tasks. "
            "The master must not keep every old checkpoint.",
            f"at most {MAX_CHECKPOINT_BYTES:,} bytes",
            f"{size:,} bytes",
        )


def _after_a_job(solution: Solution) -> tuple[_Master, p.Attempt, p.Attempt]:
    """Return a master whose job has finished, and the attempts of the job's map task and reduce task."""
    master = _Master(solution, maps=1, lease=None)
    mapped = master.mapped("worker-1")
    reduced = master.attempt("worker-1", p.RunReduce)
    master.objects.put_if_absent(p.part_key("job", 0), b"a\t1\nb\t1\n")
    master.report("worker-1", p.ReduceDone(reduced))
    return master, mapped, reduced


def late_reports_are_noted(solution: Solution) -> None:
    """Check that the master acknowledges reports even after the job has finished.

    A worker whose ``Noted`` was lost does not ask for more work until it receives another ``Noted``.
    """
    master, mapped, reduced = _after_a_job(solution)
    for _ in range(TICKS):
        master.tick()
    for report in (p.ReduceDone(reduced), p.MapDone(mapped, (20,), _COUNTERS)):
        before = len(master.said(p.Noted))
        master.saying["worker-1"] = report
        for _ in range(TICKS):
            master.tick()
        require(
            any(noted.attempt == report.attempt for noted in master.said(p.Noted)[before:]),
            "After the job had finished, the master never acknowledged a worker's report of a completed "
            f"task (a {type(report).__name__} message). Without an acknowledgment, the worker resends the "
            "report forever.",
            "an acknowledgment (a Noted message)",
            "no acknowledgment",
        )


def ended_job_is_not_listed(solution: Solution) -> None:
    """Check that ``Idle`` stops listing a job after the job has finished, so that workers can delete its files."""
    master, _, _ = _after_a_job(solution)
    for _ in range(TICKS):
        if not master.said(p.JobOver):
            master.deliver(p.Submit(master.spec), "client")
        answer = master.answer("worker-1")
        if isinstance(answer, p.Idle) and not answer.jobs:
            return
    raise Wrong(
        "The master did not tell a worker within a second that the only job had finished. It must answer "
        "a request for work with an Idle message that lists no running jobs, so that the worker can "
        "delete its files.",
        "an Idle message that lists no jobs",
        _in_words(answer),
    )


class _Worker(Bench):
    """A worker under test. The test simulates its master, which acknowledges reports and assigns ``waiting``."""

    def __init__(self, solution: Solution, config: p.WorkerConfig) -> None:
        self.spec, store = _job(maps=2)
        self.listed: tuple[str, ...] = ("job",)
        """The jobs that ``Idle`` lists."""
        self.waiting: list[p.Attempt] = []
        """The map attempts to assign in reply to the worker's next requests."""
        self.orders: dict[p.Request, p.RunMap] = {}
        self.answered = 0
        """The number of the worker's messages that the mock master has processed."""
        super().__init__(solution.module("worker").Worker, config, "worker-1", store=store)

    def tick(self) -> None:
        messages = self.said(to=_MASTER)[self.answered :]
        self.answered += len(messages)
        for message in messages:
            match message:
                case p.Ask(request) if request == max(ask.request for ask in self.said(p.Ask)):
                    if self.waiting and request not in self.orders:
                        attempt = self.waiting.pop()
                        split = p.Split("in/0", attempt.task * len(_LINE), len(_LINE))
                        self.orders[request] = p.RunMap(request, attempt, self.spec, split)
                    self.deliver(self.orders.get(request) or p.Idle(request, self.listed), _MASTER)
                case p.MapDone(attempt) | p.AttemptFailed(attempt):
                    self.deliver(p.Noted(attempt, isinstance(message, p.MapDone)), _MASTER)
        self.advance(TICK)

    def comes_to(self, holds: Callable[[], object]) -> bool:
        """Advance time until ``holds()`` is true, for at most ``TICKS`` ticks. Return whether it became true.

        One more tick replies to a request that the worker sends at the last moment.
        """
        for _ in range(TICKS + 1):
            if holds():
                return True
            self.tick()
        return bool(holds())

    def begins(self, task: int, situation: str = "A worker was idle") -> p.Attempt:
        """Assign a map task to the worker, wait until the worker starts it, and return the attempt."""
        attempt = p.Attempt("job", "map", task, _MASTER, 1, task + 1)
        self.waiting.append(attempt)
        require(
            self.comes_to(lambda: self.job_of(attempt)),
            f"{situation}, but it did not request and start the map task that the master had available.",
            "a request for work, then the start of the task",
            "no request within a second"
            if self.waiting
            else "a request, but no start within a second",
        )
        return attempt

    def job_of(self, attempt: p.Attempt) -> Any:
        """Return the running background job of the attempt, or None if there is none."""
        maps = (job for job in self.jobs if isinstance(job, MapAttempt))
        return next((job for job in maps if job.order.attempt == attempt), None)

    def completes(self, attempt: p.Attempt) -> bool:
        """Finish the attempt's background job if it is running. Return whether the worker then sends ``MapDone``."""
        if (job := self.job_of(attempt)) is not None:
            self.finish_job(job)
        return self.comes_to(lambda: any(done.attempt == attempt for done in self.said(p.MapDone)))


def files_of_ended_jobs_are_deleted(solution: Solution) -> None:
    """Check that a worker deletes a map output when ``Idle`` no longer lists its job."""
    worker = _Worker(solution, p.WorkerConfig((_MASTER,), heartbeat=None, fetch_patience=None))
    attempt = worker.begins(0)
    worker.completes(attempt)
    worker.listed = ()
    require(
        worker.comes_to(lambda: not worker.disk.files(f"{attempt.path}/")),
        "A worker did not delete the map output of a finished job within a second. It must delete a "
        "job's files once the master no longer lists the job as running.",
        "no files of the finished job",
        "the remaining files " + ", ".join(worker.disk.files(f"{attempt.path}/")),
    )


def late_abandon_stops_nothing(solution: Solution) -> None:
    """Check that a delayed ``Abandon`` for a worker's previous attempt does not stop its current attempt."""
    worker = _Worker(solution, p.WorkerConfig((_MASTER,)))
    first = worker.begins(0)
    worker.completes(first)
    second = worker.begins(1)
    worker.deliver(p.Abandon(first), _MASTER)
    for _ in range(LEASE // TICK + 1):  # a worker may take a whole lease to stop an attempt
        worker.tick()
    before = len(worker.said(p.Heartbeat))
    situation = (
        "A worker stopped its current task when a delayed cancellation (an Abandon message) for its "
        "previous task arrived. It must stop only the attempt that the message names."
    )
    require(
        worker.comes_to(lambda: p.Heartbeat(second) in worker.said(p.Heartbeat)[before:]),
        situation,
        "more heartbeats for the current task",
        "no more heartbeats",
    )
    require(
        worker.completes(second),
        situation,
        "a completion report for the current task",
        "no completion report",
    )


def works_again_after_abandon(solution: Solution) -> None:
    """Check that a worker asks for work again after ``Abandon``, because it may be the only worker left."""
    worker = _Worker(solution, p.WorkerConfig((_MASTER,)))
    first = worker.begins(0)
    for _ in range(2 * LEASE // TICK):  # let the timers that the worker set while idle expire
        worker.tick()
    worker.deliver(p.Abandon(first), _MASTER)
    worker.comes_to(lambda: not worker.job_of(first))
    if (job := worker.job_of(first)) is not None:  # MR-S5, not this test, checks that the job stops
        worker.finish_job(job)
    worker.begins(1, "A worker was idle after the master had canceled its task")
