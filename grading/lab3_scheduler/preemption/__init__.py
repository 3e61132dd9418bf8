"""The promises and points of part 3C (quota and preemption)."""

from __future__ import annotations

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from grading.lab3_scheduler import failure_models
from grading.lab3_scheduler.fair_shares.cluster import cluster_with
from grading.lab3_scheduler.fair_shares.generate import SMALLER
from grading.lab3_scheduler.fair_shares.judges.replay import OracleJudges
from grading.lab3_scheduler.preemption.generate import draw
from grading.lab3_scheduler.preemption.judges import PreemptionOracle
from grading.lab3_scheduler.preemption.schedules import SCHEDULES

JUDGES = OracleJudges(PreemptionOracle)

CLAIMED = Situation("a plan claimed room for a queue below its min", JUDGES.saw("claimed"))
NAMED = Situation("a claim named a victim", JUDGES.saw("named"))
ENDED = Situation("a container was preempted", JUDGES.saw("ended"))
WITHDRAWN = Situation(
    "a warned container was no longer needed as a victim", JUDGES.saw("withdrawn")
)
SERVED = Situation("a claim was satisfied by preemption", JUDGES.saw("served by preemption"))

PART_C = Part(
    code="C",
    title="Quota and preemption",
    page="labs/lab3-allocation.md",
    modules=("reclaim",),
    cluster=cluster_with("reclaim_manager", "ReclaimManager"),
    failure_model=failure_models.ALLOCATION,
    generate=draw,
    schedules=SCHEDULES,
    runs=100,
    smaller=SMALLER,
    promises=(
        Promise(
            "SC-S3",
            "When a queue (a group of applications) has less than its guaranteed share of the cluster "
            "and is waiting for more, the scheduler must free up resources for it.",
            6,
            "owed",
            judge=JUDGES.judge("SC-S3"),
            needs=(CLAIMED,),
        ),
        Promise(
            "SC-S8",
            "The scheduler must preempt (kill) a container only if a waiting request needs the room, and "
            "only if its owner has more than its guaranteed share.",
            9,
            "victims",
            judge=JUDGES.judge("SC-S8"),
            needs=(NAMED,),
        ),
        Promise(
            "SC-S11",
            "The scheduler must reserve resources for a queue (a group of applications) only if it is "
            "waiting for them and has less than its guaranteed share.",
            5,
            "claims",
            judge=JUDGES.judge("SC-S11"),
            needs=(CLAIMED,),
        ),
        Promise(
            "SC-S12",
            "Before the scheduler kills a container to free its resources (preemption), it must give a "
            "warning and then wait for the full grace period.",
            5,
            "warned",
            judge=JUDGES.judge("SC-S12"),
            needs=(ENDED, WITHDRAWN),
        ),
        Promise(
            "SC-L1",
            "Once the scheduler reserves resources for a queue (a group of applications), that queue "
            "must get a container within 150 ms.",
            5,
            "served",
            judge=JUDGES.judge("SC-L1"),
            needs=(SERVED,),
        ),
        Promise(
            "SC-L2",
            "Killing containers to make room for others (preemption) must not leave a queue (a group of "
            "applications) with less than its guaranteed share.",
            5,
            "ping-pong",
            judge=JUDGES.judge("SC-L2"),
            needs=(NAMED,),
        ),
    ),
    record=RECORD_MESSAGES,
)
