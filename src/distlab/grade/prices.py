"""Prices: what a program costs, counted under a calm load of n and of 4n, never timed.

Theory of operation. Nothing goes wrong in either run. What the program sends, writes, reads, keeps and executes is
counted at the nodes that are written in ``labs/``; from the one run to the other each price may grow :data:`ROOM` times
as much as in our solutions, and a little more for each unit of load. So a program may be built in another way, and have
any price that does not depend on the load; busy polling, memory without end, whole files read for one record and loops
in loops show. A part has this test as an exam of the promise that speaks of costs::

    Promise("LOG-C2", "...", 1, "section", exams=(under_load("B", stage, load),))

where ``load(n)`` is a scenario without faults. Our solutions' prices are in ``grading/LAB/prices.json``, which ``make
skeleton`` writes.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import msgspec

from distlab.check import Verdict, broken, kept, unknown
from distlab.core.errors import headline
from distlab.core.objects import Objects
from distlab.core.values import MS
from distlab.grade.lab import Exam, Lab, Stage
from distlab.grade.limits.meters import Lines
from distlab.grade.runs.perform import set_up
from distlab.grade.scenario import Scenario
from distlab.grade.sealed.errors import IsolationBroken
from distlab.grade.solution import Solution, load_solution, root
from distlab.sim import ProgramError, Runaway
from distlab.trace import NOTICED, Event, Kind

ROOM = 2.0
"""How many times as fast as in our solutions a price may grow."""

SMALL, LARGE = 10, 40
"""Units of load in the two runs."""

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
"""Price -> how much it may grow with each unit of load where ours does not grow."""

_WRITTEN = ("labs.", "distlab.grade.sealed.")
"""Packages of the classes whose nodes have prices: those of a lab, and stand-ins for sealed ones."""

Prices = dict[str, Counter[str]]
"""Price -> node -> how much; "" for what belongs to no node."""


class LoadExam(Exam, frozen=True, kw_only=True):
    """An exam that compares prices."""

    part: str
    cluster: Callable[[Solution, Scenario], Stage]
    load: Callable[[int], Scenario]


def under_load(
    part: str,
    cluster: Callable[[Solution, Scenario], Stage],
    load: Callable[[int], Scenario],
    *,
    free: Mapping[str, float] | None = None,
    room: float = ROOM,
) -> LoadExam:
    """An exam that is broken if a price grows faster than it may. ``free`` replaces values of :data:`FREE`."""
    may_grow = {**FREE, **(free or {})}

    def check(solution: Solution) -> Verdict:
        try:
            small, large = count(solution, cluster, load)
        except (ProgramError, Runaway) as error:
            # A schedule shows it better: its run can be replayed.
            return unknown(f"it ended with {headline(error.__cause__ or error)}")
        ours = _read(solution.lab).get(part)
        if ours is None:
            raise LookupError(f"no prices of part {part} in {solution.lab.name}: make skeleton")
        for price, at in large.items():
            growth = at.copy()
            growth.subtract(small[price])
            grown, normal = growth.total(), ours[price]
            if price == "timers":  # who says everything a little later has one for each message
                normal += ours["messages sent"]
            most = int(room * normal + may_grow[price] * (LARGE - SMALL))
            if grown > most:
                (node, _), *_ = growth.most_common(1)
                where = f", most of it at {node}" if node else ""
                return broken(
                    f"{LARGE - SMALL} units of load more cost {grown:,} {price} more{where}",
                    expected=f"at most {most:,}; {normal:,} in our solutions",
                    got=f"{small[price].total():,} for {SMALL} units, {at.total():,} for {LARGE}",
                )
        return kept()

    return LoadExam(
        "a calm load, and four times as much", check, part=part, cluster=cluster, load=load
    )


def write_prices(lab: Lab, solutions: list[str]) -> None:
    """Write the file of a lab's prices: how much each grows in the solution where it grows most."""
    found = dict[str, dict[str, int]]()
    for part in lab.parts:
        for exam in (exam for promise in part.promises for exam in promise.exams):
            if isinstance(exam, LoadExam):
                most = found.setdefault(exam.part, {})
                for name in solutions:
                    small, large = count(load_solution(lab, part, name), exam.cluster, exam.load)
                    for price, at in large.items():
                        grown = at.total() - small[price].total()
                        most[price] = max(most.get(price, 0), grown)
    if found:
        text = msgspec.json.format(msgspec.json.encode(found, order="sorted"), indent=1)
        _file_of(lab).write_bytes(text + b"\n")


def _read(lab: Lab) -> dict[str, dict[str, int]]:
    file = _file_of(lab)
    return (
        msgspec.json.decode(file.read_bytes(), type=dict[str, dict[str, int]])
        if file.exists()
        else {}
    )


def _file_of(lab: Lab) -> Any:
    return root() / "grading" / lab.name / "prices.json"


# -- counting ---------------------------------------------------------------------------------------------------------


def count(
    solution: Solution,
    cluster: Callable[[Solution, Scenario], Stage],
    load: Callable[[int], Scenario],
) -> tuple[Prices, Prices]:
    """The prices of the small and of the large load."""
    small, large = (_prices(solution, cluster, load(units)) for units in (SMALL, LARGE))
    return small, large


def _prices(
    solution: Solution, cluster: Callable[[Solution, Scenario], Stage], scenario: Scenario
) -> Prices:
    stage = cluster(solution, scenario)
    simulation = set_up(stage, scenario, NOTICED | {Kind.SEND, Kind.TIMER, Kind.WRITE})
    fetched = _count_fetches(simulation.objects)
    lines = solution.beside(Lines)(tuple(map(str, solution.folders)))
    try:
        simulation.run(stage.until, settle=stage.settle)
    except BaseException:
        with contextlib.suppress(IsolationBroken):  # a sealed program's process may be gone
            lines.stop()
        raise
    found: Prices = {price: Counter() for price in FREE}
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
            for price, cost in _cost(event):
                found[price][event.node] += cost
    for address, process in nodes.items():
        files = process.device.files
        found["bytes on disk"][address] = sum(map(files.size, files.files()))
        found["bytes read"][address] = process.device.bytes_read
        found["entries in memory"][address] = solution.entries(process.node)
    return found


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
    """Sizes of all that is read from the shared store from now on."""
    sizes, get = list[int](), objects.get

    def counted(key: str, start: int = 0, length: int | None = None) -> bytes:
        data = get(key, start, length)
        sizes.append(len(data))
        return data

    objects.get = counted  # type: ignore[method-assign]
    return sizes
