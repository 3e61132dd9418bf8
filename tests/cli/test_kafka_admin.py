"""Kafka's clients can configure and delete topics, inspect groups, and use any group protocol with both solutions."""

import contextlib
import os
import shutil
import signal
import struct
import subprocess
from random import Random

import pytest
from confluent_kafka import ConsumerGroupTopicPartitions, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import ConfigResource, NewTopic
from kafka.record.default_records import DefaultRecordBatchBuilder

from tests.cli.kafka import PATIENCE, until
from tests.cli.test_kafka_clients import consumer, create, in_sync, partitions, read, send
from tests.cli.test_kafka_clients import log as log
from tests.cli.test_kafka_limits import apis, ask, at_leader

pytestmark = pytest.mark.system


def new_topic(log, name, configs):
    log.admin.create_topics([NewTopic(name, 1, 3, config=configs)])[name].result()
    until(lambda: in_sync(log, name))


def write(log, topic, records, settings=None, **more):
    """Write each (key, value) in a batch of its own."""
    producer = Producer(log.config | {"enable.idempotence": True} | (settings or {}))
    for key, value in records:
        producer.produce(topic, value, key, **more)
        assert producer.flush(PATIENCE) == 0


def contents(log, topic, last):
    """Return the messages from the start of the topic up to the one with the value ``last``."""
    found = []
    with contextlib.closing(consumer(log, "unused")) as reader:
        reader.assign([TopicPartition(topic, 0, -2)])
        until(
            lambda: found.extend(reader.consume(100, 0.05)) or (found and found[-1].value() == last)
        )
    return found


def batch():
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 10_000)
    builder.append(0, 1, None, b"x" * 200, [])
    return bytes(builder.build())


def test_supported_configs_are_described_and_others_are_refused(log):
    new_topic(log, "configured", {"retention.ms": "86400000", "max.message.bytes": "100"})
    (described,) = log.admin.describe_configs([ConfigResource("topic", "configured")]).values()
    found = {name: (one.value, one.is_default) for name, one in described.result().items()}
    assert found["retention.ms"] == ("86400000", False)
    assert found["cleanup.policy"] == ("delete", True)
    assert at_leader(log, "configured", 0, 8, {"records": batch()}, acks=1).error == 10
    for configs in ({"flush.ms": "1"}, {"retention.ms": "x"}, {"min.insync.replicas": "1"}):
        made = log.admin.create_topics([NewTopic("refused", 1, 3, config=configs)])["refused"]
        error = made.exception().args[0]
        assert error.code() == KafkaError.INVALID_CONFIG
        assert next(iter(configs)) in error.str()
    log.admin.create_topics([NewTopic("refused", 1, 3)], validate_only=True)["refused"].result()
    (missing,) = log.admin.describe_configs([ConfigResource("topic", "refused")]).values()
    assert missing.exception().args[0].code() == KafkaError.UNKNOWN_TOPIC_OR_PART


def test_retention_and_compaction_remove_only_what_they_may(log):
    compact = {"cleanup.policy": "compact", "segment.bytes": "1024"}
    new_topic(log, "with-headers", compact)
    new_topic(log, "compacted", compact)
    new_topic(log, "expiring", {"retention.ms": "3600000", "segment.bytes": "1024"})
    large = b"x" * 1000
    records = [("a", b"old"), ("b", b"only"), ("a", b"new"), ("c", large), ("d", b"last")]
    write(log, "with-headers", records, headers={"h": b"1"})
    write(log, "compacted", records)
    write(log, "expiring", [("expired", large)], timestamp=1000)
    write(log, "expiring", [("recent", large), ("d", b"last")])

    def keys(topic):
        return [message.key() for message in contents(log, topic, b"last")]

    until(lambda: keys("compacted") == [b"b", b"a", b"c", b"d"])
    until(lambda: keys("expiring") == [b"recent", b"d"])
    assert [m.headers() for m in contents(log, "with-headers", b"last")] == [[("h", b"1")]] * 5
    assert log.gateway()["uncompacted"] == ["with-headers-0"]


