"""A streaming job's reader and writer work with a real cluster of lab 2, and kcat agrees with them."""

# ruff: noqa: E402

import contextlib
import itertools
import shutil

import pytest
from confluent_kafka import Producer

from distlab.grade.solution import load_definition
from distlab.jobs import UnusableJob
from tests.cli.kept_log import PATIENCE, until
from tests.cli.topic_log import running_log  # noqa: F401

# The package of lab 5 imports its provided files, which another test module may have hidden.
load_definition("lab5_streaming")

from grading.lab5_streaming.own_job.topics.connection import partitions_of
from grading.lab5_streaming.own_job.topics.reader import PartitionLines
from grading.lab5_streaming.own_job.topics.writer import TopicWriter

pytestmark = [
    pytest.mark.system,
    pytest.mark.skipif(shutil.which("kcat") is None, reason="there is no kcat here"),
    pytest.mark.timeout(3 * PATIENCE),
]


def read_all(partition, position=(0, 0)):
    with contextlib.closing(PartitionLines(partition, follow=False)) as lines:
        lines.skip_to(position)
        return list(lines), (lines.number, lines.checksum)


def forward_all(out, topic):
    with contextlib.closing(TopicWriter(out, topic)) as writer:
        until(writer.forward)
        return writer.count


def test_each_result_arrives_once_across_kills_and_only_in_the_same_cluster(log, tmp_path):
    lines = [b'{"order": %d}' % number for number in range(80_000)]
    (tmp_path / "results.jsonl").write_bytes(b"\n".join(lines) + b"\n")
    state = tmp_path / "_state" / "topic-totals.json"

    class Killed(Exception):
        pass

    class KilledBeforeAcknowledgement(TopicWriter):
        def _store(self, progress):
            if progress.pending is None:
                raise Killed
            return super()._store(progress)

    def forward_without_acknowledgement():
        writer = KilledBeforeAcknowledgement(tmp_path, "totals")
        with contextlib.closing(writer), pytest.raises(Killed):
            writer.forward()

    forward_without_acknowledgement()
    log.kcat("-P -t totals", b"other\n")
    log.kill_leader("totals")
    with contextlib.closing(TopicWriter(tmp_path, "totals")) as writer:
        assert not writer.forward()
        log.crash("kafka")
        assert not writer.forward()
    forward_without_acknowledgement()
    log.kill_all()
    log.start()
    assert forward_all(tmp_path, "totals") == len(lines)
    consumed = log.kcat("-C -t totals -e -X isolation.level=read_uncommitted -X check.crcs=true")
    values, position = read_all("totals-0")
    assert values == consumed
    consumed.remove(b"other")
    assert consumed == lines

    log.kill_all()
    log.options = []
    log.start()
    log.log("topics", "create", "totals", "--partitions", "1")
    with pytest.raises(UnusableJob, match="no longer the one"):
        forward_all(tmp_path, "totals")
    state.unlink()
    assert forward_all(tmp_path, "totals") == len(lines)
    log.kcat("-P -t totals", lines[-1] + b"\n")  # Only the topic's ID now differs.
    with pytest.raises(UnusableJob, match="no longer the partition"):
        read_all("totals-0", position)


def test_the_reader_returns_only_committed_values_across_a_broker_kill(log):
    with pytest.raises(UnusableJob, match="no such topic"):
        partitions_of("orders")
    log.log("topics", "create", "orders", "--partitions", "1")
    assert partitions_of("orders") == ["orders-0"]
    lines = [b"order-%d" % number for number in range(50_000)]
    log.kcat("-P -t orders -z gzip -X enable.idempotence=true", b"\n".join(lines) + b"\n")
    log.kcat("-P -t orders -K: -Z", b"deleted:\n")
    producer = Producer({"bootstrap.servers": log.address, "transactional.id": "shop"})
    producer.init_transactions(PATIENCE)
    for value, finish in [
        (b"aborted", producer.abort_transaction),
        (b"committed", producer.commit_transaction),
        (b"open", None),
    ]:
        producer.begin_transaction()
        producer.produce("orders", value)
        producer.flush(PATIENCE)
        if finish:
            finish(PATIENCE)
    values, position = read_all("orders-0")
    assert values == [*lines, b"committed"]

    producer.commit_transaction(PATIENCE)
    with contextlib.closing(PartitionLines("orders-0", follow=True)) as followed:
        first = list(itertools.islice(followed, 10))
        log.kill_leader("orders")
        rest = itertools.islice(filter(None, followed), len(lines) - 8)
        assert [*first, *rest] == [*lines, b"committed", b"open"]
        assert next(iter(followed)) is None
    assert read_all("orders-0", position)[0] == [b"open"]

    log.kcat("-P -t orders -z zstd -X enable.idempotence=true", b"zstd" * 100 + b"\n")
    with pytest.raises(UnusableJob, match="compressed with zstd"):
        read_all("orders-0", position)
