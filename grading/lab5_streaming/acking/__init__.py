"""The definition of part 5A2: its promises, with their checks, unit tests and schedules."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import died, struck
from distlab.grade.unit_tests import unit_test
from grading.lab5_streaming import failure_models
from grading.lab5_streaming.acking import judges, unit_tests
from grading.lab5_streaming.acking.cluster import cluster
from grading.lab5_streaming.acking.generate import SMALLER, generate
from grading.lab5_streaming.acking.schedules import SCHEDULES, load

LOST = Situation("a tuple was lost", judges.lost_a_tuple)
DIED = Situation("an acker crashed", died("acker"))
FIRST = Situation("an Ack arrived before its Init", judges.ack_came_first)
TWICE = Situation("a message was duplicated", struck("duplicate"))
DEEP = Situation("a multi-level tuple tree was processed without faults", judges.quiet_and_deep)

PARTS = (
    Part(
        code="A2",
        title="Storm's acker",
        page="labs/lab5.md",
        modules=("acker", "bolt", "spout"),
        cluster=cluster,
        failure_model=failure_models.ACKING,
        generate=generate,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
        runs=90,
        stress_runs=40,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "SM-S1",
                "An input message must be reported as done only after all tuples (records) derived from "
                "it have been processed.",
                4,
                "done-means-done",
                judge=all_of(judges.done_means_done, judges.ids_are_long),
                needs=(LOST, TWICE, FIRST),
                unit_tests=(unit_test("a duplicate Init", unit_tests.begins_twice, "acker"),),
            ),
            Promise(
                "SM-S2",
                "At-least-once processing: the spout (source) must replay each message until it is fully "
                "processed.",
                3,
                "nothing-is-lost",
                judge=judges.no_message_is_lost,
                needs=(LOST, DIED),
                unit_tests=(
                    unit_test("replay after a failed tuple tree", unit_tests.again, "spout"),
                    unit_test(
                        "a short spout timeout", unit_tests.replays_after_a_short_timeout, "spout"
                    ),
                ),
            ),
            Promise(
                "SM-L1",
                "Without faults, an input message must be reported as done as soon as all tuples "
                "(records) derived from it are acknowledged.",
                2,
                "done-at-once",
                judge=judges.done_without_delay,
                needs=(DEEP,),
                unit_tests=(
                    unit_test(
                        "the Init and Acks of one tree in every order",
                        unit_tests.every_order,
                        "acker",
                    ),
                    unit_test("when a tuple tree times out", unit_tests.its_time, "acker"),
                    unit_test(
                        "other numbers of buckets", unit_tests.uses_configured_buckets, "acker"
                    ),
                    unit_test("two independent tuple trees", unit_tests.apart, "acker"),
                ),
            ),
            Promise(
                "SM-C1",
                "Workers must acknowledge each record at most once, sources must not resend a message "
                "before it can time out, and finished messages must be forgotten.",
                2,
                "ackers-forget",
                judge=judges.costs_little,
                needs=(LOST, DIED),
                unit_tests=(
                    unit_test(
                        "pending() counts the tracked roots", unit_tests.counts_its_roots, "acker"
                    ),
                    unit_test("a long spout timeout", unit_tests.waits_for_a_long_timeout, "spout"),
                    under_load("A2", cluster, load),
                ),
            ),
        ),
    ),
)
