"""Random scenarios of part 4D, and helpers that build sagas and their steps."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab4_transactions.saga.cluster import SERVICES
from grading.lab4_transactions.shared.families import Family
from labs.lab4_transactions.saga import MAX_AMOUNT

HORIZON = 800 * MS
"""The time at which all faults end."""


def step(service: int, item: str = "plenty", amount: int = 1) -> dict[str, Any]:
    return {"service": SERVICES[service], "item": item, "amount": amount}


def book(at: int, saga: str, *steps: dict[str, Any], pivot: int = 99, subject: str = "") -> Call:
    arguments = {"saga": saga, "subject": subject or saga, "steps": list(steps), "pivot": pivot}
    return Call(at, "client", "Book", arguments)


def generate(random: Random) -> Scenario:
    """Return a scenario with sagas, some of which fail, share a subject or are requested twice."""
    family, moody = Family(random, HORIZON), random.choice([0, 0, 1, 1, 1, 3, 6])
    most, calls = {3: 4, 6: 2}.get(moody) or random.choice([2, 5, 5, 9]), []
    for n, at in enumerate(family.times(12, 5, 30)):
        subject = random.choice([f"order-{n}", "order-0" if n < 4 and most < 9 else f"order-{n}"])
        calls.append(_draw_saga(random, f"saga-{n}", subject, at, most))
    family.repeat(calls, _changes)
    family.talk(["orchestrator"], SERVICES, "Do Undo", "Done Done Declined Undone")
    family.talk(["client"], ["orchestrator"], "Begin", "Ended")
    return family.staged(calls, ["orchestrator"] * 3, SERVICES, moody=moody)


def _changes(saga: dict[str, Any]) -> list[dict[str, Any]]:
    """Return changes that make another saga, in which steps after the pivot still cannot fail."""
    steps, pivot, edits = saga["steps"], saga["pivot"], [{"amount": 3}, {"service": "post"}]
    others = [[*steps, step(0)], *([*steps[:-1], s | edit] for s in steps[-1:] for edit in edits)]
    pivot = pivot + 1 if pivot < len(steps) else len(steps) - 1
    return [{"subject": "another"}, {"pivot": pivot}, *({"steps": each} for each in others)]


def _draw_saga(random: Random, name: str, subject: str, at: int, most: int) -> Call:
    """Return a saga of up to ``most`` steps. Steps after the pivot book only plentiful items, so they cannot fail."""
    count = random.choice([most, random.randint(1, most)])
    pivot = random.choice([99, random.randrange(count), random.randrange(count)])
    steps = [step(random.randrange(4), amount=random.randint(1, 2)) for _ in range(count)]
    odd: list[dict[str, Any]] = [{"item": "rare"}, {"item": "unheard of"}] * 5
    odd += [{"item": "grain", "amount": n} for n in (0, -1, MAX_AMOUNT, MAX_AMOUNT + 1)]
    if random.random() < 0.55:
        chosen = random.choice([random.choice(steps[: pivot + 1]), steps[: pivot + 1][-1]])
        chosen |= random.choice([*odd, {"service": "nowhere"}])
    steps *= random.random() < 0.98
    return book(at, name, *steps, pivot=pivot, subject=subject)


SMALLER: Smaller = {"moody": 0}
