"""Fault schedules for part 3F, each of which targets one known mistake. The first one has no faults."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import (
    At,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    KillJob,
    Partition,
    Pause,
    Survival,
)
from distlab.grade.schedules import exact, nth, schedule
from grading.lab3_scheduler.containers.cluster import GPU, LARGE, SMALL, task, tasks
from grading.lab3_scheduler.offers.cluster import run_job

ONE = [[4096, 4, ""]]
TWO = [[4096, 4, ""]] * 2
TINY = [[2048, 2, ""]]


def running(node: str, n: int = 1) -> Doing:
    """Return a trigger that fires just before the machine starts its n-th task attempt."""
    return Doing(node, "job", "RunAttempt", n)


SCHEDULES = (
    schedule(
        "two machines, two frameworks",
        "there are no faults; resources that one framework leaves are offered to the other",
        run_job(tasks(6)),
        run_job(tasks(4), "fw-2"),
        nodes=TWO,
        frameworks=2,
    ),
    schedule(
        "two machines, two frameworks, on requests",
        "the same job schedulers run on the request-based cluster",
        run_job(tasks(6)),
        run_job(tasks(4), "fw-2"),
        nodes=TWO,
        frameworks=2,
        on="requests",
    ),
    schedule(
        "tasks need separate machines",
        "at most one of the job's tasks may run on each machine at a time",
        run_job(tasks(8, 100), apart=True),
        nodes=TWO * 2,
    ),
    schedule(
        "tasks need separate machines, on requests",
        "an ask cannot express that constraint, so some leases must be released",
        run_job(tasks(8, 100), apart=True),
        nodes=TWO * 2,
        on="requests",
    ),
    exact(
        schedule(
            "one large task competes with many small ones",
            "its framework declines small offers and must get a new one when more is free",
            run_job([task(f"t{n + 1}", 20 + 5 * n) for n in range(12)]),
            run_job([task("large", 20, (4096, 4))], "fw-2", at=20 * MS),
            nodes=ONE,
            frameworks=2,
            refuse=5_000,
        )
    ),
    schedule(
        "eight frameworks decline a machine that the ninth needs",
        "the ninth framework must still get an offer",
        *(run_job(tasks(1, 300, (4096, 4), label=GPU), f"fw-{n}") for n in range(1, 9)),
        run_job(tasks(3, 20), "fw-9", at=40 * MS),
        nodes=[[4096, 4, GPU], [4096, 4, ""]],
        frameworks=9,
    ),
    exact(
        schedule(
            "a framework declines one machine and waits for another",
            "a long refusal of one machine must not apply to the other",
            run_job(tasks(1, 100, (4096, 4), label=GPU)),
            run_job(tasks(2, 20, label=GPU), "fw-2", at=40 * MS),
            nodes=[[4096, 4, ""], [4096, 4, GPU]],
            frameworks=2,
            refuse=5_000,
        )
    ),
    schedule(
        "an offer is partly accepted",
        "the unused part must not count as declined",
        run_job([task(f"t{n + 1}", 20 + 10 * n, SMALL) for n in range(4)]),
        run_job(tasks(2, 200, LARGE), "fw-2", at=10 * MS),
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "a long task uses part of an offer",
        "the rest of the offer must become free while the task runs",
        run_job(tasks(1, 900)),
        run_job(tasks(2, 20), "fw-2", at=60 * MS),
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "a framework declines a machine and needs it later",
        "it can use the machine again once its first task there has finished",
        run_job(tasks(2, 100), apart=True),
        run_job(tasks(1, 1200), "fw-2", at=50 * MS),
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "an offer is not answered",
        "the framework is paused while it holds an offer for the only machine",
        run_job(tasks(2), at=100 * MS),
        run_job(tasks(4), "fw-2", at=110 * MS),
        faults=[(Doing("master", "send", "Offer"), Pause("fw-1", 700 * MS))],
        heal_at=900 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "an offer is accepted after it was rescinded",
        "another framework is already using those resources",
        run_job(tasks(4, 100)),
        run_job(tasks(4, 100), "fw-2"),
        faults=[
            (nth("fw-1", "master", "Accept"), Delay(90 * MS)),
            (Doing("fw-1", "send", "Accept"), Cut("fw-1", "master", 85 * MS)),
            (nth("master", "fw-1", "Rescinded"), Drop()),
        ],
        heal_at=400 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "an Accept and launch orders are duplicated",
        "the duplicates arrive after the offer has been used",
        run_job(tasks(3, 8)),
        faults=[
            (nth("fw-1", "master", "Accept"), Duplicate(70 * MS)),
            (nth("master", "node-1", "Orders", 3), Duplicate(150 * MS)),
            (nth("master", "node-1", "Orders", 4), Duplicate(150 * MS)),
            (nth("master", "node-1", "Orders", 5), Duplicate(150 * MS)),
        ],
        heal_at=400 * MS,
        nodes=ONE,
    ),
    schedule(
        "launch orders are lost",
        "the agent's next report does not list the ordered tasks",
        run_job(tasks(4, 60)),
        run_job(tasks(4, 60), "fw-2"),
        faults=[(Doing("fw-1", "send", "Accept"), Cut("master", "node-1", 60 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "the master crashes while tasks run",
        "it restarts immediately with no state, and the tasks must keep running",
        run_job(tasks(4, 300)),
        run_job(tasks(4, 40), "fw-2", at=20 * MS),
        faults=[(running("node-1", 3), Crash("master", 5 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "an agent reaches the new master late",
        "its tasks must not be reported as LOST in the meantime",
        run_job(tasks(6, 300)),
        faults=[
            (running("node-1", 2), Crash("master", 5 * MS)),
            (running("node-1", 2), Partition((("node-1",), ("master",)), 200 * MS)),
        ],
        heal_at=400 * MS,
        nodes=TWO,
    ),
    schedule(
        "the old master's orders arrive late",
        "they are in flight while the agent reports to the new master that nothing runs",
        run_job(tasks(4, 100)),
        run_job(tasks(4, 100), "fw-2"),
        faults=[
            (nth("master", "node-1", "Orders", 3), Delay(90 * MS)),
            (At(24 * MS), Crash("master", 10 * MS)),
        ],
        heal_at=400 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "a report for the old master reaches the new one",
        "it lists no tasks, but the old master's orders arrive just afterward",
        run_job(tasks(4, 100)),
        run_job(tasks(4, 100), "fw-2"),
        faults=[
            (nth("master", "node-1", "Orders", 3), Delay(17 * MS)),
            (At(24 * MS), Crash("master", 10 * MS)),
        ],
        heal_at=400 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "the old master's offer is accepted late",
        "the new master has already made another offer for that machine",
        run_job(tasks(4, 100)),
        run_job(tasks(4, 100), "fw-2", at=30 * MS),
        faults=[
            (nth("fw-1", "master", "Accept"), Delay(60 * MS)),
            (Doing("fw-1", "send", "Accept"), Crash("master", 5 * MS)),
        ],
        heal_at=400 * MS,
        nodes=ONE,
        frameworks=2,
    ),
    schedule(
        "a stale agent report arrives",
        "it lists no tasks, although the machine is now in use",
        run_job(tasks(8, 80)),
        faults=[
            (nth("node-1", "master", "AgentReport", 2), Duplicate(70 * MS)),
            (nth("node-1", "master", "AgentReport", 3), Duplicate(70 * MS)),
        ],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "an agent crashes before it reports its tasks",
        "it restarts immediately, while the master still has orders for its previous incarnation",
        run_job(tasks(4, 100)),
        faults=[(running("node-1", 4), Crash("node-1", 3 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "an agent crashes twice and loses unsynced data",
        "its third incarnation must not accept orders for the second",
        run_job(tasks(4, 100), at=40 * MS),
        faults=[
            (At(10 * MS), Crash("node-1", 5 * MS, Survival.NOTHING)),
            (running("node-1", 4), Crash("node-1", 3 * MS, Survival.NOTHING)),
        ],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "orders for an agent's previous incarnation arrive late",
        "their tasks have already been reported as LOST and launched again",
        run_job(tasks(4, 200)),
        faults=[
            (nth("master", "node-1", "Orders", 3), Duplicate(70 * MS)),
            (running("node-1", 4), Crash("node-1", 3 * MS)),
        ],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "an agent crashes",
        "its tasks are lost, and only their framework remembers them",
        run_job(tasks(6, 100)),
        faults=[(At(90 * MS), Crash("node-1", 40 * MS))],
        heal_at=300 * MS,
        nodes=TWO,
    ),
    schedule(
        "the master and an agent crash",
        "the new master has no record of the lost tasks",
        run_job(tasks(6, 100)),
        faults=[
            (running("node-1", 3), Crash("node-1", 40 * MS)),
            (running("node-1", 3), Crash("master", 60 * MS)),
        ],
        heal_at=300 * MS,
        nodes=TWO,
    ),
    schedule(
        "status updates are lost",
        "updates and acknowledgements are lost for a while, in both directions",
        run_job(tasks(6, 20)),
        faults=[
            (running("node-1", 2), Cut("fw-1", "node-1", 60 * MS)),
            (At(120 * MS), Cut("master", "fw-1", 60 * MS)),
            (At(200 * MS), Cut("node-1", "master", 60 * MS)),
        ],
        heal_at=300 * MS,
        nodes=TINY,
    ),
    schedule(
        "task processes are killed",
        "a failed task must be run again",
        run_job(tasks(3, 60)),
        faults=[
            (running("node-1", 2), KillJob("node-1")),
            (running("node-1", 3), KillJob("node-1")),
        ],
        nodes=ONE,
    ),
    schedule(
        "a framework with a guarantee arrives late",
        "the machine is full, and exactly two tasks must be revoked",
        run_job(tasks(4, 900)),
        run_job(tasks(4, 40), "fw-2", at=50 * MS),
        nodes=ONE,
        frameworks=2,
        guarantees={"fw-2": [2048, 2]},
    ),
    schedule(
        "only one framework is above its guarantee",
        "the newest tasks belong to a framework that has only its guaranteed share",
        run_job(tasks(2, 700)),
        run_job(tasks(2, 700), "fw-2", at=60 * MS),
        run_job(tasks(2, 40), "fw-3", at=150 * MS),
        nodes=ONE,
        frameworks=3,
        guarantees={"fw-2": [2048, 2], "fw-3": [2048, 2]},
    ),
    schedule(
        "a framework can spare one task",
        "revoking that one task is enough",
        run_job(tasks(4, 700)),
        run_job(tasks(1, 40), "fw-2", at=150 * MS),
        nodes=ONE,
        frameworks=2,
        guarantees={"fw-1": [3072, 3], "fw-2": [1024, 1]},
    ),
)
