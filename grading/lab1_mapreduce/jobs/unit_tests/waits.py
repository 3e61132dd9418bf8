"""Unit tests of how long a master or a worker waits. A long outage costs far less here than in a cluster run."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from distlab.core import MS, SECOND, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require, sent
from grading.lab1_mapreduce.failure_models import NO_CRASHES
from grading.lab1_mapreduce.jobs.judges.liveness import BOUND
from grading.lab1_mapreduce.jobs.unit_tests.masters import MASTER, MasterBench
from grading.lab1_mapreduce.jobs.unit_tests.workers import DATA, HOLDER, WorkerBench
from labs.lab1_mapreduce import protocol as p

_OUTAGE = NO_CRASHES.ends_by
"""The latest time at which a fault may heal, or a job may be submitted, in part 1B."""
_WITHOUT_LEASES = p.WorkerConfig((MASTER,), heartbeat=None, fetch_patience=None)
_PATIENCE = SECOND
"""The ``fetch_patience`` of these tests. It exceeds the longest interval between two requests for a piece."""
_WITH_LEASES = p.WorkerConfig((MASTER,), fetch_patience=_PATIENCE, fetches=1, piece=2)


def idle_worker_keeps_asking(solution: Solution) -> None:
    """Check that an idle worker asks often enough for a late job: "every job must finish within 4 s"."""
    worker = WorkerBench(solution, _WITHOUT_LEASES)
    worker.listed = ()
    _require_repeated(worker, p.Ask, worker.waits, "the master had no work for it")


def resends_outlast_an_outage(solution: Solution) -> None:
    """Check that a worker resends each message so that a job can "finish within 4 s after the last fault heals"."""
    asker, reporter, reducer = (WorkerBench(solution, _WITHOUT_LEASES) for _ in range(3))
    reporter.acknowledges = False
    reporter.ends(reporter.begins(0))
    reducer.begins(0, "fetching")
    for worker, kind in ((asker, p.Ask), (reporter, p.MapDone), (reducer, p.Fetch)):
        _require_repeated(worker, kind, worker.advance, "the network lost all of its messages")


def _require_repeated(
    worker: WorkerBench, kind: type[Message], wait: Callable[[int], object], situation: str
) -> None:
    """Require that no silence of ``BOUND`` begins while a fault may still heal or a job may still arrive."""
    silent_since = worker.time
    while silent_since < _OUTAGE:
        before = len(worker.effects)
        wait(SECOND)
        if sent(worker.effects[before:], kind):
            silent_since = worker.time
        require(
            worker.time - silent_since < BOUND,
            f"A worker sent no {kind.__name__} between {silent_since // SECOND} s and "
            f"{worker.time // SECOND} s, while {situation}. A job that needs this worker during that "
            "time cannot finish in time. The worker must keep trying, and its waits must have an upper limit.",
            f"less than {BOUND // SECOND} s between two {kind.__name__} messages",
            f"no {kind.__name__} for {BOUND // SECOND} s",
        )


def silent_worker_keeps_its_tasks(solution: Solution) -> None:
    """Check that without a lease, "the master never presumes that a worker is dead"."""
    master = MasterBench(solution, maps=2, lease=None)
    master.mapped("worker-1")
    master.attempt("worker-1", p.RunMap)
    master.advance(_OUTAGE - master.time)
    for _ in range(3):
        require(
            not isinstance(master.answer("worker-2"), p.RunMap),
            f"The master assigned a map task again after its worker had been silent for about "
            f"{_OUTAGE // SECOND} s. When config.lease is None, it must not presume that a worker is dead.",
            "no new attempt of the task",
            "a new attempt on worker-2",
        )


def silent_holder_is_reported(solution: Solution) -> None:
    """Check that "a reducer reports ``OutputLost``" if an "input times out", and resends that report.

    ``fetch_patience`` is "the time without new data after which a map output is reported as lost".
    """
    worker = WorkerBench(solution, _WITH_LEASES)
    worker.acknowledges = False
    worker.begins(0, "fetching")
    worker.waits(_PATIENCE)
    require(
        worker.comes_to(lambda: worker.said(p.OutputLost)),
        f"A reducer received no piece of an input for {(_PATIENCE + SECOND) // MS} ms, but did not report "
        f"the input as lost, although config.fetch_patience is {_PATIENCE // MS} ms in this test. "
        "Resending a request is not progress, so it must not restart the timeout.",
        "an OutputLost message",
        "no OutputLost message",
    )
    before = len(worker.said(p.OutputLost))
    require(
        worker.comes_to(lambda: worker.said(p.OutputLost)[before:]),
        "A reducer did not resend its OutputLost report, although the master had not acknowledged it.",
        "another OutputLost message",
        "no report within a second",
    )


def missing_output_is_reported(solution: Solution) -> None:
    """Check that "a reducer reports ``OutputLost`` if the holder of a missing input replies ``Gone``", and that "it
    also has to end its attempt". It may wait for the input's timeout.
    """
    worker = WorkerBench(solution, _WITH_LEASES)
    attempt = worker.begins(1, "fetching")
    (missing,) = worker.inputs
    worker.deliver(p.Gone(missing.attempt, attempt.task), HOLDER)
    worker.waits(_PATIENCE)
    worker.comes_to(lambda: worker.said(p.OutputLost))
    expect(
        worker.said(p.OutputLost, to=MASTER)[:1],
        [p.OutputLost(attempt, missing.attempt)],
        "A reducer did not send the master the right OutputLost after a holder replied Gone. "
        "It must name its own attempt and the missing map attempt.",
    )
    worker.begins(0, situation="A reducer had reported a lost input")


def slow_holder_is_not_reported(solution: Solution) -> None:
    """Check that an input's timeout starts "at its first request and at each new piece", and no earlier."""
    worker = WorkerBench(solution, _WITH_LEASES)
    (first,) = worker.inputs
    worker.inputs = (first, replace(first, attempt=replace(first.attempt, task=1, number=6)))
    attempt = worker.begins(0, "fetching")
    interval = _PATIENCE // 3
    for _ in range(2 * len(DATA)):
        if worker.job_of(attempt):
            return
        worker.waits(interval)
        require(
            not worker.said(p.OutputLost),
            f"A reducer with two inputs reported one as lost, although each request got its piece within "
            f"about {interval // MS} ms, and config.fetch_patience is {_PATIENCE // MS} ms in this test. "
            "An input's timeout must start at its first request, and start again at each new piece.",
            "no OutputLost message",
            "an OutputLost message",
        )
        for fetch in {fetch.output: fetch for fetch in worker.said(p.Fetch)}.values():
            data = DATA[fetch.start :][: fetch.length]
            worker.deliver(p.Piece(fetch.output, fetch.part, fetch.start, data), HOLDER)
