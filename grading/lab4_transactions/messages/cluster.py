"""The cluster of part 4E2: a seller, a broker and a consumer."""

from __future__ import annotations

from distlab.core import SECOND, Address
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Stage
from distlab.grade.scenario import Scenario
from distlab.grade.solution import Solution
from labs.lab4_transactions.txmsg import BrokerConfig, Listener, Sell, SellerConfig

SELLER, BROKER, CONSUMER = Address("seller"), Address("broker"), Address("consumer")
SELLER_CONFIG, BROKER_CONFIG = SellerConfig("broker"), BrokerConfig("seller", "consumer")
IN_TIME = 2 * SECOND
"""The time limit for delivering a message, measured from its commit or from the end of the faults (TX2-L6)."""


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    members = {
        "seller": Member(solution.module("txmsg_seller").Seller, SELLER_CONFIG, "seller"),
        "broker": Member(solution.module("txmsg_broker").Broker, BROKER_CONFIG, "broker"),
        "consumer": Member(Listener, None, "consumer"),
    }
    healed = (
        scenario.plan.heal_at or 0
    )  # faults may keep a local transaction from starting until then
    last = max(
        (max(c.at, healed) + c.arguments.get("think", 0) for c in scenario.calls), default=healed
    )
    until = last + IN_TIME + SECOND // 2
    return Stage(cluster=Cluster(members), operations=(Sell,), until=until, settle=None)
