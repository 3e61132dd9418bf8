"""The operations that ``distlab log`` and streaming jobs send to the gateways and the proxies. This module does not
import any solution.
"""

from __future__ import annotations

import msgspec
from msgspec import Struct

from distlab.core import MS, SECOND, Operation
from labs.lab2_log.brokers import ALL

LARGEST = 1_000_000
"""The maximum size of a batch in bytes (``message.max.bytes`` in Kafka)."""
TOO_LARGE = "MESSAGE_TOO_LARGE"
NO_LEADER = "LEADER_NOT_AVAILABLE"
NO_ANSWER = "REQUEST_TIMED_OUT"
NO_COORDINATOR = "COORDINATOR_NOT_AVAILABLE"
UNKNOWN_GROUP = "GROUP_ID_NOT_FOUND"
INVALID_GROUP = "INVALID_GROUP_ID"
UNKNOWN_MEMBER = "UNKNOWN_MEMBER_ID"
UNKNOWN_PRODUCER = "UNKNOWN_PRODUCER_ID"
TAKEN = "SEAT_TAKEN"

Line = tuple[bytes | None, bytes | None]
"""The key and the value of a record."""

OFFSETS = "__consumer_offsets"
"""The topic that stores the group coordinators' log."""


def is_internal(topic: str) -> bool:
    """Return whether the topic or partition is internal. Clients may read such a topic, but may not create it or
    write to it.
    """
    return topic.startswith("__")


# -- internal requests to a LogClient (client.py) ----------------------------------------------------------------------


class Put(Struct, frozen=True):
    """A request to append one batch. Its result is ``Ok`` with the batch's base offset."""

    partition: str
    lines: tuple[Line, ...]
    patience: int = 15 * SECOND


# -- operations of the gateway -----------------------------------------------------------------------------------------


class NewTopic(Operation, frozen=True):
    """An operation that creates a topic."""

    topic: str
    partitions: int
    replicas: int


class List(Operation, frozen=True):
    """An operation that returns the ``PartitionState`` of every partition, as the active controller reports it."""


class Take(Operation, frozen=True):
    """An operation that reads records from ``offset``, which may also be ``FROM_START`` or ``FROM_END``.

    It returns [log start offset, high watermark, next offset, records]. Each record is [offset, timestamp, key,
    value].
    """

    partition: str
    offset: int
    max_bytes: int = 1 << 20
    max_wait: int = 0
    patience: int = 15 * SECOND


FROM_START, FROM_END = -2, -1


class Groups(Operation, frozen=True):
    """An operation that returns [name, state] for each consumer group."""


class GroupOf(Operation, frozen=True):
    """An operation that describes one group as [state, generation, assignor, members, positions].

    Each member is [name, node, partition names], and each position is [partition name, offset].
    """

    group: str


# -- operations of the Kafka gateway, for streaming jobs (kafka/jobs.py) -----------------------------------------------
# Each makes one attempt, and may be repeated. Lab 5 has a copy of these classes in own_job/topics/requests.py.

TOPIC_REPLACED = "INCONSISTENT_TOPIC_ID"
NO_TRANSACTIONS = "TRANSACTIONS_NOT_AVAILABLE"
CODE_FAILED = "UNKNOWN_SERVER_ERROR"
"""The start of a reason that continues with a colon and an exception."""


class ListPartitions(Operation, frozen=True):
    """An operation that returns the names of a topic's partitions, in numeric order."""

    topic: str


class DescribePartition(Operation, frozen=True):
    """An operation that returns [topic ID, log start offset, last stable offset, high watermark, max.message.bytes].

    The high watermark covers every record that was acknowledged before the operation started. The topic ID is a
    string that differs for a topic that was created again, even in another cluster.
    """

    partition: str


class ReadCommitted(Operation, frozen=True):
    """An operation that reads values from ``offset``, as a consumer with ``isolation.level=read_committed`` does.

    It returns [last stable offset, next offset, offsets, values], without null values, and does not wait for records.
    """

    partition: str
    topic_id: str
    offset: int


class NewProducerId(Operation, frozen=True):
    """An operation that returns a producer ID that this cluster has never handed out."""


class AppendBatch(Operation, frozen=True):
    """An operation that sends one batch of an idempotent producer, and returns its base offset once it is committed."""

    partition: str
    topic_id: str
    producer_id: int
    sequence: int
    values: tuple[bytes, ...]


# -- operations of a consumer proxy ------------------------------------------------------------------------------------

CONSUMERS = ("m1", "m2", "m3", "m4")
"""Addresses of the consumer proxies."""


class Subscribe(Operation, frozen=True):
    """An operation that leases the proxy and joins the group. It returns the lease's token, or fails with
    SEAT_TAKEN.
    """

    group: str
    topics: tuple[str, ...]
    assignor: str
    reset: str
    max_poll_interval: int
    commit_every: int = 1 * SECOND


class GroupPoll(Operation, frozen=True):
    """An operation that returns the next records, and allows the offsets from the previous poll to be committed.

    It returns [generation, partitions, records]. Each record is [partition, offset, timestamp, key, value].
    """

    token: int
    max_records: int = 500
    wait: int = 300 * MS


class Leave(Operation, frozen=True):
    """An operation that commits the offsets of all polled records, leaves the group and ends the lease."""

    token: int


# -- operations of a producer proxy ------------------------------------------------------------------------------------

PRODUCERS = ("p1", "p2")
"""Addresses of the producer proxies."""


class TakeProducer(Operation, frozen=True):
    """An operation that leases the proxy for writing to these partitions. It returns the lease's token, or fails
    with SEAT_TAKEN.
    """

    partitions: tuple[str, ...]
    acks: int = ALL


class Write(Operation, frozen=True):
    """An operation that produces one record per line and returns a list of their outcomes, in order.

    A successful outcome is [partition number, offset]. The outcome ["Fail", error code] means that the record is
    not in the log and never will be, and ["Info", error code] means that it may be.
    """

    token: int
    lines: tuple[tuple[str | None, str], ...]
    """The key and the value of each record."""
    partition: int = -1
    """The number of the partition for all lines, or -1 to let the partitioner choose."""


class ReturnProducer(Operation, frozen=True):
    """An operation that ends the lease."""

    token: int


# -- records as text --------------------------------------------------------------------------------------------------


def packed(timestamp: int, key: bytes | None, value: bytes | None) -> str:
    """Encode a record's timestamp, key and value as one string, because the members of part 2G handle only text."""
    return msgspec.msgpack.encode((timestamp, key, value)).decode("latin-1")


def unpacked(text: str) -> tuple[int, bytes | None, bytes | None]:
    """Return the timestamp, key and value that :func:`packed` encoded in the text."""
    return _packed.decode(text.encode("latin-1"))


_packed = msgspec.msgpack.Decoder(tuple[int, bytes | None, bytes | None])
