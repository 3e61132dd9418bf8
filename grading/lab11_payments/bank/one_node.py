"""Runs the gateway on a few charges that overlap. The bank and the caller are already models."""

from __future__ import annotations

from random import Random

from distlab.grade.lab import OneNode
from distlab.grade.scenario import Scenario
from distlab.grade.schedules import from_steps
from grading.lab11_payments.bank.cluster import cluster
from grading.lab11_payments.bank.generate import card
from grading.lab11_payments.bank.schedules import charge


def generate(random: Random) -> Scenario:
    """Return new and repeated charges. Different keys often have the same card and amount."""
    cards, at, calls = [card(random), card(random)], 5, []
    charges = [(f"k{n}", random.choice(cards), random.choice([5, 5, -5])) for n in range(3)]
    for _ in range(random.randint(2, 5)):
        calls.append(charge(at, *random.choice(charges)))
        at += random.choice([1, 40, 150, 500])
    patience, delay = random.choice([250, 300, 410]), random.choice([50, 240, 600])
    return from_steps(*calls, patience=patience, delay=delay)


GATEWAY = OneNode(
    node="gateway", cluster=cluster, generate=generate, runs=130, has_real_records=True
)
