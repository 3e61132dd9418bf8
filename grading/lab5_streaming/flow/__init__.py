"""The definition of part 5A1: its promises, with their checks, unit tests and schedules."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab5_streaming import failure_models
from grading.lab5_streaming.flow import judges, unit_tests
from grading.lab5_streaming.flow.cluster import cluster
from grading.lab5_streaming.flow.generate import SMALLER, generate
from grading.lab5_streaming.flow.schedules import SCHEDULES

WITHOUT = Situation("a sender ran out of credit", judges.was_without_credit)
SLOW = Situation("an operator was slow", judges.was_slow)
RIVALS = Situation("a slow sink had several input channels", judges.had_rivals)
KEYED = Situation("records were partitioned by key", judges.dealt_by("key_by"))
EVENLY = Situation("records were distributed round-robin", judges.dealt_by("rebalance"))
COPIED = Situation("records were broadcast", judges.dealt_by("broadcast"))

PARTS = (
    Part(
        code="A1",
        title="Channels and partitioners",
        page="labs/lab5.md",
        modules=("partitioners", "channels", "task"),
        cluster=cluster,
        failure_model=failure_models.CHANNELS,
        generate=generate,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
        runs=60,
        stress_runs=10,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "CH-S1",
                "Records must reach the sinks in FIFO order, without loss or duplication.",
                3,
                "each-once-in-order",
                judge=judges.each_once_in_order,
                needs=(COPIED, WITHOUT),
            ),
            Promise(
                "ST-S7",
                "Each record must go to the subtask (parallel instance of an operator) that the routing "
                "rule selects, such as round-robin or hashing by key.",
                4,
                "where-records-go",
                judge=judges.goes_where_it_must,
                needs=(KEYED, EVENLY),
                unit_tests=(
                    unit_test("the owner of each key group", unit_tests.owners, "partitioners"),
                    unit_test(
                        "the two candidate subtasks of a key", unit_tests.choices, "partitioners"
                    ),
                    unit_test(
                        "each partitioner's output and balance", unit_tests.laws, "partitioners"
                    ),
                    unit_test(
                        "the first target of rebalance", unit_tests.beginnings, "partitioners"
                    ),
                    unit_test("integer keys", unit_tests.numbers_as_keys, "partitioners"),
                    unit_test("key_by with arbitrary keys", unit_tests.key_by_law, "partitioners"),
                    unit_test(
                        "partial_key with several hot keys", unit_tests.by_load, "partitioners"
                    ),
                    unit_test("routing by output tag", unit_tests.by_its_tag, "task"),
                ),
            ),
            Promise(
                "CH-S2",
                "Flow control: a task must send a batch of records only when the receiver has granted a "
                "credit (permission to send one batch).",
                3,
                "credit",
                judge=judges.credit_is_kept,
                needs=(WITHOUT, SLOW),
                unit_tests=(
                    unit_test("a watermark earns no credit", unit_tests.makes_no_room, "channels"),
                    unit_test("one of several outputs is slow", unit_tests.held_by_any, "task"),
                ),
            ),
            Promise(
                "CH-L1",
                "Once faults stop, the job must process all of its input, at least a third as fast as "
                "flow control allows.",
                2,
                "to-the-end",
                judge=judges.all_is_written_in_time,
                needs=(WITHOUT,),
                unit_tests=(
                    unit_test("a watermark needs no credit", unit_tests.costs_nothing, "channels"),
                    unit_test(
                        "end of input reaches every output", unit_tests.ends_everywhere, "task"
                    ),
                ),
            ),
            Promise(
                "CH-L2",
                "Fairness: a task must read its input channels in turn, so that none of them starves.",
                1,
                "turns",
                judge=judges.nobody_starves,
                needs=(RIVALS,),
                unit_tests=(
                    unit_test(
                        "two edges from the same tasks", unit_tests.every_channel_in_turn, "task"
                    ),
                ),
            ),
            Promise(
                "CH-C1",
                "For each batch that it receives, a task must send at most one batch to each downstream "
                "task.",
                1,
                "batches-stay-batches",
                judge=judges.costs_little,
                needs=(KEYED,),
                unit_tests=(
                    unit_test(
                        "a very large number of distinct keys",
                        unit_tests.forgets_keys,
                        "partitioners",
                    ),
                ),
            ),
        ),
    ),
)
