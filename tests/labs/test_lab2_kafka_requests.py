"""The gateway checks, computes and limits what a Kafka broker does, and cleaning keeps up and removes nothing early."""

import struct
from importlib import import_module

import pytest
from kafka.record import MemoryRecords

from tests.labs.lab2 import reference as reference  # a fixture
from tests.labs.simulated_kafka import BROKERS, EARLIEST, LATEST, batch_of, with_header
from tests.labs.simulated_kafka import kafka as kafka  # a fixture

MINUTE = 60_000
PLAIN, GZIP, ZSTD, LOG_APPEND_TIME = 0, 1, 4, 8
OUT_OF_ORDER, CORRUPT, INVALID = 45, 2, 87


def record(kafka, key=b"key", value=b"x" * 600, age=0):
    return key, value, kafka.now() - age


def write(kafka, count=1, producer=(-1, -1, -1), **fields):
    for _ in range(count):
        assert not kafka.produce("t", batch_of([record(kafka, **fields)], producer)).error


def offsets(kafka):
    return [one.offset for one in kafka.read("t")]


# -- a batch's header -------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("codec", [PLAIN, GZIP])
@pytest.mark.parametrize("claimed", [-1, 0, 5, 1 << 60])
def test_the_maximum_timestamp_is_computed(kafka, codec, claimed):
    kafka.create("t")
    records = [record(kafka, age=age) for age in (9, 2, 7)]
    kafka.produce("t", batch_of(records, codec=codec, max_timestamp=claimed))
    assert kafka.fetch("t", 0).records[16:] == batch_of(records, codec=codec)[16:]


def test_a_batch_is_dated_on_arrival_if_its_records_cannot_tell(kafka):
    kafka.create("t")
    before = kafka.now()
    kafka.produce("t", batch_of([(b"k", b"v", -1)], max_timestamp=-1))
    kafka.produce("t", batch_of([record(kafka, age=5)], attributes=ZSTD, max_timestamp=-1))
    for offset in (0, 1):
        stored = MemoryRecords(kafka.fetch("t", offset).records).next_batch()
        assert stored.validate_crc()
        assert before <= stored.max_timestamp <= kafka.now()


def test_a_producer_cannot_claim_the_brokers_timestamps(kafka):
    kafka.create("t")
    records = [record(kafka, age=9), record(kafka)]
    kafka.produce("t", batch_of(records, attributes=LOG_APPEND_TIME))
    assert [one.timestamp for one in kafka.read("t")] == [time for _, _, time in records]


