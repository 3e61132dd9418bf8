"""Random scenarios of part 4E3, and helpers that build payments and the calls that start or end a peak."""

from __future__ import annotations

from random import Random
from typing import Any

from msgspec import structs

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from distlab.grade.stability import quiet_from
from grading.lab4_transactions.shared.families import Family
from grading.lab4_transactions.xts.cluster import BANKS

HORIZON = 800 * MS
"""The time at which all faults end."""


def share(bank: int, amount: int = 5, account: str = "shop") -> dict[str, Any]:
    return {"bank": f"bank-{bank}", "account": account, "amount": amount}


def pay(at: int, payment: int, *shares: dict[str, Any], buyer: str = "ann") -> Call:
    arguments = {"id": payment, "buyer": buyer, "shares": list(shares)}
    return Call(at, "initiator", "Pay", arguments)


def peak(at: int, on: bool) -> Call:
    return Call(at, "initiator", "SetPeak", {"on": on})


def generate(random: Random) -> Scenario:
    """Return a scenario with payments, some of which are invalid or repeated. Half of the scenarios have peaks."""
    family, calls = Family(random, HORIZON, rough=0.7), []
    times = family.times(*random.choice([(35, 3, 10), (110, 14, 18)]))
    amounts = [1, 5, 20, 40, 60, 100] if len(times) < 20 else [1, 2]
    wrong: list[Any] = [{"account": "nobody"}] * 3 + [
        {"bank": "bank-9"},
        {"amount": 0},
        {"amount": -5},
    ]
    for payment, at in enumerate(times, 1):
        banks = random.choices([1, 2, 3], k=random.randint(1, 3 if len(times) < 100 else 1))
        shares = [share(n, random.choice(amounts), random.choice(["shop", "cafe"])) for n in banks]
        shares[-1] |= random.choice([{}] * 50 + wrong + [{"amount": 2**62}])
        shares *= random.random() < 0.98
        calls.append(
            pay(at, payment, *shares, buyer=random.choice(["ann", "ann", "bob"] * 15 + ["x"]))
        )
    family.repeat(calls, _changes)
    for _ in range(random.choice([0, 0, 0, 1, 1, 2])):
        begins = random.choice([times[0] - 10 * MS, random.choice(times)])
        calls += [peak(begins, True), peak(begins + random.randint(50, 500) * MS, False)]
    family.talk(["initiator"], BANKS, "Try Confirm Cancel", "Tried Refused Confirmed Cancelled")
    drawn = family.staged(calls, ["initiator"] * 2, BANKS)
    # The initiator may be down when the peak ends, so repeat that call after the faults stop.
    last = [peak(quiet_from(drawn) + 50 * MS, False)] * family.is_rough
    return structs.replace(drawn, calls=(*drawn.calls, *last))


def _changes(payment: dict[str, Any]) -> list[dict[str, Any]]:
    shares, edits = payment["shares"], [{"amount": 3}, {"bank": "bank-1"}, {"account": "cafe"}]
    others = [[*shares[:-1], last | edit] for last in shares[-1:] for edit in edits]
    return [{"buyer": "bob"}, *({"shares": each} for each in (*others, [*shares, share(1)]))]
