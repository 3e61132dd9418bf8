"""Schedules for part 1B, in which specific messages are lost, duplicated or delayed."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, SECOND
from distlab.faults import (
    AnyAction,
    At,
    Doing,
    Drop,
    Duplicate,
    JumpClock,
    KillJob,
    Noise,
    Plan,
    Trigger,
)
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import exact, named, nth
from grading.lab1_mapreduce.jobs.generate.jobs import job
from grading.lab1_mapreduce.jobs.schedules import schedule, with_more_jobs

QUIET = {"lease": False, "docs": [12, 9, 14], "text": 1, "style": "census", "workers": 2}


def census(**shape: Any) -> dict[str, Any]:
    return {**QUIET, **shape}


@named
def net(
    *faults: tuple[Trigger, AnyAction],
    noise: Noise | None = None,
    **shape: Any,
) -> Scenario:
    """Return a Census job with the given message faults."""
    return job(
        census(**shape),
        plan=Plan.of(*faults),
        noise=noise,
        app="Census",
        reduces=2,
        split_size=100_000,
    )


SCHEDULES = (
    schedule(
        "one worker, no faults",
        "One worker runs a whole job.",
        {"lease": False, "docs": [8], "text": 1, "workers": 1},
        reduces=1,
        split_size=100_000,
    ),
    net(
        "three workers, no faults",
        "Reduce tasks must wait for the slowest map task.",
        workers=3,
        docs=[40, 3, 3],
    ),
    *(
        net(
            f"{message} is lost",
            "The node that is waiting for a reply must retry.",
            (nth(source, to, message), Drop()),
        )
        for source, to, message in (
            ("worker-1", "master-1", "Ask"),
            ("master-1", "worker-1", "RunMap"),
            ("master-1", "worker-2", "RunReduce"),
            ("worker-1", "master-1", "MapDone"),
            ("worker-2", "master-1", "ReduceDone"),
            ("master-1", "worker-1", "Noted"),
            ("worker-1", "worker-2", "Fetch"),
            ("worker-2", "worker-1", "Piece"),
            ("master-1", "client", "JobOver"),
        )
    ),
    net(
        "Idle is lost",
        "The worker must resend its Ask.",
        (nth("master-1", "worker-2", "Idle"), Drop()),
        docs=[12],
    ),
    *(
        net(
            f"{message} from {source} is duplicated after {after // MS} ms",
            "A duplicate message must have no effect.",
            (nth(source, to, message, n), Duplicate(after)),
        )
        for source, to, message, n, after in (
            ("worker-1", "master-1", "Ask", 1, 1 * MS),
            ("worker-1", "master-1", "Ask", 1, 60 * MS),
            ("master-1", "worker-1", "RunMap", 1, 100 * MS),
            ("worker-1", "master-1", "MapDone", 1, 5 * MS),
            ("worker-2", "master-1", "MapDone", 1, 40 * MS),
            ("master-1", "worker-2", "Noted", 1, 30 * MS),
            ("worker-2", "worker-1", "Piece", 1, 0),
            ("worker-1", "worker-2", "Piece", 1, 0),
        )
    ),
    net(
        "small pieces arrive late",
        "Pieces are requested again while they are in flight, so they arrive twice.",
        noise=Noise(delay=(15 * MS, 30 * MS)),
        piece=20,
    ),
    net(
        "pieces are lost and duplicated",
        "A reducer must append a piece only if it starts where the local copy ends.",
        noise=Noise(seed=3, loss=0.2, duplicate=0.4, delay=(1 * MS, 20 * MS)),
        piece=20,
    ),
    net(
        "idle workers wait for one long task",
        "An idle worker must wait between requests for work.",
        docs=[150],
        workers=4,
        batch=30,
    ),
    *(
        schedule(
            f"a duplicate piece of another partition arrives after {late} ms",
            "A reducer must check a piece's map output, partition and offset.",
            {"lease": False, "docs": [9, 8], "text": 1, "workers": 2, "piece": 1000},
            plan=Plan.of(
                (nth("worker-1", "worker-2", "Piece"), Duplicate(late * MS)),
                (nth("worker-2", "worker-1", "Piece"), Duplicate(late * MS)),
                # Drop the reply to the next reduce task's fetch, so the delayed duplicate arrives first.
                (nth("worker-1", "worker-2", "Piece", 2), Drop()),
                (nth("worker-2", "worker-1", "Piece", 2), Drop()),
            ),
            reduces=4,
            split_size=100_000,
        )
        for late in (8, 12, 16, 24)
    ),
    with_more_jobs(
        net(
            "two jobs run concurrently",
            "Each job has its own tasks, files and outcome.",
            docs=[60, 5],
            workers=4,
        ),
        {},
    ),
    exact(
        with_more_jobs(
            net(
                "a job finishes while another is writing output",
                "Cleanup must delete only the finished job's data.",
                docs=[410, 60],
                workers=4,
                memory=400,
            ),
            {"app": "Sort", "reduces": 1, "inputs": ["in/1"]},
        )
    ),
    exact(
        with_more_jobs(
            net(
                "four jobs run while pieces are duplicated",
                "A reducer must check a piece's job, because every job has a map task 0 and a partition "
                "0.",
                *(
                    (nth(source, to, "Piece", n), Duplicate(late * MS))
                    for source, to in (("worker-1", "worker-2"), ("worker-2", "worker-1"))
                    for n, late in ((1, 70), (2, 86), (3, 102))
                ),
                noise=Noise(delay=(8 * MS, 8 * MS)),
                docs=[2, 2],
            ),
            *[{}] * 3,
        )
    ),
    net(
        "wall clocks are set back",
        "A lost piece must be requested again although the clocks go back ten seconds.",
        *((At(30 * MS), JumpClock(worker, -10 * SECOND)) for worker in ("worker-1", "worker-2")),
        (nth("worker-1", "worker-2", "Piece", 2), Drop()),
        (nth("worker-2", "worker-1", "Piece", 2), Drop()),
        piece=20,
    ),
    net(
        "every attempt of a reduce task is killed",
        "The master must abort the job after a limited number of failures.",
        *((Doing("worker-1", "store", "private/", n), KillJob("worker-1")) for n in range(1, 13)),
        workers=1,
        max_failures=3,
    ),
    net(
        "two tasks are killed twice each",
        "Failures are counted per task and duplicate reports do not count, so the job must not be "
        "aborted.",
        (nth("worker-1", "master-1", "AttemptFailed"), Duplicate(1 * MS)),
        *((Doing("worker-1", "store", "private/", n), KillJob("worker-1")) for n in (1, 2, 5, 6)),
        workers=1,
        max_failures=3,
    ),
    schedule(
        "a long job runs with two masters available",
        "If the first master stops replying, the client switches to the second, and both run the job.",
        census(masters=2),
        noise=Noise(job_step=(40 * MS, 40 * MS)),
        app="Census",
        reduces=2,
        split_size=100_000,
    ),
    net(
        "a reducer fetches many map outputs",
        "The reducer fetches from only a few workers at a time.",
        docs=[3] * 12,
        workers=4,
        piece=20,
    ),
    *(
        net(
            f"a duplicate Ask arrives after {late} ms",
            "An outdated Ask must neither get a task nor cancel one.",
            (nth("worker-1", "master-1", "Ask", 1), Duplicate(late * MS)),
            noise=Noise(job_step=(8 * MS, 8 * MS)),
            docs=[5] * 8,
        )
        for late in (50, 80, 110, 140)
    ),
    exact(
        schedule(
            "the order of values matters across 12 map tasks",
            "Inputs must be merged in task order, regardless of their location or file name.",
            {**QUIET, "style": "words", "docs": [12] * 12},
            app="Chronicle",
            split_size=100_000,
        )
    ),
)
