"""The promises and points of part 2F (the producer), and the situations that its runs must reach."""

from __future__ import annotations

from collections.abc import Callable

from distlab.grade.costs import under_load
from distlab.grade.fault_kinds import ALL_FAULTS, FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, Situation, UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import unit_test
from grading.lab2_log import failure_models
from grading.lab2_log.producer import cluster, generate
from grading.lab2_log.producer.judges import cost, safety
from grading.lab2_log.producer.schedules import SCHEDULES
from grading.lab2_log.producer.unit_tests import (
    broker,
    client,
    outcomes,
    patience,
    records,
    timeouts,
)

AGAIN = Situation("a batch that was already in the log was retried", safety.came_again)
MOVED = Situation("a batch was retried on another broker", safety.moved)
OVERTOOK = Situation("a batch arrived out of sequence", safety.overtook)
HOLE = Situation("a record was abandoned and a later one was delivered", safety.had_a_hole)
VAIN = Situation("an attempt got no reply and a retry did", cost.tried_in_vain)
MANY = Situation("a batch held several records", cost.many_at_once)
NO_KEY = Situation("many records had no key", cost.many_without_a_key)

BROKERS, CLIENT = "producers", "producer"

SHORT_LOG = {"entries in memory": 2}
"""The allowance for the load test. Retention deletes old records during that test, so only an index may grow
slightly.
"""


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
    failure_model=failure_models.PRODUCER,
    generate=generate.draw,
    schedules=SCHEDULES,
    faults=ALL_FAULTS
    - {FaultKind.CLOCK},  # no clock jumps, because producer expiry uses the wall clock
    runs=56,
    simpler=generate.simpler,
    promises=(
        Promise(
            "PR-S1",
            "Idempotence: a record must appear in the log at most once, even if the producer retries it.",
            6,
            "once",
            judge=safety.once_and_in_sequence,
            needs=(AGAIN, MOVED),
            unit_tests=(
                *_unit_tests(
                    "PR-S1",
                    BROKERS,
                    next_batches_retries_and_sequence_gaps=broker.next_repeat_gap,
                    the_broker_remembers_five_batches=broker.remembers_five,
                    a_new_producer_epoch_fences_the_old_one=broker.epochs,
                    an_unknown_producer_starts_at_sequence_0=broker.unknown,
                    sequence_numbers_wrap_around_to_0=broker.wraps,
                    an_idle_producer_expires=broker.forgets_in_time,
                    producer_state_survives_a_restart=broker.restarts,
                    followers_track_producer_state=broker.follows,
                    random_batches_and_leader_changes=broker.programs,
                    the_checksum_is_checked_before_the_sequence=broker.checked_first,
                ),
                *_unit_tests(
                    "PR-S1",
                    CLIENT,
                    a_retry_is_the_same_batch=client.passing_errors,
                    a_batch_in_doubt_is_not_renumbered=client.forgotten_in_doubt,
                    other_partitions_keep_their_sequence_numbers=client.others_stay,
                ),
            ),
        ),
        Promise(
            "PR-S2",
            "If the producer reports a record as written, it must be in the log at the reported "
            "offset. If it reports a definite failure, the record must not be in the log.",
            5,
            "truly-reported",
            judge=safety.truly_reported,
            needs=(MOVED,),
            unit_tests=(
                *_unit_tests(
                    "PR-S2",
                    BROKERS,
                    truncated_batches_leave_the_producer_table=broker.cut_is_forgotten,
                    a_duplicate_waits_for_the_commit=broker.repeats_wait,
                ),
                *_unit_tests(
                    "PR-S2",
                    CLIENT,
                    an_unknown_outcome_stays_unknown=client.doubt_stays,
                    a_sent_batch_times_out=outcomes.sent_batch_is_unknown,
                    empty_keys_and_values_are_preserved=records.empty_is_not_none,
                    equal_records_and_lost_replies=records.equal_records,
                ),
            ),
        ),
        Promise(
            "PR-S3",
            "The producer must send each record to only one partition. Unless the application "
            "names a partition, records with a key must be placed by the key's hash.",
            3,
            "where-it-belongs",
            judge=safety.where_it_belongs,
            unit_tests=_unit_tests(
                "PR-S3",
                "partitioner",
                murmur2_test_vectors=client.murmur_values,
                partitions_of_keys=client.places_of_keys,
                the_partition_of_any_key=client.partition_law,
                a_keyed_record_waits_for_its_partition=client.only_where_somebody_leads,
                an_explicit_partition_overrides_the_key=records.to_the_one_named,
            ),
        ),
        Promise(
            "PR-S4",
            "A partition must store a producer's records in the order in which they were sent.",
            4,
            "in-order",
            judge=safety.in_order,
            needs=(OVERTOOK, HOLE),
            unit_tests=_unit_tests(
                "PR-S4", CLIENT, a_new_epoch_follows_an_abandoned_batch=client.over_a_hole
            ),
        ),
        Promise(
            "PR-L1",
            "The producer must retry after temporary errors and report each record's outcome within "
            "delivery_timeout.",
            4,
            "settled",
            judge=cost.settled_in_time,
            needs=(VAIN,),
            unit_tests=_unit_tests(
                "PR-L1",
                CLIENT,
                temporary_errors_are_retried=client.passing_errors,
                the_request_timeout_follows_the_config=timeouts.uses_configured_request_timeout,
                the_backoff_is_capped=patience.has_an_end,
                permanent_errors_are_reported=client.final_errors,
                an_expired_producer_starts_a_new_epoch=client.forgotten,
                the_producer_runs_out_of_epochs=client.no_epoch_is_left,
                stale_metadata_is_ignored=client.newest_state,
                a_flush_sends_immediately_and_waits=client.fills_and_lingers,
                a_failure_does_not_affect_other_partitions=client.others_stay,
                a_record_larger_than_a_batch=records.larger_than_a_batch,
                acks_0_needs_no_reply=records.without_answers,
            ),
        ),
        Promise(
            "PR-C1",
            "The producer must collect records into batches, send a batch once it is full or "
            "has waited the configured time (linger), and pause between retries.",
            2,
            "together",
            judge=cost.batched,
            needs=(MANY,),
            unit_tests=(
                *_unit_tests(
                    "PR-C1",
                    "accumulator",
                    batches_are_sent_when_full_or_after_linger=client.fills_and_lingers,
                    linger_counts_from_the_first_record=client.lingers_once,
                    the_backoff_grows=patience.grows,
                    the_backoff_has_jitter=patience.differs,
                    the_backoff_follows_the_config=patience.uses_configured_backoff,
                ),
                *_unit_tests(
                    "PR-C1",
                    CLIENT,
                    metadata_retries_follow_the_config=timeouts.uses_configured_metadata_retry,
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
                partitions_without_a_leader_are_avoided=client.only_where_somebody_leads,
                round_robin_is_even=client.dealt_out,
            ),
        ),
    ),
    record=RECORD_MESSAGES,
)

PARTS = (PART,)
