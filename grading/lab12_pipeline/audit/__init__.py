"""The promises and points of part 12D, the batch job and the audit."""

from __future__ import annotations

from distlab.grade.lab import Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab12_pipeline.audit import unit_tests as tests

PART = Part(
    code="D",
    title="Audit",
    page="labs/lab12-deployment.md",
    modules=("audit",),
    earlier_parts=("1A",),
    promises=(
        Promise(
            "EO-S9",
            "Two rounds of MapReduce must compute the total of every user and window.",
            22,
            "batch-job",
            unit_tests=(
                unit_test("random logs", tests.recomputes_the_totals, "audit"),
                unit_test("20 products", tests.spreads_the_work, "audit"),
            ),
        ),
        Promise(
            "EO-S8",
            "The audit must report every missing, repeated, wrong or unexpected total, and nothing else.",
            18,
            "findings",
            unit_tests=(unit_test("planted errors", tests.finds_the_errors, "audit"),),
        ),
    ),
)
