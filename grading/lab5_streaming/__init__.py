"""The definition of lab 5 (streaming runtime), which combines its parts."""

from __future__ import annotations

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import Jobs, System
from grading.lab5_streaming import acking, checkpoints, end_to_end, event_time, flow, state

LAB = Lab(
    number=5,
    name="lab5_streaming",
    title="Streaming runtime",
    parts=(
        *flow.PARTS,
        *acking.PARTS,
        *event_time.PARTS,
        *state.PARTS,
        *checkpoints.PARTS,
        *end_to_end.PARTS,
    ),
    needs=(2, 4),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(
        jobs=Jobs(
            options=("follow", "check", "topic"),
            resumes=True,
            stored_by=("sinks",),
            named_inputs=True,
            preloaded=("own_job.live_task", "own_job.keyed_function", "own_job.keyed_windows"),
        ),
        # Parts 5D2 and 5E1 run the rest of own_job in a system test.
        modules=(
            "own_job.checking",
            "own_job.deaths",
            "own_job.keyed_join",
            "own_job.launch",
            "own_job.live_task",
            "own_job.monitor",
            "own_job.publisher",
            "own_job.reading.partitions",
            "own_job.topics",
        ),
    ),
)
