"""Unit tests in which a node's peers are silent for nearly as long as the failure model allows."""

from __future__ import annotations

from distlab.core import MS, SECOND
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.manager import ROOM, ManagerBench
from labs.lab3_scheduler import cluster as p

OUTAGE = 44 * SECOND
INTERVAL = 100 * MS
"""The heartbeat interval in these tests."""
LATER = f"after {OUTAGE // SECOND} s"


def node_keeps_trying(solution: Solution) -> None:
    """SC-L1: "A sender repeats its request once per ``config.heartbeat`` until the reply arrives"."""
    for is_registered in (False, True):
        config = p.NodeConfig("rm", KEY, heartbeat=INTERVAL)
        node = Bench(solution.module("node_manager").NodeManager, config, "node-1")
        node.advance(2 * INTERVAL)
        for request in node.said(p.RegisterNode)[-1:] if is_registered else ():
            node.deliver(p.NodeRegistered(request.life, 1), "rm")
        node.advance(OUTAGE)
        require(
            sent(node.advance(SECOND), p.RegisterNode, p.NodeHeartbeat),
            f"The NodeManager had stopped sending to the ResourceManager {LATER} without a reply. It must "
            "keep sending, because the network may still heal.",
            "a registration or a heartbeat within 1 s",
            "no message",
        )


def master_keeps_trying(solution: Solution) -> None:
    """SC-L1: "A sender repeats its request once per ``config.heartbeat`` until the reply arrives"."""
    config = p.MasterConfig("rm", heartbeat=INTERVAL)
    master = Bench(solution.module("master").ApplicationMaster, config, "am-1")
    requests = {"app-1": p.RegisterMaster, "app-2": p.Allocate, "app-3": p.FinishMaster}
    for app in requests:
        master.call(p.RunApp(p.AppSpec(app, (p.Task("t1"),))))
    master.advance(2 * INTERVAL)
    for app in ("app-2", "app-3"):
        master.deliver(p.MasterRegistered(app, 1, 1), "rm")
    master.call(p.KillApp("app-3"))
    master.advance(OUTAGE)
    repeated = sent(master.advance(SECOND), p.RegisterMaster, p.Allocate, p.FinishMaster)
    for app, kind in requests.items():
        require(
            any(request.app == app for request in repeated),
            f"The ApplicationMaster had stopped sending {kind.__name__} for application {app!r} {LATER} "
            "without a reply. It must keep sending, because the network may still heal.",
            f"the message {kind.__name__} within 1 s",
            "no message about that application",
        )


def manager_remembers(solution: Solution) -> None:
    """SC-L1: The RM resends its reply "if the same number arrives again", refuses a name that "has ever finished",
    and must "remember the newest incarnation of every node, even a dead one".
    """
    rm = ManagerBench(solution)
    for app in ("finished", "running"):
        rm.register(app)
    rm.deliver(p.FinishMaster("finished", 1), "master of finished")
    request = p.Allocate("running", 1, 1, 1, (), ())
    rm.deliver(request, "master of running")
    rm.advance(OUTAGE)
    for message, sender, what, wanted in (
        (request, "master of running", "an AM repeated its Allocate", p.Allocated),
        (
            p.RegisterMaster("finished", "default"),
            "master of finished",
            "a finished application's registration arrived again",
            p.MasterRefused,
        ),
        (
            p.RegisterNode(1, ROOM, "rack", ""),
            "node-1",
            "a dead incarnation's registration arrived again",
            p.Resync,
        ),
    ):
        replies = sent(rm.deliver(message, sender), to=sender)
        require(
            any(isinstance(reply, wanted) for reply in replies),
            f"The ResourceManager gave the wrong reply when, {LATER} without messages, {what}. It must "
            "remember applications and nodes, however long a fault lasts.",
            f"the message {wanted.__name__}",
            words.messages(replies),
        )
