"""Tests how a program's resource usage grows with its workload. Costs are counted, never timed.

The test runs a fault-free workload at 1x and 4x size. It counts what the nodes implemented in ``labs/`` send,
write, read, store and execute. Between the two runs, each cost may grow :data:`MARGIN` times as much as in our
solutions, plus a small allowance per unit of load.

A program may therefore use a different design, and may have any constant overhead. The test detects busy polling,
unbounded memory, reading a whole file for one record, and nested loops. A part adds it as a unit test of its cost
promise::

    Promise("LOG-C2", "...", 1, "section", unit_tests=(under_load("B", cluster, load),))

Here ``load(n)`` is a scenario without faults. The costs of our solutions are in ``grading/LAB/costs.json``, which
``make regenerate`` writes.
"""

from __future__ import annotations

import contextlib
import math
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import msgspec

from distlab.check import Verdict, broken, kept, unknown
from distlab.core.errors import headline
from distlab.core.objects import Objects
from distlab.core.values import MS
from distlab.grade.lab import Lab, Stage, UnitTest
from distlab.grade.limits.meters import Lines
from distlab.grade.limits.meters import comparisons as comparisons
from distlab.grade.limits.meters import entries as entries
from distlab.grade.limits.meters import entries_with_tables as entries_with_tables
from distlab.grade.project.layout import root
from distlab.grade.runs.perform import set_up
from distlab.grade.runs.sandbox_errors import IsolationBroken
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution, load_solution
from distlab.sim import ProgramError, Runaway
from distlab.trace import NOTICED, Event, Kind

MARGIN = 2.0
"""The factor by which a cost may grow faster than it does in our solutions."""

CLOSE = 0.2
"""The fraction by which a recorded cost may differ from a new count and still hold. The executed lines, for example,
depend on the version of Python."""

SMALL, LARGE = 10, 40
"""The sizes of the small and the large workload, in units of load."""

FREE = {
    "messages sent": 1.0,
    "timers": 1.0,
    "syncs": 1.5,
    "bytes written": 100.0,
    "bytes read": 200.0,
    "bytes on disk": 100.0,
    "entries in memory": 0.5,
    "lines executed": 100.0,
    "ms until the last answer": 0.2,
}
"""For each cost, the additional growth that is allowed per unit of load."""

_COUNTED = {
    "timers": "timers that fire",
    "syncs": "disk syncs",
    "bytes written": "bytes written to disk",
    "entries in memory": "entries in memory (items left in lists, dicts and sets)",
    "lines executed": "lines executed in your code",
    "ms until the last answer": "milliseconds that the slowest operation takes",
}
"""The name that failure messages use for each cost, if it differs from the key."""

_WRITTEN = ("labs.", "distlab.grader.sandbox.")
"""The packages whose node classes are measured: the labs, and the proxies for sandboxed lab classes."""

Costs = dict[str, Counter[str]]
"""The amount of each cost by location. A location names a node, and possibly a field or a type; "" means no node."""


class CostTest(UnitTest, frozen=True, kw_only=True):
    """A unit test that compares a program's costs with those of our solutions."""

    part: str
    cluster: Callable[[Solution, Scenario], Stage]
    load: Callable[[int], Scenario]


def under_load(
    part: str,
    cluster: Callable[[Solution, Scenario], Stage],
    load: Callable[[int], Scenario],
    *,
    free: Mapping[str, float] | None = None,
    margin: float = MARGIN,
) -> CostTest:
    """Return a unit test that fails if a cost grows too fast. ``free`` overrides values of :data:`FREE`."""
    may_grow = {**FREE, **(free or {})}

    def check(solution: Solution) -> Verdict:
        try:
            small, large = count(solution, cluster, load)
        except (ProgramError, Runaway) as error:
            if isinstance(error.__cause__, NotImplementedError):
                raise  # the promise is "not started"
            # Leave this error to the schedules, because their runs can be replayed.
            return unknown(f"The workload failed with {headline(error.__cause__ or error)}")
        ours = _read(solution.lab).get(part)
        if ours is None:
            raise LookupError(
                f"no costs are recorded for part {part} of {solution.lab.name}; run make regenerate"
            )
        for cost, at in large.items():
            growth = at.copy()
            growth.subtract(small[cost])
            grown, normal = growth.total(), ours[cost]
            if cost == "timers":  # a program that defers each send needs one timer per message
                normal += ours["messages sent"]
            most = int(margin * normal + may_grow[cost] * (LARGE - SMALL))
            if grown > most:
                (node, _), *_ = growth.most_common(1)
                where = f" The largest increase was on node {node}." if node else ""
                return broken(
                    f"The number of {_COUNTED.get(cost, cost)} grows too fast with the workload. It rose "
                    f"from {small[cost].total():,} to {at.total():,} when the test made its fault-free "
                    f"workload {LARGE // SMALL} times as large.{where}",
                    expected=f"an increase of at most {most:,} (the increase is {normal:,} in our solutions)",
                    got=f"an increase of {grown:,}",
                )
        return kept()

    return CostTest(
        "a fault-free workload at 1x and 4x size", check, part=part, cluster=cluster, load=load
    )


