"""The promises, points and required situations of part 8E, micro-partitions and probation."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from grading.lab8_tail import failure_models
from grading.lab8_tail.partitions import judges
from grading.lab8_tail.partitions.cluster import cluster
from grading.lab8_tail.partitions.generate import SMALLER, generate
from grading.lab8_tail.partitions.schedules import SCHEDULES

PART = Part(
    code="E",
    title="Micro-partitions",
    page="labs/lab8-load.md",
    modules=("balancer",),
    cluster=cluster,
    failure_model=failure_models.PARTITIONS,
    generate=generate,
    schedules=SCHEDULES,
    runs=80,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TL-S7",
            "Every partition must always have a serving replica, and copies and probations must stay "
            "within their limits.",
            5,
            "safe-commands",
            judge=judges.commands_are_safe,
            needs=(judges.MOVED,),
        ),
        Promise(
            "TL-L6",
            "Under steady load, moves must stop, with no server above the mean by more than 10% plus "
            "the largest partition.",
            5,
            "convergence",
            judge=judges.converges,
        ),
        Promise(
            "TL-L7",
            "A server that stays ten times slower than the median must be put on probation, receive "
            "shadow requests, and return when it recovers.",
            5,
            "probation",
            judge=judges.manages_probation,
            needs=(judges.RETURNED,),
        ),
    ),
)
