"""Correct implementations of parts 2B and 2C that each differ from the reference solution in one respect."""

from __future__ import annotations

from collections import Counter

from msgspec import Struct, structs

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log import follower, reconcile, roles
from labs.lab2_log.broker import Broker, Tend
from labs.lab2_log.brokers import (
    NO_EPOCH,
    NONE,
    REQUEST_TIMED_OUT,
    BrokerConfig,
    EpochEnd,
    EpochOffset,
    Fetch,
    Fetched,
    LeaderAndIsr,
    PartitionAltered,
    PartitionState,
    Produce,
    Produced,
)
from labs.lab2_log.epochs import record_epoch_start
from labs.lab2_log.producing import origin_of
from labs.lab2_log.replicas import Partition, WaitingFetch, WaitingProduce

variant = Variants("B")
variant_c = Variants("C")

_next_fetch = follower.next_fetch
_truncation_point = reconcile.truncation_point
_begin_epoch = roles.begin_epoch


class Look(Timer, frozen=True):
    """A timer for recomputing a partition's high watermark."""

    partition: str


@variant()
class CommitsOnATick(Broker):
    """Advances the high watermark 8 ms after the fetch that allows it to advance."""

    def advance_high_watermark(self, partition: Partition) -> None:
        self.set_timer(Look(partition.name), 8 * MS)

    def on_look(self, timer: Look) -> None:
        super().advance_high_watermark(self.partitions[timer.partition])


class Say(Timer, frozen=True):
    """A timer for sending a delayed reply to a producer or follower."""

    to: str
    answer: Produced | EpochOffset


class _AnswersLater(Broker):
    def complete_produce(self, partition: Partition, waiting: WaitingProduce, error: str) -> None:
        answer = Produced(waiting.id, partition.name, error, waiting.base_offset)
        self.set_timer(Say(waiting.sender, answer), 10 * MS)

    def on_say(self, timer: Say) -> None:
        self.send(Address(timer.to), timer.answer)


@variant(replaces="broker:Broker")
class AnswersLater(_AnswersLater):
    """Delays each reply to a waiting producer by 10 ms."""


@variant_c(replaces="broker:Broker")
class AnswersLaterInEachEpoch(_AnswersLater):
    """Delays each reply to a waiting producer by 10 ms, so the reply may be sent in a later leader epoch."""


