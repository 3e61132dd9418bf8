"""Extends the controller of part 2E so that it can create, list and delete topics and allocate producer IDs.

Part 2E has a fixed set of partitions. To change it, the controller sends itself an ``AlterPartition`` that
contains the client's request. :func:`with_topics` wraps the solution's ``decisions.apply`` so that it executes
this request. The solution's own code then commits the change and announces it to the brokers. The catalog of
topics is part of the same metadata, where it is stored as a partition without replicas.

A producer ID combines the controller epoch with a counter. No two controllers are active in the same epoch, so
the ID is unique without being persisted. Kafka's controller instead persists blocks of IDs, which brokers hand
out (KIP-730).
"""

from __future__ import annotations

from functools import lru_cache

import msgspec
from msgspec import Struct, structs

from distlab.core import MS, SECOND, Address, Message, Timer
from grading.lab2_log.shared.last_replica import Apply as Apply
from grading.lab2_log.shared.last_replica import (
    LogEnds,
    QueryLogEnds,
    Recovery,
    TrustLastReplica,
    has_no_candidate,
    recovered,
    recovery_of,
    with_last_replica,
)
from grading.lab2_log.shared.lost_votes import filter_votes
from grading.lab2_log.shared.topics import (
    INVALID_PARTITIONS,
    INVALID_REPLICATION,
    INVALID_TOPIC,
    MOST_PARTITIONS,
    TOPIC_EXISTS,
    Announcement,
    Catalog,
    CreateTopic,
    DeleteTopic,
    LiveTopics,
    Metadata,
    MetadataAnswer,
    Topic,
    is_legal,
    name_of,
    topic_of,
)
from labs.lab2_log import decisions
from labs.lab2_log.brokers import (
    NO_EPOCH,
    AlterPartition,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
)
from labs.lab2_log.metadata import Alter, Cluster, Command, ControllerConfig, Prefer, Rules
from labs.lab2_log.producing import InitProducerId, ProducerIdIs

CATALOG = "catalog"
"""The name of the entry that holds the catalog. No real partition has this name, because it lacks a number."""
_IDS = 1 << 20
"""The number of producer IDs that are available in each controller epoch."""

# -- creating and deleting topics -------------------------------------------------------------------------------------


class Creation(Struct, frozen=True, tag=True):
    """A change that adds a topic, unless it exists. ``replicas`` has the brokers of each partition."""

    topic: str
    replicas: tuple[tuple[str, ...], ...]
    wish: int
    configs: dict[str, str] = {}


class Deletion(Struct, frozen=True, tag=True):
    """A change that removes the topic if it has this ID."""

    topic: str
    topic_id: int


def as_request(number: int, change: Creation | Deletion | list[Recovery]) -> AlterPartition:
    return AlterPartition(number, CATALOG, NO_EPOCH, (msgspec.json.encode(change).decode(),), -1)


def catalog_of(cluster: Cluster) -> Catalog:
    """Return the catalog. Release 0.1.0 stored only partitions, whose topics get the ID 0."""
    if (entry := cluster.partitions.get(CATALOG)) is not None:
        return _decode_catalog(entry.elr[0])
    topics = {topic_of(name): Topic() for name in cluster.partitions}
    return Catalog(revision=1 if topics else 0, topics=topics)


@lru_cache(maxsize=1)
def _decode_catalog(text: str) -> Catalog:
    return msgspec.json.decode(text, type=Catalog)


def partitions_of(cluster: Cluster) -> dict[str, PartitionState]:
    return {name: state for name, state in cluster.partitions.items() if name != CATALOG}


def changed(
    catalog: Catalog, states: dict[str, PartitionState], change: Creation | Deletion
) -> tuple[Catalog, dict[str, PartitionState]]:
    """Return the catalog and the partitions after the change. New partitions have no leader yet."""
    own = [state for name, state in states.items() if topic_of(name) == change.topic]
    revision, first = catalog.revision + 1, catalog.first_epoch
    if isinstance(change, Creation) and not own:
        topic = Topic(revision, first, change.wish, change.configs)
        names = {name_of(change.topic, n): brokers for n, brokers in enumerate(change.replicas)}
        made = {name: PartitionState(name, on, "", first, on, first) for name, on in names.items()}
        return Catalog(revision, first, catalog.topics | {change.topic: topic}), states | made
    if isinstance(change, Deletion) and own and catalog.of(change.topic).id == change.topic_id:
        first = max(first, *(max(state.version, state.leader_epoch) + 1 for state in own))
        topics = {name: topic for name, topic in catalog.topics.items() if name != change.topic}
        rest = {name: state for name, state in states.items() if topic_of(name) != change.topic}
        return Catalog(revision, first, topics), rest
    return catalog, states


