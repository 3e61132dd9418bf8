"""Random scenarios of part 11A: bursts of requests for a few orders, with repeated and reused keys."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from msgspec.structs import replace

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from grading.lab11_payments.escrow.schedules import pay, pay_out, refund
from grading.lab11_payments.ledger.generate import END, with_faults

CARDS = ("", "", "", "", "plain", "plain", "declining", "final", "slow", "slow-declining")


def requests(random: Random, cards: Sequence[str] = CARDS) -> tuple[Call, ...]:
    orders = [f"o{number + 1}" for number in range(random.choice([1, 1, 2, 3, 4]))]
    bursts = [random.randrange(END - 30) for _ in range(random.randint(3, 8))]
    offsets = [0, 1, 5, 30]
    times = [random.choice(bursts) + random.choice(offsets) for _ in range(random.randint(4, 12))]
    calls: list[Call] = []
    for number, at in enumerate(sorted(times)):
        key = f"k{random.randrange(number) if number and random.random() < 0.1 else number}"
        kind = (
            random.choice(["pay", "refund", "refund", "payout", "again"]) if number > 1 else "pay"
        )
        if kind == "pay":
            chosen = random.sample(orders, random.randint(1, len(orders)))
            prices = {order: random.choice([40, 70, 100]) for order in chosen}
            buyer, discount = random.choice(["ann", "ann", "ben"]), random.choice([0, 0, 7, 25])
            if chosen == ["o2"] and random.random() < 0.5:  # A seller spends its payout.
                buyer = "books"
            calls.append(pay(at, key, buyer, random.choice(cards), discount, **prices))
        elif kind == "refund":
            calls.append(
                refund(at, key, random.choice([10, 30, 40, 60, 70, 100]), random.choice(orders))
            )
        elif kind == "payout":
            calls.append(pay_out(at, key, random.choice(orders)))
        else:
            calls.append(replace(random.choice(calls), at=at * MS))
    return tuple(calls)


def generate(random: Random) -> Scenario:
    calls, services = requests(random), ["orders", "accounts", "gateway", "loyalty"]
    keys = [call.arguments["key"] for call in calls]
    abandoned = [key for key in keys if keys.count(key) == 1 and random.random() < 0.15]
    scenario = with_faults(random, calls, ["shop", *services], ["orders", "orders", *services])
    return replace(scenario, shape={"abandoned": abandoned})
