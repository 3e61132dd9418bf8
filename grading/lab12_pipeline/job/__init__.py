"""The promises, points and required situations of part 12A, the source and the totals."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab12_pipeline import failure_models
from grading.lab12_pipeline.job import judges, unit_tests
from grading.lab12_pipeline.job.generate import generate
from grading.lab12_pipeline.job.schedules import SCHEDULES
from grading.lab12_pipeline.system import JOB_PARTS
from grading.lab12_pipeline.system.cluster import job_only
from grading.lab12_pipeline.system.judges import RESTORED

PART = Part(
    code="A",
    title="Source and totals",
    page="labs/lab12.md",
    modules=("job",),
    earlier_parts=JOB_PARTS,
    cluster=job_only,
    failure_model=failure_models.PIPELINE,
    generate=generate,
    schedules=SCHEDULES,
    runs=14,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "EO-S1",
            "Every total must equal the batch result for its user and window, even after a restart.",
            15,
            "right-totals",
            judge=judges.totals_are_right,
            needs=(judges.EMITTED, RESTORED),
            unit_tests=(
                unit_test("a source", unit_tests.reads_each_event_once, "job"),
                unit_test("restored totals", unit_tests.continues_after_a_restore, "job"),
            ),
        ),
        Promise(
            "EO-S2",
            "An order must be priced by the rule for its event time, in whatever order the two arrive.",
            12,
            "pricing",
            unit_tests=(unit_test("orders and rules", unit_tests.prices_by_event_time, "job"),),
        ),
        Promise(
            "EO-L4",
            "After faults end, the job must emit every window that its input has closed.",
            10,
            "closed-windows",
            judge=judges.emits_every_closed_window,
            unit_tests=(
                unit_test("the highest watermark", unit_tests.watermark_keeps_up, "job"),
                unit_test("the end of a window", unit_tests.closes_windows_at_once, "job"),
            ),
            needs=(judges.EMITTED, RESTORED),
        ),
        Promise(
            "EO-C1",
            "The state must not grow with the number of closed windows.",
            8,
            "bounded-state",
            unit_tests=(unit_test("200 windows", unit_tests.state_does_not_grow, "job"),),
        ),
    ),
)
