"""The unit tests of part 12A, which call ``Source`` and ``Totals`` directly."""

from __future__ import annotations

from collections.abc import Callable
from operator import ge, le
from typing import Any

from hypothesis import strategies as st

from distlab.grade.laws import law
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab12_pipeline.system.facts import true_totals
from labs.lab12_pipeline.events import Event, JobConfig, Order, Rule, Tick, Total

CONFIG = JobConfig(window=10, disorder=3)
TIMES, PRODUCTS = st.integers(0, 29), st.sampled_from(["tea", "jam"])
ORDERS = st.builds(Order, TIMES, st.sampled_from(["ann", "ben"]), PRODUCTS, st.integers(1, 3))
RULES = st.builds(Rule, TIMES, PRODUCTS, st.sampled_from([10, 200, 3_000]))
LOGS = st.lists(
    ORDERS | RULES,
    max_size=10,
    unique_by=lambda e: (e.time, e.product) if isinstance(e, Rule) else object(),
)


def skips_repeated_events(solution: Solution) -> None:
    source, steps = solution.module("job").Source(CONFIG, ["p", "q"], None), list[str]()
    log: list[Event] = [Tick(time) for time in (1, 2, 3, 4, 5)]
    for start, end, seen in ((0, 2, 0), (0, 2, 2), (1, 4, 2), (0, 1, 4), (4, 5, 4)):
        steps.append(f"receive('p', {start}, {log[start:end]})")
        new = list(source.receive("p", start, log[start:end]))
        reason = "receive must return exactly the events that it has not returned before."
        require(new == log[seen:end], reason, log[seen:end], new, steps=steps)
        position, reason = source.position("p"), "The position must follow the last event."
        require(position == max(seen, end), reason, max(seen, end), position, steps=steps)


def _check_watermarks(
    solution: Solution, is_right: Callable[[int, int], bool], reason: str
) -> None:
    """Feed a source single events and restore it at times. ``is_right`` gets its watermark and the exact one."""
    reads = st.tuples(st.sampled_from("pq"), ORDERS | RULES | st.builds(Tick, TIMES), st.booleans())

    @law(st.lists(reads, max_size=8), st.sampled_from([3, 0, 12]), examples=40)
    def check(plan: list[tuple[str, Event, bool]], disorder: int) -> None:
        new, config = solution.module("job").Source, JobConfig(window=10, disorder=disorder)
        source, steps = (
            new(config, ["p", "q"], None),
            [f"read p and q with a disorder of {disorder}"],
        )
        times = {"p": [0], "q": [0]}
        for partition, event, restores in plan:
            if event.time < max(times[partition]) - disorder:
                continue
            offset = len(times[partition]) - 1
            steps.append(f"receive({partition!r}, {offset}, [{event}])")
            list(source.receive(partition, offset, [event]))
            times[partition].append(event.time)
            if restores:
                steps.append("take a snapshot, and restore it")
                source = new(config, ["p", "q"], source.snapshot())
            exact, got = max(0, min(map(max, times.values())) - disorder), source.watermark()
            require(is_right(max(0, got), exact), reason, exact, got, steps=steps)

    check()


def watermark_is_safe(solution: Solution) -> None:
    _check_watermarks(
        solution, le, "The watermark is above the time of an event that can still come."
    )


def watermark_keeps_up(solution: Solution) -> None:
    _check_watermarks(solution, ge, "The watermark is lower than the input allows.")


def prices_by_event_time(solution: Solution) -> None:
    @law(LOGS, st.booleans(), examples=150)
    def check(log: list[Order | Rule], restores: bool) -> None:
        job, steps, totals = solution.module("job"), list[str](), list[Total]()
        operator, watermark = job.Totals(CONFIG, None), 0
        for number, event in enumerate(log):
            add = operator.add_orders if isinstance(event, Order) else operator.add_rules
            steps.append(f"add {event}")
            add([event])
            if (safe := min((later.time for later in log[number + 1 :]), default=40)) > watermark:
                steps.append(f"advance({(watermark := safe)})")
                totals += operator.advance(watermark)
            if restores:
                steps.append("take a snapshot, and restore it")
                operator = job.Totals(CONFIG, operator.snapshot())
        wanted = sorted(true_totals(log, CONFIG.window).items())
        found = sorted(((total.user, total.start), total.amount) for total in totals)
        reason = f"With windows of {CONFIG.window}, the totals by user and start are wrong."
        require(found == wanted, reason, wanted, found, steps=steps)

    check()


def _sizes_after(job: Any, windows: int) -> tuple[int, int]:
    """Each window has a new user and a new price."""
    source, totals = job.Source(CONFIG, ["p"], None), job.Totals(CONFIG, None)
    for number in range(windows):
        time = 10_000 + number * CONFIG.window
        order, rule = Order(time + 1, f"user{number:04}", "tea", 1), Rule(time, "tea", 1_000)
        source.receive("p", 2 * number, [rule, order])
        totals.add_rules([rule])
        totals.add_orders([order])
        totals.advance(time)
    return len(source.snapshot()), len(totals.snapshot())


def state_does_not_grow(solution: Solution) -> None:
    small, large = (_sizes_after(solution.module("job"), windows) for windows in (20, 200))
    for name, few, many in zip(("Source", "Totals"), small, large, strict=True):
        reason = f"The snapshot of {name} grows with the closed windows. It had {few} bytes after 20 of them."
        require(many <= 2 * few, reason, f"at most {2 * few} bytes after 200", f"{many} bytes")
