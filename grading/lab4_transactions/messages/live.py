"""Runs the outbox, transactional messages and XTS of part 4E together as real processes.

``make live LAB=4 PART=e`` kills the shop, the seller, the broker, the initiator and a bank, each between a disk
write and the message that follows it. It also kills a consumer before its reply. The run includes one period of
peak load.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from random import Random
from typing import Any, Final

from distlab.core import MS, Operation
from distlab.core.cluster import Cluster
from distlab.grade.lab import Run
from distlab.grade.live import LOSSY, LiveStage, Rounds, judged_by, killed, patient
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from grading.lab4_transactions import messages, outbox, xts
from grading.lab4_transactions.xts.cluster import BANKS
from labs.lab4_transactions.outbox import ConsumerView, Order, ShopView
from labs.lab4_transactions.tcc import Statement
from labs.lab4_transactions.txmsg import BrokerView, Sell
from labs.lab4_transactions.xts import InitiatorView, Pay, SetPeak, Share

ROUNDS: Final = 45
PEAK: Final = (15, 20)
"""The first and last round of the peak."""
AWAY: Final = 200 * MS
"""The time for which a killed node stays down. It is short because the round has to wait for the node."""
FAULTS: Final = (
    killed("initiator", "send", "Confirm", 6, AWAY),
    killed("shop", "send", "Publish", 24, AWAY),
    killed("bank-1", "send", "Confirmed", 14, AWAY),
    killed("points", "send", "Received", 32, AWAY),
    killed("seller", "send", "Decide", 20, AWAY),
    killed("broker", "send", "Deliver", 20, AWAY),
)


def stage(solution: Solution) -> LiveStage:
    """Return a stage that combines the clusters of parts 4E1, 4E2 and 4E3."""
    stages = [each.PARTS[0].cluster(solution, Scenario()) for each in (outbox, messages, xts)]
    members = {name: member for each in stages for name, member in each.cluster.members.items()}
    return LiveStage(
        about=[
            f"each of {ROUNDS} rounds has two orders (outbox), one sale (transactional message) and two "
            "payments (XTS)",
            f"the peak begins in round {PEAK[0]} and ends in round {PEAK[1]}",
        ],
        dangers=[
            "initiator, shop, bank-1, points, seller and broker will be killed (SIGKILL) just as they "
            "send a message"
        ],
        cluster=patient(Cluster(members), patience=800 * MS, retry=150 * MS, check_after=300 * MS),
        rounds=_rounds(),
        faults=FAULTS,
        noise=LOSSY,
        judge=judged_by(
            [promise for each in (outbox, messages, xts) for promise in each.PARTS[0].promises],
            ("TX2-S7", "TX2-S11", "TX2-S12"),
        ),
        table=table,
        keep=keep,
        has_backlog=has_backlog,
    )


def _rounds() -> Rounds:
    """Return rounds of orders, sales and payments. Some of their transactions are slow, and some fail."""
    random = Random(4)
    rounds: list[list[tuple[str, Operation]]] = []
    for number in range(1, ROUNDS + 1):
        asked: list[tuple[str, Operation]] = [
            ("shop", Order("ann", 2 * number, think=random.choice([0, 20, 60]) * MS)),
            ("shop", Order("bob", 2 * number + 1, think=5 * MS, fails=number % 7 == 3)),
            ("seller", Sell(number, number, think=20 * MS, fails=number % 6 == 5)),
        ]
        for payment in (2 * number, 2 * number + 1):
            shares = tuple(
                Share(bank, "shop", random.randint(1, 5)) for bank in random.sample(BANKS, 2)
            )
            asked.append(("initiator", Pay(payment, "ann", shares)))
        if number in PEAK:
            asked.append(("initiator", SetPeak(number == PEAK[0])))
        rounds.append(asked)
    # The initiator may have been down when the peak ended, so repeat that call.
    return [*rounds, [("initiator", SetPeak(False))]]


def has_backlog(probes: Mapping[Any, Any]) -> bool:
    """Return whether the shop, the broker or the initiator is still waiting for an acknowledgement or a decision."""
    return any(map(_backlog, probes.values()))


def _backlog(view: Any) -> int:
    match view:
        case ShopView(_, waiting):
            return waiting
        case BrokerView(halves, ready):
            return halves + ready
        case InitiatorView(_, _, pending):
            return pending
    return 0


def table(probes: Mapping[Any, Any]) -> Sequence[str]:
    """Return one status line for each node whose probe has something to display."""
    lines = [f"{who:<11}{words}" for who, view in probes.items() if (words := _words(view))]
    return ["", *lines] if lines else []


def _words(view: Any) -> str:
    match view:
        case ShopView(sales, waiting):
            return f"{len(sales)} orders committed, {waiting} events in the outbox"
        case ConsumerView(points):
            return f"{sum(each.count for each in points)} events applied"
        case BrokerView(halves, ready):
            return f"{halves} half messages, {ready} to deliver"
        case InitiatorView(_, committed, pending):
            return f"{len(committed)} payments committed, {pending} waiting for phase 2"
        case Statement(_, accounts, tried):
            paid = sum(account.available for account in accounts)
            return f"{paid} received, {tried} branches TRIED"
    return ""


def keep(run: Run) -> list[str]:
    """Return the nodes' status lines for the final report."""
    return [f"{who}: {words}" for who, view in run.probes.items() if (words := _words(view))]
