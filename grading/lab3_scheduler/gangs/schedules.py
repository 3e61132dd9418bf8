"""Test schedules for part 3D, each of which targets one known mistake. In the first one, all jobs fit."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import named
from grading.lab3_scheduler.fair_shares.cluster import ask, registered, size, steps
from grading.lab3_scheduler.fair_shares.schedules import want
from grading.lab3_scheduler.preemption.generate import MONITOR
from grading.lab3_scheduler.preemption.schedules import pre


@named
def schedule(nodes: dict[str, tuple[int, int]], *rounds: Sequence[tuple[Any, ...]]) -> Scenario:
    """Build a scenario from ``rounds``. Each item lists the (client, operation, arguments) calls before one
    scheduling round.
    """
    calls = registered(nodes)
    names = sorted({who for each in rounds for who, *_ in each})
    calls += [Call(MS, who, "Enter", {"queue": "default"}) for who in names]
    clock = 10 * MS
    for each in rounds:
        calls += steps(clock, each)
        clock += len(each) * MS
        calls.append(Call(clock + 5 * MS, MONITOR, "Look"))
        clock += 20 * MS
    return Scenario(tuple(calls))


def free(app: str, nth: int = 0) -> tuple[Any, ...]:
    return app, "Free", {"nth": nth}


STREAM = tuple(
    step
    for n in range(8)
    for step in (
        [free("a1"), want("a1", ask(1, 1, 1 + n % 2))],
        [free("a1"), want("a1", ask(1, 1))],
    )
)
"""Before each of these rounds, one small container ends and one or two more are requested."""

SCHEDULES = (
    schedule(
        "all jobs fit",
        "no job has to wait",
        {"n1": (8, 8), "n2": (8, 8)},
        [want("a1", ask(1, 1))],
        [want("a2", pre(1, 1, 2))],
        [free("a1")],
    ),
    schedule(
        "a job needs a whole node",
        "one large container waits while small ones end and start",
        {"n1": (4, 4)},
        [want("a1", ask(1, 1, 4))],
        [want("a2", ask(4, 4))],
        *STREAM,
    ),
    schedule(
        "a gang of two",
        "at first only one member fits, and later both do",
        {"n1": (4, 4), "n2": (4, 4)},
        [want("a1", ask(4, 4))],
        [want("a2", ask(3, 3, 2, gang="g"))],
        [free("a1")],
    ),
    schedule(
        "a gang fits in only one way",
        "the larger member needs the larger node",
        {"n1": (476, 53), "n2": (96, 31)},
        [want("a1", ask(1, 30, gang="g"), ask(1, 50, gang="g"))],
    ),
    schedule(
        "two gangs compete for room for one and a half",
        "they would deadlock if each held part of its resources",
        {"n1": (4, 4), "n2": (4, 4), "n3": (4, 4)},
        [want("a1", ask(4, 4, 2, gang="g")), want("a2", ask(4, 4, 2, gang="h"))],
        [free("a1"), free("a1")],
        [],
    ),
    schedule(
        "two applications use the same gang name",
        "a reservation belongs to only one of the two gangs",
        {"n1": (4, 4), "n2": (4, 4)},
        [want("a1", ask(2, 2, 4))],
        [want("a2", ask(2, 2, 4, gang="g")), want("a3", ask(2, 2, gang="g"))],
        [free("a1")],
        [free("a1"), free("a1"), free("a1")],
    ),
    schedule(
        "backfill on a reserved node",
        "backfill must use a reserved node, and be preempted when the job needs it",
        {"n1": (4, 4)},
        [want("a1", ask(1, 1, 2))],
        [want("a2", ask(4, 4)), want("a3", pre(1, 1, 9))],
        [free("a1")],
        [free("a1")],
    ),
    schedule(
        "two of four backfill containers must be preempted",
        "the other two must keep running",
        {"n1": (4, 4)},
        [want("a1", pre(1, 1, 4))],
        [want("a2", ask(2, 2))],
    ),
    schedule(
        "the necessary victims are in the middle",
        "the newest, oldest and smallest backfill containers need not be preempted",
        {"n1": (7, 7)},
        [want("a1", pre(1, 1), pre(2, 2), pre(3, 3))],
        [want("a3", pre(1, 1))],
        [want("a2", ask(5, 5))],
    ),
    schedule(
        "only one of two small victims can be spared",
        "the job fits with either one still running, but not with both",
        {"n1": (5, 5)},
        [want("a1", pre(3, 3))],
        [want("a3", pre(1, 1, 2))],
        [want("a2", ask(4, 4))],
    ),
    schedule(
        "a gang of preemptible containers",
        "a gang is never backfill, so backfill must be preempted for it",
        {"n1": (4, 4)},
        [want("a1", pre(1, 1, 4))],
        [want("a2", ask(1, 1, 2, preemptible=True, gang="g"))],
    ),
    schedule(
        "a gang fits on another node without preemption",
        "backfill must not be preempted while another node is empty",
        {"n1": (4, 4)},
        [want("a1", pre(4, 4))],
        [("n2", "Register", size(4, 4)), want("a2", ask(2, 2, 2, gang="g"))],
        [("n3", "Register", size(4, 4)), want("a3", pre(4, 4))],
        [free("a1"), want("a4", ask(2, 2, 2, gang="h"))],
    ),
    schedule(
        "a container fits on another node without preemption",
        "backfill must not be preempted while another node is empty",
        {"n1": (4, 4), "n2": (4, 4), "n3": (4, 4)},
        [want("a1", pre(4, 4, 2))],
        [want("a2", ask(3, 3))],
        [want("a3", ask(1, 1, 1))],
    ),
    schedule(
        "two large containers wait",
        "only the first gets a reservation, and the other nodes stay in use",
        {"n1": (4, 4), "n2": (4, 4), "n3": (4, 4)},
        [want("a1", ask(1, 1, 12))],
        [want("a2", ask(4, 4, 2))],
        [free("a1", 0), want("a3", ask(1, 1, 6))],
        [free("a1", 3)],
        [free("a1", 5)],
        [free("a1", 0), free("a1", 0), free("a1", 0)],
    ),
    schedule(
        "the emptiest node keeps changing",
        "the reservation must stay on its node",
        {"n1": (4, 4), "n2": (4, 4)},
        [want("a1", ask(1, 1, 8))],
        [want("a2", ask(4, 4))],
        [*(free("a1", nth) for nth in (4, 4, 4, 0)), want("a3", ask(1, 1))],
        [*[free("a1")] * 3, want("a3", ask(1, 1))],
        [free("a1")],
    ),
    schedule(
        "a gang would fit on fewer nodes than it has reserved",
        "moving the reservation would make it wait for newer jobs",
        {"n1": (60, 9), "n2": (50, 9), "n3": (50, 9)},
        [want("a1", ask(30, 4), ask(30, 3), ask(50, 1), ask(1, 8))],
        [want("a2", ask(10, 5, gang="g"), ask(50, 3, gang="g"))],
        [want("a3", ask(49, 1))],
        [free("a1", 3)],
        [free("a1"), want("a3", ask(30, 5))],
        [free("a1")],
        [free("a1")],
    ),
    schedule(
        "a gang is larger than the cluster",
        "a job that can never fit must not block the others",
        {"n1": (4, 4), "n2": (4, 4)},
        [want("a1", ask(4, 4, 3, gang="g")), want("a2", ask(1, 1, 8))],
        [want("a3", ask(4, 4))],
        *[[free("a2"), want("a2", ask(1, 1))] for _ in range(9)],
    ),
    schedule(
        "a reserved node is removed",
        "the scheduler must reserve another node",
        {"n1": (4, 4), "n2": (4, 4)},
        [want("a1", ask(1, 1, 8))],
        [want("a2", ask(4, 4))],
        [("n1", "Leave")],
        *[[free("a1"), want("a1", ask(1, 1))] for _ in range(6)],
    ),
    schedule(
        "a waiting gang changes size",
        "its reservation must shrink and grow with it",
        {"n1": (4, 4), "n2": (4, 4), "n3": (4, 4)},
        [want("a1", ask(1, 1, 12))],
        [want("a2", ask(3, 3, 3, gang="g"))],
        [want("a2", ask(3, 3, 1, gang="g"))],
        [want("a2", ask(3, 3, 2, gang="g"))],
    ),
    schedule(
        "a job with a reservation is canceled",
        "the reserved node must become available again",
        {"n1": (4, 4)},
        [want("a1", ask(1, 1, 4))],
        [want("a2", ask(4, 4)), want("a3", ask(1, 1, 4))],
        [want("a2", ask(4, 4, 0)), free("a1"), free("a1")],
    ),
)


def load(applications: int) -> Scenario:
    """Return a scenario in which each application requests containers of ten sizes, and all of them fit."""
    wanted = [want(f"a{n}", *(ask(1, size) for size in range(1, 11))) for n in range(applications)]
    return schedule("load", "", {"n1": (10_000, 10_000)}, wanted).scenario
