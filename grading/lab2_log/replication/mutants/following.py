"""Mutants of part 2B with bugs in the high watermark, acknowledgements, long polling and followers' fetches."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Disk
from distlab.grade.mutants import Mutants
from labs.lab2_log import follower, leader
from labs.lab2_log.batches import head_at
from labs.lab2_log.broker import Ask, Broker, Expire
from labs.lab2_log.brokers import (
    ALL,
    NONE,
    NOT_ENOUGH_REPLICAS,
    BrokerConfig,
    Fetch,
    Fetched,
    Produce,
    Produced,
)
from labs.lab2_log.epochs import record_epoch_start
from labs.lab2_log.replicas import Partition, Progress, WaitingProduce

mutant = Mutants("B")

_compute_high_watermark = leader.compute_high_watermark
_produce_outcome = leader.produce_outcome
_update_follower_progress = leader.update_follower_progress
_next_fetch = follower.next_fetch
_append_fetched = follower.append_fetched


@mutant("RL-S5", replaces="leader:compute_high_watermark")
def the_end_is_committed(partition: Partition, min_insync: int) -> int:
    """The leader uses its own log end offset as the high watermark, which exposes unreplicated records."""
    return partition.log.end


@mutant("RL-S5", replaces="leader:compute_high_watermark")
def majority_of_the_isr(partition: Partition, min_insync: int) -> int:
    """The leader commits a record once a majority of the ISR has it, although any ISR member may become the next
    leader.
    """
    ends = [partition.log.end]
    ends += [
        partition.progress.get(member, Progress()).end
        for member in sorted(partition.isr)
        if member != partition.address
    ]
    return max(partition.high_watermark, sorted(ends, reverse=True)[len(ends) // 2])


@mutant("RL-S5", replaces="leader:compute_high_watermark")
def whoever_has_fetched(partition: Partition, min_insync: int) -> int:
    """The leader leaves ISR members that have not yet fetched out of the high watermark calculation."""
    if len(partition.isr) < min_insync:
        return partition.high_watermark
    ends = [p.end for b, p in partition.progress.items() if b in partition.isr and p.end >= 0]
    return max(partition.high_watermark, min([partition.log.end, *ends]))


@mutant(
    "RL-S5", replaces="leader:compute_high_watermark", code="2B-m9", source="KIP-497, AsyncIsr.tla"
)
def committed_isr_only(partition: Partition, min_insync: int) -> int:
    """The leader computes the high watermark without the replicas that it has proposed for the ISR, although the
    controller may already have added them.
    """
    proposal, partition.proposal = partition.proposal, None
    try:
        return _compute_high_watermark(partition, min_insync)
    finally:
        partition.proposal = proposal


@mutant("LOG-L1", replaces="leader:compute_high_watermark")
def all_replicas(partition: Partition, min_insync: int) -> int:
    """The leader waits for all replicas, including those outside the ISR, so one failed broker blocks all commits."""
    if len(partition.isr) < min_insync:
        return partition.high_watermark
    ends = [partition.progress.get(b, Progress()).end for b in sorted(partition.progress)]
    return max(partition.high_watermark, min([partition.log.end, *ends]))


@mutant("RL-S10", replaces="leader:compute_high_watermark", code="2B-m20")
def min_insync_of_old(partition: Partition, min_insync: int) -> int:
    """The leader checks min_insync when it appends a batch, but not when it commits the batch."""
    return _compute_high_watermark(partition, 1)


@mutant("RL-S10", replaces="leader:produce_outcome")
def acks_despite(waiting: WaitingProduce, partition: Partition, min_insync: int) -> str | None:
    """The leader acknowledges a waiting batch when the ISR shrinks below min_insync, instead of returning an error."""
    return (
        NONE
        if len(partition.isr) < min_insync
        else _produce_outcome(waiting, partition, min_insync)
    )


@mutant("RL-S10", replaces="leader:produce_outcome")
def acks_at_once(waiting: WaitingProduce, partition: Partition, min_insync: int) -> str | None:
    """The leader acknowledges a batch with acks=all as soon as one follower has it."""
    ends = [progress.end for progress in partition.progress.values()]
    return (
        NONE
        if max(ends, default=0) >= waiting.end
        else _produce_outcome(waiting, partition, min_insync)
    )


@mutant("RL-S10", replaces="leader:check_min_insync")
def counts_those_asked_for(partition: Partition, acks: int, min_insync: int) -> str:
    """The leader counts replicas that it has only proposed for the ISR toward min_insync."""
    too_few = acks == ALL and len(partition.maximal_isr) < min_insync
    return NOT_ENOUGH_REPLICAS if too_few else NONE


@mutant("RL-S10", replaces="leader:check_min_insync")
def appends_regardless(partition: Partition, acks: int, min_insync: int) -> str:
    """The leader appends a batch with acks=all even if the ISR is smaller than min_insync, instead of rejecting it
    first.
    """
    return NONE


@mutant("RL-S10", replaces="leader:check_min_insync", kind="liveness")
def refuses_acks_1(partition: Partition, acks: int, min_insync: int) -> str:
    """The leader also rejects batches with acks=1 while the ISR is smaller than min_insync."""
    return NOT_ENOUGH_REPLICAS if acks and len(partition.isr) < min_insync else NONE


@mutant("RL-S10", replaces="leader:produce_outcome", kind="liveness")
def waits_for_the_time(
    waiting: WaitingProduce, partition: Partition, min_insync: int
) -> str | None:
    """When the ISR shrinks below min_insync, the leader lets waiting produce requests time out instead of failing
    them immediately.
    """
    return NONE if waiting.end <= partition.high_watermark else None


@mutant("RL-L1", replaces="leader:update_follower_progress", source="KIP-16")
def all_or_nothing(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader considers a follower caught up only at the current log end offset, so under constant writes no
    follower ever is (KIP-16).
    """
    progress = partition.progress.setdefault(follower, Progress())
    if offset >= partition.log.end:
        progress.caught_up = now
    progress.end = max(progress.end, offset)
    progress.leader_end, progress.fetched_at = partition.log.end, now


