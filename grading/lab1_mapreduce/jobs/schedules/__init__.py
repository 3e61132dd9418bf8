"""Schedules of lab 1, one module for each part. Here is what they share."""

from __future__ import annotations

from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.faults import Noise
from distlab.grade.lab import Schedule
from distlab.grade.schedules import named
from grading.lab1_mapreduce.jobs.generate import job

schedule = named(job)

AMPLE: dict[str, Any] = {
    "workers": 1,
    "batch": 5000,
    "memory": 100_000,
    "ways": 8,
    "piece": 100_000,
}
"""One worker, and buffers that hold a small document whole."""

WORDS: dict[str, Any] = {"docs": [14, 9, 12, 11], "text": 1, "workers": 3}
"""Four map tasks on three workers."""

POISON = ["UE9JU09O"]
"""Parameters of ``Fragile``: the bytes ``POISON``, as JSON writes them."""

SLOW_STEPS = Noise(job_step=(20 * MS, 20 * MS))
"""Steps so long that tasks outlast a lease."""


def with_more_jobs(one: Schedule, *specs: dict[str, Any]) -> Schedule:
    """The schedule with more jobs beside its own, each different in these fields of the spec.

    They are named ``job2``, ``job3``, ...: whoever deletes all that begins with ``job`` deletes too much.
    """
    (call,) = one.scenario.calls
    usual = call.arguments["spec"]
    more = (
        structs.replace(call, arguments={"spec": {**usual, **spec, "name": f"job{number}"}})
        for number, spec in enumerate(specs, start=2)
    )
    return structs.replace(one, scenario=structs.replace(one.scenario, calls=(call, *more)))
