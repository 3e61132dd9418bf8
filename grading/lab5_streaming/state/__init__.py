"""Parts 5C1 and 5C2: their promises, and what is wired to what."""

from __future__ import annotations

from functools import partial

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab5_streaming.state import unit_tests
from grading.lab5_streaming.state.cluster import cluster
from grading.lab5_streaming.state.generate import generate, simpler
from grading.lab5_streaming.state.judges import joins, visits
from grading.lab5_streaming.state.schedules import JOINS, STATE, load

PAGE = "labs/lab5-state.md"
RECORD = RECORD_MESSAGES | {Kind.TIMER, Kind.STORE}

MORE = Situation("a job went on with more subtasks", visits.more_subtasks)
FEWER = Situation("a job went on with fewer subtasks", visits.fewer_subtasks)
MOVED = Situation("a key came to another subtask, with its state", visits.a_key_moved)
GONE = Situation("a key was cleared before a savepoint", visits.gone_before_a_savepoint)
LATER = Situation("a timer was due in another life", visits.timer_in_another_life)
RANG_LATER = Situation("an alarm rang in another life", visits.alarm_in_another_life)
TWO_ORDERS = Situation("two subtasks were told in different orders", visits.told_in_two_orders)
ACROSS = Situation("an order was paid in another life", joins.paid_in_another_life)
UNPAID = Situation("an order of an earlier life stayed unpaid", joins.stayed_unpaid)
PAID_TWICE = Situation("two payments belonged to one order", joins.paid_twice)
WAITED = Situation("a request waited into another life", joins.waited_into_another_life)
LEARNED = Situation("a model of an earlier life answered", joins.learned_in_another_life)
OLDER = Situation("an older version came later", joins.older_came_later)

PART_C1 = Part(
    code="C1",
    title="State",
    page=PAGE,
    modules=("state", "stateful"),
    cluster=cluster,
    generate=partial(generate, jobs=("visits",)),
    schedules=STATE,
    runs=30,
    simpler=simpler,
    record=RECORD,
    promises=(
        Promise(
            "ST-S7",
            "after a rescale each key finds its state, and nothing is lost or there twice",
            6,
            "state-goes-with-its-key",
            judge=visits.state_goes_with_its_key,
            needs=(MORE, FEWER, MOVED),
            unit_tests=(
                unit_test("128 key groups and 3 subtasks", unit_tests.three, "state"),
                unit_test("who gets what in a rescale", unit_tests.rescale, "state"),
                unit_test("a snapshot, and what comes after it", unit_tests.goes_on, "state"),
                unit_test("two lists of one name", unit_tests.two_kinds, "state"),
            ),
        ),
        Promise(
            "ST-S6",
            "each timer is due once, in whichever life its time comes",
            5,
            "timers-have-several-lives",
            judge=visits.timers_fire_once,
            needs=(LATER, RANG_LATER),
        ),
        Promise(
            "ST-S8",
            "broadcast state is the same everywhere, and only the broadcast side writes it",
            3,
            "the-same-everywhere",
            judge=visits.same_everywhere,
            needs=(TWO_ORDERS,),
        ),
        Promise(
            "ST-C3",
            "what was cleared is gone",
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
    generate=partial(generate, jobs=("join", "serving")),
    schedules=JOINS,
    faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
    runs=40,
    simpler=simpler,
    record=RECORD,
    promises=(
        Promise(
            "JN-S1",
            "each order meets each of its payments at once, and once; who meets none is named",
            6,
            "each-pair-once",
            judge=joins.each_pair_once,
            needs=(ACROSS, UNPAID, PAID_TWICE),
        ),
        Promise(
            "JN-S2",
            "each request is answered once, by the newest model that its subtask has heard of",
            6,
            "the-newest-model-answers",
            judge=joins.newest_model_answers,
            needs=(WAITED, LEARNED, OLDER),
        ),
        Promise(
            "JN-C1",
            "what can be of no use any more is forgotten",
            2,
            "of-no-use-any-more",
            judge=joins.nothing_is_kept_in_vain,
            needs=(ACROSS, WAITED),
        ),
    ),
)

PARTS = (PART_C1, PART_C2)
