"""Part 5A2: its promises, and what is wired to what."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import died, struck
from distlab.grade.unit_tests import unit_test
from grading.lab5_streaming.acking import judges, unit_tests
from grading.lab5_streaming.acking.cluster import cluster
from grading.lab5_streaming.acking.generate import SMALLER, generate
from grading.lab5_streaming.acking.schedules import SCHEDULES, load

LOST = Situation("a tuple was lost", judges.lost_a_tuple)
DIED = Situation("an acker died", died("acker"))
FIRST = Situation("an Ack came before the Init", judges.ack_came_first)
TWICE = Situation("something came twice", struck("duplicate"))
DEEP = Situation("a tree of several levels grew undisturbed", judges.quiet_and_deep)

PARTS = (
    Part(
        code="A2",
        title="Storm's acker",
        page="labs/lab5.md",
        modules=("acker", "bolt", "spout"),
        cluster=cluster,
        generate=generate,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
        runs=70,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "SM-S1",
                "a message is reported done only when everything that came of it has been worked off",
                4,
                "done-means-done",
                judge=all_of(judges.done_means_done, judges.ids_are_long),
                needs=(LOST, TWICE, FIRST),
                unit_tests=(unit_test("an Init comes twice", unit_tests.begins_twice, "acker"),),
            ),
            Promise(
                "SM-S2",
                "no message is lost: what is not done in its time is emitted again, until it is",
                3,
                "nothing-is-lost",
                judge=judges.no_message_is_lost,
                needs=(LOST, DIED),
                unit_tests=(unit_test("a tree has failed", unit_tests.again, "spout"),),
            ),
            Promise(
                "SM-L1",
                "where nothing is lost a message is done at once, in whatever order the news comes",
                2,
                "done-at-once",
                judge=judges.done_without_delay,
                needs=(DEEP,),
                unit_tests=(
                    unit_test(
                        "the tree 0110, 1010, 0011, told in every order",
                        unit_tests.every_order,
                        "acker",
                    ),
                    unit_test("when a tree is over", unit_tests.its_time, "acker"),
                    unit_test("trees do not mix", unit_tests.apart, "acker"),
                ),
            ),
            Promise(
                "SM-C1",
                "one Ack for each tuple, nothing is emitted again before its time, and ackers forget",
                2,
                "ackers-forget",
                judge=judges.costs_little,
                needs=(LOST, DIED),
                unit_tests=(
                    unit_test(
                        "what is remembered is counted", unit_tests.counts_its_roots, "acker"
                    ),
                    under_load("A2", cluster, load),
                ),
            ),
        ),
    ),
)
