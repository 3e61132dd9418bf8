"""The definitions of parts 5C1 and 5C2: their promises, with their checks, unit tests and schedules."""

from __future__ import annotations

from functools import partial

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab5_streaming import failure_models
from grading.lab5_streaming.state import unit_tests
from grading.lab5_streaming.state.cluster import cluster
from grading.lab5_streaming.state.generate import generate, simpler
from grading.lab5_streaming.state.judges import joins, visits
from grading.lab5_streaming.state.schedules import JOINS, STATE, load

PAGE = "labs/lab5-state.md"
RECORD = RECORD_MESSAGES | {Kind.TIMER, Kind.STORE}

MORE = Situation("a job was restored with more subtasks", visits.more_subtasks)
FEWER = Situation("a job was restored with fewer subtasks", visits.fewer_subtasks)
MOVED = Situation("a key moved to another subtask with its state", visits.a_key_moved)
GONE = Situation("a key was cleared before a savepoint", visits.gone_before_a_savepoint)
LATER = Situation("an event-time timer fired after a restore", visits.timer_in_another_life)
RANG_LATER = Situation(
    "a processing-time timer fired after a restore", visits.alarm_in_another_life
)
TWO_ORDERS = Situation(
    "two subtasks received broadcasts in different orders", visits.told_in_two_orders
)
ACROSS = Situation("a savepoint came between an order and its payment", joins.paid_in_another_life)
UNPAID = Situation("an order from before a restore stayed unpaid", joins.stayed_unpaid)
PAID_TWICE = Situation("two payments belonged to one order", joins.paid_twice)
WAITED = Situation("a request was buffered across a restore", joins.waited_into_another_life)
LEARNED = Situation(
    "a model from before a restore answered a request", joins.learned_in_another_life
)
OLDER = Situation("an older model version arrived after a newer one", joins.older_came_later)

PART_C1 = Part(
    code="C1",
    title="State",
    page=PAGE,
    modules=("state", "stateful"),
    cluster=cluster,
    failure_model=failure_models.STATE,
    generate=partial(generate, jobs=("visits",)),
    schedules=STATE,
    runs=55,
    simpler=simpler,
    record=RECORD,
    promises=(
        Promise(
            "ST-S7",
            "When the number of parallel tasks changes, each key's state must move to the task that now "
            "owns the key. No state may be lost or duplicated.",
            6,
            "state-goes-with-its-key",
            judge=visits.state_goes_with_its_key,
            needs=(MORE, FEWER, MOVED),
            unit_tests=(
                unit_test("128 key groups and 3 subtasks", unit_tests.three, "state"),
                unit_test("redistribution of state when rescaling", unit_tests.rescale, "state"),
                unit_test("the store keeps working after a snapshot", unit_tests.goes_on, "state"),
                unit_test(
                    "a split list and a union list with the same name",
                    unit_tests.two_kinds,
                    "state",
                ),
            ),
        ),
        Promise(
            "ST-S6",
            "Each pending timer must fire exactly once, when it is due, even if the job restarts with a "
            "different number of parallel tasks.",
            5,
            "timers-have-several-lives",
            judge=visits.timers_fire_once,
            needs=(LATER, RANG_LATER),
        ),
        Promise(
            "ST-S8",
            "All parallel instances of an operator must hold the same broadcast state (the data built "
            "from records that are sent to every instance).",
            3,
            "the-same-everywhere",
            judge=visits.same_everywhere,
            needs=(TWO_ORDERS,),
        ),
        Promise(
            "ST-C3",
            "When an operator clears a key's state, that state must disappear from the state store and "
            "from later savepoints (snapshots of the job).",
            2,
            "cleared-is-gone",
            judge=visits.nothing_stays,
            needs=(GONE,),
            unit_tests=(under_load("C1", cluster, load),),
        ),
    ),
)

PART_C2 = Part(
    code="C2",
    title="Joins",
    page=PAGE,
    modules=("joins",),
    cluster=cluster,
    failure_model=failure_models.CHANNELS,
    generate=partial(generate, jobs=("join", "serving")),
    schedules=JOINS,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=65,
    simpler=simpler,
    record=RECORD,
    promises=(
        Promise(
            "JN-S1",
            "The join must emit each matching pair of an order and a payment exactly once.",
            6,
            "each-pair-once",
            judge=joins.each_pair_once,
            needs=(ACROSS, UNPAID, PAID_TWICE),
        ),
        Promise(
            "JN-S2",
            "A task that serves machine-learning models must answer each request exactly once, using the "
            "latest version of the model that it has received.",
            6,
            "the-newest-model-answers",
            judge=joins.newest_model_answers,
            needs=(WAITED, LEARNED, OLDER),
        ),
        Promise(
            "JN-C1",
            "An operator must delete state that it no longer needs: records too old to be joined, "
            "answered requests, and replaced versions of machine-learning models.",
            2,
            "of-no-use-any-more",
            judge=joins.nothing_is_kept_in_vain,
            needs=(ACROSS, WAITED),
        ),
    ),
)

PARTS = (PART_C1, PART_C2)
