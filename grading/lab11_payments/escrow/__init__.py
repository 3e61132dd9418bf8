"""The promises, points and required situations of part 11A, the order service."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.rules import with_rules
from distlab.grade.situations import MESSAGE_LOST, MESSAGE_REPEATED
from distlab.grade.unit_tests import unit_test
from grading.lab11_payments import failure_models
from grading.lab11_payments.escrow import one_node
from grading.lab11_payments.escrow.cluster import cluster
from grading.lab11_payments.escrow.generate import generate
from grading.lab11_payments.escrow.judges import money, requests
from grading.lab11_payments.escrow.rules import OrderRules
from grading.lab11_payments.escrow.schedules import SCHEDULES
from grading.lab11_payments.escrow.unit_tests import divides_the_discount
from grading.lab11_payments.ledger.judges import falls_silent

_PART = Part(
    code="A",
    title="Escrow",
    page="labs/lab11.md",
    modules=("orders",),
    earlier_parts=("4C", "4E1"),
    cluster=cluster,
    failure_model=failure_models.SHOP,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE)),
    runs=60,
    stress_runs=10,
    smaller={"abandoned": 0, "Pay.card": ("", "plain"), "Pay.discount": 0},
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "PAY-S1",
            "Money must move exactly as the responses report, in the accounts and at the bank.",
            6,
            "true-responses",
            judge=all_of(
                money.responses_are_true,
                money.moves_the_right_money,
                money.cards_match_the_journal,
            ),
            needs=(money.PAID, money.REFUNDED, money.PAID_OUT),
        ),
        Promise(
            "PAY-S2",
            "A repeated request must have one outcome, and a different request with the same key must be refused.",
            5,
            "idempotency-keys",
            judge=requests.has_one_outcome,
            needs=(money.PAID, requests.REPEATED),
        ),
        Promise(
            "PAY-S3",
            "Each cent in escrow must go to either the seller or the buyer, and refunds must not exceed the payment.",
            5,
            "escrow",
            judge=money.escrow_is_spent_once,
            needs=(money.REFUNDED, money.PAID_OUT),
        ),
        Promise(
            "PAY-S4",
            "A merged payment must pay all of its orders, in proportional shares that add up to its total.",
            3,
            "merged-payments",
            judge=money.shares_are_proportional,
            needs=(money.MERGED,),
            unit_tests=(unit_test("small prices", divides_the_discount, "orders"),),
        ),
        Promise(
            "PAY-L1",
            "After faults end, every request must finish, no money may stay reserved, and the points must be right.",
            5,
            "completion",
            judge=all_of(
                requests.every_call_returns, requests.nothing_stays_reserved, requests.points_match
            ),
            needs=(money.PAID, MESSAGE_LOST),
        ),
        Promise(
            "PAY-L5",
            "A request must succeed unless one of the stated reasons for a refusal is true.",
            4,
            "refusals",
            judge=requests.refusals_are_justified,
            needs=(money.PAID, MESSAGE_REPEATED),
        ),
        Promise(
            "PAY-C1",
            "A finished request must cause no further messages.",
            2,
            "silence",
            judge=falls_silent("orders"),
            needs=(money.PAID,),
        ),
    ),
)
PART = with_rules(_PART, OrderRules, one_node=one_node.ORDERS)
