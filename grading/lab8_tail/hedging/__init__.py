"""The promises, points and required situations of part 8B, hedged requests."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise
from grading.lab8_tail import failure_models
from grading.lab8_tail.hedging import judges
from grading.lab8_tail.hedging.cluster import cluster
from grading.lab8_tail.hedging.generate import SMALLER, generate
from grading.lab8_tail.hedging.schedules import SCHEDULES

PART = Part(
    code="B",
    title="Hedged requests",
    page="labs/lab8.md",
    modules=("root",),
    cluster=cluster,
    failure_model=failure_models.HEDGING,
    generate=generate,
    schedules=SCHEDULES,
    runs=60,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TL-S2",
            "Each search must get exactly one page, which is either complete or marked as tainted with "
            "the missing shards listed.",
            5,
            "one-page",
            judge=judges.answers_correctly,
            needs=(judges.TAINTED,),
        ),
        Promise(
            "TL-S3",
            "The cache must serve the complete pages of idempotent searches, and no other pages.",
            3,
            "result-cache",
            judge=judges.caches_complete_pages,
            needs=(judges.FROM_CACHE,),
        ),
        Promise(
            "TL-S4",
            "Only idempotent searches may be hedged, once per shard, and a hedge must go to another "
            "failure domain.",
            4,
            "safe-hedges",
            judge=judges.hedges_safely,
            needs=(judges.HEDGED,),
        ),
        Promise(
            "TL-C2",
            "Hedges must stay within their budget in every interval, and an exhausted budget must not "
            "end any attempt.",
            4,
            "hedging-budget",
            judge=judges.respects_budget,
            needs=(judges.HEDGED,),
        ),
        Promise(
            "TL-L1",
            "A slow attempt must be hedged between the recent 90th and 99th percentiles of its class, "
            "and an error must end only its own attempt.",
            6,
            "hedging-delay",
            judge=judges.hedges_in_time,
            needs=(judges.HEDGED,),
        ),
        Promise(
            "TL-C3",
            "An attempt must be canceled immediately when its result is no longer needed.",
            3,
            "cancel-losers",
            judge=judges.cancels_losers,
            needs=(judges.HEDGED,),
        ),
    ),
)
