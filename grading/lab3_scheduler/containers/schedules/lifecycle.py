"""Fault schedules for part 3A, each of which targets one known mistake. The first one has no faults."""

from __future__ import annotations

from distlab.core import MS
from distlab.faults import (
    At,
    Clog,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    JumpClock,
    KillJob,
    Partition,
    Pause,
    Survival,
)
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import exact, nth, scenario, schedule
from grading.lab3_scheduler.containers.cluster import (
    GPU,
    LARGE,
    SMALL,
    START,
    kill_app,
    run_app,
    task,
    tasks,
)

ONE = [[4096, 4, ""]]
TWO = [[4096, 4, ""]] * 2
TINY = [[1024, 1, ""]]
"""A cluster with room for only one small container."""


def running(node: str, n: int = 1) -> Doing:
    """Return a trigger that fires just before the node starts its n-th container."""
    return Doing(node, "job", "RunContainer", n)


SCHEDULES = (
    schedule(
        "two nodes, six tasks",
        "there are no faults, and all tasks fit",
        run_app(tasks(6)),
        nodes=TWO,
    ),
    schedule(
        "there are more tasks than fit",
        "tasks wait until others have finished",
        run_app(tasks(9, 15)),
        nodes=ONE,
    ),
    schedule(
        "two applications, one node",
        "the second application gets the resources that the first leaves free",
        run_app(tasks(3, 30), name="app-1"),
        run_app(tasks(3, 10, LARGE), name="app-2", at=15 * MS, master="am-2"),
        nodes=ONE,
        masters=2,
    ),
    schedule(
        "labels and sizes",
        "one application has tasks of two labels and three sizes",
        run_app(
            [
                task("g1", 20, (512, 1), label=GPU),
                task("p1", 20, (512, 1)),
                task("p2", 30, LARGE),
                task("g2", 30, (2048, 2), label=GPU),
                task("p3", 20, (512, 1)),
                task("p4", 20, LARGE),
            ]
        ),
        nodes=[[4096, 4, ""], [2048, 2, GPU]],
    ),
    schedule(
        "data on two nodes",
        "tasks prefer nodes, and leases arrive in a different order than they were requested",
        run_app([task(f"t{n + 1}", 10, prefers=f"node-{2 - n % 2}") for n in range(8)]),
        nodes=[[2048, 2, ""]] * 2,
    ),
    exact(  # Variations of this large schedule with an extra fault would use up the run budget.
        schedule(
            "a large node runs 48 containers",
            "dozens of containers exit together, but the node must not send extra heartbeats",
            run_app(tasks(48, 60, (512, 1))),
            nodes=[[24576, 48, ""]],
        )
    ),
    schedule(
        "urgent tasks use leases that were requested for others",
        "the AM's asks must change accordingly",
        run_app(
            [
                *(
                    task(f"t{n + 1}", steps, prefers="node-1")
                    for n, steps in enumerate((68, 14, 5, 25, 6))
                ),
                *(task(f"t{n + 6}", 8, priority=1) for n in range(2)),
            ]
        ),
        nodes=[[4096, 4, ""], [4096, 2, ""]],
    ),
    schedule(
        "small leases arrive while a large task is first in line",
        "the large task must not use a small lease",
        run_app(
            [
                task("big", 10, (4096, 4)),
                task("small-1", 10, (512, 1)),
                task("small-2", 10, (512, 1)),
                task("small-3", 10, (512, 1)),
            ]
        ),
        nodes=[[2048, 2, ""], [4096, 4, ""]],
    ),
    schedule(
        "a queue that does not exist",
        "that application is rejected, and the other one must still run",
        run_app(tasks(1), name="app-1", queue="nowhere"),
        run_app(tasks(2), name="app-2"),
        nodes=ONE,
    ),
    schedule(
        "asks have a forbidden label or a size of zero",
        "both applications must fail and release their containers",
        run_app([*tasks(3, 100), task("gpu", 10, label=GPU)], name="app-1", queue="plain"),
        run_app([task("empty", 10, (0, 0))], name="app-2", at=50 * MS),
        nodes=[[4096, 4, ""], [4096, 4, GPU]],
    ),
    schedule(
        "two AMs use the same application name",
        "the name belongs to the first application forever",
        run_app(tasks(2, 30), name="same"),
        run_app(tasks(2, 30), name="same", at=30 * MS, master="am-2"),
        run_app(tasks(2), name="other", at=60 * MS),
        nodes=ONE,
        masters=2,
    ),
    schedule(
        "a larger node joins later",
        "a task that is too large for all current nodes must keep waiting",
        run_app(tasks(1, 10, (8192, 8))),
        faults=[(At(0), Cut("node-2", "rm", 200 * MS))],
        heal_at=250 * MS,
        nodes=[[4096, 4, ""], [8192, 8, ""]],
    ),
    schedule(
        "Allocated replies are lost",
        "a retried Allocate must get the same reply, with the same leases",
        run_app(tasks(4)),
        faults=[
            (nth("rm", "am-1", "Allocated", 2), Drop()),
            (nth("rm", "am-1", "Allocated", 3), Drop()),
            (nth("rm", "am-1", "Allocated", 4), Drop()),
        ],
        nodes=ONE,
    ),
    schedule(
        "Allocated replies are duplicated and delayed",
        "the AM must not use the same leases twice",
        run_app(tasks(8, 15)),
        faults=[*((nth("rm", "am-1", "Allocated", n), Duplicate(25 * MS)) for n in range(1, 9))],
        nodes=ONE,
    ),
    schedule(
        "old Allocate requests are duplicated",
        "a stale Allocate asks for containers that the application already has",
        run_app(tasks(4, 60)),
        faults=[*((nth("am-1", "rm", "Allocate", n), Duplicate(50 * MS)) for n in range(1, 5))],
        nodes=TWO,
    ),
    schedule(
        "StartContainer is retried",
        "the node's replies are lost for a while",
        run_app(tasks(2, 50)),
        faults=[(running("node-1"), Cut("node-1", "am-1", 80 * MS))],
        heal_at=200 * MS,
        nodes=ONE,
    ),
    schedule(
        "StartContainer is duplicated after the container has exited",
        "the node must remember the container and not start it again",
        run_app([*tasks(1, 5), task("long", 150)]),
        faults=[
            *((nth("am-1", "node-1", "StartContainer", n), Duplicate(120 * MS)) for n in (1, 2))
        ],
        nodes=ONE,
    ),
    schedule(
        "a node is briefly partitioned",
        "the partition is shorter than the node's lease, so no container is lost",
        run_app(tasks(4, 40)),
        faults=[(running("node-1", 4), Partition((("node-1",), ("rm",)), 70 * MS))],
        heal_at=250 * MS,
        nodes=ONE,
    ),
    schedule(
        "a running node is declared dead",
        "it is partitioned for longer than its lease while its containers keep running",
        run_app(tasks(4, 300)),
        faults=[(running("node-1", 2), Partition((("node-1",), ("rm",)), 250 * MS))],
        heal_at=500 * MS,
        nodes=[[2048, 2, ""]] * 2,
    ),
    schedule(
        "a dead incarnation's registration arrives late",
        "the RM must not revive that incarnation as an empty node",
        run_app(tasks(2, 700)),
        faults=[
            (nth("node-1", "rm", "RegisterNode"), Duplicate(400 * MS)),
            (running("node-1", 2), Cut("node-1", "rm", 250 * MS)),
            (running("node-1", 2), Clog("rm", "node-1", 600 * MS)),
        ],
        heal_at=800 * MS,
        nodes=[[2048, 2, ""]],
    ),
    schedule(
        "a node is declared dead right after it registers",
        "it never received NodeRegistered, so its retry must get a Resync",
        run_app(tasks(2, 20)),
        faults=[
            (Doing("rm", "send", "NodeRegistered"), Partition((("node-1",), ("rm",)), 250 * MS))
        ],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "a registration is duplicated",
        "the duplicate arrives when the node is full and must change nothing",
        run_app(tasks(8, 100)),
        faults=[(nth("node-1", "rm", "RegisterNode"), Duplicate(70 * MS))],
        nodes=ONE,
    ),
    schedule(
        "a node crashes and restarts immediately",
        "its lease has not expired, but its containers are gone",
        run_app(tasks(4, 60)),
        faults=[(running("node-1", 4), Crash("node-1", 5 * MS, Survival.NOTHING))],
        heal_at=200 * MS,
        nodes=ONE,
    ),
    schedule(
        "a node crashes twice",
        "a StartContainer for an earlier incarnation arrives late",
        run_app(tasks(2, 60)),
        faults=[
            (nth("am-1", "node-1", "StartContainer", 1), Delay(60 * MS)),
            (running("node-1"), Crash("node-1", 2 * MS, Survival.NOTHING)),
            (At(130 * MS), Crash("node-1", 2 * MS, Survival.NOTHING)),
        ],
        heal_at=200 * MS,
        nodes=ONE,
    ),
    schedule(
        "a node crashes permanently",
        "its tasks must run on another node",
        run_app(tasks(6, 60)),
        faults=[(running("node-1", 3), Crash("node-1"))],
        nodes=TWO,
    ),
    schedule(
        "a container is killed",
        "its process dies, so its resources must be freed and its task run again",
        run_app(tasks(3, 60)),
        faults=[*((running("node-1", n), KillJob("node-1")) for n in (2, 3, 5))],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "all StartContainer messages are lost for a while",
        "the unused leases must be voided and granted again",
        run_app(tasks(4)),
        faults=[(At(0), Cut("am-1", "node-1", 250 * MS))],
        heal_at=250 * MS,
        nodes=ONE,
    ),
    schedule(
        "a StartContainer arrives after its lease was voided",
        "another application is already using those resources",
        run_app(tasks(1, 40), name="app-1"),
        run_app(tasks(2, 250), name="app-2", at=40 * MS, master="am-2"),
        faults=[
            (nth("am-1", "node-1", "StartContainer", 1), Delay(400 * MS)),
            (Doing("am-1", "send", "StartContainer", 2), Cut("am-1", "node-1", 350 * MS)),
        ],
        heal_at=600 * MS,
        nodes=TINY,
        masters=2,
    ),
    schedule(
        "an AM is paused while it holds a lease",
        "it resumes and uses the lease after it has been voided",
        run_app(tasks(1, 40), name="app-1"),
        run_app(tasks(2, 250), name="app-2", at=40 * MS, master="am-2"),
        faults=[(Doing("am-1", "send", "StartContainer"), Pause("am-1", 400 * MS))],
        heal_at=600 * MS,
        nodes=TINY,
        masters=2,
    ),
    schedule(
        "a StartContainer races with a void order",
        "both reach the node at about the same time",
        run_app(tasks(2, 80)),
        run_app(tasks(2, 80), name="app-2", at=60 * MS, master="am-2"),
        faults=[
            (nth("am-1", "node-1", "StartContainer", 1), Delay(155 * MS)),
            *((nth("am-1", "node-1", "StartContainer", n), Drop()) for n in range(3, 30)),
            (nth("am-1", "node-1", "StartContainer", 2), Delay(165 * MS)),
        ],
        heal_at=900 * MS,
        nodes=[[2048, 2, ""]],
        masters=2,
    ),
    schedule(
        "heartbeats are reordered",
        "a stale heartbeat lists an outdated set of containers",
        run_app(tasks(8, 150)),
        faults=[
            *((nth("node-1", "rm", "NodeHeartbeat", n), Delay(45 * MS)) for n in range(1, 12, 2))
        ],
        nodes=ONE,
    ),
    schedule(
        "a container's exit is reported repeatedly",
        "the RM's acknowledgements are lost",
        run_app(tasks(5, 15, LARGE)),
        faults=[(running("node-1"), Cut("rm", "node-1", 90 * MS))],
        heal_at=250 * MS,
        nodes=ONE,
    ),
    schedule(
        "a node's clock jumps forward",
        "the clock jumps by an hour, but leases must remain valid",
        run_app(tasks(9, 15)),
        faults=[(running("node-1", 2), JumpClock("node-1", 3_600_000 * MS))],
        nodes=ONE,
    ),
    schedule(
        "the RM's clock jumps back",
        "the RM must keep granting and voiding leases as before",
        run_app(tasks(9, 15)),
        faults=[(running("node-1", 2), JumpClock("rm", -3_600_000 * MS))],
        nodes=ONE,
    ),
    schedule(
        "FinishMaster overtakes RegisterMaster",
        "an application is killed immediately, and its registration is delayed",
        run_app(tasks(2)),
        kill_app("app-1", START + 3 * MS),
        faults=[(nth("am-1", "rm", "RegisterMaster"), Delay(60 * MS))],
        nodes=ONE,
    ),
    schedule(
        "FinishMaster is lost",
        "the AM must retry until the RM confirms it",
        run_app(tasks(2)),
        faults=[*((nth("am-1", "rm", "FinishMaster", n), Drop()) for n in (1, 2, 3))],
        nodes=ONE,
    ),
    schedule(
        "an application is killed while its tasks run",
        "another application may get its resources only after its containers have exited",
        run_app(tasks(4, 300), name="app-1"),
        run_app(tasks(4, 40), name="app-2", at=50 * MS, master="am-2"),
        kill_app("app-1", 150 * MS),
        nodes=ONE,
        masters=2,
    ),
    schedule(
        "an application is killed while most of its tasks wait",
        "its pending asks must be canceled",
        run_app(tasks(40, 300)),
        kill_app("app-1", 150 * MS),
        faults=[(At(145 * MS), Cut("rm", "node-2", 60 * MS))],
        heal_at=210 * MS,
        nodes=TWO,
    ),
    schedule(
        "a kill order to a node is lost",
        "the RM must repeat the order until the node reports the exits",
        run_app(tasks(4, 2500)),
        kill_app("app-1", 150 * MS),
        faults=[(At(145 * MS), Cut("rm", "node-1", 80 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "a killed application's FinishMaster is lost",
        "the AM must retry, and must complete both KillApp calls",
        run_app(tasks(4, 1500), name="app-1"),
        kill_app("app-1", 150 * MS),
        kill_app("app-1", 180 * MS),
        faults=[(At(145 * MS), Cut("am-1", "rm", 80 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "RegisterMaster is duplicated after the application has finished",
        "the duplicate must not revive the application",
        run_app(tasks(1, 10)),
        faults=[(nth("am-1", "rm", "RegisterMaster"), Duplicate(250 * MS))],
        heal_at=300 * MS,
        nodes=ONE,
    ),
    schedule(
        "an application is killed before it registers",
        "the RM does not know the application yet",
        run_app(tasks(2), name="app-1"),
        kill_app("app-1", 20 * MS),
        kill_app("app-2", 30 * MS),
        run_app(tasks(2), name="app-2", at=40 * MS),
        faults=[(At(0), Cut("am-1", "rm", 100 * MS))],
        heal_at=150 * MS,
        nodes=ONE,
    ),
    schedule(
        "an application is killed and also rejected",
        "KillApp must complete although the RM never admits the application",
        run_app(tasks(2), queue="nowhere"),
        kill_app("app-1", START + 1 * MS),
        nodes=ONE,
    ),
    schedule(
        "applications without tasks",
        "they have nothing to run, but one must still be rejected",
        run_app([]),
        run_app([], name="app-2", queue="nowhere"),
        nodes=ONE,
    ),
    schedule(
        "one AM gets three applications with the same name",
        "the name belongs to the first, even after it has finished",
        run_app(tasks(2, 100)),
        run_app(tasks(3), at=30 * MS),
        run_app(tasks(4), at=600 * MS),
        nodes=ONE,
    ),
    schedule(
        "one task needs a whole node",
        "it runs among small tasks of the same application",
        run_app([*tasks(6, 20, SMALL), task("whole", 20, (4096, 4))]),
        nodes=ONE,
    ),
    schedule(
        "tasks run on nodes that they do not prefer",
        "the asks for their preferred nodes must be canceled",
        run_app(
            [
                task("s1", 26, (256, 1), prefers="node-1"),
                task("s2", 31, (256, 1), priority=1),
                task("s3", 13, (256, 1), priority=1),
                *(
                    task(f"m{n}", steps, (2048, 1), prefers="node-3")
                    for n, steps in enumerate((10, 5, 12, 62))
                ),
            ],
            queue="plain",
            at=0,
        ),
        faults=[(At(0), Pause("node-1", 297 * MS))],
        heal_at=400 * MS,
        nodes=[[2048, 2, ""], [2048, 2, ""], [4096, 2, ""]],
    ),
    exact(  # This schedule is too long to repeat with extra faults.
        schedule(
            "one task is killed repeatedly",
            "it must be run again until it completes",
            run_app(tasks(1, 30)),
            faults=[
                (Doing("node-1", "send", "Started", n), KillJob("node-1")) for n in range(1, 11)
            ],
            heal_at=1_000 * MS,
            nodes=ONE,
        )
    ),
    exact(  # This schedule is too long to repeat with extra faults.
        schedule(
            "a partition lasts a long time",
            "registrations, requests, kills and starts must all be retried until it heals",
            run_app(tasks(1, 10, (8192, 8)), name="large"),
            run_app(tasks(1, 10), name="unstarted"),
            run_app(tasks(1, 10), name="wishing", master="am-2"),
            run_app(tasks(1, 10), name="killed", master="am-2"),
            run_app(tasks(1, 10), name="unregistered", at=60 * MS, master="am-2"),
            kill_app("killed", 60 * MS, "am-2"),
            faults=[
                (At(0), Cut("node-2", "rm", 1_600 * MS)),
                (At(0), Cut("am-1", "node-1", 1_600 * MS)),
                (At(50 * MS), Cut("am-2", "rm", 1_550 * MS)),
            ],
            heal_at=1_600 * MS,
            nodes=[[4096, 4, ""], [8192, 8, ""]],
            masters=2,
        )
    ),
)


def load(containers: int) -> Scenario:
    """Return a fault-free scenario in which one application runs ``containers`` tasks on two nodes."""
    return scenario(run_app(tasks(containers)), nodes=TWO)
