"""Schedules for part 1D, in which workers are slow or are killed during a job with many tasks."""

from __future__ import annotations

from typing import Any

from distlab.core import MS, SECOND
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Doing,
    Noise,
    Pause,
    Plan,
    SlowNode,
    Survival,
    Trigger,
)
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import named
from grading.lab1_mapreduce.jobs.generate.jobs import job
from grading.lab1_mapreduce.jobs.schedules import schedule

MANY = {"docs": [24] * 48, "text": 1, "workers": 9, "backups": True, "style": "census", "batch": 90}
TASKS = Noise(job_step=(4 * MS, 4 * MS))
LONG_TASKS = Noise(job_step=(20 * MS, 20 * MS))
"""Timing under which a normal task takes as long as a straggler does under ``TASKS``, to defeat fixed thresholds."""
GRANTED = 4
"""The number of extra executions that a backup policy may cause: 5% of the 64 tasks, rounded up."""

SEVERAL_SLOW = 2.2
"""The maximum slowdown of a job when five of twelve workers are slow.

Our solution's slowdown is 1.5. A policy that runs only one backup at a time has a slowdown of 2.8.
"""


@named
def many(
    *faults: tuple[Trigger, AnyAction], reduces: int = 16, noise: Noise = TASKS, **shape: Any
) -> Scenario:
    """Return a job with 64 tasks on nine workers."""
    return job(
        {**MANY, **shape},
        plan=Plan.of(*faults),
        noise=noise,
        app="Census",
        reduces=reduces,
        split_size=100_000,
    )


SCHEDULES = (
    schedule(
        "two equally fast workers",
        "A small job runs with backups enabled.",
        {"docs": [8, 8], "text": 1, "workers": 2, "backups": True},
        reduces=2,
        split_size=100_000,
    ),
    many(
        "nine equally fast workers",
        "No worker is slow, so there should be almost no backups, although the tasks are long.",
        noise=LONG_TASKS,
        extra=GRANTED,
    ),
    many(
        "one worker is ten times slower",
        "The last task of each phase runs on the slow worker.",
        (At(0), SlowNode("worker-4", 60 * SECOND, cost=5 * MS, factor=10)),
        straggler=True,
        extra=GRANTED,
    ),
    many(
        "five workers of twelve are ten times slower",
        "Several tasks are slow at the same time, and each needs a backup.",
        *(
            (At(0), SlowNode(f"worker-{n}", 60 * SECOND, cost=5 * MS, factor=10))
            for n in (1, 4, 6, 9, 12)
        ),
        docs=[24] * 28,
        reduces=24,
        workers=12,
        straggler=True,
        within=SEVERAL_SLOW,
    ),
    many(
        "one worker becomes slow for the reduce phase",
        "Slow reduce tasks need backups too.",
        (
            Doing("master-1", "send", "RunReduce", 1),
            SlowNode("worker-7", 60 * SECOND, cost=1 * MS, factor=10),
        ),
        straggler=True,
        extra=GRANTED,
    ),
    *(
        many(
            f"one worker in nine is killed {when}",
            "The worker restarts immediately, as in figure 3 (c) of the MapReduce paper.",
            (trigger, Crash("worker-2", 5 * MS, Survival.ALL)),
            kills=True,
        )
        for when, trigger in (
            ("in the map phase", At(300 * MS)),
            ("at the end of the map phase", Doing("master-1", "send", "RunMap", 45)),
            ("when reduce tasks begin", Doing("master-1", "send", "RunReduce", 1)),
            ("in the reduce phase", Doing("master-1", "send", "RunReduce", 12)),
        )
    ),
    # Map tasks take 25 ms, and the shuffle takes 1 s because it fetches single bytes. The allowed delay of 15%
    # therefore equals six map tasks, which is less than a lease.
    schedule(
        "one worker in nine is killed at its first task and stays down",
        "Its task must get a backup before its lease expires.",
        {**MANY, "docs": [8] * 9, "style": "rows", "piece": 1, "fetches": 9, "kills": True},
        plan=Plan.of((Doing("worker-2", "job", "MapAttempt"), Crash("worker-2"))),
        noise=Noise(delay=(9 * MS, 9 * MS)),
        reduces=1,
        split_size=100_000,
    ),
    many(
        "a reduce task is slow while a lost map output is re-created",
        "The reduce task must not get a backup yet, because the backup would lack an input.",
        (Doing("worker-1", "job", "ReduceAttempt"), SlowNode("worker-1", 60 * SECOND, cost=1 * MS)),
        (Doing("worker-2", "store", "private/"), Crash("worker-2")),
        docs=[60] * 9,
        reduces=9,
        noise=Noise(delay=(9 * MS, 9 * MS), job_step=(30 * MS, 30 * MS)),
    ),
    many(
        "two slow workers cause tasks to complete twice",
        "A task that completes twice must be counted once.",
        (At(0), SlowNode("worker-1", 60 * SECOND, cost=5 * MS, factor=6)),
        (At(0), SlowNode("worker-2", 60 * SECOND, cost=5 * MS, factor=6)),
        docs=[20] * 12,
        workers=4,
    ),
    schedule(
        "the first report arrives after its lease has expired",
        "The master must choose backups without knowing the duration of any completed task.",
        {"docs": [2, 120], "text": 1, "workers": 2, "backups": True},
        plan=Plan.of((Doing("worker-1", "send", "MapDone"), Pause("worker-1", 250 * MS))),
        noise=Noise(delay=(1 * MS, 1 * MS), job_step=(20 * MS, 20 * MS)),
        reduces=1,
        split_size=100_000,
    ),
)
