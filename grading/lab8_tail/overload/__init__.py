"""The promises, points and required situations of part 8D, overload control."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab8_tail import failure_models
from grading.lab8_tail.overload import judges
from grading.lab8_tail.overload.cluster import cluster
from grading.lab8_tail.overload.generate import SMALLER, generate
from grading.lab8_tail.overload.schedules import SCHEDULES
from grading.lab8_tail.overload.unit_tests import recovers_from_stall

PART = Part(
    code="D",
    title="Overload",
    page="labs/lab8-load.md",
    modules=("admission",),
    cluster=cluster,
    failure_model=failure_models.OVERLOAD,
    generate=generate,
    schedules=SCHEDULES,
    runs=70,
    smaller=SMALLER,
    record=RECORD_MESSAGES | {Kind.TIMER},
    promises=(
        Promise(
            "TL-S6",
            "No work may start after its deadline, and a request that is reported as refused must not "
            "have run.",
            5,
            "deadlines",
            judge=all_of(judges.server_respects_deadlines, judges.frontend_respects_deadlines),
            needs=(judges.EXPIRED,),
        ),
        Promise(
            "TL-C4",
            "Only the frontend may retry, and its retries must stay within their budget in every interval.",
            5,
            "retry-budget",
            judge=all_of(judges.server_never_retries, judges.retries_within_budget),
            needs=(judges.RETRIED,),
        ),
        Promise(
            "TL-L4",
            "Every request must get a response, light load must never be refused, and an isolated "
            "failure must be retried.",
            4,
            "normal-operation",
            judge=all_of(
                judges.reports_results,
                judges.responds_in_time,
                judges.serves_light_load,
                judges.retries_isolated_failures,
            ),
        ),
        Promise(
            "TL-L5",
            "One second after a stall ends, at least 80% of the requests must again succeed in time.",
            6,
            "recovery",
            unit_tests=(unit_test("recovery from a stall", recovers_from_stall, "admission"),),
        ),
    ),
)
