"""Random scenarios of part 4E2, which consist of sales that each produce one message."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from grading.lab4_transactions.shared.families import Family

HORIZON = 800 * MS
"""The time at which all faults end."""


def sell(at: int, sale: int, think: int = 0, fails: bool = False) -> Call:
    """Return a sale whose local transaction runs for ``think`` microseconds, and rolls back if ``fails`` is true."""
    arguments: dict[str, Any] = {"id": sale, "value": 10 * sale}
    if think:
        arguments["think"] = think
    if fails:
        arguments["fails"] = True
    return Call(at, "seller", "Sell", arguments)


def generate(random: Random) -> Scenario:
    """Return a scenario with sales, some of which overlap, run for seconds or are rolled back."""
    family = Family(random, HORIZON)
    times = family.times(80, 32, 39)
    long = 3_000 if len(times) > 3 else 11_000
    thinks = random.choice([[0], [0], [0, 1, 20, 150, 400], [0, 20, 400, long]])
    calls = [
        sell(at, sale, random.choice(thinks) * MS, random.random() < 0.2)
        for sale, at in enumerate(times, 1)
    ]
    family.talk(["seller"], ["broker"], "Half Decide Decide", "HalfStored Check")
    family.talk(["broker"], ["consumer"], "Deliver", "Taken")
    return family.staged(calls, ["seller", "broker"] * 2, ["consumer"])
