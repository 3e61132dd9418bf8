"""Part 5A1: its promises, and what is wired to what."""

from __future__ import annotations

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation
from distlab.grade.unit_tests import unit_test
from grading.lab5_streaming.flow import judges, unit_tests
from grading.lab5_streaming.flow.cluster import cluster
from grading.lab5_streaming.flow.generate import SMALLER, generate
from grading.lab5_streaming.flow.schedules import SCHEDULES

WITHOUT = Situation("a sender had used all its credit", judges.was_without_credit)
SLOW = Situation("an operator was slow", judges.was_slow)
RIVALS = Situation("several channels led to a slow sink", judges.had_rivals)
KEYED = Situation("records went by key", judges.dealt_by("key_by"))
EVENLY = Situation("records were dealt in turn", judges.dealt_by("rebalance"))
COPIED = Situation("records were copied to all", judges.dealt_by("broadcast"))

PARTS = (
    Part(
        code="A1",
        title="Channels and partitioners",
        page="labs/lab5.md",
        modules=("partitioners", "channels", "task"),
        cluster=cluster,
        generate=generate,
        schedules=SCHEDULES,
        faults=frozenset((FaultKind.MESSAGES, FaultKind.PAUSE, FaultKind.CLOCK)),
        runs=40,
        smaller=SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "CH-S1",
                "every record is written as often as it must be, in the order of its way, and before the end",
                3,
                "each-once-in-order",
                judge=judges.each_once_in_order,
                needs=(COPIED, WITHOUT),
            ),
            Promise(
                "ST-S7",
                "each record goes where its partitioner says: a key to one subtask, whoever sends it",
                4,
                "where-records-go",
                judge=judges.goes_where_it_must,
                needs=(KEYED, EVENLY),
                unit_tests=(
                    unit_test("whose key group it is", unit_tests.owners, "partitioners"),
                    unit_test("a key's two choices", unit_tests.choices, "partitioners"),
                    unit_test("what is dealt, and how evenly", unit_tests.laws, "partitioners"),
                    unit_test("where senders begin", unit_tests.beginnings, "partitioners"),
                    unit_test("numbers as keys", unit_tests.numbers_as_keys, "partitioners"),
                    unit_test("key_by with any keys", unit_tests.key_by_law, "partitioners"),
                    unit_test("several hot keys", unit_tests.by_load, "partitioners"),
                    unit_test("several outputs", unit_tests.by_its_tag, "task"),
                ),
            ),
            Promise(
                "CH-S2",
                "no batch is sent without credit, and no task takes in more than it can hold",
                3,
                "credit",
                judge=judges.credit_is_kept,
                needs=(WITHOUT, SLOW),
                unit_tests=(
                    unit_test("what makes room", unit_tests.makes_no_room, "channels"),
                    unit_test("one of several outputs is slow", unit_tests.held_by_any, "task"),
                ),
            ),
            Promise(
                "CH-L1",
                "the job comes to its end, soon after all is well, at the speed that its credit allows",
                2,
                "to-the-end",
                judge=judges.all_is_written_in_time,
                needs=(WITHOUT,),
                unit_tests=(
                    unit_test("what needs credit", unit_tests.costs_nothing, "channels"),
                    unit_test("the end of several outputs", unit_tests.ends_everywhere, "task"),
                ),
            ),
            Promise(
                "CH-L2",
                "every channel on which something waits has its turn",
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
                "a batch is cut into shares, not into records, and credit costs at most a message for each batch",
                1,
                "batches-stay-batches",
                judge=judges.costs_little,
                needs=(KEYED,),
                unit_tests=(
                    unit_test("keys without number", unit_tests.forgets_keys, "partitioners"),
                ),
            ),
        ),
    ),
)
