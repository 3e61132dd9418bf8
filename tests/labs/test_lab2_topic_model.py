"""Random sequences of writes, transactions, commits, restarts and lost disks agree with a plain model of a topic.

The model is a list of all acknowledged records. A read must return that list, apart from the records that the
topic's configs allow it to remove.
"""

from dataclasses import dataclass, field
from random import Random

import pytest

from tests.labs.lab2 import reference as reference  # a fixture
from tests.labs.simulated_kafka import BROKERS, EARLIEST, LATEST, Stored, batch_of
from tests.labs.simulated_kafka import kafka as kafka  # a fixture
from tests.sizes import size

TOPIC, GROUP = "events", "readers"
RETENTION, TOMBSTONES, BYTES = 20_000, 10_000, 2_000
CONFIGS = (
    {"retention_bytes": BYTES},
    {"retention_ms": RETENTION},
    {"cleanup_policy": "compact"},
    {"cleanup_policy": "compact,delete", "retention_ms": RETENTION},
    {},
)


@dataclass
class Producer:
    id: int
    owner: str | None = None
    sequence: int = 0
    written: list = field(default_factory=list)
    """The entries of the open transaction."""
    offset: int | None = None
    """The group's offset that the open transaction commits."""
    is_open: bool = False


@dataclass
class Entry:
    record: Stored
    appended: int
    state: str


