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
        expect(
            words.start(self.launch(lease, p.Task(task))),
            words.start(result),
            f"The NM handled a StartContainer incorrectly. {rule}",
        )

    def start_container(self, number: int) -> p.SignedLease:
        lease = self.lease(number)
        self.expect_start(
            lease, "runs", "With a valid lease, it must run the task and reply Started."
        )
        return lease


def registers(solution: Solution) -> None:
    config = p.NodeConfig("rm", KEY, Resources(2048, 2), "rack-1", "gpu")
    node = Bench(solution.module("node_manager").NodeManager, config, "node-1")
    node.advance(80 * MS)
    requests = node.said(p.RegisterNode, to="rm")
    require(
        len(requests) >= 3,
        "The NM sent the RM too few RegisterNode messages. "
        "It must send one per config.heartbeat until the RM replies.",
        "at least 3 within 80 ms",
        words.counted(len(requests), "message"),
    )
    last = requests[-1]
    expect(
        (last.capacity, last.rack, last.label),
        (Resources(2048, 2), "rack-1", "gpu"),
        "The NM's RegisterNode has the wrong capacity, rack or label. They must come from its config.",
    )
    node.deliver(p.NodeRegistered(last.life, 1), "rm")
    node.advance(80 * MS)
    beats = node.said(p.NodeHeartbeat, to="rm")
    numbers = [beat.number for beat in beats]
    require(
        len(set(numbers)) >= 2 and numbers == sorted(numbers),
        "The NM did not send heartbeats with increasing numbers. "
        "Once registered, it must send one per config.heartbeat.",
        "increasing numbers, such as [1, 2, 3, 4]",
        numbers,
    )
    expect(
        f"life {beats[0].life}, epoch {beats[0].epoch}",
        f"life {last.life}, epoch 1",
        "The NM's heartbeat has the wrong incarnation or epoch. It must carry those from NodeRegistered.",
    )


def runs_a_task(solution: Solution) -> None:
    node = _Node(solution)
    lease = node.start_container(1)
    container = lease.lease.container
    expect(
        words.containers(node.beat().running),
        "container 1.1",
        "After a container started, the NM sent no heartbeat that lists exactly that container as running.",
    )
    expect(
        words.containers(node.node.probe().running),
        "container 1.1",
        "The NM's probe lists the wrong containers as running.",
    )
    node.finish_job(node.jobs[0])
    expect_done(
        node,
        lease,
        "After a task finished, the NM's next heartbeat did not report exactly its exit, DONE.",
    )
    node.answer()
    expect_done(
        node,
        lease,
        "The NM did not repeat an exit in its next heartbeat. "
        "It must repeat the exit until the RM lists it in `noted`.",
    )
    node.answer(noted=(container,))
    beat = node.beat()
    expect(
        words.containers(beat.running),
        "no containers",
        "The NM's heartbeat lists a container as running, although its only container has ended.",
    )
    expect(
        words.exits(beat.completed),
        "no ended containers",
        "The NM still reports an exit, although the RM has listed its only exit in `noted`.",
    )
    expect(
        words.containers(node.node.probe().untold),
        "no containers",
        "The NM's probe still lists a container in `untold`, although the RM has acknowledged its only exit.",
    )


def refuses_a_forged_lease(solution: Solution) -> None:
    node = _Node(solution)
    lease = node.lease(1)
    node.expect_start(
        structs.replace(lease, mac=bytes(32)), p.BAD_SIGNATURE, "It must refuse a forged lease."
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
        "A duplicate must get the reply Started, and start nothing.",
    )
    node.expect_start(lease, p.USED, "It must refuse a used lease with a different task.", "t2")
    node.finish_job(node.jobs[0])
    node.beat()
    node.answer(noted=(lease.lease.container,))
    node.expect_start(
        lease,
        "Started",
        "It must recognize a duplicate even after the exit was acknowledged.",
    )


def follows_orders(solution: Solution) -> None:
    for order in ("void", "kill"):
        node = _Node(solution)
        lease = node.lease(1)
        node.answer(**{order: (lease.lease.container,)})
        expect(
            words.exits(node.beat().completed),
            "container 1.1 ended as UNUSED",
            f"The NM did not report the right exit after the order `{order}`. "
            "That order must end a container even if the NM has never seen its lease.",
        )
        node.expect_start(
            lease, p.VOID, "It must never start a task in a container that has ended."
        )
    node = _Node(solution)
    container = node.start_container(1).lease.container
    node.answer(void=(container,))
    expect(
        words.exits(node.beat().completed),
        "no ended containers",
        "The NM reported an exit after the order `void`, which must not end a running container.",
    )
    node.answer(kill=(container,))
    expect(
        words.exits(node.beat().completed),
        "container 1.1 ended as KILLED",
        "The NM did not report the right exit after the order `kill` for a running container.",
    )
    expect(
        words.counted(len(node.jobs), "job"),
        "no jobs",
        "The NM did not cancel the job of a killed container.",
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
            "After a crash, the NM did not register with a higher incarnation number. "
            "The number survives only if its file and directory are synced.",
            f"a number above {old}",
            f"the number {node.life}",
        )
        node.deliver(p.NodeRegistered(old, 1), "rm")
        require(
            sent(node.advance(25 * MS), p.RegisterNode),
            "The NM stopped sending RegisterNode after a NodeRegistered for an earlier incarnation, "
            "which it must ignore.",
            "another RegisterNode",
            "none",
        )


def ignores_an_old_answer(solution: Solution) -> None:
    node = _Node(solution)
    old = node.life
    node.crash()
    for request in sent(node.start() + node.advance(25 * MS), p.RegisterNode):
        node.life = request.life
    node.deliver(p.NodeRegistered(node.life, 1), "rm")
    node.answer()
    node.advance(1)
    node.deliver(p.NodeAnswer(old, 1, node.time, (), (node.lease(1).lease.container,), ()), "rm")
    expect(
        words.exits(node.beat().completed),
        "no ended containers",
        "The NM followed an order in a NodeAnswer for an earlier incarnation, which it must ignore.",
    )
