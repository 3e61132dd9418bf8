"""Runs the dispatcher with a backlog but without a peak: many decisions are lost on their way to the accounts."""

from __future__ import annotations

from functools import cache
from random import Random

from distlab.core import MS, Address, Node
from distlab.core.cluster import Member
from distlab.faults import Fault
from distlab.grade.lab import OneNode, Stage
from distlab.grade.rules import luck
from distlab.grade.scenario import ONE_NODE, Call, Scenario
from distlab.grade.schedules import Planned, crash, from_steps, late, twice
from distlab.grade.solution import Solution
from grading.lab11_payments.bank.fakes import BankWithGateway
from grading.lab11_payments.escrow.cluster import BALANCES, core_members, stage_of
from grading.lab11_payments.escrow.judges.requests import every_call_returns
from grading.lab11_payments.escrow.schedules import pay, pay_out, refund
from grading.lab11_payments.ledger.model import AccountsConfig, BankConfig
from grading.lab11_payments.peak.cluster import config_of
from labs.lab11_payments.transfers import Cancel, Confirm, Reserve

PRICE = 2
"""The price of every order. The buyer has enough for two, so that most requests need the money of earlier ones."""


class LossyAccountsConfig(AccountsConfig, frozen=True):
    seed: int = 0
    heal_at: int = 0


@cache
def _losing_decisions(accounts: type[Node]) -> type[Node]:
    class Accounts(accounts):  # type: ignore[valid-type, misc]
        """Misses the decision of each key during some periods, until the faults end."""

        def receive(self, command: Reserve | Confirm | Cancel, sender: Address) -> None:
            now = self.monotonic()
            may_lose = now < self.config.heal_at and not isinstance(command, Reserve)
            occasion = command.transfer.key, now // (400 * MS)
            if not may_lose or luck(self.config.seed, *occasion).random() < 0.4:
                super().receive(command, sender)

    return Accounts


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    config, members = config_of(scenario), core_members(solution, scenario, "dispatcher")
    balances = tuple((BALANCES | {"ben": 2 * PRICE}).items())
    seed, heal_at = scenario.shape[ONE_NODE], scenario.plan.heal_at or 0
    accounts = LossyAccountsConfig(balances, config.write_time, seed, heal_at)
    members["accounts"] = Member(_losing_decisions(members["accounts"].program), accounts)
    members["dispatcher"] = Member(solution.module("peak").Dispatcher, config)
    members["gateway"] = Member(BankWithGateway, BankConfig())
    return stage_of(members, scenario)


def _chain(random: Random) -> list[Call]:
    """Return a payment of two orders, and requests that move its money on. The seller is also a buyer."""
    card, orders, at = random.choice(["", "", "final"]), ["o1", "o3"], 5
    calls = [pay(at, "k0", "ben", card, o1=PRICE, o3=PRICE)]
    for number in range(1, random.randint(3, 7)):
        at += random.choice([40, 150, 300])
        key, order = f"k{number}", random.choice(orders[-3:])
        kind = random.choice(["payout", "refund"] + ["pay"] * (number > 1))
        if kind == "pay":
            orders.append(f"o{2 * number + 3}")
            buyer, price = random.choice(["ben", "books"]), random.choice([1, 2]) * PRICE
            calls.append(pay(at, key, buyer, "", 0, **{orders[-1]: price}))
        elif kind == "payout":
            calls.append(pay_out(at, key, order))
        else:
            calls.append(refund(at, key, random.choice([1, PRICE, PRICE]), order))
    return calls


def _shared_account(random: Random) -> list[Call | Planned]:
    """Return several requests whose decisions supply one account, and payments that spend all of it and more.

    The decisions confirm payouts, confirm refunds, or cancel refunds that the card declines. The dispatcher may
    have to recover them before the payments arrive.
    """
    orders = ["o1", "o3", "o5"][: random.randint(2, 3)]
    kind = random.choice(["payout", "refund", "declined refund"])
    card, price = ("final" if kind == "declined refund" else ""), 2 * PRICE // len(orders)
    calls, at = [pay(5, "k0", "ben", card, 0, **dict.fromkeys(orders, price))], 150
    if kind != "refund":
        calls += [pay_out(at + n, f"s{n}", order) for n, order in enumerate(orders)]
    if kind != "payout":
        at += 300 * bool(card)
        calls += [refund(at + n, f"r{n}", price, order) for n, order in enumerate(orders)]
    buyer, money = ("ben", 2 * PRICE) if kind == "refund" else ("books", price * len(orders))
    at += random.choice([150, 300, 500])
    restart = [crash(at - 30, "dispatcher")] if random.random() < 0.4 else []
    amounts = random.choice([[money], [money], [money - 1, 1]]) + [1] * random.randint(2, 3)
    for number, amount in enumerate(amounts):
        calls.append(pay(at, f"p{number}", buyer, "", 0, **{f"o{2 * number + 2}": amount}))
        at += random.choice([1, 1, 20, 60])
    return [*calls, *restart]


def _late_decisions(random: Random, count: int) -> list[Fault]:
    """Return faults that delay the decisions, and let a copy of each ``Reserve`` arrive at some time before them.

    A decision then finds its reservation in any state: answered, waiting, passed on again, or forgotten.
    """
    link, faults = ("orders", "dispatcher"), []
    for n in range(1, count + 1):
        faults.append(twice(*link, "Reserve", random.randint(20, 80), n))
        faults += [late(*link, name, random.randint(1, 80), n) for name in ("Confirm", "Cancel")]
    return faults


def generate(random: Random) -> Scenario:
    steps = _chain(random) if random.random() < 0.4 else _shared_account(random)
    faults = _late_decisions(random, 2 * len(steps)) if random.random() < 0.5 else []
    return from_steps(*steps, *faults, write_time=random.choice([5, 10, 20]))


DISPATCHER = OneNode(
    node="dispatcher",
    cluster=cluster,
    generate=generate,
    runs=70,
    late=150 * MS,
    judges={"PAY-L2": every_call_returns},
    has_real_records=True,
)
