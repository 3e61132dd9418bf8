"""The specification of the shares of a merged payment, which the order service must meet on many small prices."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from fractions import Fraction
from itertools import product
from math import ceil, floor
from random import Random

from distlab.core import SECOND, Address, Message
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect, require, sent
from grading.lab11_payments.ledger.facts import changes
from labs.lab11_payments import transfers as t
from labs.lab11_payments.protocol import Award, Awarded, Item, OrdersConfig, Pay, Response, Submit

CONFIG = OrdersConfig(Address("accounts"), Address("gateway"), Address("loyalty"))


class WillingPeers(Bench):
    def reply(self, to: str, message: Message) -> Message | None:
        is_new = self.said().count(message) < 5  # a node that answers each reply would never stop
        match message:
            case t.Reserve(transfer) if is_new:
                return t.Reserved(transfer.key)
            case t.Confirm(transfer) if is_new:
                return t.Confirmed(transfer.key)
            case Award(number) if is_new:
                return Awarded(number)
        return None


def _discounts(prices: Sequence[int]) -> range:
    """Return the discounts that leave each order at least one cent."""
    return range(sum(prices) - ceil(Fraction(sum(prices), min(prices))) + 1)


def _payments() -> Iterator[tuple[Sequence[int], int]]:
    """Yield all tiny payments, and then some with more orders or with large prices."""
    for prices in (*product((2, 3, 6), repeat=2), *product((2, 3, 6), repeat=3)):
        yield from ((prices, discount) for discount in _discounts(prices)[1:])
    random = Random(0)
    for unit in [1] * 60 + [10**6 + 1] * 20:
        drawn = [unit * random.randint(2, 12) for _ in range(random.randint(3, 7))]
        yield drawn, random.choice(_discounts(drawn))


def divides_the_discount(solution: Solution) -> None:
    for prices, discount in _payments():
        items = tuple(Item(f"o{9 - n}", "toys", price) for n, price in enumerate(prices))
        payment = Pay("k1", "ann", items, discount)
        orders = WillingPeers(solution.module("orders").Orders, CONFIG)
        if not sent(orders.deliver(Submit(1, payment), "shop"), Response):
            orders.advance(SECOND)
        case = f"With the prices {list(prices)} and a discount of {discount}"
        for reserve in orders.said(t.Reserve)[:1]:
            moved = changes(reserve.transfer)
            shares = tuple(moved.get((t.ESCROW, item.order), 0) for item in items)
            expect(sum(shares), payment.total, f"{case}, the shares do not add up to the total.")
            for item, share in zip(items, shares, strict=True):
                exact = Fraction(item.price * payment.total, sum(prices))
                allowed = sorted({floor(exact), ceil(exact)})
                reason = (
                    f"{case}, the share of {item.order} is not its exact value, rounded up or down."
                )
                require(share in allowed, reason, " or ".join(map(str, allowed)), share)
            for response in orders.said(Response):
                reason = f"{case}, the response does not list the shares in the order of the items."
                expect(tuple(response.amounts), shares, reason)