def test_a_recreated_topic_has_no_records_or_offsets_even_on_a_broker_that_was_paused(log):
    create(log, "again")
    send(Producer(log.config | {"enable.idempotence": True}), "again", range(5))
    offsets = ConsumerGroupTopicPartitions("again", [TopicPartition("again", 0, 5)])
    log.admin.alter_consumer_group_offsets([offsets])["again"].result()
    paused = log.nodes()["b2"].pid
    os.kill(paused, signal.SIGSTOP)
    try:
        with log.connect() as connection:
            until(lambda: ask(connection, 20, 4, topics=["again"]).topics[0].error in (0, 3))
            assert ask(connection, 20, 4, topics=["again"]).topics[0].error == 3
            assert ask(connection, 20, 4, topics=["__consumer_offsets"]).topics[0].error == 17
            assert "again" not in [topic.name for topic in ask(connection, 3, 9).topics]
        until(lambda: not [*(log.run / "nodes" / "b1").rglob("again-0/*")])
        log.admin.create_topics([NewTopic("again", 1, 3)])["again"].result()
    finally:
        os.kill(paused, signal.SIGCONT)
    until(lambda: in_sync(log, "again"))
    write(log, "again", [(None, b"fresh")])
    assert [(m.offset(), m.value()) for m in contents(log, "again", b"fresh")] == [(0, b"fresh")]
    with contextlib.closing(consumer(log, "again")) as member:
        assert member.committed([TopicPartition("again", 0)], PATIENCE)[0].offset < 0
    files = (log.run / "nodes" / "b2").rglob("again-0/*")
    assert b"\x024\x00" not in b"".join(file.read_bytes() for file in files if "log" in file.name)


@pytest.mark.parametrize(
    ("kind", "data"),
    [("connect", b"\xff\x00any"), ("consumer", struct.pack(">hih1si2s", 4, 1, 1, b"t", 2, b"{}"))],
    ids=["another protocol type", "Faust's subscription"],
)
def test_a_group_starts_in_generation_1_and_passes_on_any_bytes(log, kind, data):
    with log.connect() as connection:

        def join(kind, member):
            protocols = [{"name": "mine", "data": data}]
            more = {"session_timeout": 60_000, "kind": kind, "protocols": protocols}
            return ask(connection, 11, 2, group=group, member=member, **more)

        group = f"opaque-{kind}"
        joined = until(lambda: (answer := join(kind, "m")).error == 0 and answer)
        assert (joined.generation, [one.data for one in joined.members]) == (1, [data])
        assert join("other", "stranger").error == 23
        who, shares = {"group": group, "member": "m"}, [{"member": "m", "data": data[::-1]}]
        assert ask(connection, 14, 1, **who, generation=1, members=shares).data == data[::-1]
        assert ask(connection, 12, 1, **who, generation=0).error == 22
        (found,) = ask(connection, 15, 5, groups=[group]).groups
        assert (found.state, found.kind, found.protocol) == ("Stable", kind, "mine")
        assert [(m.subscription, m.assignment) for m in found.members] == [(data, data[::-1])]


def test_groups_are_listed_once_and_described(log):
    create(log, "seen")
    write(log, "seen", [(None, b"1")])
    with contextlib.closing(consumer(log, "seen", client_id="me")) as member:
        member.subscribe(["seen"])
        assert read(1, member) == [1]
        listed = log.admin.list_consumer_groups().result().valid
        assert [g.state.name for g in listed if g.group_id == "seen"] == ["STABLE"]
        (one,) = log.admin.describe_consumer_groups(["seen"])["seen"].result().members
        assert (one.client_id, one.assignment.topic_partitions) == (
            "me",
            [TopicPartition("seen", 0)],
        )
        assert "~" not in log.log("lag", "seen")


