"""Runs the dispatcher with a backlog but without a peak: many decisions are lost on their way to the accounts."""

from __future__ import annotations

from functools import cache
from random import Random

from distlab.core import MS, Address, Node
from distlab.core.cluster import Member
from distlab.grade.lab import OneNode, Stage
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.schedules import from_steps
from distlab.grade.solution import Solution
from distlab.grade.with_rules import luck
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


def generate(random: Random) -> Scenario:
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
    return from_steps(*calls, write_time=random.choice([5, 10, 20]))


DISPATCHER = OneNode(
    node="dispatcher",
    cluster=cluster,
    generate=generate,
    runs=70,
    late=150 * MS,
    judges={"PAY-L2": every_call_returns},
    has_real_records=True,
)
