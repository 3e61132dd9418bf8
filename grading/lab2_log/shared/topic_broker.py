"""Extends the solution's broker so that it applies topic configs and removes the logs of deleted topics.

A topic that is deleted and created again has the same partition names but a new ID. The broker stores the ID of
each topic on its disk, so it discards the old logs even if it was down during the deletion.
"""

from __future__ import annotations

import contextlib

from msgspec import Struct, structs

from distlab.core import MS, SECOND, Address, Message, Timer
from distlab.live import WHOLE, inventory_of
from grading.lab2_log.shared.cleaning import Cleaning
from grading.lab2_log.shared.client import batches_in
from grading.lab2_log.shared.compression import is_undated, latest_timestamp
from grading.lab2_log.shared.last_replica import LOST_FILES, LogEnd, LogEnds, QueryLogEnds
from grading.lab2_log.shared.topic_configs import log_config
from grading.lab2_log.shared.topics import Announcement, LiveTopics, ProduceAfterGap, topic_of
from labs.lab2_log import producers
from labs.lab2_log.batches import Corrupt
from labs.lab2_log.broker import Broker
from labs.lab2_log.brokers import (
    NO_EPOCH,
    Alive,
    BrokerProbe,
    ListedOffset,
    ListOffsets,
    Replica,
)
from labs.lab2_log.producing import OUT_OF_ORDER_SEQUENCE, UNKNOWN_PRODUCER_ID, Origin, origin_of
from labs.lab2_log.replicas import Partition

IDS = "topic.ids"
CLEAN_EVERY = 1 * SECOND


class StoredTopic(Struct, frozen=True):
    """A record in the file ``IDS``. The logs of ``topic`` on this disk belong to the topic with this ID."""

    topic: str
    id: int


class Clean(Timer, frozen=True):
    """A periodic timer for applying retention and compaction to the topics that have configs."""


class Inspect(Timer, frozen=True):
    """A timer for continuing with a partition whose round of cleaning is not finished."""

    partition: str


