"""The promises, points and required situations of parts 9F1 (the drain) and 9F2 (the gateways' weights)."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.rules import with_rules
from distlab.grade.situations import died
from grading.lab9_store import failure_models
from grading.lab9_store.operations import cluster, generate
from grading.lab9_store.operations.judges import drain, weights
from grading.lab9_store.operations.rules import DrainRules
from grading.lab9_store.operations.schedules.drain import DRAIN_SCHEDULES
from grading.lab9_store.operations.schedules.weights import WEIGHT_SCHEDULES
from grading.lab9_store.operations.unit_tests.drain import FINAL_STATES
from grading.lab9_store.operations.unit_tests.weights import CANARY, VALIDATION

PAGE = "labs/lab9-operations.md"
FAULTS = frozenset((FaultKind.MESSAGES, FaultKind.POWER))

DRAIN = Part(
    code="F1",
    title="A safe drain",
    page=PAGE,
    modules=("drain",),
    cluster=cluster.drain,
    failure_model=failure_models.DRAIN,
    generate=generate.drain,
    schedules=DRAIN_SCHEDULES,
    faults=FAULTS,
    runs=210,
    stress_runs=50,
    smaller={"Drain.machines": 1},
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "OP-S6",
            "A drain must take down at most one replica of a group at a time, and none while its "
            "survey shows another one down.",
            6,
            "one-replica-at-a-time",
            judge=all_of(drain.commands_follow_surveys, drain.one_replica_at_a_time),
            needs=(drain.TAKEN_DOWN, Situation("the drainer crashed", died("drainer"))),
        ),
        Promise(
            "OP-S7",
            "An empty or oversized selection must be refused, and no new step may begin after a "
            "stop command.",
            5,
            "limits-and-stopping",
            judge=all_of(drain.obeys_the_operator, drain.final_states_are_true),
            unit_tests=FINAL_STATES,
            needs=(drain.TAKEN_DOWN,),
        ),
        Promise(
            "OP-L2",
            "A drain that can proceed safely must finish, and one that cannot must name the group "
            "that prevents it.",
            4,
            "progress",
            judge=all_of(drain.releases_machines, drain.finishes_or_names_a_group),
        ),
    ),
)

WEIGHTS = Part(
    code="F2",
    title="Checked configuration",
    page=PAGE,
    modules=("weights",),
    cluster=cluster.weights,
    failure_model=failure_models.WEIGHTS,
    generate=generate.weights,
    schedules=WEIGHT_SCHEDULES,
    faults=FAULTS,
    runs=90,
    stress_runs=70,
    smaller={"gateways": 2},
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "OP-S8",
            "An invalid weight must affect only its own server, and the last good configuration "
            "must stay in force if no usable weight remains.",
            5,
            "validation",
            judge=weights.routes_with_last_good_version,
            unit_tests=VALIDATION,
        ),
        Promise(
            "OP-S9",
            "A configuration must reach the canary first, and must spread only after the canary has "
            "served requests with it.",
            5,
            "canary",
            judge=all_of(weights.canary_comes_first, weights.good_version_spreads),
            unit_tests=CANARY,
        ),
    ),
)

PARTS = (with_rules(DRAIN, DrainRules), WEIGHTS)