@mutant("RL-L1", replaces="leader:update_follower_progress")
def fetching_is_enough(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader considers a follower caught up whenever it fetches, so a stuck follower stays in the ISR and
    blocks commits.
    """
    _update_follower_progress(partition, follower, offset, now)
    partition.progress[follower].caught_up = now


@mutant("RL-L1", replaces="leader:update_follower_progress")
def moving_is_enough(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader considers a follower caught up whenever it makes any progress, so a slow follower stays in the ISR
    and delays every commit.
    """
    has_moved = offset > partition.progress.get(follower, Progress()).end
    _update_follower_progress(partition, follower, offset, now)
    if has_moved:
        partition.progress[follower].caught_up = now


@mutant("RL-S5", replaces="follower:append_fetched")
def the_leaders_watermark(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """A follower adopts the leader's high watermark even if its own log is shorter."""
    _append_fetched(disk, partition, answer)
    partition.high_watermark = answer.high_watermark


@mutant("RL-S5", replaces="follower:append_fetched")
def its_end_is_committed(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """A follower sets its high watermark to its own log end offset, which may include uncommitted records."""
    _append_fetched(disk, partition, answer)
    partition.high_watermark = partition.log.end


@mutant("LOG-L1", replaces="leader:can_complete_fetch", kind="cost")
def anything_will_do(records: bytes, min_bytes: int, now: int, due: int) -> bool:
    """The leader replies to a fetch as soon as any record is available, ignoring min_bytes."""
    return len(records) >= min(min_bytes, 1) or now >= due


@mutant("RL-S5", replaces="leader:update_follower_progress")
def counts_what_it_sends(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader counts records as replicated when it sends them, before the follower's next fetch confirms them."""
    _update_follower_progress(partition, follower, offset, now)
    partition.progress[follower].end = partition.log.end


@mutant("RL-S5", replaces="leader:update_follower_progress")
def counts_one_more(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader treats a fetch offset as the follower's last record, but it is the first record that the follower
    lacks.
    """
    _update_follower_progress(partition, follower, offset, now)
    if offset > 0:
        progress = partition.progress[follower]
        progress.end = min(partition.log.end, max(progress.end, offset + 1))


@mutant("RL-L1", replaces="leader:update_follower_progress")
def never_caught_up(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader never records that a follower is caught up, so healthy followers repeatedly leave and rejoin the
    ISR.
    """
    progress = partition.progress.setdefault(follower, Progress(caught_up=now))
    progress.end = max(progress.end, offset)


@mutant("RL-S5", replaces="leader:committed_batches")
def all_visible(records: bytes, end: int) -> bytes:
    """The leader returns uncommitted records to consumers, although a leader change can remove them."""
    return records


@mutant("RL-S5", replaces="leader:committed_batches")
def half_visible(records: bytes, end: int) -> bytes:
    """The leader also returns the batch that starts at the high watermark to consumers, although it is not
    committed.
    """
    at = 0
    while (head := head_at(records, at)) is not None and head.base_offset <= end:
        at += head.size
    return records[:at]


@mutant("LOG-L1", replaces="leader:can_complete_fetch")
def one_byte_at_least(records: bytes, min_bytes: int, now: int, due: int) -> bool:
    """The leader makes a fetch with min_bytes=0 wait for a record or for max_wait."""
    return len(records) >= max(min_bytes, 1) or now >= due


@mutant("LOG-L1", replaces="leader:can_complete_fetch")
def waits_for_one_more_byte(records: bytes, min_bytes: int, now: int, due: int) -> bool:
    """The leader keeps a fetch waiting when exactly min_bytes bytes are available."""
    return len(records) > min_bytes or not min_bytes or now >= due


@mutant("LOG-L1", replaces="leader:can_complete_fetch", fails_with="stuck")
def never_due(records: bytes, min_bytes: int, now: int, due: int) -> bool:
    """The leader ignores max_wait, so a fetch waits indefinitely for min_bytes, and the broker's timer for it fires
    in an endless loop.
    """
    return len(records) >= min_bytes


@mutant("LOG-L1", replaces="leader:can_complete_fetch", kind="cost")
def never_waits(records: bytes, min_bytes: int, now: int, due: int) -> bool:
    """The leader replies to every fetch immediately, even with no records, so idle followers and consumers fetch in
    a tight loop.
    """
    return True


@mutant("LOG-L1")
class WakesAtTheEnd(Broker):
    """The leader does not wake waiting consumers when records are committed, so they get their replies only at
    max_wait.
    """

    def advance_high_watermark(self, partition: Partition) -> None:
        fetches, partition.fetches = partition.fetches, []
        super().advance_high_watermark(partition)
        partition.fetches = [
            w
            for w in fetches
            if w.request.replica == "" or not self.try_complete_fetch(partition, w)
        ]


@mutant("LOG-L1")
class ForgetsWhoWaits(Broker):
    """A new fetch replaces any waiting consumer fetch, which then never gets a reply."""

    def on_fetch(self, request: Fetch, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        if partition is not None:
            partition.fetches = [w for w in partition.fetches if w.request.replica]
        super().on_fetch(request, sender)


@mutant("LOG-L1")
class NeverExpires(Broker):
    """The leader never times out a produce request, so a batch that is not committed gets no reply."""

    def on_expire(self, timer: Expire) -> None:
        pass


@mutant("RL-L1")
class OneQuestionOnly(Broker):
    """A follower never retries a fetch, so it waits forever if the request or the reply is lost."""

    def on_ask(self, timer: Ask) -> None:
        pass


@mutant("RL-S10")
class AcksFirst(Broker):
    """The leader treats acks=all as acks=1 while another produce request is waiting."""

    def on_produce(self, request: Produce, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        is_busy = partition is not None and len(partition.produces) > 0
        acks = 1 if request.acks == ALL and is_busy else request.acks
        super().on_produce(structs.replace(request, acks=acks), sender)


@mutant("RL-S10")
class RefusesTooLate(Broker):
    """The leader checks min_insync after appending, so it replies NOT_ENOUGH_REPLICAS for a batch that is in the
    log.
    """

    def on_produce(self, request: Produce, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        if partition is not None and partition.leads and request.acks == ALL:
            error = leader.check_min_insync(partition, ALL, self.config.min_insync)
            if error != NONE:
                super().on_produce(structs.replace(request, acks=0), sender)
                self.send(sender, Produced(request.id, request.partition, error))
                return
        super().on_produce(request, sender)


@mutant("RL-C1", replaces="follower:next_fetch")
def hasty(partition: Partition, number: int, config: BrokerConfig) -> Fetch:
    """A follower fetches without long polling, so an idle follower sends fetches as fast as the network allows."""
    return structs.replace(_next_fetch(partition, number, config), min_bytes=0, max_wait=0)


@mutant("RL-S10", replaces="follower:append_fetched")
def takes_unsynced(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """A follower does not sync before its next fetch, so the leader counts records that a power failure can lose."""
    flush, partition.log.flush = partition.log.flush, lambda disk: None
    try:
        _append_fetched(disk, partition, answer)
    finally:
        partition.log.flush = flush


@mutant("RL-S10", replaces="follower:append_fetched")
def syncs_the_first(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """A follower syncs only the first batch of each fetch reply, but its next fetch reports all of them as stored."""
    size = head.size if (head := head_at(answer.records)) else 0
    _append_fetched(disk, partition, structs.replace(answer, records=answer.records[:size]))
    takes_unsynced(disk, partition, structs.replace(answer, records=answer.records[size:]))


@mutant("RL-L1", replaces="follower:append_fetched")
def never_learns_what_is_committed(disk: Disk, partition: Partition, answer: Fetched) -> None:
    """A follower appends fetched batches but never updates its high watermark."""
    at = 0
    while (head := head_at(answer.records, at)) is not None:
        partition.log.append_copy(disk, answer.records[at : at + head.size])
        record_epoch_start(partition.epochs, head.epoch, head.base_offset)
        at += head.size
    if at:
        partition.log.flush(disk)


@mutant("RL-L1", replaces="leader:update_follower_progress")
def keeps_an_old_target(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader updates ``leader_end`` only when the follower reaches it, so a follower that falls ever further
    behind still counts as caught up.
    """
    target = partition.progress.get(follower, Progress()).leader_end
    _update_follower_progress(partition, follower, offset, now)
    if offset < target:
        partition.progress[follower].leader_end = target


@mutant("RL-L1", replaces="leader:update_follower_progress")
def nearly_is_enough(partition: Partition, follower: str, offset: int, now: int) -> None:
    """The leader considers a follower caught up while it lacks at most four records, however old they are."""
    _update_follower_progress(partition, follower, offset, now)
    if offset + 4 >= partition.log.end:
        partition.progress[follower].caught_up = now


@mutant("RL-S10")
class CapsTheTimeout(Broker):
    """The leader fails a produce request after at most 250 ms, even if its timeout is longer."""

    def on_produce(self, request: Produce, sender: Address) -> None:
        super().on_produce(structs.replace(request, timeout=min(request.timeout, 250 * MS)), sender)
