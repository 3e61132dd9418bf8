"""The promises, points and required situations of part 12B, the two sinks."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from distlab.grade.unit_tests import unit_test
from grading.lab12_pipeline import failure_models
from grading.lab12_pipeline.sinks.generate import generate
from grading.lab12_pipeline.sinks.judges import waits_for_the_checkpoint
from grading.lab12_pipeline.sinks.schedules import SCHEDULES
from grading.lab12_pipeline.sinks.unit_tests import in_the_model, state_does_not_grow
from grading.lab12_pipeline.system import JOB_PARTS, OUTPUT_PARTS, judges
from grading.lab12_pipeline.system.cluster import with_sinks

NEEDS = (judges.BOTH_WRITTEN, judges.RESTORED)

PART = Part(
    code="B",
    title="Two sinks",
    page="labs/lab12.md",
    modules=("sinks",),
    earlier_parts=JOB_PARTS + OUTPUT_PARTS,
    cluster=with_sinks,
    failure_model=failure_models.PIPELINE,
    generate=generate,
    schedules=SCHEDULES,
    runs=20,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "EO-S3",
            "Each total must appear at most once in each output.",
            20,
            "at-most-once",
            judge=judges.writes_each_total_once,
            unit_tests=(in_the_model("EO-S3", "topic", 300), in_the_model("EO-S3", "table", 300)),
            needs=NEEDS,
        ),
        Promise(
            "EO-S4",
            "A total must not become visible before a checkpoint that includes it is complete.",
            12,
            "after-the-checkpoint",
            judge=waits_for_the_checkpoint,
            unit_tests=(in_the_model("EO-S4", "topic", 120), in_the_model("EO-S4", "table", 120)),
            needs=NEEDS,
        ),
        Promise(
            "EO-L1",
            "After faults end, both outputs must have every closed window, even after a long outage.",
            20,
            "at-least-once",
            judge=judges.has_every_closed_window,
            unit_tests=(in_the_model("EO-L1", "topic", 400), in_the_model("EO-L1", "table", 400)),
            needs=NEEDS,
        ),
        Promise(
            "EO-L2",
            "No abandoned transaction may stay prepared.",
            8,
            "abandoned-transactions",
            judge=judges.leaves_nothing_prepared,
            unit_tests=(in_the_model("EO-L2", "table", 200),),
            needs=NEEDS,
        ),
        Promise(
            "EO-C2",
            "The state of a sink must not grow with its finished output.",
            5,
            "small-snapshots",
            unit_tests=(unit_test("100 checkpoints", state_does_not_grow, "sinks"),),
        ),
    ),
)
