"""Third-party Kafka clients work with the live brokers of both solutions, even while brokers are killed."""

import contextlib
import os
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import kafka as kafka_python
import pytest
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from distlab.cli.histories.kafka_workload import Workload
from tests.cli.kafka import PATIENCE, until
from tests.cli.test_kafka_limits import ask
from tests.command_line import COMMAND

pytestmark = pytest.mark.system


@pytest.fixture
def log(kafka_cluster):
    """Provide the cluster, and delete the test's topics afterward, because followers poll every partition."""
    log = kafka_cluster
    log.admin = AdminClient(log.config)
    yield log
    del log.admin
    with log.connect() as connection:

        def has_no_topics():
            names = [topic.name for topic in ask(connection, 3, 9).topics if not topic.is_internal]
            return ask(connection, 20, 4, topics=names).topics == []

        until(has_no_topics)
    assert "failed" not in {node.state for node in log.nodes().values()}


def partitions(log, topic):
    return log.admin.list_topics(topic, PATIENCE).topics[topic].partitions


def in_sync(log, topic):
    found = partitions(log, topic).values()
    return found and all(len(p.isrs) == 3 and p.leader > 0 for p in found)


def create(log, topic, count=1):
    log.admin.create_topics([NewTopic(topic, count, 3)])[topic].result()
    until(lambda: in_sync(log, topic))


def consumer(log, group, **more):
    settings = {
        "group.id": group,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "check.crcs": True,
        "heartbeat.interval.ms": 200,
    }
    return Consumer(
        log.config | settings | {name.replace("_", "."): value for name, value in more.items()}
    )


def send(producer, topic, values, count=1):
    for value in values:
        producer.produce(topic, b"%d" % value, partition=value % count)
    assert producer.flush(PATIENCE) == 0


def polled(*members):
    return [int(m.value()) for one in members for m in one.consume(1000, 0.02) if not m.error()]


def read(count, *members):
    found = []
    until(lambda: found.extend(polled(*members)) or len(found) >= count)
    return sorted(found)


@pytest.mark.parametrize("mode", ["alone", "group"])
def test_consume_reads_three_codecs_and_names_the_one_that_it_cannot_read(log, mode):
    topic = f"compressed-{mode}"
    create(log, topic)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        producer = Producer(log.config | {"compression.type": codec})
        producer.produce(topic, codec * 100)
        assert producer.flush(PATIENCE) == 0
    group = ["--group", topic] if mode == "group" else []
    shown = log.log("consume", topic, "--from-beginning", *group, code=1)
    assert shown.splitlines()[:4] == [codec * 100 for codec in ("none", "gzip", "snappy", "lz4")]
    assert "UNSUPPORTED_COMPRESSION_TYPE" in shown


@pytest.mark.skipif(shutil.which("kcat") is None, reason="there is no kcat here")
def test_kcat_lists_writes_and_reads_in_a_group(log):
    def kcat(words, given=""):
        command = ["kcat", "-q", "-b", log.address, "-m", str(PATIENCE), *words.split()]
        return subprocess.check_output(command, input=given, text=True, timeout=PATIENCE)

    kcat("-P -t words -K: -H from=kcat -X enable.idempotence=true", "a:one\nb:two\n")
    assert "3 brokers" in kcat("-L")
    assert (
        kcat("-C -t words -c 2 -o s@1000 -X check.crcs=true -f %k=%s,%h;")
        == "a=one,from=kcat;b=two,from=kcat;"
    )
    assert "one" in log.log("consume", "words", "--from-beginning", "--max-messages", "2")
    kcat("-P -t words -z gzip -X transactional.id=kcat", "three" * 50)
    assert kcat("-G readers -X auto.offset.reset=earliest -c 3 words").split() == [
        "one",
        "two",
        "three" * 50,
    ]


