"""The promises, points and required situations of part 8F, RobinHood."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab8_tail import failure_models
from grading.lab8_tail.caching import judges
from grading.lab8_tail.caching import unit_tests as tests
from grading.lab8_tail.caching.cluster import cluster
from grading.lab8_tail.caching.generate import SMALLER, generate
from grading.lab8_tail.caching.schedules import SCHEDULES

PART = Part(
    code="F",
    title="RobinHood",
    page="labs/lab8-load.md",
    modules=("robinhood",),
    cluster=cluster,
    failure_model=failure_models.CACHING,
    generate=generate,
    schedules=SCHEDULES,
    runs=60,
    smaller=SMALLER,
    record=RECORD_MESSAGES | {Kind.TIMER},
    promises=(
        Promise(
            "RH-S1",
            "A backend's blocking count must be the number of requests between the 98.5th and 99.5th "
            "percentiles in which it replied last.",
            4,
            "blocking-counts",
            unit_tests=(
                unit_test("planted blockers", tests.planted_blockers, "robinhood"),
                unit_test("equal latencies", tests.tied_latencies, "robinhood"),
            ),
        ),
        Promise(
            "RH-S2",
            "Each round must take 1% from every backend, down to the floor, and distribute exactly "
            "that amount in proportion to the counts.",
            5,
            "redistribution",
            unit_tests=(unit_test("full caches", tests.proportional_rounds, "robinhood"),),
        ),
        Promise(
            "RH-S3",
            "A backend whose allocation exceeds its use by more than 30% must receive nothing.",
            3,
            "unused-space",
            unit_tests=(unit_test("partly used caches", tests.underused_backends, "robinhood"),),
        ),
        Promise(
            "RH-S4",
            "Each round must use only the requests since the previous round, and must change nothing "
            "without fresh counts.",
            4,
            "fresh-counts",
            judge=judges.uses_fresh_counts,
            needs=(judges.RESIZED,),
        ),
        Promise(
            "RH-L1",
            "When the load shifts, the controller must close at least half of the gap between a static "
            "allocation and our controller.",
            4,
            "shifting-load",
            unit_tests=(unit_test("a moving hot spot", tests.follows_shifting_load, "robinhood"),),
        ),
    ),
)
