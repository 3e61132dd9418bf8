"""Parts 6E1 to 6E4, patterns of containers: promises, points, and what must have been seen."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import died
from distlab.trace import Kind
from grading.lab6_coordination.patterns import cluster, generate, schedules
from grading.lab6_coordination.patterns.judges import electing, ending, gathering, queueing

PAGE = "labs/lab6-patterns.md"
FAULT_KINDS = ALL_FAULTS - {FaultKind.DISK}
"""Syncs do not fail here: lab 2 has taught that."""
WITH_TIMERS = RECORD_MESSAGES | {Kind.TIMER}
QUEUE_DIED = Situation("the queue crashed", died("queue"))


ELECTING = Part(
    code="E1",
    title="Leader election as a sidecar",
    page=PAGE,
    modules=("elector",),
    cluster=cluster.electing,
    generate=generate.electing,
    schedules=schedules.ELECTING,
    faults=FAULT_KINDS,
    runs=15,
    record=RECORD_MESSAGES,
    smaller={"leases": 1, "servers": 1, "wind_down": (None,)},
    promises=(
        Promise(
            "PT-S4",
            "an app runs only while its pod's lease lasts",
            3,
            "only-under-the-lease",
            judge=electing.under_lease,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-S7",
            "another pod's lease is left alone until it has run out",
            3,
            "leases-of-others",
            judge=electing.respected,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-S8",
            "each leader's token fences all leaders before it",
            1,
            "tokens",
            judge=electing.tokens_rise,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-L2",
            "a leader that resigns or fails is replaced in time",
            2,
            "a-new-leader",
            judge=all_of(electing.steps_down, electing.somebody_leads),
        ),
        Promise(
            "PT-L3",
            "a leader that can renew its lease stays the leader",
            2,
            "a-steady-leader",
            judge=electing.steady,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-C1",
            "a pod sends few requests",
            1,
            "few-requests",
            judge=electing.frugal,
            needs=(electing.NEW_LEADER,),
        ),
    ),
)

QUEUEING = Part(
    code="E2",
    title="A work queue",
    page=PAGE,
    modules=("work_queue",),
    cluster=cluster.queueing,
    generate=generate.queueing,
    schedules=schedules.QUEUEING,
    faults=FAULT_KINDS,
    runs=30,
    record=WITH_TIMERS,
    smaller={"workers": 1, "attempts": 1, "lease": (None,)},
    promises=(
        Promise(
            "PT-S5",
            "an item has its effect at most once, and is done only after that",
            3,
            "one-effect",
            judge=queueing.effect_once,
            needs=(queueing.DONE_TWICE,),
        ),
        Promise(
            "PT-L4",
            "every item has its effect, or becomes a dead letter",
            2,
            "none-lost",
            judge=queueing.none_lost,
            needs=(QUEUE_DIED,),
        ),
        Promise(
            "PT-S9",
            "an item that is leased or done goes to nobody else",
            2,
            "one-worker-at-a-time",
            judge=queueing.leases_hold,
            needs=(queueing.DONE_TWICE,),
        ),
        Promise(
            "PT-L1",
            "an item gets its attempts, and no more",
            2,
            "poison",
            judge=queueing.attempts_bounded,
            needs=(queueing.DEAD_LETTER,),
        ),
        Promise(
            "PT-L5",
            "a sound item waits for no other, and needs one attempt",
            1,
            "no-idle-workers",
            judge=queueing.keeps_moving,
            needs=(queueing.DEAD_LETTER,),
        ),
        Promise(
            "PT-C2",
            "an item costs the same however many came before it",
            1,
            "the-price-of-an-item",
            unit_tests=(under_load("E2", cluster.queueing, schedules.items),),
        ),
    ),
)

GATHERING = Part(
    code="E3",
    title="Scatter and gather",
    page=PAGE,
    modules=("gather",),
    cluster=cluster.gathering,
    generate=generate.gathering,
    schedules=schedules.GATHERING,
    faults=FAULT_KINDS,
    runs=40,
    record=WITH_TIMERS,
    smaller={"shards": 1, "shards.*": 1, "hedge": (None,)},
    promises=(
        Promise(
            "PT-S6",
            "an answer has the best of all shards but those that it names as missing",
            3,
            "says-what-is-missing",
            judge=gathering.honest,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-L6",
            "a search ends when it is complete, or else at its deadline",
            2,
            "by-the-deadline",
            judge=gathering.punctual,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-L7",
            "a silent shard is asked again, at each of its leaves",
            2,
            "hedging",
            judge=gathering.persistent,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-C3",
            "no query is sent without need, and a search leaves nothing behind",
            1,
            "the-price-of-a-search",
            judge=gathering.sparing,
            unit_tests=(under_load("E3", cluster.gathering, schedules.searches),),
        ),
    ),
)

ENDING = Part(
    code="E4",
    title="A graceful end",
    page=PAGE,
    modules=("shutdown",),
    cluster=cluster.ending,
    generate=generate.ending,
    schedules=schedules.ENDING,
    faults=frozenset({FaultKind.CLOCK}),
    runs=60,
    smaller=dict.fromkeys(("grace", "sidecar_start", "app_stop", "sidecar_stop"), (None,)),
    promises=(
        Promise(
            "PT-S1",
            "after the signal the pod is not ready, and begins no request",
            2,
            "no-new-work",
            judge=ending.closed,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-S10",
            "every request is done or handed back, and its answer says which",
            2,
            "done-or-handed-back",
            judge=ending.accounted,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-S2",
            "the sidecar starts before the app, and outlives it",
            2,
            "the-sidecar-outlives-the-app",
            judge=ending.sidecar_outlives,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-L8",
            "the pod ends by itself: as soon as it can, and before it is killed",
            2,
            "an-end-in-time",
            judge=ending.exits,
        ),
        Promise(
            "PT-L9",
            "the pod serves until the signal, and finishes what can be finished",
            1,
            "work-is-not-thrown-away",
            judge=ending.serves,
        ),
    ),
)


PARTS = (ELECTING, QUEUEING, GATHERING, ENDING)
