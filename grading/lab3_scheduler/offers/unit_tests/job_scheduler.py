"""Exams of a job's scheduler: which tasks it places, and what it asks for."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect
from grading.lab3_scheduler.offers.unit_tests.master import LARGE, ROOM, SMALL
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.scheduling import Resources

CASES: Sequence[tuple[str, Sequence[Task], dict[str, Any], list[str]]] = (
    (
        "The more urgent task must go first",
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
        "A task must fit in both memory and vcores",
        (Task("a", capability=Resources(100, 5)), Task("b", capability=Resources(5000, 1))),
        {},
        [],
    ),
    ("A task's label must match the machine's", (Task("a", label="gpu"), Task("b")), {}, ["b"]),
    ("With most=1, only one task may be placed", (Task("a"), Task("b")), {"most": 1}, ["a"]),
)


def places(solution: Solution) -> None:
    """Tasks for which ``place`` uses 4096 MiB and 4 vcores on node-1."""
    scheduler = solution.module("job_scheduler").JobScheduler
    for name, tasks, more, expected in CASES:
        got = [task.name for task in scheduler(tasks).place("node-1", ROOM, "", **more)]
        expect(
            sorted(got),
            sorted(expected),
            f"{name}. On node-1, which has {ROOM} free, place() must therefore choose "
            f"{sorted(expected) or 'no task'}, but it chose {sorted(got) or 'no task'}. The waiting tasks "
            f"were: {'; '.join(map(_shown, tasks))}.",
        )


def _shown(task: Task) -> str:
    wants = f", data on {task.prefers}" if task.prefers != "*" else ""
    label = f", label {task.label}" if task.label else ""
    return f"{task.name} {task.capability}, priority {task.priority}{wants}{label}"


def life(solution: Solution) -> None:
    """A job of two tasks from beginning to end: what it asks for, a task that fails, when it is over."""
    job = solution.module("job_scheduler").JobScheduler((Task("a"), Task("b")), True)
    steps: list[tuple[str, object, object]] = []
    first = [task.name for task in job.place("node-1", ROOM, "")]
    steps.append(
        (
            "place() on node-1 did not return just task 'a'. The job's tasks 'a' and 'b' must run on "
            "separate machines.",
            first,
            ["a"],
        )
    )
    steps.append(
        (
            "The job's tasks need separate machines and 'a' is on node-1, but a second place() on node-1 did not "
            "return an empty list.",
            job.place("node-1", ROOM, ""),
            [],
        )
    )
    steps.append(
        (
            "One task is placed and one is waiting, but asks() did not request exactly one container of its size.",
            [(a.capability, a.count) for a in job.asks()],
            [(SMALL, 1)],
        )
    )
    steps.append(
        (
            "Task 'b' is waiting and node-2 is empty, but place() on node-2 did not return one task.",
            len(job.place("node-2", ROOM, "")),
            1,
        )
    )
    steps.append(("Both tasks are placed, but wants() did not return False.", job.wants(), False))
    job.ended("a", False)
    steps.append(
        ("Task 'a' failed and must run again, but wants() did not return True.", job.wants(), True)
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
            "Task 'b' has completed on node-2, but place() on node-2 did not return the waiting task 'a'.",
            len(job.place("node-2", ROOM, "")),
            1,
        )
    )
    job.ended("a", True)
    steps.append(
        ("Both tasks have completed, but is_over() did not return True.", job.is_over(), True)
    )
    for what, got, expected in steps:
        expect(got, expected, what)
