"""The unit tests of part 7A, for the cases of the handout that the simulated runs seldom reach."""

from __future__ import annotations

from distlab.core import MS
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab7_tasks.runtime.cluster import HEAD
from grading.lab7_tasks.runtime.unit_tests import MACHINE, NodeBench, task
from labs.lab7_tasks import protocol as p
from labs.lab7_tasks.tasks import CPU, Error, ErrorKind


def errors_are_unchanged(solution: Solution) -> None:
    for kind in (ErrorKind.APPLICATION, ErrorKind.LOST):
        node, error = NodeBench(solution), Error(kind, "x", b"details")
        node.assign(task("a", "x"))
        node.tell(HEAD, p.Unavailable("x", error))
        if node.eventually(node.outcomes):
            reason = "Task 'a' was not finished with exactly the error of its argument."
            expect(node.outcomes()[0][1], error, reason)


def repeated_arrival(solution: Solution) -> None:
    node, error = NodeBench(solution), Error(ErrorKind.LOST, "x")
    node.tell(MACHINE, p.Get(1, ("x", "y")))
    node.tell(HEAD, p.Unavailable("x", error), p.Unavailable("x", error))
    reason = (
        "object_ready was called twice for 'x', and the node replied although 'y' was not ready."
    )
    require(not node.said(p.Got), reason)


def success_despite_cancellation(solution: Solution) -> None:
    node = NodeBench(solution)
    node.assign(task("a"))
    if node.started():
        node.tell(HEAD, p.CancelTask("a"))
        node.put("a")
        node.tell(MACHINE, p.Done("a"))
        if node.eventually(node.outcomes):
            reason = "Task 'a' succeeded before the interrupt reached it, but was not reported as a success."
            expect(node.outcomes()[-1], ("a", None), reason)


def released_wait(solution: Solution) -> None:
    node = NodeBench(solution)
    node.tell(MACHINE, p.Wait(1, ("x",), 1, timeout=100 * MS), p.Release(1))
    node.advance(200 * MS)
    require(not node.said(p.Waited), "The node replied to a wait that had been released.")


def fractions_add_up(solution: Solution) -> None:
    node, tasks = NodeBench(solution), [task(f"t{n}", resources=((CPU, 0.05),)) for n in range(20)]
    node.assign(*tasks)
    reason = (
        "The node started the wrong number of tasks. "
        "Its 1 CPU has room for all 20 tasks, which need 0.05 each."
    )
    expect(len(node.started()), 20, f"{reason} Pool avoids rounding errors.")


def nothing_always_fits(solution: Solution) -> None:
    node = NodeBench(solution)
    node.assign(task("a"), task("b"))
    if len(started := node.started()) != 1:
        return
    node.tell(MACHINE, p.Get(1, ("x",), started[0]))
    node.put("x")  # the blocked task takes its CPU back, although the other task is using it
    node.assign(task("c", resources=((CPU, 0),)), task("d", resources=()))
    for name in "cd":
        reason = f"Task {name!r} needs no CPU, but did not start while all CPUs were in use."
        require(name in node.started(), reason)


def many_tasks(solution: Solution, count: int) -> None:
    """Queue tasks for one CPU, and finish them one by one while the driver waits for all of their results."""
    node, names = NodeBench(solution, capacity=10 * count), tuple(f"t{n}" for n in range(count))
    node.assign(*map(task, names))
    node.tell(MACHINE, p.Get(1, names))
    for number in range(count):
        for name in node.started()[number : number + 1]:
            node.tell(MACHINE, p.Create(name, 10), p.Sealed(name), p.Done(name))
