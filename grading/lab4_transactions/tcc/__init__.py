"""Defines part 4C (Try-Confirm-Cancel): its promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.tcc.cluster import cluster
from grading.lab4_transactions.tcc.generate import SMALLER, generate
from grading.lab4_transactions.tcc.judges import liveness, safety, situations
from grading.lab4_transactions.tcc.schedules import SCHEDULES, load
from grading.lab4_transactions.tcc.unit_tests import ORDERS, keys, unit_tests
from grading.lab4_transactions.tcc.unit_tests import config as config_tests
from grading.lab4_transactions.twophase import TICKS

COMMITTED = Situation("a transfer was committed", situations.some_committed)
REFUSED = Situation("a bank refused a Try", situations.some_refused)
EMPTY = Situation("a Cancel reached a bank before its Try", situations.empty_rollback)
HANGING = Situation("a Try arrived after its Cancel", situations.try_after_cancel)
TWICE = Situation("a Confirm arrived twice", situations.confirmed_twice)
BETWEEN = Situation(
    "the manager crashed after deciding a transfer but before finishing it", situations.died_between
)
BANK_DIED = Situation(
    "a bank crashed after accepting a Try", situations.bank_died_with_reservations
)

PART_C = Part(
    code="C",
    title="TCC",
    page="labs/lab4-patterns.md",
    modules=("tcc_bank", "tcc_manager"),
    cluster=cluster,
    failure_model=failure_models.TCC,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=105,
    stress_runs=15,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX2-S4",
            "The total amount of money must stay constant, and no balance may become negative.",
            9,
            "conserved",
            judge=safety.money_is_conserved,
            needs=(COMMITTED, REFUSED, BANK_DIED),
            unit_tests=unit_tests(
                "TX2-S4", "invalid Try requests", "frozen money cannot be reserved again"
            ),
        ),
        Promise(
            "TX2-S5",
            "Each reservation of money at a bank must end either confirmed or canceled, and a canceled "
            "one must stay canceled.",
            11,
            "fences",
            judge=safety.branches_end_once,
            needs=(EMPTY, HANGING),
            unit_tests=unit_tests(
                "TX2-S5", ORDERS, "branches are independent", "a canceled branch stays canceled"
            ),
        ),
        Promise(
            "TX2-S6",
            "A duplicate request to transfer money, or to make, confirm or cancel a reservation of money, "
            "must take effect only once (idempotence).",
            6,
            "idempotence",
            judge=safety.one_key_one_transfer,
            needs=(TWICE,),
            unit_tests=(
                *unit_tests("TX2-S6", ORDERS),
                unit_test("a reused key", keys.reused_key, "tcc_manager"),
            ),
        ),
        Promise(
            "TX2-L7",
            "Once crashes and network faults have stopped, every transfer must finish within 2 s and "
            "leave no money reserved.",
            6,
            "nothing-hangs",
            judge=all_of(liveness.ends_in_time, liveness.keeps_moving),
            needs=(BETWEEN, EMPTY),
            unit_tests=(
                unit_test("a longer config.patience", config_tests.try_timeout, "tcc_manager"),
            ),
        ),
        Promise(
            "TX2-C3",
            "Without faults, a transfer must use at most 6 messages per account, and banks must delete "
            "their records of finished transfers.",
            3,
            "rows",
            judge=liveness.costs_little,
            needs=(COMMITTED,),
            unit_tests=(
                *unit_tests("TX2-C3", "Forget deletes old fence rows"),
                under_load("C", cluster, load, free=TICKS),
            ),
        ),
    ),
)

PARTS = (PART_C,)
