"""Compares the outputs with the log twice: with the solution's part D, and directly, since part D may be wrong."""

from __future__ import annotations

import importlib
from bisect import bisect
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence

from grading.lab12_pipeline.audit.fakes import recomputed
from grading.lab12_pipeline.playground.model import JOB, Comparison, Report
from labs.lab12_pipeline.events import Order, Rule, Total, parse

Key = tuple[str, int]
"""A user and the start of a window."""


class Expected:
    """The right totals for the lines of each partition."""

    def __init__(self, log: Mapping[str, Sequence[str]]) -> None:
        self.lines = [line for lines in log.values() for line in lines]
        partitions = [list(map(parse, lines)) for lines in log.values()]
        latest = min(max((event.time for event in one), default=0) for one in partitions)
        self.open_from = max(0, latest - JOB.disorder) // JOB.window * JOB.window
        events = [event for one in partitions for event in one]
        prices = defaultdict[str, dict[int, int]](lambda: {-1: 0})
        for rule in (event for event in events if isinstance(event, Rule)):
            prices[rule.product][rule.time] = rule.price
        times = {product: sorted(rules) for product, rules in prices.items()}
        self.orders, self.totals = 0, Counter[Key]()
        for order in (event for event in events if isinstance(event, Order)):
            known = times.get(order.product, [-1])
            price = prices[order.product][known[bisect(known, order.time) - 1]]
            self.totals[order.user, order.time // JOB.window * JOB.window] += order.quantity * price
            self.orders += 1
        self.closed = {key for key in self.totals if key[1] < self.open_from}

    def report(self, outputs: Mapping[str, list[Total]], prepared: int) -> Report:
        batch = recomputed(self.lines, JOB.window)
        right = Counter(Total(*key, amount) for key, amount in self.totals.items())
        compared = {name: self._compare(batch, rows) for name, rows in outputs.items()}
        return Report(self.orders, len(self.closed), Counter(batch) == right, prepared, compared)

    def _compare(self, batch: list[Total], rows: list[Total]) -> Comparison:
        """Compare whole rows. Students can read this file, so it must not classify the windows as the audit does."""
        right = Counter(Total(*key, self.totals[key]) for key in self.closed)
        surplus = Counter(rows) - right
        problems = {
            "repeated": _keys(surplus & right),
            "wrong": _keys(surplus.keys() - right),
            "missing": self.closed - _keys(rows),
        }
        audit = importlib.import_module("labs.lab12_pipeline.audit").audit
        findings = defaultdict[str, list[Key]](list)
        for finding in audit(list(batch), list(rows), self.open_from):
            findings[str(finding.problem)].append((finding.user, finding.start))
        return Comparison(len(rows), _as_text(problems), _as_text(findings))


def _keys(rows: Iterable[Total]) -> set[Key]:
    return {(row.user, row.start) for row in rows}


def _as_text(problems: Mapping[str, Iterable[Key]]) -> dict[str, list[str]]:
    return {
        name: [f"{user} {start}" for user, start in sorted(keys)]
        for name, keys in problems.items()
        if keys
    }
