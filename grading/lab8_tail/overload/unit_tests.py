"""The statistical test of part 8D: recovery from a stall.

The scenario is fixed, and it is not minimized, because removing requests would remove the overload.
"""

from __future__ import annotations

from msgspec.structs import replace

from distlab.check import Plot, Verdict, kept, never
from distlab.core import MS, Node
from distlab.faults import Noise
from distlab.grade.lab import RECORD_MESSAGES
from distlab.grade.simulated import set_up
from distlab.grade.solution import Solution
from grading.lab8_tail.overload.cluster import cluster_of
from grading.lab8_tail.overload.fakes import NaiveFrontend, NaiveServer
from grading.lab8_tail.overload.schedules import request, stall
from grading.lab8_tail.workload.schedules import from_steps
from labs.lab8_tail.rpc import Request, Response, Status

STALL_AT, STALL, MEASURED_FROM, END, STEP = 400, 1_000, 2_400, 4_000, 200
"""The times of the scenario, and the width of one value of a curve, in milliseconds."""
EVERY = 10.8
"""Each of the two servers is offered one request in this many milliseconds, which is 93% of its capacity."""
GOAL = 80
"""The percentage of the requests from ``MEASURED_FROM`` on that must succeed."""


def success_curve(frontend: type[Node], server: type[Node], seed: int = 0) -> tuple[float, ...]:
    """Return the percentage of the requests in each ``STEP`` that succeed by their deadline.

    ``seed`` affects only the programs' own random choices.
    """
    options = {"count": int(END / EVERY), "every": EVERY}
    steps = request(0, "a", **options), request(5, "b", server="s2", **options)
    scenario = from_steps(*steps, stall(STALL_AT, STALL), noise=Noise(seed=seed), servers=2)
    stage = cluster_of(frontend, server, scenario)
    simulation = set_up(stage, scenario, RECORD_MESSAGES)
    simulation.run(stage.until, settle=stage.settle)
    responses = simulation.trace.sent(Response)
    succeeded = {sent.what.id: sent.time for sent in responses if sent.what.status == Status.OK}
    outcomes: list[list[bool]] = [[] for _ in range(END // STEP)]
    for arrival in simulation.trace.delivered(Request):
        deadline = arrival.time + arrival.what.timeout
        is_in_time = succeeded.get(arrival.what.id, deadline + 1) <= deadline
        outcomes[arrival.time // (STEP * MS)].append(is_in_time)
    return tuple(round(100 * sum(step) / len(step), 1) for step in outcomes)


def score_of(curve: tuple[float, ...]) -> float:
    """Return the percentage of successful requests in the period that is graded."""
    measured = curve[MEASURED_FROM // STEP :]
    return sum(measured) / len(measured)


def recovers_from_stall(solution: Solution) -> Verdict:
    admission = solution.module("admission")
    curve = success_curve(admission.Frontend, admission.Server)
    if score_of(curve) >= GOAL:
        return kept()
    reason = (
        f"The service did not recover. The database of s1, one of two servers, stalled from "
        f"{STALL_AT / 1000:g} s to {(STALL_AT + STALL) / 1000:g} s, but too few of the requests after "
        f"{MEASURED_FROM / 1000:g} s succeeded."
    )
    verdict = never(reason, expected=f"at least {GOAL}%", got=f"{score_of(curve):.0f}%")
    curves = {
        "your service": curve,
        "no overload control": success_curve(NaiveFrontend, NaiveServer),
    }
    return replace(
        verdict, plot=Plot("Successful requests (%)", "seconds", STEP / 1000, curves, GOAL)
    )
