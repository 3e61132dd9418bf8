"""The checks of one NodeManager. They send the messages of the RM and of an AM."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.node_manager import NodeBench, expect_done
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import Resources


class _Node(NodeBench):
    def expect_start(self, lease: p.SignedLease, result: str, rule: str, task: str = "t1") -> None:
        expect(words.start(self.launch(lease, p.Task(task))), words.start(result), rule)

    def start_container(self, number: int) -> p.SignedLease:
        lease = self.lease(number)
        self.expect_start(
            lease, "runs", "With a valid lease, an NM must run the task and reply Started."
        )
        return lease


def registers(solution: Solution) -> None:
    config = p.NodeConfig("rm", KEY, Resources(2048, 2), "rack-1", "gpu")
    node = Bench(solution.module("node_manager").NodeManager, config, "node-1")
    node.advance(80 * MS)
    requests = node.said(p.RegisterNode, to="rm")
    require(
        len(requests) >= 3,
        "An NM must send RegisterNode once per config.heartbeat until the RM replies.",
        "at least 3 within 80 ms",
        len(requests),
    )
    last = requests[-1]
    expect(
        (last.capacity, last.rack, last.label),
        (Resources(2048, 2), "rack-1", "gpu"),
        "RegisterNode must carry the capacity, rack and label from the NM's config.",
    )
    node.deliver(p.NodeRegistered(last.life, 1), "rm")
    node.advance(80 * MS)
    beats = node.said(p.NodeHeartbeat, to="rm")
    numbers = [beat.number for beat in beats]
    require(
        len(set(numbers)) >= 2 and numbers == sorted(numbers),
        "A registered NM must send a NodeHeartbeat with the next number once per config.heartbeat.",
        "increasing numbers, such as [1, 2, 3, 4]",
        numbers,
    )
    expect(
        f"life {beats[0].life}, epoch {beats[0].epoch}",
        f"life {last.life}, epoch 1",
        "A heartbeat must carry the incarnation and the epoch from NodeRegistered.",
    )


def runs_a_task(solution: Solution) -> None:
    node = _Node(solution)
    lease = node.start_container(1)
    container = lease.lease.container
    expect(
        words.containers(node.beat().running),
        "container 1.1",
        "A heartbeat must list the running containers.",
    )
    expect(
        words.containers(node.node.probe().running),
        "container 1.1",
        "The probe must list a running container.",
    )
    node.finish_job(node.jobs[0])
    expect_done(
        node, lease, "When a task has finished, the next heartbeat must report the exit DONE."
    )
    node.answer()
    expect_done(node, lease, "An NM must repeat an exit until the RM lists it in `noted`.")
    node.answer(noted=(container,))
    beat = node.beat()
    expect(
        words.containers(beat.running),
        "no containers",
        "A heartbeat must not list an ended container as running.",
    )
    expect(
        words.exits(beat.completed),
        "no ended containers",
        "An NM must stop reporting an exit that the RM has listed in `noted`.",
    )
    expect(
        words.containers(node.node.probe().untold),
        "no containers",
        "The probe must not list an acknowledged exit.",
    )


def refuses_a_forged_lease(solution: Solution) -> None:
    node = _Node(solution)
    lease = node.lease(1)
    node.expect_start(
        structs.replace(lease, mac=bytes(32)), p.BAD_SIGNATURE, "An NM must refuse a forged lease."
    )
    node.expect_start(
        lease, "runs", "A forged lease must not affect the container whose ID it carries."
    )


def starts_once(solution: Solution) -> None:
    node = _Node(solution)
    lease = node.start_container(1)
    node.expect_start(
        lease,
        "Started",
        "A duplicate StartContainer must get the reply Started, and start nothing.",
    )
    node.expect_start(lease, p.USED, "An NM must refuse a used lease with a different task.", "t2")
    node.finish_job(node.jobs[0])
    node.beat()
    node.answer(noted=(lease.lease.container,))
    node.expect_start(
        lease,
        "Started",
        "An NM must recognize a duplicate StartContainer even after the exit was acknowledged.",
    )


def follows_orders(solution: Solution) -> None:
    for order in ("void", "kill"):
        node = _Node(solution)
        lease = node.lease(1)
        node.answer(**{order: (lease.lease.container,)})
        expect(
            words.exits(node.beat().completed),
            "container 1.1 ended as UNUSED",
            f"The order `{order}` must end a container even if the NM has never seen its lease.",
        )
        node.expect_start(
            lease, p.VOID, "An NM must never start a task in a container that has ended."
        )
    node = _Node(solution)
    container = node.start_container(1).lease.container
    node.answer(void=(container,))
    expect(
        words.exits(node.beat().completed),
        "no ended containers",
        "The order `void` must not end a running container.",
    )
    node.answer(kill=(container,))
    expect(
        words.exits(node.beat().completed),
        "container 1.1 ended as KILLED",
        "The order `kill` must end a running container.",
    )
    expect(
        words.counted(len(node.jobs), "job"),
        "no jobs",
        "An NM must cancel the job of a killed container.",
    )


def restarts(solution: Solution) -> None:
    node = _Node(solution)
    for _ in range(2):
        old = node.life
        node.crash()
        for request in sent(node.start() + node.advance(25 * MS), p.RegisterNode):
            node.life = request.life
        require(
            node.life > old,
            "After a crash, an NM must register with a higher incarnation number. Sync the file and its directory.",
            f"a number above {old}",
            node.life,
        )
        node.deliver(p.NodeRegistered(old, 1), "rm")
        require(
            sent(node.advance(25 * MS), p.RegisterNode),
            "An NM must ignore a NodeRegistered for an earlier incarnation.",
            "another RegisterNode",
            "none",
        )
