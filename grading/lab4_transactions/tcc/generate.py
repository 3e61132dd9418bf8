"""Random scenarios of part 4C, and helpers that build transfers and reads of balances."""

from __future__ import annotations

from random import Random
from typing import Any

from distlab.core import MS
from distlab.grade.scenario import Call, Scenario
from distlab.grade.smaller import Smaller
from grading.lab4_transactions.shared.families import Family
from grading.lab4_transactions.tcc.cluster import OPENING, banks_of
from labs.lab4_transactions.tcc import MAX_AMOUNT

HORIZON = 800 * MS
"""The time at which all faults end."""


def leg(bank: int, account: str, amount: int) -> dict[str, Any]:
    return {"bank": f"bank-{bank}", "account": account, "amount": amount}


def pay(at: int, key: str, *legs: dict[str, Any]) -> Call:
    return Call(at, "teller", "Transfer", {"key": key, "legs": list(legs)})


def pay_across(at: int, key: str, amount: int = 30) -> Call:
    """Return a transfer from 'alice' at the first bank to 'bob' at the second bank."""
    return pay(at, key, leg(1, "alice", -amount), leg(2, "bob", amount))


def look(at: int, bank: int) -> Call:
    return Call(at, "auditor", "Look", {"bank": f"bank-{bank}"})


def generate(random: Random) -> Scenario:
    """Return a scenario with transfers, some invalid or repeated, and up to three reads of balances."""
    shape = {"banks": random.choice([2, 2, 3])}
    family, banks = Family(random, HORIZON), banks_of(shape)
    times = family.times(42, 20, 50)
    is_plain = random.random() < (0.8 if len(times) > 9 else 0.1)
    calls = [
        pay_across(at, f"t{n}", 1) if is_plain else _draw_transfer(random, shape, f"t{n}", at)
        for n, at in enumerate(times)
    ]
    family.repeat(calls, lambda old: [{"legs": legs} for legs in _altered(old["legs"])])
    calls += [
        look(random.choice(times) + random.randrange(30) * MS, random.randint(1, shape["banks"]))
        for _ in range(random.choice([0, 0, 0, 1, 3]))
    ]
    family.talk(
        ["manager"], banks, "Try Try Confirm Cancel Forget", "Tried Refused Confirmed Cancelled"
    )
    family.talk(["teller"], ["manager"], "Request", "Result")
    return family.staged(calls, ["manager", *banks], ["manager"], **shape)


def _altered(legs: list[dict[str, Any]]) -> list[list[dict[str, Any]]]:
    """Return legs that differ from these in an account, a bank, their number or their amounts."""
    changes = [{"account": "carol"}, {"bank": "bank-1"}]
    found = [[*legs[:-1], last | change] for last in legs[-1:] for change in changes]
    return [*found, legs * 2, [each | {"amount": 2 * each["amount"]} for each in legs]]


def _draw_transfer(random: Random, shape: dict[str, Any], key: str, at: int) -> Call:
    """Return a transfer of two to four legs, whose last leg balances the others. About one in eight is invalid."""
    names = [name for name, _ in OPENING]
    banks = shape["banks"]
    debits = [random.choice([random.randint(1, 70)] * 4 + [100, 101]) for _ in range(3)]
    debits = debits[: random.choice([1, 1, 2, 3])]
    legs = [leg(random.randint(1, banks), random.choice(names[:2]), -n) for n in debits]
    rest = -sum(each["amount"] for each in legs)
    legs.append(leg(random.randint(1, banks), random.choice(names), rest))
    if random.random() < 0.12:
        nonsense = random.randrange(6)
        if nonsense == 0:
            legs = [leg(1, "alice", 0), leg(2, "bob", 0)]
        elif nonsense == 1:
            legs[-1]["amount"] += random.choice([-1, 1, 10])
        elif nonsense == 2:
            legs = [leg(1, "alice", -2 * MAX_AMOUNT), leg(2, "bob", 2 * MAX_AMOUNT)]
        elif nonsense == 3:
            legs[-1]["account"] = "nobody"
        elif nonsense == 4:
            legs[-1]["bank"] = "bank-9"
        else:
            legs = []
    random.shuffle(legs)
    return pay(at, key, *legs)


SMALLER: Smaller = {"banks": 2}
