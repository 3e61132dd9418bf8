"""The promises, points and required situations of part 11B, the bank gateway."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.rules import with_rules
from distlab.grade.situations import MESSAGE_LOST
from grading.lab11_payments import failure_models
from grading.lab11_payments.bank import judges, one_node
from grading.lab11_payments.bank.cluster import cluster
from grading.lab11_payments.bank.generate import generate
from grading.lab11_payments.bank.rules import GatewayRules
from grading.lab11_payments.bank.schedules import SCHEDULES
from grading.lab11_payments.ledger.judges import falls_silent

_PART = Part(
    code="B",
    title="The bank",
    page="labs/lab11.md",
    modules=("gateway",),
    cluster=cluster,
    failure_model=failure_models.BANK,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER, FaultKind.PAUSE)),
    runs=40,
    stress_runs=20,
    smaller={"ChargeCard.card": ("plain",)},
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "PAY-S5",
            "The bank must execute each charge or refund at most once.",
            7,
            "at-most-once",
            needs=(judges.EXECUTED, judges.GATEWAY_CRASHED),
        ),
        Promise(
            "PAY-S10",
            "The gateway must report an outcome only when the bank has made it final.",
            7,
            "final-outcomes",
            needs=(judges.EXECUTED, judges.DECLINED, judges.OUTCOME_REPORTED),
        ),
        Promise(
            "PAY-L4",
            "Every charge must get an outcome, and must not fail because the gateway was impatient.",
            6,
            "enquiries",
            judge=all_of(judges.every_charge_ends, falls_silent("gateway")),
            needs=(judges.EXECUTED, MESSAGE_LOST),
        ),
    ),
)
PART = with_rules(_PART, GatewayRules, one_node=one_node.GATEWAY)
