"""Runs the order service with an accounts service that also has other customers."""

from __future__ import annotations

from functools import cache
from random import Random

from msgspec.structs import replace

from distlab.core import MS, Address, Node
from distlab.core.cluster import Member
from distlab.grade.lab import OneNode, Stage
from distlab.grade.rules import luck
from distlab.grade.scenario import ONE_NODE, Scenario
from distlab.grade.schedules import from_steps, power_failure
from distlab.grade.solution import Solution
from grading.lab11_payments.bank.fakes import BankWithGateway
from grading.lab11_payments.escrow.cluster import BALANCES, core_members, stage_of
from grading.lab11_payments.escrow.schedules import pay, pay_out, refund
from grading.lab11_payments.ledger.model import AccountsConfig, BankConfig, Step
from labs.lab11_payments.transfers import BANK, BUSY, ESCROW, INSUFFICIENT_FUNDS, Declined, Reserve


class BusyAccountsConfig(AccountsConfig, frozen=True):
    seed: int = 0


@cache
def _with_other_customers(accounts: type[Node]) -> type[Node]:
    class Accounts(accounts):  # type: ignore[valid-type, misc]
        """Declines some reservations, for lack of money or of capacity. A repeated one may succeed after all."""

        def on_reserve(self, command: Reserve, sender: Address) -> None:
            transfer = command.transfer
            tries = sum(entry.transfer.key == transfer.key for entry in self.journal)
            debited = {leg.account for leg in transfer.legs if leg.amount < 0} - {BANK, ESCROW}
            random = luck(self.config.seed, transfer.key, tries)
            if random.random() >= 0.35 / (1 + tries) or transfer.key in self.latest:
                super().on_reserve(command, sender)
                return
            self.record(Step.DECLINED, transfer)
            # A duplicate may follow at once, and its reply may overtake this one.
            duplicate = random.choice(["none", "none", "follows", "overtakes"])
            if duplicate == "overtakes":
                super().on_reserve(command, sender)
            Node.send(self, sender, Declined(transfer.key, INSUFFICIENT_FUNDS if debited else BUSY))
            if duplicate == "follows":
                super().on_reserve(command, sender)

    return Accounts


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    members = core_members(solution, scenario)
    config = BusyAccountsConfig(tuple(BALANCES.items()), seed=scenario.shape[ONE_NODE])
    members["accounts"] = Member(_with_other_customers(members["accounts"].program), config)
    members["gateway"] = Member(BankWithGateway, BankConfig(150 * MS))
    return stage_of(members, scenario)


def _lives_of_orders(random: Random) -> Scenario:
    """Return the lives of one to three orders. The amounts are tiny, so that ties and exact fits are common."""
    prices = {f"o{n + 1}": random.randint(2, 6) for n in range(random.choice([1, 1, 2, 3]))}
    cards, pace = (
        random.choice([("",), ("plain", "slow", "final"), ("", "declining", "slow")]),
        random.choice([0, 150, 400]),
    )
    kinds = ["pay", *random.choice([[], ["payout"], ["payout"]])]
    kinds += random.choices(
        ["pay", "payout", "refund", "again"], [1, 1, 4, 1], k=random.randint(1, 5)
    )
    calls, at = [], 5
    for number, kind in enumerate(kinds):
        key = f"k{random.randrange(number) if number and random.random() < 0.05 else number}"
        order = random.choice([*prices, "o1"])
        if kind == "pay":
            chosen = {o: n for o, n in prices.items() if o == order or random.random() < 0.7}
            full = sum(chosen.values())
            discount = random.choice(
                [0, random.randint(0, full - -(-full // min(chosen.values())))]
            )
            buyer = random.choice(["ann", "ben"])
            calls.append(pay(at, key, buyer, random.choice(cards), discount, **chosen))
        elif kind == "payout":
            calls.append(pay_out(at, key, order))
        elif kind == "refund":
            calls.append(refund(at, key, random.choice([1, 1, 2, 3, prices[order]]), order))
        else:
            calls.append(replace(random.choice(calls), at=at * MS))
        at += random.choice([1, 30, pace + 2, pace + 2])
    keys = [call.arguments["key"] for call in calls]
    return from_steps(
        *calls, abandoned=[k for k in keys if keys.count(k) == 1 and random.random() < 0.1]
    )


def _contested_keys(random: Random) -> Scenario:
    """Return different requests with one key, which are repeated in any order, often after a restart.

    Some of them wait for an unfinished payment, while others can start or be refused at once.
    """
    calls = [pay(5, "k0", "ann", random.choice(["slow", "slow-declining"]), o1=4)]
    for key, order in ("k1", "o2"), ("k2", "o4"):
        waiting = [pay(0, key, "ben", o1=4), pay_out(0, key), refund(0, key, 1), refund(0, key, 2)]
        payments = [pay(0, key, buyer, "", 0, **{order: 101}) for buyer in ("ann", "ben")]
        free = [*payments, refund(0, key, 1, order), pay_out(0, key, order)]
        rivals = [random.choice(waiting), random.choice(free)]
        rivals += random.sample(waiting + free, random.randint(0, 1))
        calls += [replace(call, at=(20 + 5 * n) * MS) for n, call in enumerate(rivals)]
        calls += [replace(call, at=random.randint(70, 120) * MS) for call in rivals]
    restart = power_failure(random.randint(30, 55), "orders") if random.random() < 0.6 else []
    return from_steps(*calls, *restart)


def generate(random: Random) -> Scenario:
    return (_contested_keys if random.random() < 0.2 else _lives_of_orders)(random)


ORDERS = OneNode(node="orders", cluster=cluster, generate=generate, runs=190, has_real_records=True)
