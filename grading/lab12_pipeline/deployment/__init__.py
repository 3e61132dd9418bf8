"""The promises, points and required situations of part 12C, the master."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.rules import with_rules
from grading.lab12_pipeline import failure_models
from grading.lab12_pipeline.deployment import judges, one_node
from grading.lab12_pipeline.deployment.generate import generate
from grading.lab12_pipeline.deployment.rules import MasterRules
from grading.lab12_pipeline.deployment.schedules import SCHEDULES
from grading.lab12_pipeline.system import JOB_PARTS, OUTPUT_PARTS, SCHEDULER_PARTS
from grading.lab12_pipeline.system import judges as outputs
from grading.lab12_pipeline.system.cluster import with_master

_PART = Part(
    code="C",
    title="Deployment",
    page="labs/lab12-deployment.md",
    modules=("master",),
    earlier_parts=JOB_PARTS + OUTPUT_PARTS + SCHEDULER_PARTS,
    cluster=with_master,
    failure_model=failure_models.PIPELINE,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.POWER)),
    runs=16,
    stress_runs=2,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "EO-S5",
            "A replaced job must write nothing that its successor writes again.",
            25,
            "fencing",
            judge=outputs.writes_each_total_once,
            needs=(outputs.BOTH_WRITTEN, judges.MOVED),
        ),
        Promise(
            "EO-S7",
            "The master must launch the job only with its newest lease, on that lease's site.",
            10,
            "leases",
            needs=(judges.MOVED,),
        ),
        Promise(
            "EO-L3",
            "After faults end, the job must run again, and both outputs must have every closed window.",
            15,
            "recovery",
            judge=all_of(judges.job_is_running, outputs.has_every_closed_window),
            needs=(outputs.BOTH_WRITTEN, judges.MOVED),
        ),
    ),
)
PART = with_rules(_PART, MasterRules, one_node=one_node.MASTER)
