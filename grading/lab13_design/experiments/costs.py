"""The costs of a design of part A, next to those of our programs. Time is simulated, so they are the same everywhere.

The costs of our programs are stored, because a release may lack the programs.
"""

from __future__ import annotations

from pathlib import Path
from statistics import mean, median

import msgspec

from distlab.core import MS
from distlab.core.codec import encode
from distlab.faults import At, Crash, Noise
from distlab.grade.experiments import Measured, Panel
from distlab.grade.lab import Run
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import scenario
from distlab.grade.simulated import as_run, set_up
from distlab.grade.solution import Solution, load_definition, load_solution
from distlab.grade.unit_tests import require
from distlab.trace import NOTICED, Kind
from grading.lab13_design.replication import judges
from grading.lab13_design.replication.cluster import CLIENT, DEADLINE, addresses, cluster
from grading.lab13_design.replication.schedules import append, get

STORED = Path(__file__).with_name("ours.json")
OURS = {
    "Multi-Paxos": "reference",
    "Viewstamped": "alternative",
    "Raft": "variant:raft",
    "no leader": "variant:leaderless",
}
SERVERS, SEEDS = addresses(3), range(5)
START, INTERVAL, OPERATIONS = 3000, 20, 50
"""The measured operations begin at ``START`` and follow each other every ``INTERVAL``, in milliseconds."""

Costs = dict[str, float]


def _run(solution: Solution, planned: Scenario) -> Run:
    stage = cluster(solution, planned)
    simulation = set_up(stage, planned, NOTICED | {Kind.SEND})
    simulation.run(stage.until, settle=stage.settle)
    run = as_run(simulation, stage, planned, {})
    for judge in (judges.avoids_the_store, judges.is_linearizable, judges.finishes_after_faults):
        verdict = judge(run)
        require(not verdict.is_broken, verdict.reason)
    return run


def _noise(seed: int) -> Noise:
    return Noise(seed=seed, delay=(MS, 3 * MS))


def _under_load(solution: Solution, seed: int) -> Costs:
    calls = [append(0, SERVERS[0], "first")]
    for number in range(OPERATIONS):
        at, server, key = START + number * INTERVAL, SERVERS[number % 3], f"k{number // 2 % 5}"
        calls.append(get(at, server, key) if number % 2 else append(at, server, f"v{number}", key))
    run = _run(solution, scenario(*calls, noise=_noise(seed)))
    sends = [e.what for e in run.trace.of(Kind.SEND) if e.node != CLIENT and e.time >= START * MS]
    counted = [event for event in judges.counted_sends(run) if event.time >= START * MS]
    latencies = [(entry.ended or 0) - entry.began for entry in run.history.entries[1:]]
    return {
        "Messages per operation": len(counted) / OPERATIONS,
        "Bytes per operation": sum(len(encode(message)) for message in sends) / OPERATIONS,
        "Median latency (ms)": median(latencies) / MS,
    }


def _recovery(solution: Solution, seed: int, victim: str) -> float:
    """Return the duration of an append that is sent to another server just after the victim has crashed."""
    other = SERVERS[SERVERS.index(victim) - 2]
    calls = append(0, SERVERS[0], "first"), append(START + 1, other, "second")
    crash = At(START * MS), Crash(victim)
    planned = scenario(*calls, faults=[crash], heal_at=START * MS + DEADLINE, noise=_noise(seed))
    last = _run(solution, planned).history.entries[-1]
    return ((last.ended or 0) - last.began) / MS


def measure(solution: Solution) -> Costs:
    """Return the mean of each cost over the seeds. The recovery time is that of the worst server to lose."""
    runs = [
        _under_load(solution, seed)
        | {"Recovery time (ms)": max(_recovery(solution, seed, victim) for victim in SERVERS)}
        for seed in SEEDS
    ]
    return {name: round(mean(run[name] for run in runs), 1) for name in runs[0]}


def measure_ours() -> dict[str, Costs]:
    lab = load_definition("lab13_design")
    return {
        design: measure(load_solution(lab, lab.part("A"), name)) for design, name in OURS.items()
    }


def compare(solution: Solution) -> Measured:
    stored = msgspec.json.decode(STORED.read_bytes(), type=dict[str, Costs])
    designs = {"yours": measure(solution)} | stored
    figures = {name: {d: costs[name] for d, costs in designs.items()} for name in designs["yours"]}
    panels = [
        Panel(name, "", name, list(values), {name: list(values.values())}, "bars")
        for name, values in figures.items()
    ]
    return Measured(figures, panels)
