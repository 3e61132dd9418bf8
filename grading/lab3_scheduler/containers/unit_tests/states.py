"""A unit test that gives a NodeManager each late message in each state of a started container."""

from __future__ import annotations

from functools import partial
from itertools import product

from distlab.core import MS, Failed
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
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
            f"A container {state}. Then late orders and duplicate requests to start it arrived, and its "
            "lease expired. None of these may change what the NodeManager reports about it.",
            f"{words.exits(exits)}; {words.containers(running)} running",
            f"{words.exits(beat.completed)}; {words.containers(beat.running)} running",
        )
