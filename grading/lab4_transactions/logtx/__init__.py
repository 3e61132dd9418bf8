"""Defines parts 4F1 to 4F3 (log transactions): their promises, their points, and the situations to cover."""

from __future__ import annotations

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab4_transactions import failure_models
from grading.lab4_transactions.logtx.cluster import cluster
from grading.lab4_transactions.logtx.generate import (
    SMALLER,
    generate_coordinating,
    generate_processing,
)
from grading.lab4_transactions.logtx.judges import exactly_once, liveness, safety, situations
from grading.lab4_transactions.logtx.schedules import coordinator, processor
from grading.lab4_transactions.logtx.unit_tests import config as config_tests
from grading.lab4_transactions.logtx.unit_tests import coordinator as questions
from grading.lab4_transactions.logtx.unit_tests import partition
from grading.lab4_transactions.twophase import TICKS

PAGE = "labs/lab4-log.md"

TIMED_OUT = Situation("a transaction timed out and was aborted", situations.timed_out)
RIVALS = Situation(
    "a new producer started while the old one had an open transaction", situations.took_over
)
LATE_END = Situation("an EndTxn was rejected with PRODUCER_FENCED", situations.late_end)
SHORT = Situation("a producer ID ran out of epochs", situations.ran_out)
TOOK_OVER = Situation(
    "a new coordinator took over a decided but incomplete transaction", situations.decided_elsewhere
)
LATE_DATA = Situation("a batch arrived after its transaction's marker", situations.late_data)
ABORTED = Situation("a partition contained aborted records", situations.aborted)
LOST = Situation("a marker or its acknowledgement was lost", situations.lost_marker)
READ = Situation("a transaction read another transaction's writes", situations.read_and_wrote)
MOVED = Situation("an input partition moved to another processor", situations.moved)
REFUSED = Situation("the group rejected offsets from an old generation", situations.refused)
UNSTABLE = Situation("the group replied UNSTABLE_OFFSET_COMMIT", situations.unstable)

SLOW_TICKS = {"timers": 3 * TICKS["timers"], "lines executed": 300}
"""The extra cost allowed per unit of the coordinator's workload, whose units last three times as long as usual."""

PART_F1 = Part(
    code="F1",
    title="Log transactions: the partition and its readers",
    page=PAGE,
    modules=("txn_index", "txn_reader"),
    promises=(
        Promise(
            "TX-S2",
            "A consumer of a log must receive every record of a committed transaction exactly once, and "
            "no record of an aborted one (read committed).",
            4,
            "handed-out",
            unit_tests=(
                unit_test(
                    "read_committed() with every fetch size", partition.reads_rightly, "txn_reader"
                ),
                unit_test(
                    "aborted() for every range of offsets",
                    partition.lists_aborted,
                    "txn_index",
                ),
                unit_test("aborted() on a long log", partition.lists_all_aborted, "txn_index"),
                unit_test("aborted() after a producer expires", partition.still_told, "txn_index"),
            ),
        ),
        Promise(
            "TX-S6",
            "A log partition must reject a batch of records if and only if the batch is a duplicate, is "
            "out of order or comes from an outdated producer.",
            3,
            "late-or-again",
            unit_tests=(
                unit_test(
                    "verdict() for every possible next batch",
                    partition.judges_batches,
                    "txn_index",
                ),
                unit_test("expiry of idle producers", partition.forgets_rightly, "txn_index"),
            ),
        ),
        Promise(
            "TX-L4",
            "Consumers must be allowed to read a log up to the start of its oldest unfinished "
            "transaction, and no further. This limit is the last stable offset.",
            2,
            "the-lso",
            unit_tests=(
                unit_test(
                    "the last stable offset for every high watermark",
                    partition.is_stable,
                    "txn_index",
                ),
            ),
        ),
        Promise(
            "TX-L2",
            "A consumer's lag (how far it is behind) must be the number of log offsets between its "
            "position and the end of the part that it may read.",
            1,
            "lag",
            unit_tests=(unit_test("lag", partition.lags, "txn_reader"),),
        ),
    ),
)