def with_topics(apply: Apply) -> Apply:
    """Wrap ``apply`` so that it executes the requests of :func:`as_request`. The solution never sees the catalog."""

    def applied(cluster: Cluster, command: Command, rules: Rules) -> Cluster:
        entry, states = cluster.partitions.get(CATALOG), partitions_of(cluster)
        commands = [command]
        if isinstance(command, Alter) and command.request.partition == CATALOG:
            change = msgspec.json.decode(
                command.request.isr[0], type=Creation | Deletion | list[Recovery]
            )
            if isinstance(change, list):
                for recovery in change:
                    states |= recovered(cluster, recovery)
            else:
                catalog, states = changed(catalog_of(cluster), states, change)
                text = msgspec.json.encode(catalog).decode()
                entry = PartitionState(CATALOG, (), "", 0, (), catalog.revision, (text,))
            old = cluster.partitions
            commands = [Prefer(name) for name, state in states.items() if state != old.get(name)]
        cluster = structs.replace(cluster, partitions=states)
        for one in commands:
            cluster = apply(cluster, one, rules)
        if entry is None:
            return cluster
        return structs.replace(cluster, partitions={**cluster.partitions, CATALOG: entry})

    return applied


decisions.apply = with_topics(with_last_replica(decisions.apply))  # type: ignore[assignment]

from labs.lab2_log.controller import Controller  # noqa: E402  (it imports the wrapped decisions.apply)


class TopicsConfig(ControllerConfig, frozen=True):
    """A controller's config, and the brokers on which new partitions are placed."""

    brokers: tuple[str, ...] = ()


class LastingTopicsConfig(TopicsConfig, frozen=True):
    """The config of a controller whose partitions recover after all brokers were killed."""

    rules: TrustLastReplica = TrustLastReplica()


class Recheck(Timer, frozen=True):
    """A timer for checking whether the change that a client requested has been committed."""

    sender: str
    id: int


class ListTopics(Timer, frozen=True):
    """A periodic timer for sending :class:`LiveTopics` to the brokers."""


class RecoverPartitions(Timer, frozen=True):
    """A periodic timer for asking about the partitions that have no candidate for leader."""


