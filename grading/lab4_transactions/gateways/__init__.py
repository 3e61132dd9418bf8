"""Part 4B, gateways before databases: promises, points, and what runs must have met."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, all_of
from distlab.grade.situations import MESSAGE_LOST, MESSAGE_REPEATED
from distlab.grade.unit_tests import unit_test
from distlab.trace import Kind
from grading.lab4_transactions.gateways import judges
from grading.lab4_transactions.gateways.cluster import cluster
from grading.lab4_transactions.gateways.generate import generate
from grading.lab4_transactions.gateways.schedules import SCHEDULES
from grading.lab4_transactions.gateways.unit_tests import deadlocks, sqlite_store
from grading.lab4_transactions.twophase import BEHIND, IN_DOUBT, TICKS
from grading.lab4_transactions.twophase.generate import SMALLER
from grading.lab4_transactions.twophase.judges import contents, liveness, outcomes
from grading.lab4_transactions.twophase.schedules.calm import load

FORCED = Situation("something was forced one way and decided the other way", judges.mixed)
AGREED = Situation("something was forced, and decided the same way", judges.agreed)
FORCED_CRASH = Situation(
    "a gateway crashed when something had been forced there", judges.crashed_after_force
)
LOOKED = Situation("somebody looked at what is in doubt and blocked", judges.looked_at_doubt)
VICTIM = Situation("a victim was named", judges.somebody_gave_way)

PART_B = Part(
    code="B",
    title="Real participants",
    page="labs/lab4.md",
    modules=("gateway", "sqlite_store", "deadlocks"),
    cluster=cluster,
    generate=generate,
    schedules=SCHEDULES,
    faults=ALL_FAULTS,
    runs=50,
    smaller=SMALLER,
    promises=(
        Promise(
            "DB-S1",
            "The SQLite store must prepare, commit and roll back atomically and durably, even if it is "
            "killed.",
            5,
            "a-database-that-cannot-promise",
            unit_tests=(
                unit_test(
                    "prepared, committed, rolled back", sqlite_store.promises, "sqlite_store"
                ),
                unit_test("what is over", sqlite_store.twice, "sqlite_store"),
                unit_test("what was forced", sqlite_store.heuristics, "sqlite_store"),
                unit_test("two in doubt", sqlite_store.side_by_side, "sqlite_store"),
                unit_test("opened again", sqlite_store.half_open, "sqlite_store"),
                unit_test("killed before every statement", sqlite_store.killed, "sqlite_store"),
                unit_test("full at every statement", sqlite_store.full, "sqlite_store"),
                unit_test("the file has vanished", sqlite_store.vanished, "sqlite_store"),
                unit_test("on disk, and not in memory", sqlite_store.durable, "sqlite_store"),
            ),
        ),
        Promise(
            "TX2-H1",
            "A gateway must report a heuristic outcome if and only if it differs from the coordinator's "
            "decision.",
            6,
            "no-mix-unreported",
            judge=judges.mixes_are_reported,
            needs=(FORCED, AGREED, FORCED_CRASH),
        ),
        Promise(
            "TX2-H2",
            "A gateway's probe must list the in-doubt transactions and which transactions wait for which.",
            3,
            "lists",
            judge=judges.lists_are_true,
            needs=(LOOKED,),
        ),
        Promise(
            "TX2-S1",
            "Atomic commit: unless an administrator forces an outcome, all nodes must reach one final "
            "outcome.",
            4,
            "nobody-interferes",
            judge=all_of(
                judges.yes_is_for_life,
                judges.undisturbed(
                    all_of(
                        outcomes.one_outcome,
                        outcomes.ends_as_expected,
                        outcomes.forced_before_said,
                        contents.money_stays,
                        contents.isolated,
                    )
                ),
            ),
            needs=(IN_DOUBT, BEHIND, MESSAGE_REPEATED),
        ),
        Promise(
            "TX2-L1",
            "Termination: once the system is stable, every transaction must finish and release its locks.",
            3,
            "gateways-end-it",
            judge=liveness.ends_in_time,
            needs=(IN_DOUBT, MESSAGE_LOST),
        ),
        Promise(
            "TX2-L4",
            "The detector must break a deadlock quickly by aborting one transaction, and abort none "
            "otherwise.",
            4,
            "deadlocks",
            judge=judges.few_victims,
            needs=(VICTIM,),
            unit_tests=(
                unit_test("who gives way", deadlocks.chooses_victims, "deadlocks"),
                unit_test("who is the youngest", deadlocks.goes_by_age, "deadlocks"),
                unit_test("drawn for people", deadlocks.random_graphs, "deadlocks"),
                unit_test("a victim that does not wait", deadlocks.late_victim, "gateway"),
                unit_test("who waited yesterday", deadlocks.yesterday, "deadlocks"),
                unit_test("who waits no more", deadlocks.over, "deadlocks"),
                under_load("B", cluster, load, free=TICKS),
            ),
        ),
    ),
    record=RECORD_MESSAGES | {Kind.WRITE},
)

PARTS = (PART_B,)
