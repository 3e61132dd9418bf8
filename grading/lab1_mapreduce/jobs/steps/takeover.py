"""The checks of how a worker chooses its master, in the last steps of part 1C."""

from __future__ import annotations

from distlab.core import MS, SECOND
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab1_mapreduce.jobs.judges.liveness import BOUND
from grading.lab1_mapreduce.jobs.unit_tests.masters import MASTER, TICK, MasterBench
from grading.lab1_mapreduce.jobs.unit_tests.workers import WorkerBench
from labs.lab1_mapreduce import protocol as p
from labs.lab1_mapreduce.attempts import MapAttempt

_MASTERS = (MASTER, "master-2")


def leaves_a_silent_master(solution: Solution) -> None:
    worker = WorkerBench(solution, p.WorkerConfig(_MASTERS))
    worker.advance(BOUND)
    _require_both_asked(worker, "got no reply to its Ask")


def leaves_an_idle_master(solution: Solution) -> None:
    worker = WorkerBench(solution, p.WorkerConfig(_MASTERS))
    for _ in range(BOUND // TICK):
        if all(worker.said(p.Ask, to=master) for master in _MASTERS):
            break
        worker.tick()
    _require_both_asked(worker, "got only Idle from one master")


def _require_both_asked(worker: WorkerBench, situation: str) -> None:
    asked = [master for master in _MASTERS if worker.said(p.Ask, to=master)]
    require(
        len(asked) == len(_MASTERS),
        f"A worker {situation} for {BOUND // MS} ms, but did not ask the other master for work.",
        "an Ask to each of config.masters",
        f"an Ask only to {asked[0]}" if asked else "no Ask",
    )


def keeps_the_only_master(solution: Solution) -> None:
    """Connect the student's worker and master as in 1B, because a new request is harmless with some masters."""
    master = MasterBench(solution, maps=1, lease=None)
    config = p.WorkerConfig((MASTER,), heartbeat=None, fetch_patience=None)
    worker = WorkerBench(solution, config)
    requests = replies = 0
    while worker.time < SECOND + BOUND:
        for ask in worker.said(p.Ask)[requests:]:
            requests += 1
            master.deliver(ask, "worker-1")
        for reply in master.said(to="worker-1")[replies:]:
            replies += 1
            if worker.time >= SECOND:
                worker.deliver(reply, MASTER)
        if any(isinstance(job, MapAttempt) for job in worker.jobs):
            return
        master.advance(TICK)
        worker.advance(TICK)
    has_new_id = len({ask.request for ask in worker.said(p.Ask)}) > 1
    require(
        False,
        "A map task never started after the only master's replies were lost for a second. "
        "With one master, resend the Ask unchanged: 1B has no leases to recover a lost assignment.",
        "the start of the map task",
        "an Ask with a new ID, but no start" if has_new_id else "no start",
    )


def asks_while_a_report_is_pending(solution: Solution) -> None:
    worker = WorkerBench(solution, p.WorkerConfig(_MASTERS))
    attempt = worker.begins(0)
    worker.acknowledges = False
    asks = len(worker.said(p.Ask, to=_MASTERS[1]))
    worker.ends(attempt)
    worker.advance(BOUND)
    require(
        worker.said(p.Ask, to=_MASTERS[1])[asks:],
        f"A worker waited {BOUND // MS} ms for a master's Noted, but did not ask the other master for work.",
        f"an Ask to {_MASTERS[1]}",
        "no such Ask",
    )
