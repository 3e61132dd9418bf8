"""Correct implementations of parts 2B and 2C that each combine several choices that the handout leaves open."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from labs.lab2_log.broker import Ask, Broker, Expire, Tend
from labs.lab2_log.brokers import (
    NO_EPOCH,
    NOT_LEADER,
    EpochOffset,
    Fetch,
    Fetched,
    Heard,
    ListedOffset,
    OffsetForEpoch,
    Produced,
)
from labs.lab2_log.replicas import Partition, WaitingFetch

variant = Variants("B")
variant_c = Variants("C")


class Dispatch(Timer, frozen=True):
    """A timer for sending a queued message. ``number`` keeps the timers of equal messages apart."""

    number: int
    to: Address
    message: Fetch | OffsetForEpoch | Fetched | Produced


class _Queuing(Broker):
    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, Fetch | OffsetForEpoch):
            self.set_timer(Dispatch(self.next_id(), to, message), 5 * MS)
        elif isinstance(message, Fetched | Produced) and not self.is_replica(to):
            self.set_timer(Dispatch(self.next_id(), to, message), 100 * MS)
        else:
            super().send(to, message)
            if isinstance(message, ListedOffset | EpochOffset | Heard):
                super().send(to, message)

    def on_dispatch(self, timer: Dispatch) -> None:
        super().send(timer.to, timer.message)

    def is_replica(self, address: Address) -> bool:
        return any(p.state and address in p.state.replicas for p in self.partitions.values())

    def send_follower_request(self, partition: Partition) -> None:
        if partition.leads or not partition.leader or partition.is_reconciled or partition.epochs:
            super().send_follower_request(partition)
            return
        partition.asked = self.next_id()
        request = OffsetForEpoch(partition.asked, partition.name, partition.leader_epoch, NO_EPOCH)
        self.send(Address(partition.leader), request)
        self.set_timer(Ask(partition.name), self.config.retry)


@variant(replaces="broker:Broker")
class QueuesItsMessages(_Queuing):
    """Holds a follower's requests for 5 ms and finished replies to clients for 100 ms, sends small replies twice, and
    reconciles even an empty log.
    """


@variant_c(replaces="broker:Broker")
class QueuesItsMessagesAcrossEpochs(_Queuing):
    """Holds and repeats messages like ``QueuesItsMessages``, so a leader's reply may be sent after it was deposed."""


@variant()
class CommitsPeriodically(Broker):
    """Recomputes the high watermark only every 100 ms, polls for longer than ``fetch_wait``, and counts a follower as
    caught up while its fetch waits at the end of the log.
    """

    def advance_high_watermark(self, partition: Partition) -> None:
        partition.fetches = [
            w for w in partition.fetches if not self.try_complete_fetch(partition, w)
        ]

    def on_tend(self, timer: Tend) -> None:
        super().on_tend(timer)
        for partition in self.partitions.values():
            super().advance_high_watermark(partition)

    def try_complete_fetch(self, partition: Partition, waiting: WaitingFetch) -> bool:
        if waiting.request.replica and waiting.request.offset == partition.log.end:
            partition.progress[waiting.request.replica].caught_up = min(
                self.monotonic(), waiting.due
            )
        return super().try_complete_fetch(partition, waiting)

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, Fetch):
            message = structs.replace(message, max_wait=message.max_wait * 3 // 2)
        super().send(to, message)


@variant_c()
class StepsDownForANewerEpoch(Broker):
    """Stops leading when a fetch reveals a newer epoch, keeps producers waiting when it is reelected, makes a consumer
    beyond its high watermark retry, and does not reply to an announcement for another incarnation.
    """

    def on_fetch(self, request: Fetch, sender: Address) -> None:
        super().on_fetch(request, sender)
        partition = self.partitions.get(request.partition)
        if partition and partition.leads and request.leader_epoch > partition.leader_epoch:
            assert partition.state is not None
            partition.state = structs.replace(partition.state, leader="")
            self.fail_waiting_requests(partition)

    def fail_waiting_requests(self, partition: Partition) -> None:
        waiting = partition.produces
        if partition.leads:
            partition.produces = []
        super().fail_waiting_requests(partition)
        if partition.leads:
            partition.produces = waiting

    def on_expire(self, timer: Expire) -> None:
        epoch = self.partitions[timer.partition].leader_epoch
        super().on_expire(structs.replace(timer, epoch=epoch))

    def try_complete_fetch(self, partition: Partition, waiting: WaitingFetch) -> bool:
        request = waiting.request
        if not request.replica and partition.high_watermark < request.offset <= partition.log.end:
            self.send_fetch_reply(partition, request, Address(waiting.sender), error=NOT_LEADER)
            return True
        return super().try_complete_fetch(partition, waiting)

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, Heard) or message.version >= 0:
            super().send(to, message)