GOOD = batch_of([(b"k", b"v", 5), (b"k", b"w", 6)])
SAME_OFFSETS = GOOD[:61] + 2 * GOOD[61:][: (len(GOOD) - 61) // 2]
REFUSED = {
    "cut records": (with_header(GOOD[:-3]), INVALID),
    "bytes after the records": (with_header(GOOD + b"\0"), INVALID),
    "repeated offsets": (with_header(SAME_OFFSETS), INVALID),
    "not gzip": (with_header(GOOD, attributes=GZIP), INVALID),
    "no such codec": (with_header(GOOD, attributes=7), INVALID),
    "an ID without a sequence": (batch_of([(b"k", b"v", 5)], (7, 0, -1)), INVALID),
    "a damaged record": (GOOD[:61] + b"\x7f" + GOOD[62:], CORRUPT),
    "a damaged timestamp": (GOOD[:35] + struct.pack(">q", -1) + GOOD[43:], CORRUPT),
}


def test_a_malformed_batch_is_refused_and_only_a_damaged_one_may_be_sent_again(kafka):
    kafka.create("t")
    errors = {name: kafka.produce("t", batch).error for name, (batch, _) in REFUSED.items()}
    assert errors == {name: error for name, (_, error) in REFUSED.items()}
    assert kafka.offset("t", LATEST) == 0


def test_every_error_of_the_lab_has_a_code_because_clients_give_up_on_an_unknown_one(kafka):
    names = ("lab2_log.brokers", "lab2_log.groups", "lab2_log.producing", "lab4_transactions.logtx")
    values = (value for name in names for value in vars(import_module(f"labs.{name}")).values())
    errors = {value for value in values if isinstance(value, str) and value.isupper()}
    # Only followers and the transaction index get the others.
    internal = {"FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH", "OUT_OF_ORDER_SEQUENCE", "DUPLICATE"}
    assert {e for e in errors if kafka.apis.code(e) == -1} == {"ABORT", "COMMIT", *internal}


# -- retention and compaction -----------------------------------------------------------------------------------------


@pytest.mark.parametrize("codec", [PLAIN, GZIP])
def test_stored_batches_without_a_maximum_timestamp_expire_on_time_and_are_found(kafka, codec):
    kafka.create("t", retention_ms=MINUTE, segment_bytes=1024)
    began = kafka.now()
    for number in range(30):
        stored = batch_of([(b"k", b"x" * 600, began + number)], codec=codec, max_timestamp=-1)
        kafka.store_unchecked("t", stored)
    write(kafka)
    for broker in BROKERS:  # each one copies the batches, and inspects them again
        kafka.restart(broker, loses_files=True)
    assert offsets(kafka) == list(range(31))
    assert kafka.offset("t", began + 7) == 7
    kafka.wait(60)
    assert offsets(kafka) == [30]


def test_compaction_catches_up_with_many_segments_at_once(kafka):
    kafka.create("t", cleanup_policy="compact", segment_bytes=1024)
    write(kafka, 60)
    kafka.wait(2)
    assert offsets(kafka) == [58, 59]


def test_every_replica_is_compacted_while_a_producer_never_pauses(kafka):
    kafka.create("t", cleanup_policy="compact", segment_bytes=1024)
    end = kafka.now() + 3500
    while kafka.now() < end:
        write(kafka, value=b"x" * 200)
    for broker in map(kafka.node, BROKERS):
        log = broker.partitions["t-0"].log
        assert next(log.batches(broker.disk))[0].base_offset > 0
    kafka.wait(2)
    assert len(offsets(kafka)) <= 4


def test_an_uncommitted_record_replaces_no_committed_one(kafka):
    kafka.create("t", cleanup_policy="compact", segment_bytes=1024)
    write(kafka)
    leader = kafka.leader("t")
    for broker in set(BROKERS) - {leader}:
        kafka.crash(broker, 60)
    for _ in range(4):
        kafka.about("t", 0, 8, {"records": batch_of([record(kafka)])}, acks=1, timeout=1000)
    kafka.wait(3)
    assert offsets(kafka) == [0]


def test_a_tombstone_with_an_old_timestamp_is_kept_for_the_whole_retention(kafka):
    kafka.create("t", cleanup_policy="compact", segment_bytes=1024, delete_retention_ms=10_000)
    write(kafka, key=b"gone")
    write(kafka, key=b"gone", value=None, age=kafka.now() - 1000)
    for seconds, expected in ((5, [None]), (9, [None]), (2, [])):
        write(kafka, 3)
        kafka.wait(seconds)
        assert [one.value for one in kafka.read("t") if one.key == b"gone"] == expected


# -- idempotent producers ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("cause", ["retention", "compaction", "recreation"])
def test_a_producer_continues_after_the_log_has_lost_its_batches(kafka, cause):
    configs = {"retention_bytes": 2000} if cause == "retention" else {"cleanup_policy": "compact"}
    kafka.create("t", segment_bytes=1024, **configs)
    write(kafka, producer=(7, 0, 0), key=b"stays")
    write(kafka, producer=(7, 0, 1))
    write(kafka, 8)
    kafka.wait(2)
    for broker in BROKERS:
        kafka.restart(broker)
    if cause == "recreation":
        kafka.delete("t")
        kafka.create("t")
    for _ in range(2):  # the second one is a duplicate
        write(kafka, producer=(7, 0, 2), key=b"last")
    assert [one.key for one in kafka.read("t")].count(b"last") == 1


@pytest.mark.parametrize("first", [0, 40])
def test_a_batch_does_not_overtake_one_that_has_failed(kafka, first):
    kafka.create("t", retention_bytes=1000, segment_bytes=1024)
    write(kafka, 4)
    kafka.wait(2)
    earlier, later = (batch_of([record(kafka)], (7, 0, first + n)) for n in (0, 1))
    assert kafka.produce("t", earlier[:-1] + b"!").error == CORRUPT
    assert kafka.produce("t", later).error == OUT_OF_ORDER
    assert [kafka.produce("t", batch).offset for batch in (earlier, later)] == [4, 5]


def test_a_batch_that_arrives_after_its_accepted_successor_is_not_acknowledged_unstored(kafka):
    kafka.create("t", retention_bytes=1000, segment_bytes=1024)
    write(kafka, 4)
    kafka.wait(2)
    write(kafka, producer=(7, 0, 1))
    assert kafka.produce("t", batch_of([record(kafka)], (7, 0, 0))).error == OUT_OF_ORDER


def test_a_log_that_has_lost_nothing_accepts_no_gap_from_an_unknown_producer(kafka):
    kafka.create("t", cleanup_policy="compact")
    write(kafka)
    assert kafka.produce("t", batch_of([record(kafka)], (7, 0, 1))).error == 59


@pytest.mark.parametrize(("policy", "sequence"), [("delete", 9), ("compact", 9), ("compact", 0)])
def test_a_real_gap_and_a_very_old_duplicate_are_refused(kafka, policy, sequence):
    kafka.create("t", cleanup_policy=policy)
    for number in range(7):
        write(kafka, producer=(7, 0, number))
    assert kafka.produce("t", batch_of([record(kafka)], (7, 0, sequence))).error == OUT_OF_ORDER


# -- fetches ----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("total", "each", "expected"),
    [
        (1, 9999, [0, 1, 0, 0]),
        (1500, 9999, [0, 1, 1, 0]),
        (9999, 1, [0, 1, 0, 0]),
        (9999, 700, [0, 1, 1, 1]),
    ],
)
def test_only_the_first_batch_of_a_reply_may_exceed_a_limit(kafka, total, each, expected):
    kafka.create("t", partitions=12)
    leader, states = kafka.leader("t"), kafka.node("kafka").backend.states
    own = [number for number in range(12) if states[f"t-{number}"].leader == leader]
    batch = batch_of([record(kafka)])
    written = [{"name": "t", "partitions": [{"index": n, "records": batch} for n in own[1:]]}]
    kafka.ask(0, 8, leader, acks=-1, timeout=5000, topics=written)
    wanted = [{"name": "t", "partitions": [{"index": n, "max_bytes": each} for n in own]}]
    (topic,) = kafka.ask(1, 11, leader, max_bytes=total, topics=wanted).topics
    assert [len(one.records) // len(batch) for one in topic.partitions] == expected


# -- transactions -----------------------------------------------------------------------------------------------------


def begin(kafka):
    """Write a record in a new transaction, and return the fields that identify its producer."""
    producer = kafka.retried(lambda: kafka.ask(22, 1, transactional_id="a", timeout=MINUTE))
    who = {"transactional_id": "a", "producer_id": producer.producer_id}
    kafka.ask(24, 1, topics=[{"name": "t", "partitions": [0]}], **who)
    batch = batch_of([record(kafka)], (producer.producer_id, 0, 0), is_transactional=True)
    assert not kafka.produce("t", batch, "a").error
    return who


@pytest.mark.parametrize("commits", [True, False])
def test_a_transaction_stays_ended_after_retention_has_deleted_its_marker(kafka, commits):
    kafka.create("t", retention_bytes=2000, segment_bytes=1024)
    who = begin(kafka)
    assert kafka.offset("t", LATEST, is_committed=True) == 0
    kafka.ask(26, 1, commit=commits, **who)
    kafka.wait(1)
    write(kafka, 10)
    kafka.wait(2)
    assert kafka.offset("t", EARLIEST) > 2
    assert kafka.offset("t", LATEST, is_committed=True) == 12


@pytest.mark.parametrize("has_ended", [True, False])
def test_without_the_coordinators_log_nothing_aborted_returns_and_nothing_hangs(kafka, has_ended):
    kafka.create("t")
    who = begin(kafka)
    if has_ended:
        kafka.ask(26, 1, commit=False, **who)
    write(kafka, value=b"plain")
    kafka.restart("kafka", loses_files=True)
    assert [one.value for one in kafka.read("t", is_committed=True)] == [b"plain"]


def test_a_transaction_commits_no_offset_to_a_topic_that_was_created_again(kafka):
    kafka.create("t")
    who = begin(kafka)
    assert not kafka.retried(lambda: kafka.about("t", 28, 2, {"offset": 1}, group="g", **who)).error
    kafka.delete("t")
    assert kafka.about("t", 28, 2, {"offset": 1}, group="g", **who).error == 3
    kafka.create("t")
    assert not kafka.ask(26, 1, commit=True, **who).error
    kafka.wait(2)
    (topic,) = kafka.ask(9, 5, group="g", topics=[{"name": "t", "partitions": [0]}]).topics
    assert topic.partitions[0].offset == -1