@pytest.mark.skipif(shutil.which("kcat") is None, reason="there is no kcat here")
def test_three_kcats_share_a_topic_skip_what_is_aborted_and_a_fourth_resumes(log, tmp_path):
    create(log, "cats", 3)
    options = "-u -G cats -X auto.offset.reset=earliest -X heartbeat.interval.ms=200"
    command = ["kcat", "-b", log.address, *options.split()]
    files = [tmp_path / str(number) for number in range(3)]

    def shares():
        return sorted(
            file.read_text().rpartition("assigned: ")[2].partition("\n")[0] for file in files
        )

    def values():
        return sorted(
            int(line) for file in files for line in file.read_text().splitlines() if line.isdigit()
        )

    with contextlib.ExitStack() as running:
        for file in files:
            out = running.enter_context(file.open("w"))
            member = running.enter_context(
                subprocess.Popen([*command, "cats"], stdout=out, stderr=out)
            )
            running.callback(member.terminate)
        until(lambda: shares() == ["cats [0]", "cats [1]", "cats [2]"])
        aborted = begun(log, "cats")
        send(aborted, "cats", range(100, 103), 3)
        aborted.abort_transaction(PATIENCE)
        begun(log, "cats")  # waits for the markers, so that each partition ends with a record
        producer = Producer(log.config | {"enable.idempotence": True})
        send(producer, "cats", range(30), 3)
        until(lambda: len(values()) >= 30)
        assert values() == [*range(30)]
        with contextlib.closing(consumer(log, "cats")) as outsider:
            places = [TopicPartition("cats", number) for number in range(3)]
            ends = [outsider.get_watermark_offsets(place, PATIENCE)[1] for place in places]
            until(lambda: [p.offset for p in outsider.committed(places, PATIENCE)] == ends)
    send(producer, "cats", range(30, 33), 3)
    resumed = subprocess.check_output([*command, "-q", "-c", "3", "cats"], timeout=PATIENCE)
    assert sorted(map(int, resumed.split())) == [30, 31, 32]