@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_a_search_by_time_looks_inside_a_compressed_batch(log, codec):
    create(log, codec)
    settings = {"compression.type": codec, "linger.ms": 10_000, "enable.idempotence": True}
    producer = Producer(log.config | settings)
    producer.list_topics(codec, PATIENCE)
    for time in (1000, 2000, 3000):
        producer.produce(
            codec, Random(1).randbytes(400) + b"ab" * time, timestamp=time, partition=0
        )
    assert producer.flush(PATIENCE) == 0
    found = [at_leader(log, codec, 2, 3, {"time": time}) for time in (1, 1500, 3001)]
    inside = (76, -1, -1) if codec == "zstd" else (0, 1, 2000)
    assert [(p.error, p.offset, p.time) for p in found] == [(0, 0, 1000), inside, (0, -1, -1)]


def test_produce_version_0_is_advertised_so_that_librdkafka_compresses_but_is_refused(log):
    create(log, "ancient")
    with log.connect() as connection:
        assert [a.first for a in ask(connection, apis.API_VERSIONS, 0).apis if a.key == 0] == [0]
    assert at_leader(log, "ancient", 0, 0, {"records": batch()}, acks=1).error == 35


def test_a_produce_request_waits_for_its_own_timeout(log):
    """A paused follower delays the commit until the controller or the leader removes it from the in-sync replicas."""
    create(log, "patient")
    records = {"records": batch()}
    until(lambda: not at_leader(log, "patient", 0, 8, records, acks=-1, timeout=60_000).error)
    follower = partitions(log, "patient")[0].leader % 3 + 1
    paused = log.nodes()[f"b{follower}"].pid
    os.kill(paused, signal.SIGSTOP)
    try:
        assert at_leader(log, "patient", 0, 8, records, acks=-1, timeout=1).error == 7
        assert at_leader(log, "patient", 0, 8, records, acks=-1, timeout=60_000).error == 0
    finally:
        os.kill(paused, signal.SIGCONT)


def test_a_consumer_can_use_only_flexible_and_batched_requests(log):
    """These are the oldest versions that @platformatic/kafka implements."""
    create(log, "modern")
    write(log, "modern", [(None, b"modern")])
    assert b"modern" in until(lambda: at_leader(log, "modern", 1, 12, {"offset": 0}).records)
    assert at_leader(log, "modern", 2, 5, {"time": -1}).offset == 1
    with log.connect() as connection:
        found = ask(connection, 10, 4, keys=["modern", "unused"]).coordinators
        assert [(one.key, one.id) for one in found] == [("modern", 1), ("unused", 1)]
        who = {"group": "modern", "member": "m", "instance": "ignored"}
        join = {"session_timeout": 60_000, "kind": "any", "protocols": [{"name": "mine"}]}
        until(lambda: ask(connection, 11, 6, **who, **join).error == 0)
        who["generation"], shares = 1, [{"member": "m", "data": b"all"}]
        assert ask(connection, 14, 4, **who, members=shares).data == b"all"
        assert ask(connection, 12, 4, **who).error == 0
        topics = [{"name": "modern", "partitions": [{"index": 0, "offset": 1}]}]
        until(lambda: not ask(connection, 8, 8, **who, topics=topics).topics[0].partitions[0].error)
        groups = ask(connection, 9, 8, groups=[{"group": "modern"}, {"group": "unused"}]).groups
        offsets = {g.group: [p.offset for t in g.topics for p in t.partitions] for g in groups}
        assert offsets == {"modern": [1], "unused": []}
        left = ask(connection, 13, 4, group="modern", members=[{"member": "x"}, {"member": "m"}])
        assert [(one.member, one.error) for one in left.members] == [("x", 25), ("m", 0)]
        assert ask(connection, 12, 4, **who).error == 25


@pytest.mark.skipif(shutil.which("kcat") is None, reason="kcat is not installed")
@pytest.mark.parametrize(("codec", "number"), [("gzip", 1), ("snappy", 2), ("lz4", 3)])
def test_kcat_s_batches_are_stored_compressed(log, codec, number):
    create(log, codec)
    command = ["kcat", "-b", log.address, "-m", str(PATIENCE), "-P", "-t", codec, "-z", codec]
    subprocess.run(command, input=b"x" * 1000, check=True, timeout=PATIENCE)
    stored = until(lambda: at_leader(log, codec, 1, 10, {"offset": 0}).records)
    assert stored[22] & 7 == number
