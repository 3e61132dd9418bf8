"""Topic names, error codes, and the messages with which clients create, list and delete topics."""

from __future__ import annotations

import re

from msgspec import Struct, field

from distlab.core import Message
from labs.lab2_log.brokers import LeaderAndIsr, PartitionState, Produce

UNKNOWN_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION"
TOPIC_EXISTS = "TOPIC_ALREADY_EXISTS"
INVALID_TOPIC = "INVALID_TOPIC_EXCEPTION"
INVALID_PARTITIONS = "INVALID_PARTITIONS"
INVALID_REPLICATION = "INVALID_REPLICATION_FACTOR"

MOST_PARTITIONS = 64
_LEGAL = re.compile(r"[A-Za-z0-9._-]{1,100}")
OPAQUE = "~"
"""The first character of a name that holds a Kafka client's bytes instead of a topic (see ``kafka/opaque.py``)."""


class Topic(Struct, frozen=True):
    """The controllers' record of one topic."""

    id: int = 0
    """The catalog's revision after the topic was created. A topic that is created again has a higher ID."""
    first_epoch: int = 0
    """The leader epoch and the version with which the topic's partitions started."""
    wish: int = -1
    """The ``wish`` of the request that created the topic."""
    configs: dict[str, str] = {}


class Catalog(Struct, frozen=True):
    """The topics of the cluster."""

    revision: int = 0
    """A number that increases whenever a topic is created or deleted."""
    first_epoch: int = 0
    """A number above all leader epochs and versions of deleted partitions. New partitions start with it, so nodes
    reject delayed messages about a deleted partition of the same name.
    """
    topics: dict[str, Topic] = {}

    def of(self, topic: str) -> Topic:
        return self.topics.get(topic) or Topic()


class CreateTopic(Message, frozen=True):
    """A request to create a topic."""

    id: int
    topic: str
    partitions: int
    replicas: int
    wish: int
    """The ID of the first attempt. A retry repeats it, so that the retry succeeds even if the first attempt created
    the topic.
    """
    configs: dict[str, str] = field(default_factory=dict)


class DeleteTopic(Message, frozen=True):
    """A request to delete a topic. It has no effect on a later topic of the same name, whose ID differs."""

    id: int
    topic: str
    topic_id: int


class Announcement(Message, frozen=True):
    """The solution's ``LeaderAndIsr`` message, together with the record of the partition's topic."""

    news: LeaderAndIsr
    topic: Topic


class LiveTopics(Message, frozen=True):
    """The names of all topics at a revision of the catalog. Brokers remove the logs of all other topics."""

    revision: int
    topics: tuple[str, ...]


class ProduceAfterGap(Message, frozen=True):
    """A batch whose predecessors seem to be acknowledged, although the leader's log may no longer have them."""

    id: int
    request: Produce
    is_successor: bool
    """Whether the topic was created after the deletion of one, which may have had those batches."""


class Metadata(Message, frozen=True):
    """A request for the state of every partition."""

    id: int


class MetadataAnswer(Message, frozen=True):
    """The reply to :class:`Metadata`, :class:`CreateTopic` and :class:`DeleteTopic`. If a topic was not created,
    ``error`` gives the reason.
    """

    id: int
    partitions: tuple[PartitionState, ...]
    error: str = ""
    catalog: Catalog = Catalog()


def name_of(topic: str, number: int) -> str:
    """Return the name of a topic's partition, such as ``orders-0``."""
    return f"{topic}-{number}"


def is_legal(topic: str) -> bool:
    """Return whether the string is a valid topic name."""
    return bool(_LEGAL.fullmatch(topic)) and topic not in (".", "..")


def topic_of(partition: str) -> str:
    """Return the topic of a partition, such as ``orders`` for ``orders-0``."""
    return partition.rpartition("-")[0]