def write_costs(lab: Lab, solutions: list[str], *, keeps_close: bool = False) -> None:
    """Write the lab's ``costs.json``, which holds the largest growth of each cost among the given solutions.

    With ``keeps_close``, a recorded cost stays if it is within :data:`CLOSE` of the new count.
    """
    found = dict[str, dict[str, int]]()
    for part in lab.parts:
        for unit_test in (
            unit_test for promise in part.promises for unit_test in promise.unit_tests
        ):
            if isinstance(unit_test, CostTest):
                most = found.setdefault(unit_test.part, {})
                for name in solutions:
                    small, large = count(
                        load_solution(lab, part, name), unit_test.cluster, unit_test.load
                    )
                    for cost, at in large.items():
                        grown = at.total() - small[cost].total()
                        most[cost] = max(most.get(cost, 0), grown)
    recorded = _read(lab) if keeps_close else {}
    for code in found.keys() & recorded.keys():
        for cost, old in recorded[code].items():
            if cost in found[code] and math.isclose(old, found[code][cost], rel_tol=CLOSE):
                found[code][cost] = old
    if found:
        text = msgspec.json.format(msgspec.json.encode(found, order="sorted"), indent=1)
        _file_of(lab).write_bytes(text + b"\n")


def _read(lab: Lab) -> dict[str, dict[str, int]]:
    file = _file_of(lab)
    if not file.exists():
        file = file.with_name("prices.json")  # the file's name in release 0.1.0
    return (
        msgspec.json.decode(file.read_bytes(), type=dict[str, dict[str, int]])
        if file.exists()
        else {}
    )


def _file_of(lab: Lab) -> Any:
    return root() / "grading" / lab.name / "costs.json"


# -- counting ---------------------------------------------------------------------------------------------------------


def count(
    solution: Solution,
    cluster: Callable[[Solution, Scenario], Stage],
    load: Callable[[int], Scenario],
) -> tuple[Costs, Costs]:
    """Run the small and the large workload, and return the costs of each."""
    small, large = (_costs(solution, cluster, load(units)) for units in (SMALL, LARGE))
    return small, large


def _costs(
    solution: Solution, cluster: Callable[[Solution, Scenario], Stage], scenario: Scenario
) -> Costs:
    stage = cluster(solution, scenario)
    simulation = set_up(stage, scenario, NOTICED | {Kind.SEND, Kind.TIMER, Kind.WRITE})
    fetched = _count_fetches(simulation.objects)
    lines = solution.beside(Lines)(tuple(map(str, solution.folders)))
    try:
        simulation.run(stage.until, settle=stage.settle)
    except BaseException:
        with contextlib.suppress(IsolationBroken):  # a sandboxed program's process may be gone
            lines.stop()
        raise
    found: Costs = {cost: Counter() for cost in FREE}
    found["lines executed"][""] = lines.stop()
    nodes = {
        address: process
        for address, process in simulation.up.items()
        if any(cls.__module__.startswith(_WRITTEN) for cls in type(process.node).__mro__)
    }
    found["bytes read"][""] = sum(fetched)
    found["bytes on disk"][""] = sum(map(len, simulation.store.values()))
    called = dict[Any, int]()
    for event in simulation.trace.events:
        if event.kind == Kind.CALL:
            called[event.what[0]] = event.time
        elif event.kind == Kind.RETURN:
            wait = (event.time - called[event.what[0]]) // MS
            longest = found["ms until the last answer"]
            longest[""] = max(longest[""], wait)
        elif event.node in nodes:
            for cost, amount in _cost(event):
                found[cost][_place(event)] += amount
    for address, process in nodes.items():
        files = process.device.files
        found["bytes on disk"][address] = sum(map(files.size, files.files()))
        found["bytes read"][address] = process.device.bytes_read
        fields = {} if solution.is_sandboxed else process.node._distlab_state()
        sizes = {f"{address}, in self.{name}": entries(value) for name, value in fields.items()}
        found["entries in memory"].update(sizes)
        found["entries in memory"][address] = solution.entries(process.node) - sum(sizes.values())
    return found


def _place(event: Event) -> str:
    """Return the event's location for reports: its node, and the type of its message or timer."""
    if event.kind in (Kind.SEND, Kind.TIMER):
        return f"{event.node}, in {type(event.what).__name__} {'messages' if event.kind == Kind.SEND else 'timers'}"
    return event.node


def _cost(event: Event) -> Iterator[tuple[str, int]]:
    match event.kind:
        case Kind.SEND:
            yield "messages sent", 1
        case Kind.TIMER:
            yield "timers", 1
        case Kind.SYNC:
            yield "syncs", 1
        case Kind.WRITE:
            yield "bytes written", event.what[2]


def _count_fetches(objects: Objects) -> list[int]:
    """Return a list that collects the size in bytes of every later read from the shared store."""
    sizes, get = list[int](), objects.get

    def counted(key: str, start: int = 0, length: int | None = None) -> bytes:
        data = get(key, start, length)
        sizes.append(len(data))
        return data

    objects.get = counted  # type: ignore[method-assign]
    return sizes
