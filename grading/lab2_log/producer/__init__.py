"""Part 2F, the producer: promises, points, and what must have been seen."""

from __future__ import annotations

from collections.abc import Callable

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.producer import cluster, generate
from grading.lab2_log.producer.judges import cost, safety
from grading.lab2_log.producer.schedules import SCHEDULES
from grading.lab2_log.producer.unit_tests import broker, client, outcomes, patience, records

AGAIN = Situation("a batch was sent again that was in the log already", safety.came_again)
MOVED = Situation("a batch was sent to one broker, and then to another", safety.moved)
OVERTOOK = Situation("a batch came before the one that it follows", safety.overtook)
HOLE = Situation("a record was given up, and a later one was delivered", safety.had_a_hole)
VAIN = Situation("an attempt was not answered, and a later one was", cost.tried_in_vain)
MANY = Situation("a batch took several records", cost.many_at_once)
NO_KEY = Situation("many records had no key", cost.many_without_a_key)

BROKERS, CLIENT = "producers", "producer"

SHORT_LOG = {"entries in memory": 2}
"""Old records go while this load lasts, so memory need not grow; an index may be a few entries longer."""


def _unit_tests(
    code: str, module: str, **checks: Callable[[Solution], None]
) -> tuple[UnitTest, ...]:
    return tuple(
        unit_test(name.replace("_", " "), check, module, code) for name, check in checks.items()
    )


PART = Part(
    code="F",
    title="Producer",
    page="labs/lab2-producer.md",
    modules=("producers", "partitioner", "accumulator", "producer", "broker"),
    cluster=cluster.stage,
    generate=generate.draw,
    schedules=SCHEDULES,
    faults=ALL_FAULTS - {FaultKind.CLOCK},  # producers expire by the wall clock
    runs=35,
    simpler=generate.simpler,
    promises=(
        Promise(
            "PR-S1",
            "Idempotence: a record must be in the log at most once, and a producer's batches must be in "
            "sequence.",
            6,
            "once",
            judge=safety.once_and_in_sequence,
            needs=(AGAIN, MOVED),
            unit_tests=(
                *_unit_tests(
                    "PR-S1",
                    BROKERS,
                    the_next_batch_a_repeat_a_gap=broker.next_repeat_gap,
                    five_are_remembered=broker.remembers_five,
                    a_new_epoch_ends_the_old_one=broker.epochs,
                    who_is_not_known_begins_at_0=broker.unknown,
                    behind_the_greatest_number_comes_0=broker.wraps,
                    a_silent_producer_is_forgotten_in_time=broker.forgets_in_time,
                    known_after_a_restart=broker.restarts,
                    known_to_followers=broker.follows,
                    random_programs=broker.programs,
                    what_is_damaged_is_corrupt=broker.checked_first,
                ),
                *_unit_tests(
                    "PR-S1",
                    CLIENT,
                    a_retry_is_the_same_batch=client.passing_errors,
                    not_known_and_in_doubt=client.forgotten_in_doubt,
                    other_partitions_keep_their_numbers=client.others_stay,
                ),
            ),
        ),
        Promise(
            "PR-S2",
            "Outcomes must be true: Ok gives the record's offset, and Fail means that it is not in the "
            "log.",
            5,
            "truly-reported",
            judge=safety.truly_reported,
            needs=(MOVED,),
            unit_tests=(
                *_unit_tests(
                    "PR-S2",
                    BROKERS,
                    what_was_cut_off_is_forgotten=broker.cut_is_forgotten,
                    a_repeat_waits_for_the_commit=broker.repeats_wait,
                ),
                *_unit_tests(
                    "PR-S2",
                    CLIENT,
                    a_doubt_stays_one=client.doubt_stays,
                    a_sent_batch_times_out=outcomes.sent_batch_is_unknown,
                    empty_is_not_none=records.empty_is_not_none,
                ),
            ),
        ),
        Promise(
            "PR-S3",
            "A record with a key must go to that key's partition, and no record may be sent to two "
            "partitions.",
            3,
            "where-it-belongs",
            judge=safety.where_it_belongs,
            unit_tests=_unit_tests(
                "PR-S3",
                "partitioner",
                hashes=client.murmur_values,
                partitions_of_keys=client.places_of_keys,
                the_partition_of_any_key=client.partition_law,
                a_key_does_not_move=client.only_where_somebody_leads,
                to_the_one_named=records.to_the_one_named,
            ),
        ),
        Promise(
            "PR-S4",
            "A partition must store a producer's records in send order, and none may follow an "
            "unreported gap.",
            4,
            "in-order",
            judge=safety.in_order,
            needs=(OVERTOOK, HOLE),
            unit_tests=_unit_tests("PR-S4", CLIENT, a_new_epoch_behind_a_hole=client.over_a_hole),
        ),
        Promise(
            "PR-L1",
            "The producer must retry temporary errors and report every outcome within delivery_timeout.",
            4,
            "settled",
            judge=cost.settled_in_time,
            needs=(VAIN,),
            unit_tests=_unit_tests(
                "PR-L1",
                CLIENT,
                what_may_pass_is_tried_again=client.passing_errors,
                patience_has_an_end=patience.has_an_end,
                what_cannot_pass_is_reported=client.final_errors,
                forgotten_begins_anew=client.forgotten,
                no_epoch_is_left=client.no_epoch_is_left,
                the_newest_state_counts=client.newest_state,
                a_flush_waits_and_hurries=client.fills_and_lingers,
                other_partitions_go_on=client.others_stay,
                larger_than_a_batch=records.larger_than_a_batch,
                nobody_answers=records.without_answers,
            ),
        ),
        Promise(
            "PR-C1",
            "The producer must batch records, send them without needless delay, and back off between "
            "retries.",
            2,
            "together",
            judge=cost.batched,
            needs=(MANY,),
            unit_tests=(
                *_unit_tests(
                    "PR-C1",
                    "accumulator",
                    full_lingered_flushed=client.fills_and_lingers,
                    nobody_lingers_twice=client.lingers_once,
                    patience_grows=patience.grows,
                    patience_differs=patience.differs,
                ),
                under_load("F", cluster.stage, generate.load, free=SHORT_LOG),
            ),
        ),
        Promise(
            "PR-C2",
            "Records without a key must be spread evenly over the partitions that have a leader.",
            1,
            "spread",
            judge=cost.spread,
            needs=(NO_KEY,),
            unit_tests=_unit_tests(
                "PR-C2",
                "partitioner",
                only_where_somebody_leads=client.only_where_somebody_leads,
                dealt_out_in_turn=client.dealt_out,
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)

PARTS = (PART,)
