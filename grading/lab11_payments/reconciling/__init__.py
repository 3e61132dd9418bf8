"""The promises and points of part 11D, reconciliation."""

from __future__ import annotations

from distlab.grade.lab import Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab11_payments.reconciling import unit_tests as tests

PART = Part(
    code="D",
    title="Reconciliation",
    page="labs/lab11-peak.md",
    modules=("reconcile",),
    promises=(
        Promise(
            "PAY-S7",
            "Reconciliation must report exactly the true differences.",
            12,
            "differences",
            unit_tests=(
                unit_test("one day", tests.finds_the_differences_of_a_day, "reconcile"),
                unit_test("1,000 bookings", tests.compares_few_pairs, "reconcile"),
                unit_test(
                    "50,000 bookings",
                    tests.handles_a_long_day,
                    "reconcile",
                    most_lines=50_000 * tests.MOST_LINES,
                ),
            ),
        ),
        Promise(
            "PAY-S9",
            "Bookings near the end of a day must be carried over, and a repeated day must change nothing.",
            8,
            "carrying-over",
            unit_tests=(
                unit_test("the end of a day", tests.carries_bookings_over, "reconcile"),
                unit_test("a repeated day", tests.ignores_a_repeated_day, "reconcile"),
            ),
        ),
    ),
)
