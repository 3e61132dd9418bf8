"""Lab 2's cluster with its Kafka gateway in the simulator, and a client that sends real requests without a socket.

The gateway's event loop runs the simulation whenever it would sleep, so a test is deterministic and waits for nothing.
kafka-python encodes and decodes the batches.
"""

import asyncio
import selectors
import struct
from importlib import import_module
from types import SimpleNamespace
from typing import NamedTuple

import pytest
from crc32c import crc32c
from kafka.record import MemoryRecords
from kafka.record.default_records import DefaultRecordBatchBuilder
from msgspec.structs import replace

from distlab.core import MS, SECOND
from distlab.core.cluster import Cluster
from distlab.faults import At, Crash, Fault, Plan
from distlab.sim import Simulation

GATEWAY = "grading.lab2_log.shared.kafka"
BROKERS = ("b1", "b2", "b3")
NODES = (*BROKERS, "c1", "c2", "c3", "offsets", "g1", "g2", "t1", "kafka")
RETRIABLE = (3, 5, 6, 7, 14, 15, 16, 19, 20, 51, 88)
"""The error codes that Kafka's protocol guide marks as retriable, among those that the gateway uses."""
LATEST, EARLIEST = -1, -2


class Stored(NamedTuple):
    offset: int
    key: bytes | None
    value: bytes | None
    timestamp: int


def batch_of(records, producer=(-1, -1, -1), codec=0, is_transactional=False, **header):
    """Encode records of key, value and timestamp. The producer is an ID, an epoch and a sequence number."""
    builder = DefaultRecordBatchBuilder(2, codec, is_transactional, *producer, 1 << 30)
    for number, (key, value, timestamp) in enumerate(records):
        builder.append(number, timestamp, key, value, [])
    return with_header(bytes(builder.build()), **header)


def with_header(batch, **fields):
    """Overwrite fields of the header, and compute the CRC again."""
    places = {"attributes": (">h", 21), "max_timestamp": (">q", 35), "count": (">i", 57)}
    data = bytearray(batch)
    for name, value in fields.items():
        struct.pack_into(places[name][0], data, places[name][1], value)
    struct.pack_into(">i", data, 8, len(data) - 12)
    struct.pack_into(">I", data, 17, crc32c(bytes(data[21:])))
    return bytes(data)


class _Loop(asyncio.SelectorEventLoop):
    def __init__(self, simulation):
        def select(timeout):
            end = simulation.time + round(timeout * SECOND) + 1
            while not self._ready and simulation.time < end:
                simulation.run(min(end, simulation.time + 2 * MS))
            return []

        selector = selectors.SelectSelector()
        selector.select, self.time = select, lambda: simulation.time / SECOND
        super().__init__(selector)

    def run_in_executor(self, _, function):
        async def inline():
            return function()

        return inline()


