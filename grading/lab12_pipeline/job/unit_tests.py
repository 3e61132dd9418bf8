"""The unit tests of part 12A, which compare ``Source`` and ``Totals`` with their specifications on tiny times."""

from __future__ import annotations

from collections import Counter
from random import Random
from typing import Any

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import require
from grading.lab12_pipeline.system.facts import true_totals
from grading.lab12_pipeline.system.unit_tests import check_plans
from labs.lab12_pipeline.events import Event, JobConfig, Order, Rule, Tick, Total

CONFIG = JobConfig(window=10, disorder=3)
END = 13
"""All event times are below this. They have one or two digits, so their order as text is wrong."""
RESTORE, SNAPSHOT, ADVANCE = "restore", "snapshot", "advance"

Read = tuple[str, list[Event], int, int]
"""A partition, its next events, the number of old ones to repeat before them, and the number to omit at the end."""


def draw_log(random: Random) -> list[Order | Rule]:
    """Return orders and rules that are roughly in order. Times tie, orders repeat, and prices return or are zero."""
    first = random.randrange(END)
    times = range(first, min(END, first + random.choice([3, 6, END])))
    products = random.choice([["tea"], ["tea", "jam"]])
    keys = [(random.choice(times), random.choice(products)) for _ in range(random.randint(0, 6))]
    log: list[Order | Rule] = [
        Rule(*key, random.choice([0, 10, 10, 200, 3_000])) for key in dict.fromkeys(keys)
    ]
    for _ in range(random.randint(1, 5)):
        user, product = random.choice(["ann", "ben"]), random.choice(products)
        order = Order(random.choice(times), user, product, random.choice([1, 1, 2, 3, 0]))
        log += [order] * random.choice([1, 1, 1, 2])
    disorder = random.choice([1, 4, 2 * END])
    return sorted(log, key=lambda event: event.time + random.uniform(0, disorder))


def _draw_reads(random: Random) -> tuple[tuple[int, list[str]], list[Read | str]]:
    disorder, partitions = random.choice([0, 1, 3]), ["q", "p", "r"][: random.randint(1, 3)]
    latest, plan = dict.fromkeys(partitions, 0), list[Read | str]()
    for _ in range(random.randint(2, 10)):
        partition, events = random.choice(partitions), list[Event]()
        for _ in range(random.choice([0, 1, 1, 2, 3])):
            time = max(0, latest[partition] + random.randint(-disorder, 3))
            latest[partition] = max(latest[partition], time)
            kinds: list[Event] = [
                Tick(time),
                Order(time, "ann", "tea", 1),
                Rule(time, f"x{len(plan)}{len(events)}", 5),
            ]
            events.append(random.choice(kinds))
        plan.append(
            (partition, events, random.choice([0, 0, 1, 3]), random.choice([0, 0, 0, 1, 2]))
        )
        plan += random.choice([[], [], [RESTORE], [SNAPSHOT]])
    return (disorder, partitions), plan


def _check_source(solution: Solution, code: str, count: int) -> None:
    new = solution.module("job").Source

    def check(setting: tuple[int, list[str]], plan: list[Read | str]) -> None:
        disorder, partitions = setting
        config, logs = JobConfig(4, disorder), {name: list[Event]() for name in partitions}
        source, read = new(config, list(partitions), None), dict.fromkeys(partitions, 0)
        steps = [f"read {' and '.join(partitions)} with a disorder of {disorder}"]
        for step in plan:
            if isinstance(step, str):
                steps.append("take a snapshot" + ", and restore it" * (step == RESTORE))
                state = source.snapshot()
                source = new(config, list(partitions), state) if step == RESTORE else source
            else:
                name, events, repeated, omitted = step
                log, start = logs[name], max(0, read[name] - repeated)
                log += events
                end = max(start, len(log) - omitted)
                if start == end:
                    continue
                steps.append(f"receive({name!r}, {start}, {log[start:end]})")
                got, wanted = (
                    list(source.receive(name, start, log[start:end])),
                    log[read[name] : end],
                )
                read[name] = max(read[name], end)
                reason = (
                    "receive returned the wrong events. "
                    "It must return exactly those that it has not returned before."
                )
                require(code != "EO-S1" or got == wanted, reason, wanted, got, steps=steps)
            times = [max((e.time for e in logs[name][: read[name]]), default=0) for name in logs]
            exact, watermark = max(0, min(times) - disorder), max(0, source.watermark())
            if code == "EO-S1":
                positions = {name: source.position(name) for name in partitions}
                reason = (
                    "position returned the wrong value for a partition. "
                    "Each position must follow the last event of its partition."
                )
                require(positions == read, reason, read, positions, steps=steps)
                reason = "The watermark is above the time of an event that can still come."
                require(watermark <= exact, reason, exact, watermark, steps=steps)
            else:
                reason = "The watermark is lower than the input allows."
                require(watermark >= exact, reason, exact, watermark, steps=steps)

    check_plans(_draw_reads, check, count)


