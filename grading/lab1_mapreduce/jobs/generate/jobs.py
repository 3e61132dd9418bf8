"""Random jobs: their programs, inputs and buffer sizes."""

from __future__ import annotations

from random import Random
from typing import Any

from msgspec.structs import replace

from distlab.core import MS, SECOND
from distlab.faults import (
    Noise,
    Plan,
)
from distlab.grade import draw
from distlab.grade.scenario import Call, Scenario
from grading.lab1_mapreduce.jobs.cluster import document_keys

HORIZON = 1 * SECOND
"""The usual limit for the time at which faults heal."""
START = 5 * MS
"""The time at which jobs are submitted."""


def job(
    shape: dict[str, Any], *, plan: Plan | None = None, noise: Noise | None = None, **spec: Any
) -> Scenario:
    """Return a scenario with one job, which runs WordCount on all documents unless ``spec`` overrides that."""
    usual: dict[str, Any] = {"name": "job", "app": "WordCount", "inputs": document_keys(shape)}
    usual |= {"reduces": 2, "split_size": 200}
    call = Call(START, "client", "RunJob", {"spec": usual | spec})
    return Scenario((call,), plan or Plan(), noise or Noise(), shape)


def _draw_documents(random: Random, style: str) -> dict[str, Any]:
    """Return a random shape with one to four documents of 1 to 40 lines. Occasionally, one document is empty."""
    docs = [int(draw.logarithmic(random, 1, 40)) for _ in range(random.randint(1, 4))]
    if style != "census" and random.random() < 0.15:
        docs[random.randrange(len(docs))] = 0
    return {"style": style, "docs": docs, "text": random.randrange(1000)}


def _draw_sizes(random: Random) -> dict[str, Any]:
    """Return random buffer sizes, which determine how often attempts spill and how many pieces reducers fetch."""
    return {
        "batch": random.choice([7, 60, 200, 5000]),
        "memory": random.choice([200, 1500, 4000, 100_000]),
        "ways": random.choice([2, 3, 8]),
        "piece": random.choice([50, 300, 100_000]),
        "fetches": random.choice([1, 2, 4]),
    }


def draw_job(
    random: Random, app: str, style: str, **more: Any
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return a random shape and the fields of its job's ``JobSpec``."""
    shape = _draw_documents(random, style) | _draw_sizes(random) | more
    whole = style == "census"
    spec: dict[str, Any] = {
        "app": app,
        "reduces": random.choice([1, 2, 3, 5]),
        "split_size": 100_000 if whole else random.choice([40, 150, 400, 100_000]),
    }
    if app == "Grep":
        spec["params"] = ["YWU="]  # "ae" in base64
    if app == "Fragile":
        spec["params"] = ["UE9JU09O"]  # "POISON" in base64
        lines = [(d, n) for d, count in enumerate(shape["docs"]) for n in range(count)]
        start = random.randrange(len(lines) + 1)
        count = min(len(lines), random.choice([0, 1, 1, 2, 2, 7]))
        shape["poison"] = sorted(
            random.choice([random.sample(lines, k=count), lines[start:][:count]])
        )
    return shape, spec


def with_other_layout(random: Random, scenario: Scenario) -> Scenario:
    """Shuffle each job's inputs, and sometimes omit some or all of them, or give a small job over ten partitions."""
    is_quick = scenario.noise.delay[1] <= 5 * MS and scenario.noise.job_step[1] == MS
    is_small = is_quick and len(scenario.calls) == 1 and sum(scenario.shape["docs"]) < 25
    calls = []
    for call in scenario.calls:
        spec = dict(call.arguments["spec"])
        count = len(spec["inputs"])
        # The judges of these programs expect a job to read every document.
        if spec["app"] not in ("Census", "Fragile") and random.random() < 0.4:
            count = random.randrange(count)
        spec["inputs"] = random.sample(spec["inputs"], count)
        if is_small and "poison" not in scenario.shape and random.random() < 0.3:
            spec |= {"reduces": random.choice([11, 12]), "split_size": 100_000}
        calls.append(replace(call, arguments={"spec": spec}))
    return replace(scenario, calls=tuple(calls))


def with_more_jobs(random: Random, scenario: Scenario) -> Scenario:
    """Often add jobs that overlap or follow the first one. Their names begin with its name."""
    (call,), is_slow = (
        scenario.calls,
        scenario.noise.job_step[0] > MS or scenario.shape["piece"] < 50,
    )
    if is_slow or "poison" in scenario.shape or random.random() < 0.5:
        return scenario
    spec = call.arguments["spec"]
    first = replace(call, arguments={"spec": spec | {"split_size": max(400, spec["split_size"])}})
    more = [
        replace(
            call,
            at=START + random.randrange(random.choice([1, 100 * MS, 500 * MS])),
            arguments={
                "spec": spec
                | {"name": f"job{n}", "reduces": random.choice([1, 2, 4]), "split_size": 100_000}
            },
        )
        for n in range(2, random.choice([3, 3, 4]))
    ]
    return replace(scenario, calls=tuple(sorted([first, *more], key=lambda call: call.at)))
