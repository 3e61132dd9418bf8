"""The operations and error codes of lab 2's cluster that a job uses. ``grading.lab2_log.shared.requests`` documents
the operations.

The cluster matches an operation by its name and fields, so these copies work. Importing the originals would load all
of lab 2's graders, which delays every restart of a task by half a second.
"""

from __future__ import annotations

from typing import NamedTuple

from distlab.core import Operation

UNKNOWN_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION"
TOPIC_REPLACED = "INCONSISTENT_TOPIC_ID"
TOPIC_EXISTS = "TOPIC_ALREADY_EXISTS"
INVALID_TOPIC = "INVALID_TOPIC_EXCEPTION"
OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE"
UNKNOWN_PRODUCER = "UNKNOWN_PRODUCER_ID"
OUT_OF_ORDER = "OUT_OF_ORDER_SEQUENCE_NUMBER"
NO_TRANSACTIONS = "TRANSACTIONS_NOT_AVAILABLE"
CODE_FAILED = "UNKNOWN_SERVER_ERROR"


class NewTopic(Operation, frozen=True):
    topic: str
    partitions: int
    replicas: int


class ListPartitions(Operation, frozen=True):
    topic: str


class DescribePartition(Operation, frozen=True):
    partition: str


class Description(NamedTuple):
    """The result of :class:`DescribePartition`."""

    topic_id: str
    log_start: int
    last_stable: int
    high_watermark: int
    max_batch_bytes: int


class ReadCommitted(Operation, frozen=True):
    partition: str
    topic_id: str
    offset: int


class NewProducerId(Operation, frozen=True):
    pass


class AppendBatch(Operation, frozen=True):
    partition: str
    topic_id: str
    producer_id: int
    sequence: int
    values: tuple[bytes, ...]
