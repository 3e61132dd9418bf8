"""Unit tests of the job scheduler: which tasks it places, and which containers it requests."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require
from grading.lab3_scheduler.containers.judges import words
from grading.lab3_scheduler.containers.unit_tests.leases import waiting_tasks
from grading.lab3_scheduler.offers.unit_tests.master import LARGE, ROOM, SMALL
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.scheduling import Ask, Resources

CASES: Sequence[tuple[str, Sequence[Task], dict[str, Any], list[str]]] = (
    (
        "The more urgent task must go first (a lower number is more urgent)",
        (Task("a", capability=LARGE, priority=1), Task("b", capability=LARGE)),
        {},
        ["b"],
    ),
    (
        "At equal priority, the task with local data must go first",
        (Task("a", capability=LARGE), Task("b", capability=LARGE, prefers="node-1")),
        {},
        ["b"],
    ),
    (
        "Priority must take precedence over data locality",
        (
            Task("a", capability=LARGE, prefers="node-1", priority=1),
            Task("b", capability=LARGE, prefers="node-2"),
        ),
        {},
        ["b"],
    ),
    (
        "The largest task must go first, followed by any that still fit",
        (Task("a", capability=SMALL), Task("b", capability=SMALL), Task("c", capability=LARGE)),
        {},
        ["c", "a"],
    ),
    (
        "A task must fit in both memory and CPU cores",
        (Task("a", capability=Resources(100, 5)), Task("b", capability=Resources(5000, 1))),
        {},
        [],
    ),
    ("A task's label must match the machine's", (Task("a", label="gpu"), Task("b")), {}, ["b"]),
    ("With most=1, only one task may be placed", (Task("a"), Task("b")), {"most": 1}, ["a"]),
)


def places(solution: Solution) -> None:
    """``place`` must choose the right tasks for a machine with 4096 MiB and 4 vcores free."""
    scheduler = solution.module("job_scheduler").JobScheduler
    for name, tasks, more, expected in CASES:
        got = [task.name for task in scheduler(tasks).place("node-1", ROOM, "", **more)]
        expect(
            _tasks(got),
            _tasks(expected),
            f"place() chose {_tasks(got)} for machine node-1, which has {words.size(ROOM)} free. {name}. "
            f"The waiting tasks were: {'; '.join(map(_shown, tasks))}.",
        )


def places_any(solution: Solution) -> None:
    """``place`` must follow the ranking for arbitrary tasks and limits. Among equals, the first one listed wins."""
    scheduler = solution.module("job_scheduler").JobScheduler

    odd = (
        Resources(3072, 1),
        Resources(512, 2),
        Resources(2048, 2),
        Resources(0, 1),
        Resources(1024, 0),
    )

    @law(
        waiting_tasks(SMALL, LARGE, *odd),
        st.sampled_from([100, 100, 2, 1]),
        st.sampled_from([False, False, False, True]),
    )
    def holds(tasks: list[Task], most: int, apart: bool) -> None:
        wanted: list[Task] = []
        for task in sorted(tasks, key=_rank):
            sizes = [each.capability for each in (*wanted, task)]
            if Resources(sum(s.memory for s in sizes), sum(s.vcores for s in sizes)).fits(ROOM):
                wanted.append(task)
        wanted = wanted[: 1 if apart else most]
        got = scheduler(tuple(tasks), apart).place("node-1", ROOM, "", most=most)
        require(
            _tasks(task.name for task in got) == _tasks(task.name for task in wanted),
            f"place() chose the wrong tasks for machine node-1, which has {words.size(ROOM)} free. It must "
            "take each task that still fits: by priority, then by data locality, then by CPU cores, and "
            f"then by memory, and otherwise in the job's order. The call had most={most}, and the job "
            f"had apart={apart}. The waiting tasks were: {'; '.join(map(_shown, tasks))}.",
            _tasks(task.name for task in wanted),
            _tasks(task.name for task in got),
        )

    holds()


def _rank(task: Task) -> tuple[int, ...]:
    size = task.capability
    return task.priority, 0 if task.prefers == "node-1" else 1, -size.vcores, -size.memory


def _tasks(names: Iterable[str]) -> str:
    return words.listed("task", map(repr, sorted(names)))


def _shown(task: Task) -> str:
    wants = f", data on {task.prefers}" if task.prefers != "*" else ""
    label = f", label {task.label}" if task.label else ""
    return f"{task.name!r} (needs {words.size(task.capability)}, priority {task.priority}{wants}{label})"


def life(solution: Solution) -> None:
    """The job scheduler must correctly track a job of two tasks through placement, a task failure and completion."""
    job = solution.module("job_scheduler").JobScheduler((Task("a"), Task("b")), True)
    steps: list[tuple[str, object, object]] = []
    first = [task.name for task in job.place("node-1", ROOM, "")]
    steps.append(
        (
            "The job's tasks 'a' and 'b' must run on separate machines, so place() must choose only task "
            "'a' for machine node-1. It did not.",
            _tasks(first),
            _tasks(["a"]),
        )
    )
    steps.append(
        (
            "The job's tasks must run on separate machines, and task 'a' is already on machine node-1. A "
            "second place() call for node-1 must return an empty list, but it did not.",
            job.place("node-1", ROOM, ""),
            [],
        )
    )
    steps.append(
        (
            "One task is placed and one is waiting, but asks() did not request exactly one container of its size.",
            words.requests(Ask(a.capability, a.count) for a in job.asks()),
            words.request(Ask(SMALL)),
        )
    )
    steps.append(
        (
            "Task 'b' is waiting and machine node-2 is empty, but place() on node-2 did not return one "
            "task.",
            words.counted(len(job.place("node-2", ROOM, "")), "task"),
            "1 task",
        )
    )
    steps.append(
        (
            "Both tasks are placed, so the job needs no more resources and wants() must return False.",
            job.wants(),
            False,
        )
    )
    job.ended("a", False)
    steps.append(
        (
            "Task 'a' failed and must run again, so the job needs resources and wants() must return True.",
            job.wants(),
            True,
        )
    )
    job.ended("b", True)
    steps.append(
        (
            "Task 'a' has not completed yet, but is_over() did not return False.",
            job.is_over(),
            False,
        )
    )
    steps.append(
        (
            "Task 'b' has completed on machine node-2, but place() on node-2 did not return the waiting "
            "task 'a'.",
            words.counted(len(job.place("node-2", ROOM, "")), "task"),
            "1 task",
        )
    )
    job.ended("a", True)
    steps.append(
        ("Both tasks have completed, but is_over() did not return True.", job.is_over(), True)
    )
    for what, got, expected in steps:
        expect(got, expected, what)