@pytest.mark.parametrize("assignor", ["range", "cooperative-sticky"])
def test_three_members_share_commit_and_resume_under_another_coordinator(log, assignor):
    topic = assignor
    create(log, topic, 6)
    producer = Producer(log.config | {"enable.idempotence": True})
    members = [consumer(log, topic, partition_assignment_strategy=assignor) for _ in range(3)]
    for member in members:
        member.subscribe([topic])
    for first in (0, 600):
        shares = [6 // len(members)] * len(members)
        until(
            lambda shares=shares: (
                polled(*members) or [len(m.assignment()) for m in members] == shares
            )
        )
        send(producer, topic, range(first, first + 600), 6)
        assert read(600, *members) == [*range(first, first + 600)]
        for member in members:
            member.commit(asynchronous=False)
        members.pop().close()
    members.pop().close()
    log.crash("g1" if assignor == "range" else "g2", 2)
    send(producer, topic, range(1200, 1206), 6)
    with contextlib.closing(consumer(log, topic, partition_assignment_strategy=assignor)) as late:
        late.subscribe([topic])
        assert read(6, late) == [*range(1200, 1206)]


def test_kafka_python_writes_transactions_and_reads_them_in_a_group_of_three(log):
    common = {"bootstrap_servers": log.address}
    with contextlib.closing(kafka_python.KafkaAdminClient(**common)) as admin:
        admin.create_topics({"pure": {"num_partitions": 3, "replication_factor": 3}})
    settings = {
        "group_id": "pure",
        "auto_offset_reset": "earliest",
        "enable_auto_commit": False,
        "isolation_level": "read_committed",
        "heartbeat_interval_ms": 200,
    }
    shares, found, is_over = {}, [], threading.Event()

    def member(number):
        with contextlib.closing(kafka_python.KafkaConsumer("pure", **common, **settings)) as one:
            while not is_over.is_set():
                if records := [int(r.value) for some in one.poll(200).values() for r in some]:
                    one.commit()
                    found.extend(records)
                shares[number] = len(one.assignment())

    with contextlib.closing(
        kafka_python.KafkaProducer(**common, transactional_id="pure")
    ) as producer:
        producer.init_transactions()
        for count, first in ((3, 0), (1, 100)):
            shares.clear(), found.clear(), is_over.clear()
            with ThreadPoolExecutor(count) as pool, contextlib.ExitStack() as ending:
                ending.callback(is_over.set)
                members = pool.map(member, range(count))
                until(lambda count=count: [*shares.values()] == [3 // count] * count)
                for start, end in (
                    (1000, producer.abort_transaction),
                    (first, producer.commit_transaction),
                ):
                    producer.begin_transaction()
                    for value in range(start, start + 30):
                        producer.send("pure", b"%d" % value, partition=value % 3)
                    producer.flush()
                    end()
                until(lambda: len(found) >= 30)
            list(members)
            assert sorted(found) == [*range(first, first + 30)]


def test_a_topic_of_one_replica_is_read_and_searched_by_time(log):
    log.admin.create_topics([NewTopic("single", 1, 1)])["single"].result()
    producer = Producer(log.config | {"enable.idempotence": True})
    for time in (1000, 3000):
        producer.produce("single", b"x", timestamp=time)
    assert producer.flush(PATIENCE) == 0
    with contextlib.closing(kafka_python.KafkaConsumer(bootstrap_servers=log.address)) as one:
        (found,) = one.offsets_for_times({kafka_python.TopicPartition("single", 0): 2000}).values()
    assert (found.offset, found.timestamp) == (1, 3000)


def begun(log, name):
    producer = Producer(log.config | {"transactional.id": name})
    producer.init_transactions(PATIENCE)
    producer.begin_transaction()
    return producer


def test_a_transaction_is_read_when_it_commits_and_its_offsets_count_with_it(log):
    create(log, "paid")
    create(log, "in", 2)
    with (
        contextlib.closing(consumer(log, "careful")) as careful,
        contextlib.closing(consumer(log, "eager", isolation_level="read_uncommitted")) as eager,
    ):
        careful.subscribe(["paid"])
        eager.assign([TopicPartition("paid", 0, 0)])
        until(lambda: polled(careful) or careful.assignment())
        zombie = begun(log, "payer")
        send(zombie, "paid", [1])
        zombie.send_offsets_to_transaction(
            [TopicPartition("in", 0, 7)], careful.consumer_group_metadata()
        )
        send(Producer(log.config | {"enable.idempotence": True}), "paid", [2])
        assert read(2, eager) == [1, 2]
        assert careful.get_watermark_offsets(TopicPartition("paid", 0), PATIENCE) == (0, 0)
        assert not polled(careful)
        successor = begun(log, "payer")
        with pytest.raises(KafkaException, match="fenced"):
            zombie.commit_transaction(PATIENCE)
        send(successor, "paid", [3])
        successor.send_offsets_to_transaction(
            [TopicPartition("in", 1, 9)], careful.consumer_group_metadata()
        )
        log.crash("t1", 0)
        successor.commit_transaction(PATIENCE)
        log.crash("kafka", 0)
        assert read(2, careful) == [2, 3]
        aborted, committed = careful.committed(
            [TopicPartition("in", 0), TopicPartition("in", 1)], PATIENCE
        )
        assert (aborted.offset < 0, committed.offset) == (True, 9)


def test_no_acknowledged_record_is_lost_or_duplicated_under_faults(log, tmp_path):
    records = 100_000 if log.solution == "reference" else 10_000

    def kill(broker):
        log.crash(broker, 2)

    def stop(broker):
        process = log.nodes()[broker].pid
        os.kill(process, signal.SIGSTOP)
        try:
            until(lambda: leader() != broker)
        finally:
            os.kill(process, signal.SIGCONT)

    def lose_disk(broker):
        os.kill(log.nodes()[broker].pid, signal.SIGSTOP)
        folders = list((log.run / "nodes" / broker).rglob("*-[0-9]"))
        assert folders
        for folder in folders:
            shutil.rmtree(folder)
        kill(broker)

    def leader():
        return f"b{until(lambda: max(0, partitions(log, workload.topic)[0].leader))}"

    class Paced:
        """A file that throttles the clients, so that they are active during each fault on any machine."""

        allowed = records // 5

        def write(self, line):
            until(lambda: workload.acknowledged < self.allowed)
            file.write(line)

    with (tmp_path / "history.jsonl").open("wb") as file, ThreadPoolExecutor(1) as pool:
        workload = Workload(log.address, paced := Paced())
        running = pool.submit(workload.run, records)
        for fault in (kill, stop, lose_disk):
            until(lambda: workload.acknowledged >= paced.allowed and in_sync(log, workload.topic))
            victim = leader()
            paced.allowed += records // 4
            fault(victim)
        paced.allowed = 1 << 30
        running.result()
    said = subprocess.run(
        [*COMMAND, "check", "--drained", file.name], capture_output=True, text=True
    )
    assert f"kept: {records:,} acknowledged records, {records:,} read" in said.stdout, said
