"""Part 4A, two-phase commit: promises, points, and what runs must have met."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import MESSAGE_LOST, MESSAGE_REPEATED, UNSYNCED_LOST
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab4_transactions.twophase import unit_tests
from grading.lab4_transactions.twophase.cluster import cluster
from grading.lab4_transactions.twophase.generate import SMALLER, generate
from grading.lab4_transactions.twophase.judges import contents, liveness, outcomes, situations
from grading.lab4_transactions.twophase.schedules import SCHEDULES
from grading.lab4_transactions.twophase.schedules.calm import load

TICKS = {"timers": 30}
"""Timers that are free for each unit of load, which takes 50 ms: ticks of 5 ms on three nodes."""

IN_DOUBT = Situation("a participant crashed in doubt, and came back", situations.came_back_in_doubt)
BEHIND = Situation(
    "a coordinator crashed with its decision on disk, and told it later",
    situations.died_behind_the_point,
)
BEFORE = Situation(
    "a coordinator crashed between votes and decision", situations.died_before_the_point
)
LONG = Situation("somebody was in doubt for 50 ms", situations.was_in_doubt_for_long)
CROSSED = Situation("transactions met on an account", situations.crossed)
REFUSED = Situation("a transaction was refused", situations.somebody_was_refused)

PART_A = Part(
    code="A",
    title="WAL and two-phase commit",
    page="labs/lab4.md",
    modules=("wal", "locks", "coordinator", "participant"),
    cluster=cluster,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=70,
    smaller=SMALLER,
    promises=(
        Promise(
            "WAL-S1",
            "a log is read back as it was written, up to what a crash tore off its end",
            4,
            "what-a-log-keeps",
            unit_tests=(
                unit_test("the format", unit_tests.layout, "wal"),
                unit_test("every crash of a small script", unit_tests.survives, "wal"),
                unit_test("one sync for many records", unit_tests.one_sync, "wal"),
            ),
        ),
        Promise(
            "WAL-S2",
            "damage to what had been forced is reported, and never cut off",
            2,
            "rot",
            unit_tests=(
                unit_test("every bit of what was forced", unit_tests.rot, "wal"),
                unit_test("every bit of the last record", unit_tests.nothing_wrong, "wal"),
                unit_test("a long record", unit_tests.long, "wal"),
            ),
        ),
        Promise(
            "TX2-S1",
            "a transaction has one outcome, everywhere and for ever, and commits only if all said yes",
            10,
            "one-outcome",
            judge=all_of(outcomes.one_outcome, outcomes.ends_as_expected),
            needs=(IN_DOUBT, BEHIND, BEFORE, MESSAGE_REPEATED),
        ),
        Promise(
            "TX2-S2",
            "a yes is on disk before it is said, and so is a commit",
            7,
            "on-disk-before-it-is-said",
            judge=outcomes.forced_before_said,
            needs=(UNSYNCED_LOST, IN_DOUBT, BEHIND),
        ),
        Promise(
            "TX2-S3",
            "a participant in doubt decides nothing, and keeps its accounts locked",
            4,
            "in-doubt",
            judge=outcomes.waits_in_doubt,
            needs=(LONG, CROSSED),
        ),
        Promise(
            "TX2-S4",
            "money is neither made nor lost, and no account falls below zero",
            4,
            "money",
            judge=contents.money_stays,
            needs=(UNSYNCED_LOST, MESSAGE_REPEATED, CROSSED),
        ),
        Promise(
            "TX2-I1",
            "committed transactions are as if they had run one after the other",
            6,
            "isolation",
            judge=contents.isolated,
            needs=(CROSSED, MESSAGE_LOST),
        ),
        Promise(
            "TX2-L1",
            "once all is well every transaction ends, and nothing stays locked or in doubt",
            6,
            "it-ends",
            judge=liveness.ends_in_time,
            needs=(IN_DOUBT, BEFORE, MESSAGE_LOST),
        ),
        Promise(
            "TX2-L3",
            "who waits for a lock gets it, or is told no in time",
            3,
            "waiting-for-locks",
            judge=liveness.waits_for_locks,
            needs=(CROSSED, REFUSED),
        ),
        Promise(
            "TX2-C1",
            "a commit costs three forced writes in a row; an abort, and a look, cost none",
            3,
            "cost",
            judge=liveness.few_syncs,
            unit_tests=(under_load("A", cluster, load, free=TICKS),),
        ),
        Promise(
            "TX2-R1",
            "what makes no sense is refused, in words, and changes nothing",
            1,
            "nonsense",
            judge=liveness.nonsense_is_refused,
            needs=(REFUSED,),
        ),
    ),
    record=RECORD_MESSAGES | {Kind.WRITE},
)

PARTS = (PART_A,)
