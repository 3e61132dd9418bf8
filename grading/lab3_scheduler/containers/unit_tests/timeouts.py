"""Unit tests that lengthen one timeout at a time, while other messages keep arriving.

The defaults are so close together that a cluster run cannot tell which of them a program uses. The bounds are wide,
because a program may look for expired timeouts only periodically.
"""

from __future__ import annotations

from distlab.core import MS, SECOND
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, require, sent
from grading.lab3_scheduler.containers.cluster import KEY
from grading.lab3_scheduler.containers.unit_tests.manager import ROOM, ManagerBench
from labs.lab3_scheduler import cluster as p

TIMEOUT = SECOND
CHECKS = ((TIMEOUT // 2, False), (2 * TIMEOUT + 100 * MS, True))
"""The times at which a test looks, each with whether the timeout must have expired by then."""
BEAT = 20 * MS
PATIENCE = 20


def unused_lease(solution: Solution) -> None:
    """The RM cancels an unused lease after ``config.unused_lease``, although its AM and its node stay in touch."""
    rm = ManagerBench(solution, p.ManagerConfig(KEY, unused_lease=TIMEOUT))
    rm.register("app-1")
    _get_container(rm)
    granted_at = rm.time
    for elapsed, is_due in CHECKS:
        while rm.time < granted_at + elapsed:
            rm.advance(BEAT)
            rm.allocate("app-1", 0)
            rm.beat()
        require(
            any(answer.void or answer.kill for answer in rm.said(p.NodeAnswer)) == is_due,
            f"The ResourceManager had {'not' if is_due else 'already'} canceled a lease that was unused "
            f"for {elapsed // MS} ms. Its timeout (config.unused_lease) is {TIMEOUT // MS} ms in this "
            "test, and runs from the grant.",
            f"an order to void the container after about {TIMEOUT // MS} ms",
            "no such order" if is_due else "an earlier order",
        )


def node_lease(solution: Solution) -> None:
    """The RM declares a silent node dead after ``config.node_lease``, although the AM and another node are alive."""
    rm = ManagerBench(solution, p.ManagerConfig(KEY, node_lease=TIMEOUT))
    rm.register("app-1")
    rm.beat((_get_container(rm),))
    silent_since = rm.time
    rm.deliver(p.RegisterNode(1, ROOM, "rack", ""), "node-2")
    beats = 0
    for elapsed, is_due in CHECKS:
        while rm.time < silent_since + elapsed:
            rm.advance(BEAT)
            beats += 1
            rm.deliver(p.NodeHeartbeat(1, rm.epoch, beats, (), ()), "node-2")
            rm.allocate("app-1", 0)
        require(
            any(answer.completed for answer in rm.said(p.Allocated)) == is_due,
            f"The ResourceManager had {'not' if is_due else 'already'} reported a container as lost when "
            f"its node had been silent for {elapsed // MS} ms. Its timeout (config.node_lease) is "
            f"{TIMEOUT // MS} ms in this test.",
            f"the exit LOST after about {TIMEOUT // MS} ms",
            "no exit" if is_due else "an earlier exit",
        )


def _get_container(rm: ManagerBench) -> int:
    granted = rm.get("app-1", 1)
    require(
        granted,
        "The ResourceManager did not grant a container that fits on the node.",
        "1 container granted",
        "no containers granted",
    )
    return granted[0]


def node_patience(solution: Solution) -> None:
    """A registered NM stays with a silent RM for ``config.patience`` messages."""
    config = p.NodeConfig("rm", KEY, standby=("rm-2",), patience=PATIENCE)
    node = Bench(solution.module("node_manager").NodeManager, config, "node-1")
    node.advance(2 * BEAT)
    for request in node.said(p.RegisterNode)[-1:]:
        node.deliver(p.NodeRegistered(request.life, 1), "rm")
    _check_patience(node, "NodeManager")


def master_patience(solution: Solution) -> None:
    """A registered AM stays with a silent RM for ``config.patience`` messages."""
    config = p.MasterConfig("rm", standby=("rm-2",), patience=PATIENCE)
    master = Bench(solution.module("master").ApplicationMaster, config, "am-1")
    master.call(p.RunApp(p.AppSpec("app-1", (p.Task("t1"),))))
    master.advance(2 * BEAT)
    master.deliver(p.MasterRegistered("app-1", 1, 1), "rm")
    _check_patience(master, "ApplicationMaster")


def _check_patience(bench: Bench, role: str) -> None:
    # SC-C3 allows two messages per interval, so even the fastest sender has patience left after this time.
    effects = bench.advance((PATIENCE // 2 - 2) * bench.config.heartbeat)
    require(
        not sent(effects, to="rm-2"),
        f"The {role} switched to the standby ResourceManager too early. It must do so after "
        f"config.patience unanswered messages ({PATIENCE} in this test).",
        f"about {PATIENCE} messages to the active ResourceManager first",
        f"only {len(sent(effects, to='rm'))}",
    )