class Run:
    def __init__(self, kafka, seed):
        self.kafka, self.random = kafka, Random(seed)
        self.configs = CONFIGS[seed % len(CONFIGS)]
        self.compacts = "compact" in self.configs.get("cleanup_policy", "")
        # A transaction stops the compaction, so most compacted topics get none.
        self.has_transactions = not self.compacts or self.random.random() < 0.3
        self.idempotent = [self.new_producer(), self.new_producer()]
        self.transactional = {}
        self.create()

    def create(self):
        self.kafka.create(TOPIC, segment_bytes=1024, delete_retention_ms=TOMBSTONES, **self.configs)
        self.entries, self.committed = [], -1

    def new_producer(self, owner=None):
        kafka = self.kafka
        reply = kafka.retried(lambda: kafka.ask(22, 1, transactional_id=owner, timeout=900_000))
        assert not reply.error
        return Producer(reply.producer_id, owner)

    def write(self, producer=None):
        random, now = self.random, self.kafka.now()
        records = [
            (
                random.choice((b"a", b"b", b"c", b"d")),
                None if random.random() < 0.15 else random.randbytes(random.choice((5, 300))),
                now - random.choice((0, 0, 0, 5, 3 * RETENTION)),
            )
            for _ in range(random.randint(1, 3))
        ]
        header = random.choice(({}, {}, {"max_timestamp": -1}, {"max_timestamp": records[0][2]}))
        origin = (producer.id, 0, producer.sequence) if producer else (-1, -1, -1)
        owner = producer and producer.owner
        codec = 0 if self.compacts else random.choice((0, 1))
        batch = batch_of(records, origin, codec, bool(owner), **header)
        reply = self.kafka.produce(TOPIC, batch, owner)
        assert not reply.error
        if producer and random.random() < 0.3:  # as if the reply had been lost
            assert self.kafka.produce(TOPIC, batch, owner).offset == reply.offset
        stored = (Stored(offset, *one) for offset, one in enumerate(records, reply.offset))
        entries = [Entry(one, now, "open" if owner else "committed") for one in stored]
        assert not self.entries or self.entries[-1].record.offset < reply.offset
        self.entries += entries
        if producer:
            producer.sequence += len(records)
            producer.written += entries

    def write_many(self):
        for _ in range(8):
            self.write()

    def write_idempotently(self):
        self.write(self.random.choice(self.idempotent))

    def transact(self):
        if not self.has_transactions:
            return
        kafka, owner = self.kafka, self.random.choice(("left", "right"))
        if owner not in self.transactional:
            self.transactional[owner] = self.new_producer(owner)
        producer = self.transactional[owner]
        who = {"transactional_id": owner, "producer_id": producer.id}
        if producer.is_open and self.random.random() < 0.6:
            commits = self.random.random() < 0.5
            assert not kafka.retried(lambda: kafka.ask(26, 1, commit=commits, **who)).error
            self.end(producer, commits)
            kafka.wait(1)
            return
        producer.is_open, topics = True, [{"name": TOPIC, "partitions": [0]}]
        added = kafka.retried(
            lambda: kafka.ask(24, 1, topics=topics, **who).topics[0].partitions[0]
        )
        assert not added.error
        self.write(producer)
        if self.random.random() < 0.4:
            producer.offset = self.entries[-1].record.offset
            fields = {"offset": producer.offset}
            assert not kafka.retried(lambda: kafka.ask(25, 1, group=GROUP, **who)).error
            assert not kafka.retried(
                lambda: kafka.about(TOPIC, 28, 2, fields, group=GROUP, **who)
            ).error

    def end(self, producer, commits):
        for entry in producer.written:
            entry.state = "committed" if commits else "aborted"
        if commits and producer.offset is not None:
            self.committed = producer.offset
        producer.written, producer.offset, producer.is_open = [], None, False

    def commit(self):
        self.committed = self.kafka.offset(TOPIC, LATEST)
        fields, group = {"offset": self.committed}, {"group": GROUP, "generation": -1}
        assert not self.kafka.retried(lambda: self.kafka.about(TOPIC, 8, 7, fields, **group)).error

    def wait(self):
        self.kafka.wait(self.random.choice((1.5, 1.5, 12)))

    def restart_brokers(self):
        for broker in self.random.sample(BROKERS, self.random.choice((1, 3))):
            self.kafka.restart(broker, loses_files=self.random.random() < 0.4)

    def restart_gateway(self):
        """The producers start again, which aborts their transactions."""
        self.kafka.restart("kafka", loses_files=self.random.random() < 0.6)
        for owner, producer in self.transactional.items():
            self.end(producer, commits=False)
            self.transactional[owner] = self.new_producer(owner)
        self.kafka.wait(1)

    def recreate(self):
        self.kafka.delete(TOPIC)
        self.create()
        for producer in self.transactional.values():
            producer.offset = None

    def may_be_gone(self, entry, start):
        record, now = entry.record, self.kafka.now()
        if record.offset < start and "retention_bytes" in self.configs:
            return True  # `check` tests that enough remains
        if record.offset < start and record.timestamp < now - self.configs.get("retention_ms", now):
            return True
        later = (one for one in self.entries if one.record.offset > record.offset)
        is_replaced = any(o.record.key == record.key and o.state == "committed" for o in later)
        is_old_tombstone = record.value is None and entry.appended < now - TOMBSTONES
        return self.compacts and (is_replaced or is_old_tombstone)

    def check(self):
        kafka = self.kafka
        for is_committed in (True, False):
            found = kafka.read(TOPIC, is_committed)
            start = kafka.offset(TOPIC, EARLIEST)
            still_open = [one.record.offset for one in self.entries if one.state == "open"]
            allowed = [e for e in self.entries if e.state == "committed" or not is_committed]
            # A transaction whose records have all been deleted may or may not block the consumer.
            end = max(start, min(still_open)) if is_committed and still_open else 1 << 62
            assert found == [one.record for one in allowed if one.record in found]
            missing = [
                one for one in allowed if one.record not in found and one.record.offset < end
            ]
            assert [one for one in missing if not self.may_be_gone(one, start)] == []
        if "retention_bytes" in self.configs and start:
            assert self.stored_bytes(start) >= BYTES
        topics = [{"name": TOPIC, "partitions": [0]}]
        offsets = kafka.retried(lambda: kafka.ask(9, 5, group=GROUP, topics=topics))
        assert offsets.topics[0].partitions[0].offset == self.committed
        if found and not self.has_transactions:  # a search may also find a transaction's marker
            time = self.random.choice(found).timestamp
            first = next(one.offset for one in found if one.timestamp >= time)
            offset = kafka.offset(TOPIC, time)
            assert offset == first or kafka.read(TOPIC) != found

    def stored_bytes(self, start):
        leader = self.kafka.node(self.kafka.leader(TOPIC))
        return sum(
            head.size for head, _ in leader.partitions[f"{TOPIC}-0"].log.batches(leader.disk)
        )


STEPS = {
    Run.write: 3, Run.write_many: 4, Run.write_idempotently: 4, Run.transact: 7, Run.commit: 1, Run.wait: 4,
    Run.restart_brokers: 1.5, Run.restart_gateway: 1, Run.recreate: 0.6, Run.check: 3,
}  # fmt: skip


@pytest.mark.parametrize("seed", range(size(10, 300)))
def test_a_topic_loses_only_what_its_configs_allow(kafka, seed):
    run = Run(kafka, seed)
    for step in run.random.choices([*STEPS], [*STEPS.values()], k=40):
        print(kafka.now(), step.__name__)
        step(run)
    run.check()