PART_F2 = Part(
    code="F2",
    title="Log transactions: the coordinator",
    page=PAGE,
    modules=("txn_coordinator",),
    cluster=cluster,
    failure_model=failure_models.LOG,
    generate=generate_coordinating,
    schedules=coordinator.COORDINATING,
    faults=ALL_FAULTS,
    runs=78,
    stress_runs=10,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX-S1",
            "Atomicity: a transaction must commit in all of its partitions or in none of them.",
            3,
            "all-or-nothing",
            judge=safety.all_or_nothing,
            needs=(TIMED_OUT, TOOK_OVER, LATE_END),
        ),
        Promise(
            "TX-G1",
            "A transaction must not read records of an aborted transaction, and transactions must not "
            "read each other's writes in a cycle.",
            2,
            "reads",
            judge=safety.reads_are_committed,
            needs=(READ, ABORTED),
        ),
        Promise(
            "TX-S3",
            "A producer must not commit a transaction after a newer instance of the same producer has "
            "replaced it (zombie fencing).",
            3,
            "zombies",
            judge=safety.zombies_are_fenced,
            needs=(RIVALS, LATE_END, LATE_DATA, SHORT),
        ),
        Promise(
            "TX-S4",
            "The coordinator must write each state change to its log before it tells producers or "
            "partitions.",
            2,
            "in-the-log-first",
            judge=safety.decided_first,
            needs=(TOOK_OVER, TIMED_OUT),
        ),
        Promise(
            "TX-L1",
            "Once crashes and network faults have stopped, every transaction must commit or abort within "
            "6 s.",
            2,
            "nothing-hangs",
            judge=liveness.nothing_hangs,
            needs=(TIMED_OUT, TOOK_OVER, LOST, SHORT),
            unit_tests=(
                unit_test(
                    "requests to a coordinator that is not the leader", questions.does_not_lead
                ),
                unit_test("EndTxn without an open transaction", questions.nothing_to_end),
                unit_test(
                    "a retried EndTxn after a failover", questions.same_answer_after_a_fail_over
                ),
            ),
        ),
        Promise(
            "TX-C1",
            "Without faults, the coordinator must log each step of a transaction only once, and tell each "
            "partition only once to commit or abort.",
            1,
            "cost-of-a-transaction",
            judge=liveness.costs_little,
            unit_tests=(under_load("F2", cluster, coordinator.load, free=SLOW_TICKS),),
        ),
    ),
)

PART_F3 = Part(
    code="F3",
    title="Log transactions: consume, process, produce",
    page=PAGE,
    modules=("txn_processor",),
    cluster=cluster,
    failure_model=failure_models.LOG,
    generate=generate_processing,
    schedules=processor.PROCESSING,
    faults=ALL_FAULTS,
    runs=52,
    stress_runs=12,
    smaller=SMALLER,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "TX-S5",
            "Exactly-once processing: each committed input record must produce exactly one output, in "
            "order.",
            4,
            "exactly-once",
            judge=exactly_once.exactly_once,
            needs=(MOVED, REFUSED, UNSTABLE, ABORTED),
        ),
        Promise(
            "TX-L5",
            "Once crashes and network faults have stopped, every committed input record must be processed "
            "within 6 s.",
            2,
            "processed-in-the-end",
            judge=exactly_once.processes_all,
            needs=(MOVED, TIMED_OUT),
            unit_tests=(
                unit_test(
                    "a shorter config.beat", config_tests.heartbeat_interval, "txn_processor"
                ),
            ),
        ),
        Promise(
            "TX-C2",
            "In a fault-free run, a stream processor must use at most one transaction per input batch.",
            1,
            "cost-of-processing",
            judge=exactly_once.processes_cheaply,
            unit_tests=(under_load("F3", cluster, processor.load, free=TICKS),),
        ),
    ),
)

PARTS = (PART_F1, PART_F2, PART_F3)
