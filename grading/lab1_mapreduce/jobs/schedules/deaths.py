"""Schedules for part 1C, in which workers crash, pause or run as two incarnations at critical moments."""

from __future__ import annotations

from typing import Any

from distlab.core import MS
from distlab.faults import (
    AnyAction,
    At,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    KillJob,
    Noise,
    Pause,
    Plan,
    SlowNode,
    Survival,
    Trigger,
    Twin,
)
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import exact, named, nth
from grading.lab1_mapreduce.jobs.generate.jobs import job
from grading.lab1_mapreduce.jobs.schedules import AMPLE, POISON, SLOW_STEPS, WORDS, schedule


@named
def death(
    *faults: tuple[Trigger, AnyAction],
    noise: Noise | None = None,
    app: str = "WordCount",
    heal_at: int | None = None,
    reduces: int = 3,
    **shape: Any,
) -> Scenario:
    """Return a job with node faults. WordCount tests the output bytes, and Census tests which map outputs were read."""
    style = {"Census": "census", "WordCount": "words"}[app]
    whole = {**WORDS, "style": style, **shape}
    return job(
        whole,
        plan=Plan.of(*faults, heal_at=heal_at),
        noise=noise,
        app=app,
        reduces=reduces,
        split_size=100_000,
    )


SCHEDULES = (
    schedule(
        "no faults",
        "A small job runs with leases enabled.",
        {**AMPLE, "docs": [6], "text": 1, "workers": 2},
        reduces=1,
        split_size=100_000,
    ),
    death(
        "long tasks, no faults",
        "Heartbeats must renew the lease of a running attempt.",
        noise=SLOW_STEPS,
    ),
    *(
        death(
            f"a worker with map output crashes permanently ({app}, at RunReduce {n})",
            "Its map outputs must be re-created, although all other workers are waiting for them.",
            (Doing("master-1", "send", "RunReduce", n), Crash("worker-1")),
            app=app,
        )
        for app in ("WordCount", "Census")
        for n in (1, 2)
    ),
    death(
        "a worker with many map outputs crashes permanently",
        "When its lease expires, the master must re-execute all its map tasks.",
        (Doing("master-1", "send", "RunReduce"), Crash("worker-1")),
        docs=[2] * 60,
    ),
    exact(
        death(
            "a worker with many map outputs crashes permanently and the master restarts",
            "The restarted master must start a lease for that worker, although it never gets a message "
            "from it.",
            (Doing("master-1", "send", "RunReduce"), Crash("worker-1")),
            (Doing("master-1", "send", "RunReduce"), Crash("master-1", 20 * MS)),
            docs=[2] * 60,
        )
    ),
    death(
        "a worker with map output crashes while all others are reducers",
        "A reducer must give its task back, so that a worker is free to re-create the map output.",
        (Doing("master-1", "send", "RunReduce", 2), Crash("worker-3")),
        reduces=2,
        workers=3,
    ),
    *(
        death(
            f"a worker with map output loses power (unsynced data kept: {unsynced.value}, seed {seed})",
            "Only synced data is sure to survive, so an unsynced file may have missing blocks.",
            (Doing("master-1", "send", "RunReduce"), Crash("worker-1", 5 * MS, unsynced)),
            workers=2,
            docs=[25, 20, 22, 24],
            memory=300,
            noise=Noise(seed=seed),
        )
        for unsynced, seed in (
            (Survival.NOTHING, 0),
            (Survival.TORN, 0),
            *((Survival.SOME, seed) for seed in range(6)),
        )
    ),
    *(
        death(
            f"a worker is paused before {what}",
            "The worker resumes after its task has been assigned to another worker.",
            (Doing("worker-1", verb, what), Pause("worker-1", 600 * MS)),
            app=app,
            noise=Noise(delay=(10 * MS, 10 * MS)),
        )
        for verb, what, app in (
            ("job", "MapAttempt", "Census"),
            ("job", "ReduceAttempt", "WordCount"),
            ("store", "private/", "WordCount"),
            ("store", "out/", "WordCount"),
            ("send", "MapDone", "Census"),
            ("send", "ReduceDone", "WordCount"),
        )
    ),
    death(
        "two attempts of a task write concurrently",
        "A resumed attempt and its replacement interleave their writes.",
        (At(60 * MS), Pause("worker-1", 230 * MS)),
        (At(60 * MS), Pause("worker-2", 230 * MS)),
        noise=Noise(job_step=(12 * MS, 12 * MS)),
        batch=30,
    ),
    *(
        death(
            f"a second incarnation of a worker starts at {what}, {noise.job_step[0] // MS} ms per step",
            "Two processes share one disk and one address.",
            (Doing("worker-1", verb, what), Twin("worker-1", 400 * MS)),
            app=app,
            noise=noise,
        )
        for verb, what, app, noise in (
            ("job", "MapAttempt", "Census", Noise()),
            ("job", "ReduceAttempt", "WordCount", Noise()),
            ("job", "ReduceAttempt", "WordCount", SLOW_STEPS),
        )
    ),
    *(
        death(
            f"a worker crashes before {what}",
            "The worker crashes before the master has received its report.",
            (Doing("worker-1", verb, what), Crash("worker-1", 30 * MS, Survival.SOME)),
        )
        for verb, what in (
            ("send", "MapDone"),
            ("sync", "job/"),
            ("store", "private/"),
            ("store", "out/"),
            ("send", "ReduceDone"),
        )
    ),
    death(
        "a worker crashes after some outputs are committed",
        "Committed outputs must be kept, and map outputs that are still needed must be re-created.",
        (Doing("master-1", "send", "RunReduce", 4), Crash("worker-1")),
        (Doing("worker-2", "send", "ReduceDone", 2), Crash("worker-3")),
        reduces=6,
        noise=Noise(job_step=(8 * MS, 8 * MS)),
    ),
    death(
        "leases of completed tasks expire during the job",
        "An expired lease must have no effect on a completed task.",
        noise=Noise(job_step=(15 * MS, 15 * MS)),
        reduces=8,
        workers=2,
    ),
    death(
        "all workers are paused",
        "Every worker's lease expires, and the workers must get tasks again when they resume.",
        *((At(40 * MS), Pause(f"worker-{n}", 400 * MS)) for n in (1, 2, 3)),
    ),
    death(
        "an old report arrives late",
        "The first accepted completion counts, even if another one is reported later.",
        (Doing("worker-1", "send", "MapDone"), Pause("worker-1", 450 * MS)),
        noise=Noise(job_step=(15 * MS, 15 * MS)),
        app="Census",
        reduces=4,
    ),
    *(
        death(
            f"an old report arrives while its output is being re-created ({late} ms late)",
            "The report describes a lost output, so it must not be accepted or end the new attempt.",
            (Doing("master-1", "send", "RunReduce"), Crash("worker-1")),
            (nth("worker-1", "master-1", "MapDone"), Duplicate(late * MS)),
            noise=Noise(job_step=(30 * MS, 30 * MS)),
        )
        for late in (475, 525, 575)
    ),
    death(
        "every worker is restarted",
        "The master must treat a restarted worker's requests as newer than those from before the crash.",
        (At(30 * MS), Crash("worker-1", 5 * MS)),
        (At(40 * MS), Crash("worker-2", 5 * MS)),
        workers=2,
        noise=Noise(job_step=(5 * MS, 5 * MS)),
    ),
    death(
        "the first master crashes permanently",
        "The client and the workers must switch to the second master.",
        (Doing("master-1", "send", "RunReduce"), Crash("master-1")),
        masters=2,
    ),
    exact(
        death(
            "the first master crashes permanently and tasks are long",
            "The workers must send their heartbeats to the second master.",
            (Doing("master-1", "send", "RunReduce"), Crash("master-1")),
            masters=2,
            docs=[14, 9, 12],
            noise=Noise(job_step=(40 * MS, 40 * MS)),
        )
    ),
    exact(
        death(
            "the first master crashes permanently while the only worker is busy and messages are slow",
            "The worker's report is never acknowledged, so it must switch to the second master and wait "
            "for its replies.",
            (Doing("worker-1", "job", "MapAttempt"), Crash("master-1")),
            masters=2,
            workers=1,
            docs=[6],
            reduces=1,
            noise=Noise(delay=(15 * MS, 15 * MS)),
        )
    ),
    death(
        "the master crashes after accepting the job",
        "The master has replied Working, so it must still know the job after it restarts.",
        (Doing("master-1", "send", "RunMap"), Crash("master-1", 10 * MS, Survival.NOTHING)),
    ),
    exact(
        death(
            "a slow worker is partitioned in the middle of a task",
            "Another worker completes the task, so the master must send Abandon to the slow worker.",
            (
                Doing("worker-1", "job", "ReduceAttempt"),
                SlowNode("worker-1", 5_000 * MS, factor=10),
            ),
            (Doing("worker-1", "job", "ReduceAttempt"), Cut("worker-1", "master-1", 2_500 * MS)),
            noise=Noise(job_step=(100 * MS, 100 * MS)),
            docs=[5, 5, 5],
            memory=400,
            heal_at=5_000 * MS,
        )
    ),
    exact(
        death(
            "a reducer is partitioned while it fetches",
            "Its task is reassigned, and it must obey Abandon during the shuffle too.",
            (Doing("worker-1", "send", "Fetch"), Cut("worker-1", "master-1", 450 * MS)),
            noise=Noise(delay=(8 * MS, 8 * MS)),
            docs=[60, 60],
            reduces=2,
            piece=2,
        )
    ),
    exact(
        death(
            "the first master crashes permanently and the worker crashes before it commits",
            "The second master also numbers attempts from 1, and the first attempt's private object "
            "still exists.",
            (Doing("worker-1", "store", "out/"), Crash("master-1")),
            (Doing("worker-1", "store", "out/"), Crash("worker-1", 5 * MS)),
            masters=2,
            workers=1,
            docs=[6],
            reduces=1,
        )
    ),
    exact(
        death(
            "the master and the worker crash twice before the commit",
            "Each incarnation of the master numbers attempts from 1, and earlier private objects still "
            "exist.",
            *(
                (Doing("worker-1", "store", "out/", n), Crash(node, 5 * MS))
                for n in (1, 2)
                for node in ("master-1", "worker-1")
            ),
            workers=1,
            docs=[6],
            reduces=1,
        )
    ),
    death(
        "the master crashes and restarts",
        "The master must not reuse the names of earlier attempts, whose files still exist.",
        (Doing("master-1", "send", "Noted", 2), Crash("master-1", 20 * MS, Survival.NOTHING)),
        noise=Noise(job_step=(8 * MS, 8 * MS)),
    ),
    death(
        "the master and the worker crash after all outputs are committed",
        "No report is sent again, so the restarted master must finish the job from its checkpoint.",
        (Doing("master-1", "store", "out/job/_OUTCOME"), Crash("worker-1", 5 * MS)),
        (
            Doing("master-1", "store", "out/job/_OUTCOME"),
            Crash("master-1", 20 * MS, Survival.ALL),
        ),
        workers=1,
    ),
    schedule(
        "a record crashes the program",
        "The worker must report the record, and the master must tell a later attempt to skip it.",
        {**WORDS, "poison": [[0, 5]]},
        app="Fragile",
        params=POISON,
        reduces=2,
        split_size=100_000,
    ),
    death(
        "attempts are killed",
        "The master must retry a task whose attempt was killed.",
        (At(20 * MS), KillJob("worker-1")),
        (At(60 * MS), KillJob("worker-2")),
    ),
    exact(
        death(
            "a worker crashes three times on one task, and then an attempt is killed",
            "Worker crashes must not count toward the task's failure limit.",
            *(
                (Doing("worker-1", "job", "MapAttempt", n), Crash("worker-1", 5 * MS))
                for n in (1, 2, 3)
            ),
            (Doing("worker-1", "sync", "job/"), KillJob("worker-1")),
            workers=1,
            max_failures=3,
        )
    ),
    exact(
        death(
            "a task's lease expires twice, and then an attempt is killed",
            "Neither a lost assignment nor a crashed worker counts toward the task's failure limit.",
            (At(0), Cut("master-1", "worker-1", 300 * MS)),
            (Doing("worker-1", "job", "MapAttempt"), Crash("worker-1", 300 * MS)),
            (Doing("worker-1", "sync", "job/"), KillJob("worker-1")),
            docs=[6],
            reduces=1,
            workers=1,
            max_failures=2,
        )
    ),
    death(
        "a map output is fetched in many small pieces",
        "A long transfer must not time out as long as new pieces keep arriving.",
        noise=Noise(delay=(8 * MS, 8 * MS)),
        docs=[60, 60],
        workers=2,
        piece=4,
    ),
    death(
        "a delayed heartbeat names a failed attempt",
        "A failure that is reported twice must count once, so no record may be skipped.",
        (At(20 * MS), KillJob("worker-1")),
        (nth("worker-1", "master-1", "Heartbeat", 2), Delay(15 * MS)),
        (At(50 * MS), KillJob("worker-1")),
        (nth("master-1", "worker-1", "Noted", 2), Drop()),
        noise=Noise(delay=(1 * MS, 1 * MS), job_step=(5 * MS, 5 * MS)),
        workers=1,
    ),
)
