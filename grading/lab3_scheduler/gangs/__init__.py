"""The promises and points of part 3D (gangs, packing and reservations)."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab3_scheduler import failure_models
from grading.lab3_scheduler.fair_shares.cluster import cluster_with
from grading.lab3_scheduler.fair_shares.generate import SMALLER
from grading.lab3_scheduler.fair_shares.judges.replay import OracleJudges
from grading.lab3_scheduler.fair_shares.unit_tests import MOST_LINES
from grading.lab3_scheduler.gangs import unit_tests
from grading.lab3_scheduler.gangs.generate import draw
from grading.lab3_scheduler.gangs.judges import GangOracle
from grading.lab3_scheduler.gangs.schedules import SCHEDULES, load

JUDGES = OracleJudges(GangOracle)

GANG = Situation("a gang was placed", JUDGES.saw("gang"))
RESERVED = Situation("a node was reserved", JUDGES.saw("reserved"))
BACKFILLED = Situation(
    "a backfill container was placed on a reserved node", JUDGES.saw("backfill on a reserved node")
)
ENDED = Situation("a backfill container was preempted for a job", JUDGES.saw("backfill ended"))
AT_LAST = Situation("a job with a reservation was placed", JUDGES.saw("reserved, then placed"))

CLUSTER = cluster_with("packing_manager", "PackingManager")

PART_D = Part(
    code="D",
    title="Gangs, packing, reservations",
    page="labs/lab3-allocation.md",
    modules=("gangs", "order", "packing"),
    cluster=CLUSTER,
    failure_model=failure_models.ALLOCATION,
    generate=draw,
    schedules=SCHEDULES,
    runs=130,
    smaller=SMALLER,
    promises=(
        Promise(
            "SC-S1",
            "A container must be placed only on a node that has enough free resources.",
            2,
            "room",
            judge=JUDGES.judge("SC-S1"),
        ),
        Promise(
            "SC-S6",
            "For a gang (a group of containers that must start together), the scheduler must place "
            "either all containers at once or none.",
            5,
            "gangs",
            judge=JUDGES.judge("SC-S6"),
            needs=(GANG,),
            unit_tests=(unit_test("two gangs of 100 containers", unit_tests.two_gangs),),
        ),
        Promise(
            "SC-S8",
            "To make room for a job, the scheduler must kill (preempt) only containers that are marked "
            "preemptible, and no more of them than the job needs.",
            4,
            "backfill",
            judge=JUDGES.judge("SC-S8"),
            needs=(ENDED,),
        ),
        Promise(
            "SC-S14",
            "The scheduler may reserve nodes (hold them until enough room is free) for a waiting job, "
            "but it must do so only for the oldest one.",
            4,
            "reservations",
            judge=JUDGES.judge("SC-S14"),
            needs=(RESERVED, BACKFILLED),
        ),
        Promise(
            "SC-L1",
            "No starvation: newer jobs must not keep the oldest waiting job from starting.",
            5,
            "the-oldest",
            judge=JUDGES.judge("SC-L1"),
            needs=(AT_LAST,),
        ),
        Promise(
            "SC-L3",
            "The scheduler must pack containers onto few nodes instead of spreading them out, so that "
            "whole nodes stay free for large jobs.",
            3,
            "whole-nodes",
            unit_tests=(unit_test("packing beats spreading on seeded traces", unit_tests.packs),),
        ),
        Promise(
            "SC-L4",
            f"The scheduler must place {unit_tests.CONTAINERS:,} containers on {unit_tests.NODES:,} nodes "
            f"in at most {MOST_LINES:,} executed lines.",
            3,
            "many-nodes",
            unit_tests=(
                unit_test(
                    f"{unit_tests.CONTAINERS} containers, {unit_tests.NODES} nodes",
                    unit_tests.many,
                    most_lines=MOST_LINES,
                ),
                unit_test(
                    "a gang that fits nowhere", unit_tests.no_way_at_all, most_lines=MOST_LINES
                ),
                under_load("D", CLUSTER, load),
            ),
        ),
        Promise(
            "SC-L5",
            "Work conservation: every waiting job that fits on the available nodes must be placed.",
            4,
            "nothing-idle",
            judge=JUDGES.judge("SC-L5"),
            needs=(GANG,),
            unit_tests=(
                unit_test("a gang that fits in one way only", unit_tests.one_way_only),
                unit_test("only two of 200 nodes are large enough", unit_tests.far_apart),
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)