def reads_each_event_once(solution: Solution) -> None:
    _check_source(solution, "EO-S1", 200)


def watermark_keeps_up(solution: Solution) -> None:
    _check_source(solution, "EO-L4", 150)


Input = list[Any] | tuple[str, int]
"""A batch of orders or of rules, or an action. ``ADVANCE`` stays its number below the highest possible watermark."""


def _draw_inputs(random: Random, actions: list[str]) -> tuple[int, list[Input]]:
    plan: list[Input] = []
    for event in draw_log(random):
        last = plan[-1] if plan else None
        if isinstance(last, list) and type(last[0]) is type(event) and random.random() < 0.7:
            last.append(event)
        else:
            plan.append([event])
        plan += [(a, random.choice([0, 0, 0, 1, 2])) for a in actions if random.random() < 0.35]
    for lag in sorted(random.sample(range(1, END), random.randint(0, 3)), reverse=True):
        plan += [(action, lag) for action in actions if random.random() < 0.7]
    return random.choice([1, 2, 3, 5]), plan


def _compare_totals(code: str, wanted: list[Total], got: list[Total], steps: list[str]) -> None:
    """Check the result of one ``advance`` against the part of the specification that belongs to this promise."""
    amounts = {(total.user, total.start): total.amount for total in wanted}
    counts = Counter((total.user, total.start) for total in got)
    if code != "EO-S1":
        reason = "advance did not return every total of the windows that it closes."
        require(amounts.keys() <= counts.keys(), reason, wanted, got, steps=steps)
    else:
        reason = (
            "advance returned a total that is repeated, has no order, or belongs to an open window."
        )
        require(counts <= Counter(amounts.keys()), reason, wanted, got, steps=steps)
    if code != "EO-L4":
        is_right = all(amounts.get((x.user, x.start), x.amount) == x.amount for x in got)
        require(is_right, "A total differs from the batch result.", wanted, got, steps=steps)


def _check_totals(solution: Solution, code: str, actions: list[str], count: int) -> None:
    new = solution.module("job").Totals

    def check(window: int, plan: list[Input]) -> None:
        config, steps = JobConfig(window, END), [f"add up windows of {window}"]
        log = [event for step in plan if isinstance(step, list) for event in step]
        batch = [Total(*key, amount) for key, amount in true_totals(log, window).items()]
        operator, watermark, added = new(config, None), 0, 0
        inputs: list[Input] = [*plan, (ADVANCE, -window)]
        for step in inputs:
            if isinstance(step, list):
                method = "add_orders" if isinstance(step[0], Order) else "add_rules"
                steps.append(f"{method}({step})")
                getattr(operator, method)(list(step))
                added += len(step)
            elif step[0] != ADVANCE:
                steps.append("take a snapshot" + ", and restore it" * (step[0] == RESTORE))
                state = operator.snapshot()
                operator = new(config, state) if step[0] == RESTORE else operator
            elif (safe := min((e.time for e in log[added:]), default=END) - step[1]) > watermark:
                steps.append(f"advance({safe})")
                closing = [total for total in batch if watermark < total.start + window <= safe]
                _compare_totals(code, closing, list(operator.advance(watermark := safe)), steps)

    check_plans(lambda random: _draw_inputs(random, actions), check, count)


def continues_after_a_restore(solution: Solution) -> None:
    _check_totals(solution, "EO-S1", [ADVANCE, RESTORE, SNAPSHOT], 400)


def prices_by_event_time(solution: Solution) -> None:
    _check_totals(solution, "EO-S2", [ADVANCE, ADVANCE], 400)


def closes_windows_at_once(solution: Solution) -> None:
    _check_totals(solution, "EO-L4", [ADVANCE, RESTORE], 200)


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
