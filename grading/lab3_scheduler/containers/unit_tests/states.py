"""Unit tests that give a NodeManager each order or late message in each state of a container."""

from __future__ import annotations

from functools import partial
from itertools import product

from msgspec import structs

from distlab.core import MS, Failed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.node_manager import NodeBench, check_steps
from labs.lab3_scheduler import cluster as p

_STATES = {
    "is running": None,
    "has exited": p.Exit.DONE,
    "has failed": p.Exit.FAILED,
    "was killed": p.Exit.KILLED,
}


class _Node(NodeBench):
    def end(self, container: int, how: p.Exit | None) -> None:
        """End the only running container in this way. With None, it keeps running."""
        if how == p.Exit.KILLED:
            self.answer(kill=(container,))
        elif how == p.Exit.DONE:
            self.finish_job(self.jobs[0])
        elif how == p.Exit.FAILED:
            self._handle(self.jobs.pop(), Failed("killed", None))


def late_messages_change_nothing(solution: Solution) -> None:
    """Late orders, duplicate starts and the lease's expiry must not change the state of a started container."""
    for (state, how), is_noted in product(_STATES.items(), (False, True)):
        if is_noted and how is None:
            continue
        node = _Node(solution)
        lease = node.lease(1)
        container = lease.lease.container
        again = partial(node.launch, lease)
        check_steps([("a valid lease", again, "runs")])
        node.end(container, how)
        node.beat()
        node.answer(noted=(container,) * is_noted)
        node.answer(void=(container,))
        node.answer(kill=() if how is None else (container,))
        name = f"of a container that {state}"
        other = partial(node.launch, lease, p.Task("t2"))
        check_steps([(f"the lease {name}, but a different task", other, p.USED)])
        node.answer(time=lease.lease.expiry + 100 * MS)
        check_steps([(f"the task and the expired lease {name}", again, "Started")])
        beat = node.beat()
        running, exits = ((container,), ()) if how is None else ((), (p.Completed(container, how),))
        require(
            is_noted or (beat.running, beat.completed) == (running, exits),
            f"The NodeManager's heartbeat is wrong for a container that {state}. "
            "Late orders, duplicate start requests and the lease's expiry must not change its report.",
            f"{words.exits(exits)}; {words.containers(running)} running",
            f"{words.exits(beat.completed)}; {words.containers(beat.running)} running",
        )


def unstarted_containers_end(solution: Solution) -> None:
    """After an order, a NodeManager must report the exit of a container that never started, whatever came before.

    It may report the exit earlier, because no reply acknowledges it.
    """
    for order, is_forged, is_expired in product(("void", "kill"), (False, True), (False, True)):
        node = NodeBench(solution)
        lease = node.lease(1)
        history = "No task was started in container 1.1."
        if is_forged:
            start = partial(node.launch, structs.replace(lease, mac=bytes(32)))
            check_steps([("a forged lease", start, p.BAD_SIGNATURE)])
            history += " The NodeManager refused a forged copy of its lease."
        rm_ahead = lease.lease.expiry + 100 * MS if is_expired else 0
        if is_expired:
            node.answer(time=node.time + rm_ahead)
            check_steps([("an expired lease", partial(node.launch, lease), p.EXPIRED)])
            history += " The NodeManager refused its lease as expired."
        node.beat()
        for _ in range(2):
            node.answer(time=node.time + rm_ahead, **{order: (lease.lease.container,)})
            expect(
                words.exits(node.beat().completed),
                "container 1.1 ended as UNUSED",
                f"The NodeManager's heartbeat does not report the right exit after the order `{order}`. "
                f"{history} Each heartbeat must report the exit until it is acknowledged.",
            )
