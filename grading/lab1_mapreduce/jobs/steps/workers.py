"""The checks of one worker. They supply the results of its attempts, so they run no code of part 1A."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, Finished, Message
from distlab.core.effects import Effect
from distlab.grade.narrator import counted
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab1_mapreduce.jobs.unit_tests.masters import MASTER, TICK, TICKS
from grading.lab1_mapreduce.jobs.unit_tests.workers import WorkerBench
from labs.lab1_mapreduce import protocol as p

_CONFIG = p.WorkerConfig((MASTER,), heartbeat=None, fetch_patience=None, piece=3)
_PARTITIONS = (b"first", b"0123456789")
_COUNTERS = (("records", 1), ("skipped", 0))


class _Worker(WorkerBench):
    def __init__(self, solution: Solution) -> None:
        self.replied: set[object] = set()
        super().__init__(solution, _CONFIG)

    def deliver(self, message: Message, sender: str = "peer") -> list[Effect]:
        """Leave out the second reply to a resent request, because duplicates belong to a later step."""
        if message in self.replied:
            return []
        self.replied.add(message)
        return super().deliver(message, sender)

    def maps(self, task: int, situation: str = "A worker was idle") -> p.Attempt:
        attempt = self.begins(task, situation=situation)
        job = self.job_of(attempt)
        for part, data in enumerate(_PARTITIONS):
            self.disk.append(f"{attempt.path}/{part}", data)
        self.jobs.remove(job)
        self._handle(job, Finished(p.MapResult((5, 10), _COUNTERS)))
        self.comes_to(lambda: self.reports(attempt))
        expect(
            [done for done in self.said(p.MapDone, to=MASTER) if done.attempt == attempt][:1],
            [p.MapDone(attempt, (5, 10), _COUNTERS)],
            "A worker did not send its master the right MapDone for a finished map attempt.",
        )
        return attempt


def asks_until_answered(solution: Solution) -> None:
    worker = _Worker(solution)
    worker.advance(TICKS * TICK)
    asks = worker.said(p.Ask, to=MASTER)
    require(
        len(asks) >= 3,
        "A new worker sent its master too few Ask messages. "
        "It must ask for work when it starts, and keep resending an unanswered Ask.",
        "at least three Ask messages within a second",
        counted(len(asks), "Ask message"),
    )
    expect(
        asks[1],
        asks[0],
        "A worker's second Ask differs from its first. It must resend an unanswered Ask unchanged.",
    )


def polls(solution: Solution) -> None:
    worker = _Worker(solution)
    answered: list[p.Request] = []
    times = []
    while len(answered) < 8 and worker.time < 8 * TICKS * TICK:
        for ask in worker.said(p.Ask)[-1:]:
            if not answered or ask.request > answered[-1]:
                answered.append(ask.request)
                times.append(worker.time)
                worker.deliver(p.Idle(ask.request, ()), MASTER)
        worker.advance(2 * MS)
    require(
        len(answered) == 8,
        "A worker stopped sending new requests. After each Idle, it must ask again with a greater request ID.",
        "new requests without end",
        f"only the requests {answered}",
    )
    require(
        times[-1] - times[0] >= 40 * MS,
        "A worker asked for work again too soon after Idle.",
        "about 10 ms (config.poll) between requests",
        f"8 requests in {(times[-1] - times[0]) // MS} ms",
    )


def runs_map_tasks(solution: Solution) -> None:
    worker = _Worker(solution)
    worker.maps(0)
    worker.maps(1, "A worker's report had been acknowledged")


def serves_pieces(solution: Solution) -> None:
    worker = _Worker(solution)
    attempt = worker.maps(0)
    worker.deliver(p.Fetch(attempt, 1, 4, 3), "worker-3")
    worker.comes_to(lambda: worker.said(to="worker-3"))
    expect(
        worker.said(to="worker-3")[:1],
        [p.Piece(attempt, 1, 4, b"456")],
        "A worker's reply to a Fetch is missing or wrong. "
        f"Partition 1 holds {_PARTITIONS[1]!r}, and a reducer has requested 3 bytes from offset 4.",
    )


def requests_a_piece(solution: Solution) -> None:
    worker = _Worker(solution)
    worker.waiting.append(p.Attempt("job", "reduce", 1, MASTER, 2, 10))
    worker.serves = False
    worker.comes_to(lambda: worker.said(p.Fetch))
    fetches = worker.said(p.Fetch, to="worker-2")
    expect(
        [(fetch.output.path, fetch.part, fetch.start) for fetch in fetches[:1]],
        [("job/map-0/master-1.2.5", 1, 0)],
        "A reducer's first Fetch to the holder is missing or wrong. "
        "It is shown as (map attempt, partition, offset).",
    )


def joins_pieces(solution: Solution) -> None:
    worker = _Worker(solution)
    _require_whole_input(worker, worker.fetches(worker.begins(1, "fetching")))


def ignores_old_pieces(solution: Solution) -> None:
    worker = _Worker(solution)
    attempt = worker.begins(1, "fetching")
    fetch = worker.said(p.Fetch)[0]
    first = p.Piece(fetch.output, 1, 0, b"12345678"[: fetch.length])
    for piece in (p.Piece(fetch.output, 0, 0, b"???"), first, first):
        worker.replied.discard(piece)
        worker.deliver(piece, "worker-2")
    _require_whole_input(worker, worker.fetches(attempt))
    worker.replied.discard(first)
    worker.deliver(first, "worker-2")
    _require_whole_input(worker, worker.job_of(attempt))


def _require_whole_input(worker: _Worker, job: Any) -> None:
    require(
        job,
        "A reducer did not start its ReduceAttempt. "
        "After each piece, it must request the next, or start the attempt if it has all 8 bytes.",
        "a running ReduceAttempt",
        f"only requests at the offsets {sorted({fetch.start for fetch in worker.said(p.Fetch)})}",
    )
    expect(
        [worker.disk.exists(path) and worker.disk.read(path) for path in job.files],
        [b"12345678"],
        "The ReduceAttempt's input files are missing or have the wrong contents. "
        "When it starts, each file must hold a whole input.",
    )


def ignores_old_orders(solution: Solution) -> None:
    worker = _Worker(solution)
    worker.maps(0)
    worker.ends(worker.begins(1, "reducing"))
    worker.waits(5 * TICK)
    worker.replied.clear()
    for order in list(worker.orders.values()):
        worker.deliver(order, MASTER)
        worker.waits(5 * TICK)
        require(
            not worker.job_of(order.attempt),
            f"A worker ran a finished attempt again when a late copy of its {type(order).__name__} arrived.",
            "no new background job",
            f"a second run of {order.attempt.path}",
        )


def ignores_a_second_noted(solution: Solution) -> None:
    worker = _Worker(solution)
    first = worker.maps(0)
    worker.begins(1)
    worker.waits(5 * TICK)
    newest = worker.newest[MASTER]
    worker.replied.clear()
    worker.deliver(p.Noted(first, True), MASTER)
    worker.waits(5 * TICK)
    require(
        worker.newest[MASTER] == newest,
        "A worker asked for work while it was running a map attempt, "
        "after a second Noted for its previous attempt had arrived.",
        "no new Ask",
        p.Ask(worker.newest[MASTER]),
    )


def survives_a_late_fetch(solution: Solution) -> None:
    worker = _Worker(solution)
    worker.deliver(p.Fetch(p.Attempt("old", "map", 0, MASTER, 1, 1), 0, 0, 3), "worker-3")
    worker.maps(0, "A worker had received a Fetch for a file that it does not have")
