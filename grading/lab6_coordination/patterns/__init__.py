"""The promises, points and required situations of the container patterns (parts 6E1 to 6E4)."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import died
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab6_coordination import failure_models
from grading.lab6_coordination.patterns import cluster, generate, schedules, unit_tests
from grading.lab6_coordination.patterns.judges import electing, ending, gathering, queueing

PAGE = "labs/lab6-patterns.md"
FAULT_KINDS = ALL_FAULTS - {FaultKind.DISK}
"""Disk faults are excluded, because lab 2 already covers failed syncs."""
WITH_TIMERS = RECORD_MESSAGES | {Kind.TIMER}
QUEUE_DIED = Situation("the queue crashed", died("queue"))


ELECTING = Part(
    code="E1",
    title="Leader election as a sidecar",
    page=PAGE,
    modules=("elector",),
    cluster=cluster.electing,
    failure_model=failure_models.SIDECAR,
    generate=generate.electing,
    schedules=schedules.ELECTING,
    faults=FAULT_KINDS,
    runs=30,
    stress_runs=20,
    record=RECORD_MESSAGES,
    smaller={"leases": 1, "servers": 1, "wind_down": (None,)},
    promises=(
        Promise(
            "PT-S4",
            "An application that needs a single leader must run on a node (pod) only while that node "
            "holds an unexpired leader lease.",
            3,
            "only-under-the-lease",
            judge=electing.under_lease,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-S7",
            "A node (pod) must not take over the leader lease from another node before that lease has expired.",
            3,
            "leases-of-others",
            judge=electing.respected,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-S8",
            "A new leader's fencing token (a number that lets other services reject former leaders) "
            "must be greater than the tokens of all earlier leaders.",
            1,
            "tokens",
            judge=electing.tokens_rise,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-L2",
            "A leader that resigns must release its lease within 250 ms of stopping its application. "
            "A leader that fails must be replaced once its lease expires.",
            2,
            "a-new-leader",
            judge=all_of(electing.steps_down, electing.somebody_leads),
        ),
        Promise(
            "PT-L3",
            "A leader that can renew its lease must remain the leader.",
            2,
            "a-steady-leader",
            judge=electing.steady,
            needs=(electing.NEW_LEADER,),
        ),
        Promise(
            "PT-C1",
            "A node (pod) must send at most 60 requests per second to the service that stores the "
            "leader lease, as long as that service is free of faults.",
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
    failure_model=failure_models.QUEUE,
    generate=generate.queueing,
    schedules=schedules.QUEUEING,
    faults=FAULT_KINDS,
    runs=70,
    stress_runs=70,
    record=WITH_TIMERS,
    smaller={"workers": 1, "attempts": 1, "lease": (None,)},
    promises=(
        Promise(
            "PT-S5",
            "A work item must take effect at most once, and must not be reported as done before it takes effect.",
            3,
            "one-effect",
            judge=queueing.effect_once,
            needs=(queueing.DONE_TWICE,),
        ),
        Promise(
            "PT-L4",
            "Every work item must eventually be completed or moved to the dead-letter queue, which "
            "collects items that keep failing.",
            2,
            "none-lost",
            judge=queueing.none_lost,
            needs=(QUEUE_DIED,),
        ),
        Promise(
            "PT-S9",
            "A work queue must not hand out an item that is already done, or that is still reserved "
            "for (leased to) a worker.",
            2,
            "one-worker-at-a-time",
            judge=queueing.leases_hold,
            needs=(queueing.DONE_TWICE,),
            unit_tests=(unit_test("a longer config.lease", unit_tests.long_lease, "work_queue"),),
        ),
        Promise(
            "PT-L1",
            "A work item that keeps failing must be set aside (moved to the dead-letter queue) after "
            "the configured number of attempts.",
            2,
            "poison",
            judge=queueing.attempts_bounded,
            needs=(queueing.DEAD_LETTER,),
        ),
        Promise(
            "PT-L5",
            "When nothing fails, each work item must be processed once, as soon as a worker is free.",
            1,
            "no-idle-workers",
            judge=queueing.keeps_moving,
            needs=(queueing.DEAD_LETTER,),
        ),
        Promise(
            "PT-C2",
            "The cost of processing a work item must not grow with the number of items already processed.",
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
    failure_model=failure_models.GATHERING,
    generate=generate.gathering,
    schedules=schedules.GATHERING,
    faults=FAULT_KINDS,
    runs=100,
    stress_runs=60,
    record=WITH_TIMERS,
    smaller={"shards": 1, "shards.*": 1, "hedge": (None,)},
    promises=(
        Promise(
            "PT-S6",
            "A search must return the best results from the shards that replied, and list the shards "
            "that did not.",
            3,
            "says-what-is-missing",
            judge=gathering.honest,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-L6",
            "A search must finish as soon as all shards have replied, or otherwise at its deadline.",
            2,
            "by-the-deadline",
            judge=gathering.punctual,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-L7",
            "Hedged requests: if a shard is slow to reply, the query must be sent to its other replicas.",
            2,
            "hedging",
            judge=gathering.persistent,
            needs=(gathering.SHARD_MISSING,),
        ),
        Promise(
            "PT-C3",
            "The server that coordinates a search must not repeat a query too early or after the "
            "shard has replied, and must keep no state for a finished search.",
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
    failure_model=failure_models.ENDING,
    generate=generate.ending,
    schedules=schedules.ENDING,
    faults=frozenset({FaultKind.CLOCK}),
    runs=150,
    smaller=dict.fromkeys(("grace", "sidecar_start", "app_stop", "sidecar_stop"), (None,)),
    promises=(
        Promise(
            "PT-S1",
            "After the shutdown signal (SIGTERM), a server (pod) must report that it is not ready for "
            "requests, and must not start new ones.",
            2,
            "no-new-work",
            judge=ending.closed,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-S10",
            "A server (pod) must reply to every request, even while it shuts down: with Ok if the "
            "request completed, and with Fail otherwise.",
            2,
            "done-or-handed-back",
            judge=ending.accounted,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-S2",
            "The sidecar (a helper container) must start before the app and must stop only after the app has exited.",
            2,
            "the-sidecar-outlives-the-app",
            judge=ending.sidecar_outlives,
            needs=(ending.BUSY_AT_SIGNAL,),
        ),
        Promise(
            "PT-L8",
            "After the shutdown signal (SIGTERM), a server (pod) must exit once its work is done, and "
            "before its time limit for shutting down (grace period) expires.",
            2,
            "an-end-in-time",
            judge=ending.exits,
        ),
        Promise(
            "PT-L9",
            "A server (pod) must serve requests until the shutdown signal (SIGTERM), and must not "
            "abort a request that can finish before the server has to exit.",
            1,
            "work-is-not-thrown-away",
            judge=ending.serves,
        ),
    ),
)


PARTS = (ELECTING, QUEUEING, GATHERING, ENDING)
