"""Random scenarios of part 4E1: orders at the shop."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from grading.lab4_transactions.shared.families import Family

HORIZON = 800 * MS
"""The time at which all faults end."""


def order(at: int, value: int, customer: str = "ann", think: int = 0, fails: bool = False) -> Call:
    """Return an order whose transaction runs for ``think`` microseconds, and rolls back if ``fails`` is true.

    Judges identify the order's event by ``value``, which must be unique within a scenario.
    """
    arguments: dict[str, Any] = {"customer": customer, "value": value}
    if think:
        arguments["think"] = think
    if fails:
        arguments["fails"] = True
    return Call(at, "shop", "Order", arguments)


def generate(random: Random) -> Scenario:
    """Return a scenario with orders, some of which overlap, run for seconds or are rolled back."""
    family = Family(random, HORIZON)
    times, crowd = family.times(40, 10, 39), 40 if family.name == "fault-free" else 150
    if random.random() < {"fault-free": 0.3, "outage": 0.4, "aimed": 0.1}.get(family.name, 0):
        times = [times[0] + n // 20 * MS for n in range(crowd)]
    customers, calls = random.choice([["ann"], ["ann", "bob", "cat"]]), []
    thinks = random.choice([[0], [0, 1, 5, 30, 150], [0, 1, 5, 30, 150, 2_500], range(100)])
    for value, at in enumerate(times, 1):
        think, fails = random.choice(thinks) * MS, random.random() < 0.15
        calls.append(order(at, value, random.choice(customers), think, fails))
    family.talk(["shop"], ["points"], "Publish", "Received")
    return family.staged(calls, ["shop", "points"])
