"""The unit tests of part 12D, which compare the batch job and the audit with their specifications on tiny inputs."""

from __future__ import annotations

from collections import Counter
from random import Random

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab12_pipeline.job.unit_tests import draw_log
from grading.lab12_pipeline.system.facts import true_totals
from grading.lab12_pipeline.system.unit_tests import check_plans
from labs.lab12_pipeline.events import Order, Rule, Total
from labs.lab12_pipeline.findings import Finding, Problem

Rows = tuple[list[Total], list[Total]]
"""The totals of one user and window in the batch result and in the sink."""


def line_of(event: Order | Rule) -> str:
    if isinstance(event, Order):
        return f"order {event.time} {event.user} {event.product} {event.quantity}"
    return f"price {event.time} {event.product} {event.price}"


def recomputes_the_totals(solution: Solution) -> None:
    from grading.lab12_pipeline.audit.fakes import recomputed  # this loads lab 1

    solution.module("audit")

    def draw(random: Random) -> tuple[int, list[Order | Rule]]:
        log = draw_log(random)
        return random.choice([1, 3, 5]), random.sample(log, len(log))

    def check(window: int, log: list[Order | Rule]) -> None:
        lines = [*map(line_of, log), "tick 4"]
        wanted = sorted(true_totals(log, window).items())
        found = sorted(((x.user, x.start), x.amount) for x in recomputed(lines, window))
        reason = f"With windows of {window}, the batch job's totals by user and start are wrong."
        require(found == wanted, reason, wanted, found, steps=[f"input: {line}" for line in lines])

    check_plans(draw, check, 200)


def spreads_the_work(solution: Solution) -> None:
    lines = [f"order 5 ann product{number} 1" for number in range(20)]
    keys = {key for line in lines for key, _ in solution.module("audit").map_events(line)}
    reason = (
        "Round 1 sends the orders of 20 products to too few keys, so it cannot run in parallel."
    )
    require(len(keys) >= 10, reason, "at least 10 keys", sorted(keys))


def _finding(batch: list[Total], sink: list[Total], open_from: int) -> list[Finding]:
    """Apply the handout's table to one user and window."""
    first = (batch + sink)[0]
    is_due = bool(batch) and first.start < open_from
    table = (
        (bool(sink) and not is_due, Problem.UNEXPECTED),
        (not sink and is_due, Problem.MISSING),
        (len(sink) > 1, Problem.REPEATED),
        (len(sink) == 1 and sink != batch, Problem.WRONG),
    )
    return [Finding(first.user, first.start, problem) for applies, problem in table if applies][:1]


def _draw_rows(random: Random) -> tuple[int, list[Rows]]:
    keys = [(user, start) for user in ("ann", "ben") for start in (0, 5, 10)]
    plan = [
        (
            [Total(*key, random.choice([0, 2]))] * random.choice([0, 1, 1, 1]),
            [
                Total(*key, random.choice([0, 1, 2, 2, 3]))
                for _ in range(random.choice([0, 1, 1, 2, 3]))
            ],
        )
        for key in random.sample(keys, random.randint(1, len(keys)))
    ]
    return random.choice([0, 5, 10, 10, 15]), [rows for rows in plan if any(rows)]


def finds_the_errors(solution: Solution) -> None:
    def check(open_from: int, plan: list[Rows]) -> None:
        batch = [total for rows in plan for total in rows[0]]
        sink = [total for n in range(3) for rows in plan[::-1] for total in rows[1][n : n + 1]]
        wanted = [finding for rows in plan for finding in _finding(*rows, open_from)]
        steps = [f"audit({batch}, {sink}, {open_from})"]
        found = solution.module("audit").audit(batch, sink, open_from)
        is_right = isinstance(found, list) and Counter(found) == Counter(wanted)
        require(is_right, "The audit has the wrong findings.", wanted, found, steps=steps)

    check_plans(_draw_rows, check, 300)
