"""The unit tests of part 10E, which measure disk space and traffic in fixed runs with large tables."""

from __future__ import annotations

from collections import Counter

from distlab.core import MS
from distlab.core.codec import encode
from distlab.grade.facts import ms
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import Planned, from_steps, partition, power_failure
from distlab.grade.simulated import set_up
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from distlab.sim import Simulation
from distlab.trace import NOTICED, Kind
from grading.lab10_leaderless.repair.cluster import SETTLING_TIME, cluster
from grading.lab10_leaderless.repair.schedules import ALL, delete, insert

DELETED, KEPT, MOST_DISK = 2_000, 10, 2_000
DELETED_BEFORE_RESTART = 300
SMALL, LARGE, DIFFERENCE = 125, 4_000, 5
MOST_GROWTH, ALLOWANCE, MOST_TRAFFIC = 3, 10_000, 100_000
HEALED = 1_000
"""The time in milliseconds from which traffic counts."""


def _converged(solution: Solution, scenario: Scenario, rows: int) -> Simulation:
    """Run the scenario, after which each replica must have this number of rows."""
    stage = cluster(solution, scenario)
    simulation = set_up(stage, scenario, NOTICED | {Kind.SEND})
    simulation.run(stage.until)
    counts = [
        len(probe) if isinstance(probe, dict) else 0 for probe in simulation.probes().values()
    ]
    reason = (
        f"The replicas have the wrong numbers of rows, {ms(SETTLING_TIME)} after the last change."
    )
    require(counts == [rows] * len(ALL), reason, f"{rows} on each", counts)
    return simulation


def frees_disk_space(solution: Solution) -> None:
    _frees(solution, DELETED, "There were no faults.")
    restarts = power_failure(610, *ALL)
    fault = "r1 was briefly isolated, and all replicas restarted."
    _frees(solution, DELETED_BEFORE_RESTART, fault, partition(490, "r1 | r2 r3", 130), *restarts)


def _frees(solution: Solution, count: int, circumstances: str, *faults: Planned) -> None:
    rows = range(1, count + KEPT + 1)
    deleted = [row for row in rows if row % (len(rows) // KEPT)]
    inserts = (insert(5, node, *rows) for node in ALL)
    scenario = from_steps(*inserts, delete(500, "r1", *deleted), *faults)
    for node, device in _converged(solution, scenario, KEPT).devices.items():
        size = sum(map(device.files.size, device.files.files()))
        reason = (
            f"{node} has only {KEPT} rows, but its files are still large {ms(SETTLING_TIME)} after "
            f"r1 deleted {count:,} others. {circumstances}"
        )
        require(size <= MOST_DISK, reason, f"at most {MOST_DISK:,} bytes", f"{size:,} bytes")


def _traffic(solution: Solution, rows: int) -> Counter[str]:
    """Return the bytes, by type of message, that repair a few rows which only r2 has received."""
    scenario = from_steps(
        *(insert(5, node, *range(1, rows + 1)) for node in ALL),
        partition(HEALED - 100, "r2 | r1 r3", 100),
        insert(HEALED - 90, "r2", *range(rows + 1, rows + DIFFERENCE + 1)),
    )
    sent = Counter[str]()
    for event in _converged(solution, scenario, rows + DIFFERENCE).trace.of(Kind.SEND):
        if event.time >= HEALED * MS:
            sent[type(event.what).__name__] += len(encode(event.what))
    return sent


def sends_little(solution: Solution) -> None:
    small, large = _traffic(solution, SMALL).total(), _traffic(solution, LARGE)
    limit = min(MOST_GROWTH * small + ALLOWANCE, MOST_TRAFFIC)
    reason = (
        f"Repairing {DIFFERENCE} rows among {LARGE:,} takes too much traffic. "
        f"Among {SMALL} rows, it took {small:,} bytes."
    )
    kinds = ", ".join(f"{size:,} in {name}" for name, size in large.most_common(3))
    require(
        large.total() <= limit,
        reason,
        f"at most {limit:,} bytes",
        f"{large.total():,} bytes ({kinds})",
    )
