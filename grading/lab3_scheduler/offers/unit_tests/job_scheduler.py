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
        "the urgent one first",
        (Task("a", capability=LARGE, priority=1), Task("b", capability=LARGE)),
        {},
        ["b"],
    ),
    (
        "of equals, the one whose data is there",
        (Task("a", capability=LARGE), Task("b", capability=LARGE, prefers="node-1")),
        {},
        ["b"],
    ),
    (
        "the urgent one before the one whose data is there",
        (
            Task("a", capability=LARGE, prefers="node-1", priority=1),
            Task("b", capability=LARGE, prefers="node-2"),
        ),
        {},
        ["b"],
    ),
    (
        "of equals, the largest; and then what still fits",
        (Task("a", capability=SMALL), Task("b", capability=SMALL), Task("c", capability=LARGE)),
        {},
        ["c", "a"],
    ),
    (
        "no room in one dimension",
        (Task("a", capability=Resources(100, 5)), Task("b", capability=Resources(5000, 1))),
        {},
        [],
    ),
    ("another label", (Task("a", label="gpu"), Task("b")), {}, ["b"]),
    ("one at the most", (Task("a"), Task("b")), {"most": 1}, ["a"]),
)


def places(solution: Solution) -> None:
    """Tasks for which ``place`` uses 4096 MiB and 4 vcores on node-1."""
    scheduler = solution.module("job_scheduler").JobScheduler
    for name, tasks, more, expected in CASES:
        got = [task.name for task in scheduler(tasks).place("node-1", ROOM, "", **more)]
        expect(sorted(got), sorted(expected), f"{name}: {', '.join(map(_shown, tasks))}")


def _shown(task: Task) -> str:
    wants = f", data on {task.prefers}" if task.prefers != "*" else ""
    label = f", label {task.label}" if task.label else ""
    return f"{task.name} {task.capability}, priority {task.priority}{wants}{label}"


def life(solution: Solution) -> None:
    """A job of two tasks from beginning to end: what it asks for, a task that fails, when it is over."""
    job = solution.module("job_scheduler").JobScheduler((Task("a"), Task("b")), True)
    steps: list[tuple[str, object, object]] = []
    first = [task.name for task in job.place("node-1", ROOM, "")]
    steps.append(("apart, and a place on node-1", first, ["a"]))
    steps.append(("a second place on node-1", job.place("node-1", ROOM, ""), []))
    steps.append(("what is asked for", [(a.capability, a.count) for a in job.asks()], [(SMALL, 1)]))
    steps.append(("b has a place on node-2", len(job.place("node-2", ROOM, "")), 1))
    steps.append(("whether it wants more", job.wants(), False))
    job.ended("a", False)
    steps.append(("a came to nothing: whether it wants more", job.wants(), True))
    job.ended("b", True)
    steps.append(("whether it is over", job.is_over(), False))
    steps.append(("a has a place where b was", len(job.place("node-2", ROOM, "")), 1))
    job.ended("a", True)
    steps.append(("whether it is over when both are done", job.is_over(), True))
    for what, got, expected in steps:
        expect(got, expected, what)
