"""The promises, points and required situations of part 10B, conflict-free replicated data types."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.situations import MESSAGE_REPEATED
from grading.lab10_leaderless import failure_models
from grading.lab10_leaderless.crdts import judges, unit_tests
from grading.lab10_leaderless.crdts.cluster import cluster
from grading.lab10_leaderless.crdts.generate import generate
from grading.lab10_leaderless.crdts.schedules import SCHEDULES
from grading.lab10_leaderless.network.judges import PARTITIONED, answers_locally, nodes_agree

PART = Part(
    code="B",
    title="CRDTs",
    page="labs/lab10.md",
    modules=("crdts",),
    cluster=cluster,
    failure_model=failure_models.CRDTS,
    generate=generate,
    schedules=SCHEDULES,
    faults=frozenset((FaultKind.REDELIVERY, FaultKind.POWER)),
    runs=60,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "LL-S2",
            "Merging must be commutative, associative and idempotent, as seen by reads.",
            7,
            "merge-laws",
            unit_tests=unit_tests.LAWS,
        ),
        Promise(
            "LL-S3",
            "A counter must count each change once, and a removal must cancel exactly the additions "
            "that it has observed.",
            9,
            "counting-and-removing",
            judge=all_of(judges.counts_each_change_once, judges.removes_what_was_observed),
            needs=(MESSAGE_REPEATED, judges.RESTARTED),
            unit_tests=unit_tests.MEANINGS,
        ),
        Promise(
            "LL-L2",
            "An isolated replica must answer, and all replicas must agree after the faults end.",
            4,
            "convergence",
            judge=all_of(answers_locally, nodes_agree),
            needs=(PARTITIONED,),
        ),
    ),
)