@variant(replaces="follower:next_fetch")
def one_batch_at_a_time(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """Return a fetch request for only one batch, even if more are available."""
    return structs.replace(_next_fetch(partition, number, config), max_bytes=1)


@variant(replaces="follower:next_fetch")
def waits_half_as_long(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """Return a fetch request with half the usual ``max_wait``, so that an idle follower fetches twice as often."""
    fetch = _next_fetch(partition, number, config)
    return structs.replace(fetch, max_wait=fetch.max_wait // 2)


@variant(replaces="follower:next_fetch")
def waits_for_several(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """Return a fetch request with ``min_bytes=200``, so that a single small batch arrives only when ``max_wait``
    expires.
    """
    fetch = _next_fetch(partition, number, config)
    return structs.replace(fetch, min_bytes=200, max_wait=config.fetch_wait // 2)


@variant()
class SpreadsTheWatermark(Broker):
    """Replies to followers' waiting fetches as soon as the high watermark advances, even if there are no new
    records.
    """

    def advance_high_watermark(self, partition: Partition) -> None:
        before = partition.high_watermark
        super().advance_high_watermark(partition)
        if partition.high_watermark > before:
            for waiting in [w for w in partition.fetches if w.request.replica]:
                partition.fetches.remove(waiting)
                self.send_fetch_reply(partition, waiting.request, Address(waiting.sender))


class Take(Timer, frozen=True):
    """A timer for processing a delayed fetch reply."""

    answer: Fetched
    sender: str


@variant()
class FollowsAtLeisure(Broker):
    """As a follower, waits 10 ms before it processes each fetch reply and sends the next fetch."""

    def on_fetched(self, answer: Fetched, sender: Address) -> None:
        self.set_timer(Take(answer, sender), 10 * MS)

    def on_take(self, timer: Take) -> None:
        super().on_fetched(timer.answer, Address(timer.sender))


@variant()
class AnswersBeforeItSyncs(Broker):
    """Replies to ``acks=1`` before syncing, which is allowed. It still syncs the batch before any other node can
    read it.
    """

    def append(self, partition: Partition, blob: bytes) -> tuple[int, str]:
        if origin_of(blob) is not None:
            return super().append(partition, blob)
        base = partition.log.append(self.disk, blob, partition.leader_epoch)
        record_epoch_start(partition.epochs, partition.leader_epoch, base)
        return base, NONE

    def advance_high_watermark(self, partition: Partition) -> None:
        partition.log.flush_if_due(self.disk)
        super().advance_high_watermark(partition)


@variant_c()
class HeedsEveryWord(Broker):
    """Starts a new epoch as soon as any message reveals it, even a PartitionAltered reply."""

    def on_partition_altered(self, answer: PartitionAltered, sender: Address) -> None:
        partition = self.partitions.get(answer.state.partition)
        if partition is not None and answer.state.leader_epoch > partition.leader_epoch:
            news = LeaderAndIsr(partition.controller_epoch, answer.state)
            self.on_leader_and_isr(news, sender)
        else:
            super().on_partition_altered(answer, sender)


@variant_c()
class TellsThemLater(Broker):
    """When an epoch ends, delays the error replies to waiting producers by 60 ms."""

    def fail_waiting_requests(self, partition: Partition) -> None:
        for waiting in partition.produces:
            answer = Produced(waiting.id, partition.name, REQUEST_TIMED_OUT, waiting.base_offset)
            self.set_timer(Say(waiting.sender, answer), 60 * MS)
        partition.produces = []
        super().fail_waiting_requests(partition)

    def on_say(self, timer: Say) -> None:
        self.send(Address(timer.to), timer.answer)


@variant_c(replaces="reconcile:epoch_to_query")
def fetches_and_is_told(partition: Partition) -> int:
    """Skip OffsetForEpoch. The follower relies on ``last_epoch`` in its fetches to find where to truncate (KIP-595)."""
    return NO_EPOCH


@variant_c(replaces="reconcile:truncation_point")
def asks_until_nothing_is_cut(partition: Partition, answer: EpochEnd) -> tuple[int, bool]:
    """Query the leader again after every truncation, until a reply causes no truncation. This takes one extra
    request.
    """
    end, agree = _truncation_point(partition, answer)
    return end, agree and end >= partition.log.end


@variant_c(replaces="roles:begin_epoch")
def follows_from_no_watermark(partition: Partition, state: PartitionState, now: int) -> None:
    """Reset a follower's high watermark to the log start offset in each new epoch, which the handout allows."""
    _begin_epoch(partition, state, now)
    if not partition.leads:
        partition.high_watermark = partition.log.start


@variant_c()
class KeepsItsReaders(Broker):
    """Keeps consumers' fetches waiting when it is reelected. This is allowed because those requests carry no epoch."""

    def fail_waiting_requests(self, partition: Partition) -> None:
        readers = [w for w in partition.fetches if partition.leads and not w.request.replica]
        partition.fetches = [w for w in partition.fetches if w not in readers]
        super().fail_waiting_requests(partition)
        partition.fetches = readers


class Watermark(Struct, frozen=True):
    """A checkpoint of a partition's high watermark."""

    offset: int


@variant_c()
class RemembersItsWatermark(Broker):
    """Saves its high watermark to disk periodically and restores it after a restart, but never truncates its log to
    it.
    """

    def on_tend(self, timer: Tend) -> None:
        for name, partition in self.partitions.items():
            self.disk.append(f"{name}.watermarks", Watermark(partition.high_watermark))
        super().on_tend(timer)

    def get_or_open_partition(self, name: str) -> Partition:
        is_open = name in self.partitions
        partition = super().get_or_open_partition(name)
        if not is_open and (noted := self.disk.recover(f"{name}.watermarks", Watermark)):
            partition.high_watermark = max(
                partition.log.start, min(noted[-1].offset, partition.log.end)
            )
        return partition


class Release(Timer, frozen=True):
    """A timer for sending a delayed reply to a client."""

    to: Address
    answer: Produced | Fetched


@variant()
class AnswersAsLateAsAllowed(Broker):
    """Replies to a waiting producer or consumer 150 ms after the wait ends, which is the limit of LOG-L1."""

    is_late: bool

    def on_start(self) -> None:
        self.is_late = False
        super().on_start()

    def complete_produce(self, partition: Partition, waiting: WaitingProduce, error: str) -> None:
        answer = Produced(waiting.id, partition.name, error, waiting.base_offset)
        self.set_timer(Release(Address(waiting.sender), answer), 150 * MS)

    def try_complete_fetch(self, partition: Partition, waiting: WaitingFetch) -> bool:
        self.is_late = not waiting.request.replica and waiting in partition.fetches
        is_done = super().try_complete_fetch(partition, waiting)
        self.is_late = False
        return is_done

    def send(self, to: Address, message: Message) -> None:
        if self.is_late and isinstance(message, Fetched):
            self.set_timer(Release(to, message), 150 * MS)
        else:
            super().send(to, message)

    def on_release(self, timer: Release) -> None:
        self.send(timer.to, timer.answer)


@variant(replaces="follower:next_fetch")
def fetches_as_often_as_allowed(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """Return a fetch request with a third of the usual ``max_wait``. RL-C1 allows three times as many fetches."""
    return structs.replace(_next_fetch(partition, number, config), max_wait=config.fetch_wait // 3)


@variant_c()
class ChangesEpochsAsSlowlyAsAllowed(Broker):
    """Reconciles in one round trip per earlier epoch plus four, the limit of RL-L3. When it is deposed, it replies to
    each waiting producer only at the request's timeout. It replies to OffsetForEpoch from a timer.
    """

    round_trips: Counter[tuple[str, int]]
    deadlines: dict[tuple[str, int], int]

    def on_start(self) -> None:
        self.round_trips, self.deadlines = Counter(), {}
        super().on_start()

    def truncate_to_leader(self, partition: Partition, leaders: EpochEnd) -> None:
        super().truncate_to_leader(partition, leaders)
        key = (partition.name, partition.leader_epoch)
        self.round_trips[key] += 1
        partition.is_reconciled &= self.round_trips[key] >= partition.leader_epoch + 4

    def await_commit(
        self, partition: Partition, request: Produce, sender: Address, base: int
    ) -> None:
        self.deadlines[partition.name, base] = self.monotonic() + request.timeout
        super().await_commit(partition, request, sender, base)

    def fail_waiting_requests(self, partition: Partition) -> None:
        for waiting in partition.produces:
            answer = Produced(waiting.id, partition.name, REQUEST_TIMED_OUT, waiting.base_offset)
            left = self.deadlines[partition.name, waiting.base_offset] - self.monotonic()
            self.set_timer(Say(waiting.sender, answer), max(0, left))
        partition.produces = []
        super().fail_waiting_requests(partition)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, EpochOffset):
            self.set_timer(Say(to, message), 3 * MS)
        else:
            super().send(to, message)

    def on_say(self, timer: Say) -> None:
        super().send(Address(timer.to), timer.answer)
