"""Extends the solution's broker so that it applies topic configs and removes the logs of deleted topics.

A topic that is deleted and created again has the same partition names but a new ID. The broker stores the ID of
each topic on its disk, so it discards the old logs even if it was down during the deletion.
"""

from __future__ import annotations

from msgspec import Struct, structs

from distlab.core import SECOND, Address, Message, Timer
from distlab.live import WHOLE, inventory_of
from grading.lab2_log.shared.client import batches_in
from grading.lab2_log.shared.compression import is_rewritable
from grading.lab2_log.shared.last_replica import LOST_FILES, LogEnd, LogEnds, QueryLogEnds
from grading.lab2_log.shared.topic_configs import log_config
from grading.lab2_log.shared.topics import Announcement, LiveTopics, topic_of
from labs.lab2_log.batches import Corrupt
from labs.lab2_log.broker import Broker
from labs.lab2_log.brokers import (
    NO_EPOCH,
    Alive,
    BrokerProbe,
    ListedOffset,
    ListOffsets,
    LogConfig,
    Replica,
)
from labs.lab2_log.replicas import Partition

IDS = "topic.ids"
CLEAN_EVERY = 1 * SECOND
CHECK_AT_ONCE = 1 << 20
"""The number of bytes of a compacted partition that the broker inspects in one round of cleaning."""


class StoredTopic(Struct, frozen=True):
    """A record in the file ``IDS``. The logs of ``topic`` on this disk belong to the topic with this ID."""

    topic: str
    id: int


class Clean(Timer, frozen=True):
    """A periodic timer for applying retention and compaction to the topics that have configs."""


class Cleaning(Struct):
    """The retention and compaction state of one partition."""

    config: LogConfig
    checked: int = 0
    """The offset below which compaction can rewrite all batches without losing information."""
    files: int = 0
    """The number of files that the log had after its last compaction."""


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
        if topic.configs and name in self.partitions and name not in self.cleanings:
            config = log_config(self.config.log, topic.configs)
            self.cleanings[name] = Cleaning(config)
            self.partitions[name].log.config = structs.replace(
                config, retention_bytes=None, retention_time=None, compact=False
            )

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
        """Run the log's maintenance with the topic's configs and a clock in milliseconds.

        The solution's own maintenance timer must not apply these configs, because its clock is in microseconds.
        """
        for name, cleaning in self.cleanings.items():
            partition = self.partitions[name]
            if cleaning.config.compact:
                self.check_batches(partition, cleaning)
            log, usual = partition.log, partition.log.config
            # Compact after the log has started a new segment. Uncommitted records must not replace older ones.
            is_due = (
                cleaning.config.compact
                and cleaning.checked == log.end == partition.high_watermark
                and cleaning.files != len(self.disk.files(f"{name}/"))
            )
            config = structs.replace(cleaning.config, compact=is_due)
            if is_due or config.retention_bytes is not None or config.retention_time is not None:
                log.config = config
                log.tend(self.disk, self.now() // 1000)
                log.config = usual
            if is_due:
                cleaning.files = len(self.disk.files(f"{name}/"))
        fired = self.monotonic() - 10 * SECOND
        self.partition_timers = {t: due for t, due in self.partition_timers.items() if due > fired}
        self.set_timer(timer, CLEAN_EVERY)

    def check_batches(self, partition: Partition, cleaning: Cleaning) -> None:
        """Inspect the next committed batches, and stop compacting the partition if one cannot be rewritten."""
        log = partition.log
        cleaning.checked = min(max(cleaning.checked, log.start), log.end)
        for head, batch in batches_in(log.read(self.disk, cleaning.checked, CHECK_AT_ONCE)):
            if head.next_offset > partition.high_watermark:
                return
            if not is_rewritable(batch):
                cleaning.config = structs.replace(cleaning.config, compact=False)
                return
            cleaning.checked = head.next_offset

    # -- requests -----------------------------------------------------------------------------------------------------

    def on_list_offsets(self, request: ListOffsets, sender: Address) -> None:
        """If the solution's search reaches a compressed batch, reply with the offset at which that batch starts."""
        try:
            super().on_list_offsets(request, sender)
        except Corrupt:
            heads = (head for head, _ in self.partitions[request.partition].log.batches(self.disk))
            found = (head.base_offset for head in heads if head.max_timestamp >= request.timestamp)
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
