"""The promises and points of part 3B (fairness)."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler import failure_models
from grading.lab3_scheduler.fair_shares import generate, unit_tests
from grading.lab3_scheduler.fair_shares.cluster import cluster_with
from grading.lab3_scheduler.fair_shares.judges.oracle import FairnessOracle
from grading.lab3_scheduler.fair_shares.judges.replay import OracleJudges
from grading.lab3_scheduler.fair_shares.schedules import SCHEDULES, load

JUDGES = OracleJudges(FairnessOracle)

CONTENDED = Situation("two applications competed for one node", JUDGES.saw("contended"))
OWED = Situation("a queue below its min competed with one that was not", JUDGES.saw("owed"))
CHANGED = Situation(
    "a node joined or left while containers were running", JUDGES.saw("totals changed")
)
GIVEN_BACK = Situation("a container was released", JUDGES.saw("given back"))
RECOVERED = Situation(
    "a node reported a container that was already running", JUDGES.saw("recovered")
)
REFUSED = Situation("a call was rejected", JUDGES.saw("refused"))

TIDIED_LATER = {"entries in memory": 30}
"""A scheduler may clean up stale entries lazily, so the load test allows up to 900 of them in total."""

CLUSTER = cluster_with("fair_manager", "FairManager")

PART_B = Part(
    code="B",
    title="Fairness",
    page="labs/lab3-allocation.md",
    modules=("division", "fair"),
    cluster=CLUSTER,
    failure_model=failure_models.ALLOCATION,
    generate=generate.draw,
    schedules=SCHEDULES,
    runs=180,
    smaller=generate.SMALLER,
    promises=(
        Promise(
            "SC-S1",
            "The containers on a node must never need more memory or CPU cores (vcores) than the node "
            "has.",
            3,
            "capacity",
            judge=JUDGES.judge("SC-S1"),
            needs=(RECOVERED,),
        ),
        Promise(
            "SC-S2",
            "Container IDs must be unique, and containers must be granted only on request.",
            2,
            "once",
            judge=JUDGES.judge("SC-S2"),
            needs=(GIVEN_BACK,),
            unit_tests=(
                unit_test("container IDs after a restart", unit_tests.numbers_after_a_restart),
            ),
        ),
        Promise(
            "SC-S3",
            "A queue (a group of applications that share a budget) must not use more memory or CPU cores "
            "than its configured limits allow.",
            6,
            "max",
            judge=JUDGES.judge("SC-S3"),
        ),
        Promise(
            "SC-S4",
            "A container must be placed where its request allows: on a node with the requested label "
            "(such as 'gpu'), and on the required node or rack, if any.",
            4,
            "labels",
            judge=JUDGES.judge("SC-S4"),
        ),
        Promise(
            "SC-S5",
            "The next container must go to the user with the lowest dominant share (the larger of the "
            "user's fractions of the cluster's memory and CPU cores).",
            10,
            "turns",
            judge=JUDGES.judge("SC-S5"),
            needs=(CONTENDED, OWED, CHANGED),
            unit_tests=(
                unit_test(
                    "examples that distinguish DRF from other policies", unit_tests.dominant_shares
                ),
                unit_test("any container sizes", unit_tests.dominant_shares_law),
                unit_test(
                    "many containers end between two heartbeats", unit_tests.much_between_two_beats
                ),
            ),
        ),
        Promise(
            "SC-L1",
            "Work conservation: the scheduler must not leave resources idle that a waiting request may "
            "use.",
            4,
            "what-fits",
            judge=JUDGES.judge("SC-L1"),
            unit_tests=(unit_test("a large node", unit_tests.a_large_node),),
            needs=(GIVEN_BACK,),
        ),
        Promise(
            "SC-L4",
            f"The scheduler must fill {unit_tests.NODES} nodes with containers in at most "
            f"{unit_tests.MOST_LINES:,} executed lines.",
            3,
            "in-time",
            unit_tests=(
                unit_test(
                    f"{unit_tests.NODES} nodes, {unit_tests.APPS} applications",
                    unit_tests.many,
                    most_lines=unit_tests.MOST_LINES,
                ),
                under_load("B", CLUSTER, load, free=TIDIED_LATER),
            ),
        ),
        Promise(
            "SC-S10",
            "The scheduler must reject an invalid call, such as a request for a negative amount of "
            "memory, and leave its state unchanged.",
            3,
            "refused",
            judge=JUDGES.judge("SC-S10"),
            needs=(REFUSED,),
            unit_tests=(unit_test("invalid sizes and counts", unit_tests.not_whole),),
        ),
    ),
    record=RECORD_MESSAGES,
)