class Kafka:
    def __init__(self, solution, monkeypatch):
        playground = import_module("grading.lab2_log.playground.cluster")
        monkeypatch.setattr(playground, "free_ports", _no_ports)
        made = playground.playground(solution)
        members = {**made.cluster.members, **made.gateways}
        self.wire, self.apis = (import_module(f"{GATEWAY}.{name}") for name in ("wire", "apis"))
        members["kafka"] = replace(
            members["kafka"], program=self._gateway(members["kafka"].program)
        )
        cluster = Cluster({name: members[name] for name in NODES})
        self.simulation = Simulation(cluster, record=frozenset(), event_limit=1 << 40)
        for name in NODES:
            self.simulation.move_clock(name, 1_700_000_000 * SECOND, 0)
        self.loop = _Loop(self.simulation)
        clock = SimpleNamespace(monotonic=self.loop.time, time_ns=lambda: self.now() * 1_000_000)
        for name in ("backend", "groups", "jobs", "records", "sequences", "transactions"):
            monkeypatch.setattr(f"{GATEWAY}.{name}.time", clock)
        self.wait(4)

    def _gateway(self, program):
        kafka, backend = self, import_module(f"{GATEWAY}.backend")

        class Gateway(program):
            def on_start(self):
                process = kafka.simulation.up["kafka"]
                self.loop = kafka.loop
                self.backend = backend.Backend(self.config, process.send)
                self.make_services()
                kafka.following = kafka.loop.create_task(self.backend.follow())

        return Gateway

    def now(self):
        """Return the time of the cluster's clocks in milliseconds."""
        return self.simulation.clock("b1") // 1000

    def run(self, work):
        return self.loop.run_until_complete(work)

    def wait(self, seconds):
        self.run(asyncio.sleep(seconds))

    def end_tasks(self):
        tasks = asyncio.all_tasks(self.loop)
        for task in tasks:
            task.cancel()
        if tasks:
            self.run(asyncio.wait(tasks))

    def crash(self, node, seconds):
        now = self.simulation.time
        self.simulation.inject(Plan((Fault(At(now + 1), Crash(node, seconds * SECOND)),)))
        self.simulation.run(now + MS)

    def restart(self, node, loses_files=False):
        """Crash the node, and wait until the cluster has recovered."""
        if node == "kafka":
            self.end_tasks()
        self.crash(node, 2)
        if loses_files:
            device = self.simulation.devices[node]
            device.files = type(device.files)(None)
        self.wait(5)

    def node(self, name):
        return self.simulation.up[name].node

    def leader(self, topic):
        states = self.node("kafka").backend.states
        return getattr(states.get(f"{topic}-0"), "leader", "") or "b1"

    def ask(self, key, version, broker="b1", /, **values):
        api = self.apis.APIS[key]
        assert version < api.flexible_from
        frame = struct.pack(">hhih", key, version, 7, -1)
        frame += self.wire.encoded(api.request, values, version)
        reply = self.run(self.node("kafka").server._answer(broker, self.wire.Reader(frame)))
        reader = self.wire.Reader(reply[4:])
        reader.version = version
        return reader.read(api.answer)

    def retried(self, send):
        """Repeat a request as a client does, and return its first reply without a retriable error."""
        for _ in range(50):
            if (reply := send()).error not in RETRIABLE:
                return reply
            self.wait(0.2)
        pytest.fail(f"the reply is still {reply}")

    def about(self, topic, key, version, fields, /, **more):
        """Send a request about the topic's first partition to its leader, and return that partition's reply."""
        topics = [{"name": topic, "partitions": [{"index": 0, **fields}]}]
        reply = self.ask(key, version, self.leader(topic), topics=topics, **more)
        return reply.topics[0].partitions[0]

    def create(self, topic, partitions=1, replicas=3, **configs):
        pairs = [{"name": n.replace("_", "."), "value": str(v)} for n, v in configs.items()]
        asked = {"name": topic, "partitions": partitions, "replicas": replicas, "configs": pairs}
        assert not self.ask(19, 4, topics=[asked]).topics[0].error
        self.wait(1)

    def delete(self, topic):
        assert not self.ask(20, 3, topics=[topic]).topics[0].error

    def produce_once(self, topic, batch, owner=None):
        fields = {"acks": -1, "timeout": 5000, "transactional_id": owner}
        return self.about(topic, 0, 8, {"records": batch}, **fields)

    def produce(self, topic, batch, owner=None):
        return self.retried(lambda: self.produce_once(topic, batch, owner))

    def store_unchecked(self, topic, batch):
        """Append a batch as it is, as the gateway of release 0.4.0 did."""
        records, settings = (
            self.node("kafka").record_requests,
            SimpleNamespace(acks=-1, timeout=5000),
        )
        return self.run(records.append((self.leader(topic),), f"{topic}-0", settings, batch))

    def offset(self, topic, time, is_committed=False):
        def send():
            return self.about(topic, 2, 5, {"time": time}, read_committed=is_committed)

        reply = self.retried(send)
        assert not reply.error
        return reply.offset

    def fetch(self, topic, offset, is_committed=False, size=3000):
        fields = {"offset": offset, "max_bytes": size}
        return self.retried(
            lambda: self.about(topic, 1, 11, fields, max_bytes=size, read_committed=is_committed)
        )

    def read(self, topic, is_committed=False):
        """Return what a consumer gets from the beginning on. It drops aborted batches as KIP-98 describes."""
        found, position = [], self.offset(topic, EARLIEST)
        while True:
            reply = self.fetch(topic, position, is_committed)
            if reply.error == 1 and position < self.offset(topic, EARLIEST):
                return self.read(topic, is_committed)  # retention has overtaken the consumer
            assert not reply.error
            if not reply.records:
                return found
            batches, waiting, aborted = MemoryRecords(reply.records), [*reply.aborted], set()
            while batch := batches.next_batch():
                assert batch.validate_crc()
                begun = [one for one in waiting if one.first_offset <= batch.last_offset]
                waiting = [one for one in waiting if one not in begun]
                aborted |= {one.producer_id for one in begun}
                if batch.is_control_batch:
                    aborted -= {batch.producer_id}
                elif not (batch.is_transactional and batch.producer_id in aborted):
                    found += [Stored(r.offset, r.key, r.value, r.timestamp) for r in batch]
                position = batch.last_offset + 1


def _no_ports(brokers, *_):
    return dict.fromkeys(brokers, 0)


@pytest.fixture
def kafka(reference, monkeypatch):
    started = Kafka(reference.solution, monkeypatch)
    yield started
    started.end_tasks()
    started.loop.close()
