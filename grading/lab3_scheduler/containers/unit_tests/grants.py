"""Unit tests of a ResourceManager with different kinds of nodes and asks, and with many containers."""

from __future__ import annotations

from collections import Counter
from itertools import permutations

from distlab.core import SECOND
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from grading.lab3_scheduler.containers.cluster import GPU, KEY, QUEUES
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.manager import HEARTBEAT, ROUNDS, ManagerBench
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.scheduling import BAD_RESOURCES, Ask, Resources

APP = "app-1"
SIZE = Resources(256, 1)
ROOMY = Resources(2**20, 1024)
MANY = 300


class _Manager(Bench):
    """An RM with one application and two roomy nodes, of which one has a label. No lease expires during a test."""

    answered_kinds = ManagerBench.answered_kinds

    def __init__(self, solution: Solution) -> None:
        config = p.ManagerConfig(KEY, QUEUES, node_lease=5 * SECOND, unused_lease=60 * SECOND)
        super().__init__(solution.module("manager").ResourceManager, config, "rm")
        self.advance(config.election + 2 * config.recovery)
        self.beats = self.number = 0
        for node, label in (("node-1", ""), ("node-2", GPU)):
            self.deliver(p.RegisterNode(1, ROOMY, "rack", label), node)
        self.deliver(p.RegisterMaster(APP, "default"), "am-1")

    def beat(self, *exits: p.Completed) -> None:
        """Let both nodes send a heartbeat. The one without a label reports these exits."""
        self.advance(HEARTBEAT)
        self.beats += 1
        self.deliver(p.NodeHeartbeat(1, 1, self.beats, (), exits), "node-1")
        self.deliver(p.NodeHeartbeat(1, 1, self.beats, (), ()), "node-2")

    def allocate(self, *asks: Ask) -> None:
        self.number += 1
        self.deliver(p.Allocate(APP, 1, 1, self.number, asks, ()), "am-1")

    def ask_and_wait(self, *asks: Ask) -> None:
        self.allocate(*asks)
        for _ in range(ROUNDS):
            self.beat()

    def leases(self) -> set[p.Lease]:
        return {signed.lease for reply in self.said(p.Allocated) for signed in reply.grants}


def counts_toward_alike_asks(solution: Solution) -> None:
    """SC-C1: "If that ask is no longer listed or its count has reached zero, the RM must subtract the grant from
    another ask with the same size and label".
    """
    first, alike = Ask(SIZE, 2), Ask(SIZE, 2, priority=1)
    unlike = (Ask(Resources(512, 1), 2), Ask(Resources(256, 2), 2), Ask(SIZE, 2, label=GPU))
    orders = [(*unlike, alike), (alike, *unlike), *permutations((Ask(SIZE, 1), alike))]
    for asks in orders:
        rm = _Manager(solution)
        rm.ask_and_wait(first)
        if rm.leases():
            return  # This RM grants in its reply, so no grant is undelivered.
        rm.ask_and_wait(*asks)
        rm.allocate()
        granted = Counter((lease.resources, lease.label) for lease in rm.leases())
        for (size, label), count in granted.items():
            wanted = sum(ask.count for ask in asks if (ask.capability, ask.label) == (size, label))
            require(
                count <= wanted,
                "The ResourceManager granted too many containers after an AM changed its asks to "
                f"{words.requests(asks)}. It must subtract each of two undelivered grants of "
                f"{words.size(SIZE)} from an ask with the same size and label.",
                f"at most {wanted} of {words.size(size)} with {words.label(label)}",
                words.counted(count, "container"),
            )


def many_containers(solution: Solution) -> None:
    """SC-L1: Each lease "must appear in the reply" to the next new ``Allocate``, and the RM must "pass the exit on"."""
    rm = _Manager(solution)
    for _ in range(2 * ROUNDS):
        if (missing := MANY - len(rm.leases())) > 0:
            rm.allocate(Ask(SIZE, missing))
            rm.beat()
    rm.allocate()
    exits = {p.Completed(lease.container, p.Exit.DONE) for lease in rm.leases()}
    require(
        len(exits) == MANY,
        "The ResourceManager granted the wrong number of containers. "
        f"An AM kept asking for the rest of {MANY}, which all fit on one node.",
        words.counted(MANY, "container"),
        words.counted(len(exits), "container"),
    )
    for _ in range(ROUNDS):
        noted = {number for answer in rm.said(p.NodeAnswer) for number in answer.noted}
        rm.beat(*sorted((one for one in exits if one.container not in noted), key=str))
        rm.allocate()
    told = exits & {one for reply in rm.said(p.Allocated) for one in reply.completed}
    require(
        told == exits,
        f"The ResourceManager did not pass on to the AM exactly the {MANY} exits that a node had "
        "reported in one heartbeat.",
        words.counted(MANY, "exit"),
        words.counted(len(told), "exit"),
    )


def invalid_node(solution: Solution) -> None:
    """SC-L1: "If the scheduler raises ``Refused``, reply ``NodeRefused`` with its code"."""
    rm = ManagerBench(solution)
    replies = sent(
        rm.deliver(p.RegisterNode(3, Resources(0, 0), "rack", ""), "node-2"), to="node-2"
    )
    require(
        set(replies) == {p.NodeRefused(3, BAD_RESOURCES)},
        "The ResourceManager did not send the right NodeRefused to a node without memory or CPU cores. "
        "It must carry the node's incarnation and the scheduler's code.",
        p.NodeRefused(3, BAD_RESOURCES),
        ", ".join(map(str, replies)) or "no reply",
    )
