"""The schedules (scripted scenarios) of lab 1, in one module per part. This module holds their shared settings."""

from __future__ import annotations

from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.lab import Schedule
from distlab.grade.schedules import named
from grading.lab1_mapreduce.jobs.generate.jobs import job

schedule = named(job)

AMPLE: dict[str, Any] = {
    "workers": 1,
    "batch": 5000,
    "memory": 100_000,
    "ways": 8,
    "piece": 100_000,
}
"""A shape with one worker, whose buffers are large enough for a whole small document."""

WORDS: dict[str, Any] = {"docs": [14, 9, 12, 11], "text": 1, "workers": 3}
"""A shape with four map tasks and three workers."""

POISON = ["UE9JU09O"]
"""The parameters of the program ``Fragile``: the bytes ``POISON``, encoded in base64 for JSON."""

SLOW_STEPS = Noise(job_step=(20 * MS, 20 * MS))
"""Timing under which each step of a background job is so slow that a task takes longer than a lease."""


def with_more_jobs(one: Schedule, *specs: dict[str, Any]) -> Schedule:
    """Return the schedule with one more job for each of ``specs``, which override fields of the first job.

    The jobs are named ``job2``, ``job3`` and so on, to catch a worker that deletes every file with the prefix
    ``job``.
    """
    (call,) = one.scenario.calls
    usual = call.arguments["spec"]
    more = (
        structs.replace(call, arguments={"spec": {**usual, **spec, "name": f"job{number}"}})
        for number, spec in enumerate(specs, start=2)
    )
    return structs.replace(one, scenario=structs.replace(one.scenario, calls=(call, *more)))