class Topics(Controller):
    """The solution's controller, extended with topics and producer IDs. Only the active controller replies."""

    config: TopicsConfig
    changing: dict[Recheck, CreateTopic | DeleteTopic]
    """The requests whose changes have not been committed yet."""
    handed_out: tuple[int, int]
    """A controller epoch, and the number of producer IDs that have been allocated in it."""
    reported_log_ends: dict[str, LogEnds]

    def on_start(self) -> None:
        self.reported_log_ends = {}
        self.changing, self.handed_out = {}, (NO_EPOCH, 0)
        super().on_start()
        self.set_timer(ListTopics(), 1 * SECOND)
        if isinstance(self.config.rules, TrustLastReplica):
            self.set_timer(RecoverPartitions(), 0)

    def states(self) -> dict[str, PartitionState]:
        return partitions_of(self.probe().cluster)

    def catalog(self) -> Catalog:
        return catalog_of(self.probe().cluster)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, LeaderAndIsr):
            topic = self.catalog().topics.get(topic_of(message.state.partition))
            if topic is None or message.state.version < topic.first_epoch:
                return  # The state does not belong to a committed topic.
            message = Announcement(message, topic)
        if filter_votes(self, message) is not None:
            super().send(to, message)

    def on_recover_partitions(self, timer: RecoverPartitions) -> None:
        self.set_timer(timer, 200 * MS)
        view = self.probe()
        offline = list(filter(has_no_candidate, partitions_of(view.cluster).values()))
        if not (view.is_active and offline):
            return
        for broker in self.config.brokers:
            self.send(Address(broker), QueryLogEnds(tuple(state.partition for state in offline)))
        replies, rules = self.reported_log_ends, self.config.rules
        chosen = (recovery_of(state, view.cluster, replies, rules) for state in offline)
        if changes := list(filter(None, chosen)):
            self.on_alter_partition(as_request(self.now(), changes), self.address)

    def on_log_ends(self, reply: LogEnds, broker: Address) -> None:
        self.reported_log_ends[broker] = reply

    def on_list_topics(self, timer: ListTopics) -> None:
        self.set_timer(timer, 1 * SECOND)
        if self.probe().is_active and (catalog := self.catalog()).first_epoch:
            for broker in self.config.brokers:
                self.send(Address(broker), LiveTopics(catalog.revision, tuple(catalog.topics)))

    def send_metadata(self, to: str, number: int, error: str = "") -> None:
        states = tuple(self.states().values())
        self.send(Address(to), MetadataAnswer(number, states, error, self.catalog()))

    def on_metadata(self, request: Metadata, sender: Address) -> None:
        if self.probe().is_active:
            self.send_metadata(sender, request.id)

    def on_create_topic(self, request: CreateTopic, sender: Address) -> None:
        self.changing[Recheck(sender, request.id)] = request
        self.on_recheck(Recheck(sender, request.id))

    def on_delete_topic(self, request: DeleteTopic, sender: Address) -> None:
        self.changing[Recheck(sender, request.id)] = request
        self.on_recheck(Recheck(sender, request.id))

    def on_recheck(self, timer: Recheck) -> None:
        """Reply to the client if its change is committed or impossible. Otherwise, submit the change and check again
        in 50 ms.
        """
        request = self.changing.pop(timer, None)
        if request is None or not self.probe().is_active:
            return
        change = self.change_for(request)
        if isinstance(change, str):
            self.send_metadata(timer.sender, request.id, change)
            return
        self.changing[timer] = request
        self.on_alter_partition(as_request(request.id, change), self.address)
        self.set_timer(timer, 50 * MS)

    def change_for(self, request: CreateTopic | DeleteTopic) -> Creation | Deletion | str:
        """Return the change that the request still needs, or else the reply's error code, which may be empty."""
        topic = self.catalog().topics.get(request.topic)
        if isinstance(request, DeleteTopic):
            exists = topic is not None and topic.id == request.topic_id
            return Deletion(request.topic, request.topic_id) if exists else ""
        if topic is not None and topic.wish == request.wish:
            return ""
        return self.fault_of(request) or Creation(
            request.topic, self.placed(request), request.wish, request.configs
        )

    def placed(self, request: CreateTopic) -> tuple[tuple[str, ...], ...]:
        """Return the replicas of each new partition. The preferred leaders rotate among the brokers."""
        brokers, count = self.config.brokers, len(self.states())
        firsts = ((count + number) % len(brokers) for number in range(request.partitions))
        return tuple((*brokers[first:], *brokers[:first])[: request.replicas] for first in firsts)

    def fault_of(self, request: CreateTopic) -> str:
        """Return an error code if the topic cannot be created, and otherwise an empty string."""
        if not is_legal(request.topic):
            return INVALID_TOPIC
        if any(topic_of(name) == request.topic for name in self.states()):
            return TOPIC_EXISTS
        if not 1 <= request.partitions <= MOST_PARTITIONS:
            return INVALID_PARTITIONS
        if not 1 <= request.replicas <= len(self.config.brokers):
            return INVALID_REPLICATION
        return ""

    def on_partition_altered(self, answer: PartitionAltered, sender: Address) -> None:
        """Ignore the reply to this controller's own ``AlterPartition``, because ``on_recheck`` checks the result."""

    def on_init_producer_id(self, request: InitProducerId, sender: Address) -> None:
        view = self.probe()
        if not view.is_active:
            return
        epoch, count = self.handed_out if self.handed_out[0] == view.epoch else (view.epoch, 0)
        self.handed_out = epoch, count + 1
        self.send(sender, ProducerIdIs(request.id, epoch * _IDS + count))