class TopicBroker(Broker):
    """The solution's broker, extended with topics. Its probe leaves out the records."""

    topic_ids: dict[str, int]
    cleanings: dict[str, Cleaning]
    partition_timers: dict[Timer, int]
    """The deadline of each timer that refers to a partition, on the monotonic clock."""
    may_have_lost_logs: bool
    broker_awake_at: int

    def on_start(self) -> None:
        self.topic_ids = {one.topic: one.id for one in self.disk.recover(IDS, StoredTopic)}
        self.cleanings, self.partition_timers = {}, {}
        self.may_have_lost_logs = bool(self.logs_being_copied()) or not self.topic_ids
        self.end_copying_log(WHOLE)
        self.broker_awake_at = self.monotonic()
        super().on_start()
        self.set_timer(Clean(), CLEAN_EVERY)

    def set_timer(self, timer: Timer, after: int) -> None:
        if hasattr(timer, "partition"):
            self.partition_timers[timer] = self.monotonic() + after
        super().set_timer(timer, after)

    # -- lost logs (last_replica.py) and pauses -----------------------------------------------------------------------

    def logs_being_copied(self) -> set[str]:
        inventory = inventory_of(self)
        return set(inventory.rebuilding) if inventory else set()

    def end_copying_log(self, name: str) -> None:
        if inventory := inventory_of(self):
            inventory.end_rebuilding(name)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, Alive):
            self.excuse_followers_after_pause()
            if self.may_have_lost_logs:
                message = structs.replace(message, previous=LOST_FILES)
        super().send(to, message)

    def excuse_followers_after_pause(self) -> None:
        """Keep the ISR, whose members could not fetch while this broker was paused."""
        before, self.broker_awake_at = self.broker_awake_at, self.monotonic()
        if self.broker_awake_at - before > self.config.lag_time // 2:
            for partition in self.partitions.values():
                for follower, progress in partition.progress.items():
                    if follower in partition.isr:
                        progress.caught_up = self.broker_awake_at

    def on_query_log_ends(self, query: QueryLogEnds, controller: Address) -> None:
        ends, incomplete = {}, self.logs_being_copied()
        for name in query.partitions:
            if partition := self.partitions.get(name):
                epoch, end = self.epoch_of_last_batch(partition), partition.log.end
                ends[name] = LogEnd(partition.version, epoch, end, name not in incomplete)
        self.send(controller, LogEnds(self.life, ends))

    def epoch_of_last_batch(self, partition: Partition) -> int:
        """Read the log, because a solution need not keep ``partition.epochs``."""
        log = partition.log
        last = log.read(self.disk, log.end - 1, 1) if log.start < log.end else b""
        batches = batches_in(last) if last else log.batches(self.disk)  # compaction may leave a gap
        return max((head.epoch for head, _ in batches), default=NO_EPOCH)

    # -- creating and deleting topics ---------------------------------------------------------------------------------

    def on_announcement(self, announcement: Announcement, sender: Address) -> None:
        name, topic = announcement.news.state.partition, announcement.topic
        stored = self.topic_ids.get(topic_of(name), -1)
        if topic.id < stored:
            return  # The announcement was delayed, and its topic has been deleted.
        if stored < 0 and not self.has_log_of_deleted_topic(announcement, sender):
            self.store_topic_id(topic_of(name), topic.id)
        elif topic.id > stored:
            self.replace_topic(topic_of(name), topic.id)
        self.on_leader_and_isr(announcement.news, sender)
        if name in self.partitions and self.address in self.partitions[name].isr:
            self.end_copying_log(name)
        if name in self.partitions and name not in self.cleanings:
            log = self.partitions[name].log
            config = log_config(self.config.log, topic.configs) if topic.configs else log.config
            self.cleanings[name] = Cleaning(config, log.end)
            log.config = self.cleanings[name].between_rounds()

    def has_log_of_deleted_topic(self, announcement: Announcement, sender: Address) -> bool:
        """Decide by the log's epochs, because its topic's ID was lost, or has never been stored."""
        name, first_epoch = announcement.news.state.partition, announcement.topic.first_epoch
        if not first_epoch or not self.disk.files(f"{name}/"):
            return False
        self.on_leader_and_isr(announcement.news, sender)  # this opens the log
        partition = self.partitions.get(name)
        return (
            partition is not None and NO_EPOCH < self.epoch_of_last_batch(partition) < first_epoch
        )

    def on_live_topics(self, live: LiveTopics) -> None:
        for topic, stored in list(self.topic_ids.items()):
            if stored <= live.revision and topic not in live.topics:
                self.remove_logs(topic)
                del self.topic_ids[topic]
        for name in self.logs_being_copied():
            if topic_of(name) not in (*live.topics, *self.topic_ids):
                self.end_copying_log(name)

    def replace_topic(self, topic: str, new_id: int) -> None:
        if (
            new_id
        ):  # A topic from release 0.1.0 has the ID 0, and owns the logs that have no stored ID.
            self.remove_logs(topic)
        self.store_topic_id(topic, new_id)

    def store_topic_id(self, topic: str, new_id: int) -> None:
        self.topic_ids[topic] = new_id
        self.disk.append(IDS, StoredTopic(topic, new_id))
        self.disk.sync(IDS, "/")

    def remove_logs(self, topic: str) -> None:
        for name in [name for name in self.partitions if topic_of(name) == topic]:
            del self.partitions[name]
            self.cleanings.pop(name, None)
        # The solution's timer handlers may assume that their partition exists.
        for timer in self.partition_timers:
            if topic_of(str(getattr(timer, "partition", ""))) == topic:
                self.cancel_timer(timer)
        paths = [path for path in self.disk.files() if topic_of(path.partition("/")[0]) == topic]
        for path in paths:
            self.disk.delete(path)
        if paths:
            self.disk.sync(*sorted({f"{path.rpartition('/')[0]}/" for path in paths}))

    # -- retention and compaction -------------------------------------------------------------------------------------

    def on_clean(self, timer: Clean) -> None:
        for name, cleaning in self.cleanings.items():
            if cleaning.is_needed:
                self.on_inspect(Inspect(name))
        fired = self.monotonic() - 10 * SECOND
        self.partition_timers = {t: due for t, due in self.partition_timers.items() if due > fired}
        self.set_timer(timer, CLEAN_EVERY)

    def on_inspect(self, timer: Inspect) -> None:
        cleaning, partition = self.cleanings[timer.partition], self.partitions[timer.partition]
        now = self.now() // 1000
        if not cleaning.inspect(self.disk, partition, now):
            self.set_timer(timer, 1 * MS)
        elif not cleaning.clean(self.disk, partition, now):
            # Under steady writes, all closed segments are committed only for moments.
            self.set_timer(timer, 20 * MS)

    # -- requests -----------------------------------------------------------------------------------------------------

    def on_produce_after_gap(self, asked: ProduceAfterGap, sender: Address) -> None:
        """If the log may have lost the batch's predecessor, make the producers' table expect this batch."""
        partition = self.partitions.get(asked.request.partition)
        origin = origin_of(asked.request.records)
        if partition and partition.leads and origin:
            error, _ = producers.examine(partition.producers, origin)
            is_unknown = error == UNKNOWN_PRODUCER_ID
            if (is_unknown and (asked.is_successor or partition.log.start > 0)) or (
                error in (UNKNOWN_PRODUCER_ID, OUT_OF_ORDER_SEQUENCE)
                and self.is_compacted_before(partition, origin)
            ):
                # Without records, the entry cannot be taken for the original of a batch that arrives later.
                empty = structs.replace(origin, count=0)
                producers.note(partition.producers, empty, partition.log.end)
        self.on_produce(asked.request, sender)

    def is_compacted_before(self, partition: Partition, origin: Origin) -> bool:
        """Return whether this is no old batch, and compaction has removed one after the producer's last stored one."""
        if not (cleaning := self.cleanings.get(partition.name)) or not cleaning.config.compact:
            return False
        end, has_gap = partition.log.start, False
        for head, batch in partition.log.batches(self.disk):
            end, has_gap = head.next_offset, has_gap or head.base_offset > end
            if (stored := origin_of(batch)) and stored.producer_id == origin.producer_id:
                if (stored.epoch, stored.sequence) >= (origin.epoch, origin.sequence):
                    return False
                has_gap = False
        return has_gap

    def on_list_offsets(self, request: ListOffsets, sender: Address) -> None:
        """Use the solution's search, unless it would overlook a batch or cannot decompress one."""
        partition = self.partitions.get(request.partition)
        cleaning = self.cleanings.get(request.partition)
        if partition is None or cleaning is None or not partition.leads:
            super().on_list_offsets(request, sender)
            return
        while not cleaning.inspect(self.disk, partition, self.now() // 1000):
            pass
        if cleaning.undated is None:
            with contextlib.suppress(Corrupt):
                super().on_list_offsets(request, sender)
                return
        found = (
            head.base_offset
            for head, batch in partition.log.batches(self.disk)
            if head.max_timestamp >= request.timestamp or is_undated(batch)
            if latest_timestamp(batch) >= request.timestamp
        )
        self.send(sender, ListedOffset(request.id, request.partition, offset=next(found, -1)))

    def probe(self) -> BrokerProbe:
        return BrokerProbe(
            tuple(
                Replica(
                    partition.name,
                    partition.leader,
                    partition.leader_epoch,
                    partition.isr,
                    partition.log.start,
                    partition.log.end,
                    partition.high_watermark,
                    tuple(partition.epochs),
                )
                for partition in self.partitions.values()
            )
        )
