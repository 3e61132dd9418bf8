"""Mutants of part 2C with bugs in truncation, fencing and the start of an epoch, including Kafka's historical bugs."""

from __future__ import annotations

from msgspec import structs

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab2_log import epochs, reconcile, roles
from labs.lab2_log.broker import Ask, Broker
from labs.lab2_log.brokers import (
    NO_EPOCH,
    NONE,
    UNKNOWN_LEADER_EPOCH,
    EpochEnd,
    EpochOffset,
    Fetch,
    Fetched,
    LeaderAndIsr,
    OffsetForEpoch,
    PartitionState,
)
from labs.lab2_log.epochs import truncate_epochs
from labs.lab2_log.replicas import Partition, Progress

mutant = Mutants("C")

_begin_epoch = roles.begin_epoch
_truncation_point = reconcile.truncation_point
_end_offset_for_epoch = epochs.end_offset_for_epoch
_record_epoch_start = epochs.record_epoch_start


@mutant("RL-S2", code="2C-m1", source="KIP-101, KAFKA-1211")
class CutsToTheWatermark(Broker):
    """A follower truncates its log to its own high watermark when the leader changes, as Kafka did before 0.11.
    That value may be stale, so committed records are lost.
    """

    def on_leader_and_isr(self, news: LeaderAndIsr, sender: Address) -> None:
        partition = self.get_or_open_partition(news.state.partition)
        is_new = news.state.leader_epoch > partition.leader_epoch
        if is_new and news.state.leader != self.address:
            partition.log.truncate(self.disk, partition.high_watermark)
            truncate_epochs(partition.epochs, partition.log.end)
        super().on_leader_and_isr(news, sender)


@mutant("RL-S2", replaces="reconcile:truncation_point", code="2C-m2", source="KIP-279, KAFKA-6361")
def one_round(partition: Partition, answer: EpochEnd) -> tuple[int, bool]:
    """A follower truncates after a single OffsetForEpoch round, as in the original KIP-101, even if it does not
    have the epoch in the reply.
    """
    end = partition.log.start if answer.epoch == NO_EPOCH else answer.end_offset
    return min(end, partition.log.end), True


@mutant("RL-S2", replaces="reconcile:truncation_point", source="KIP-279")
def own_end_forgotten(partition: Partition, answer: EpochEnd) -> tuple[int, bool]:
    """A follower truncates to where the epoch ends in the leader's log, even if it ends earlier in its own."""
    if answer.epoch == NO_EPOCH:
        return partition.log.start, True
    mine = _end_offset_for_epoch(partition.epochs, partition.log.end, answer.epoch)
    return min(answer.end_offset, partition.log.end), mine.epoch == answer.epoch


@mutant("RL-S2", replaces="reconcile:truncation_point")
def own_word(partition: Partition, answer: EpochEnd) -> tuple[int, bool]:
    """A follower truncates to where the epoch ends in its own log, even if it ends earlier in the leader's."""
    if answer.epoch == NO_EPOCH:
        return partition.log.start, True
    mine = _end_offset_for_epoch(partition.epochs, partition.log.end, answer.epoch)
    return mine.end_offset if mine.epoch != NO_EPOCH else 0, mine.epoch == answer.epoch


@mutant("RL-L3", replaces="reconcile:truncation_point")
def asks_for_ever(partition: Partition, answer: EpochEnd) -> tuple[int, bool]:
    """A follower repeats the same OffsetForEpoch request forever if the epoch ends later in the leader's log than
    in its own.
    """
    end, agreed = _truncation_point(partition, answer)
    return end, agreed and end == answer.end_offset


@mutant("RL-S2", replaces="reconcile:divergence", source="KIP-595")
def never_diverges(partition: Partition, offset: int, epoch: int) -> EpochEnd | None:
    """The leader ignores ``last_epoch`` in fetches, so a follower that does not use OffsetForEpoch never learns
    that its log has diverged.
    """
    return None


@mutant("RL-S2", replaces="reconcile:divergence", source="KIP-595")
def epochs_are_enough(partition: Partition, offset: int, epoch: int) -> EpochEnd | None:
    """The leader's divergence check compares only epochs, so it misses a follower whose log extends past the end of
    that epoch.
    """
    mine = _end_offset_for_epoch(partition.epochs, partition.log.end, epoch)
    return None if epoch == NO_EPOCH or mine.epoch == epoch else mine


@mutant("RL-S2", replaces="reconcile:divergence")
def compares_only_offsets(partition: Partition, offset: int, epoch: int) -> EpochEnd | None:
    """The leader's divergence check compares only offsets, so it misses a short log with an epoch that it lacks."""
    mine = _end_offset_for_epoch(partition.epochs, partition.log.end, epoch)
    return None if epoch == NO_EPOCH or offset <= mine.end_offset else mine


@mutant("RL-S7", replaces="epochs:check_leader_epoch", code="2C-m3", source="KIP-320")
def unfenced(mine: int, theirs: int) -> str:
    """The leader does not check the leader epoch of requests, so it serves followers from any epoch."""
    return NONE


@mutant("RL-S7", replaces="epochs:check_leader_epoch")
def fences_the_old_only(mine: int, theirs: int) -> str:
    """The leader accepts requests from newer epochs, so a deposed leader serves the new leader's followers."""
    return epochs_fence(mine, theirs) if theirs < mine else NONE


epochs_fence = epochs.check_leader_epoch


@mutant("RL-S7", replaces="epochs:check_leader_epoch")
def one_error_for_both(mine: int, theirs: int) -> str:
    """The leader replies UNKNOWN_LEADER_EPOCH to requests from older epochs too, instead of FENCED_LEADER_EPOCH."""
    return NONE if mine == theirs else UNKNOWN_LEADER_EPOCH


@mutant("RL-S6", code="2C-m4", source="KIP-320, Kip320FirstTry.tla")
class FirstTry(Broker):
    """A follower truncates only when a fetch fails, as in the first draft of KIP-320. A diverged follower's fetch
    at a valid offset does not fail.
    """

    def send_follower_request(self, partition: Partition) -> None:
        partition.is_reconciled = True
        super().send_follower_request(partition)

    def on_fetch(self, request: Fetch, sender: Address) -> None:
        super().on_fetch(structs.replace(request, last_epoch=NO_EPOCH), sender)


@mutant("RL-S2", code="2C-m15", source="KAFKA-15510")
class EmptyFetchForgets(Broker):
    """A follower clears its epoch cache on an empty fetch reply, so it misses the next divergence."""

    def on_fetched(self, answer: Fetched, sender: Address) -> None:
        partition = self.partitions.get(answer.partition)
        is_ours = partition is not None and answer.id == partition.asked
        is_empty = answer.error == NONE and answer.diverging is None and not answer.records
        if partition is not None and is_ours and is_empty:
            partition.epochs.clear()
        super().on_fetched(answer, sender)


@mutant("RL-S2", replaces="epochs:end_offset_for_epoch", code="2C-m16", source="KAFKA-6857")
def unknown_is_the_end(known: list[tuple[int, int]], log_end: int, epoch: int) -> EpochEnd:
    """For an epoch older than any in its log, the leader replies with its log end offset, so the follower truncates
    nothing.
    """
    found = _end_offset_for_epoch(known, log_end, epoch)
    return EpochEnd(epoch, log_end) if found.epoch == NO_EPOCH else found


@mutant("RL-S2", replaces="epochs:end_offset_for_epoch")
def end_of_the_log(known: list[tuple[int, int]], log_end: int, epoch: int) -> EpochEnd:
    """The leader reports its log end offset as the end of every epoch, so a follower keeps diverged records."""
    found = _end_offset_for_epoch(known, log_end, epoch)
    return EpochEnd(found.epoch, log_end) if found.epoch != NO_EPOCH else found


@mutant("RL-S2", replaces="epochs:end_offset_for_epoch")
def exact_epoch_only(known: list[tuple[int, int]], log_end: int, epoch: int) -> EpochEnd:
    """For an epoch that it never had, the leader reports no epoch instead of the next older one, so the follower
    truncates even committed records.
    """
    found = _end_offset_for_epoch(known, log_end, epoch)
    return found if found.epoch == epoch else EpochEnd(NO_EPOCH, -1)


@mutant("RL-S2", replaces="epochs:record_epoch_start")
def remembers_eight_epochs(known: list[tuple[int, int]], epoch: int, offset: int) -> None:
    """The epoch cache keeps only the last eight epochs. If two logs diverged before those, the follower truncates
    committed records too.
    """
    _record_epoch_start(known, epoch, offset)
    del known[:-8]


@mutant("RL-S2", replaces="epochs:truncate_epochs")
def forgets_two_epochs(known: list[tuple[int, int]], end: int) -> None:
    """Truncation removes at most two epochs from the cache. After a deeper truncation, the broker reports epoch
    ends that are not in its log.
    """
    known[-2:] = [entry for entry in known[-2:] if entry[1] < end]


@mutant("RL-L3", code="2C-m5", source="KAFKA-10706")
class NotesEmptyEpochs(Broker):
    """A leader caches its epoch when it is elected, before it appends anything. As a follower it never drops that
    empty epoch, and asks about it forever.
    """

    def on_leader_and_isr(self, news: LeaderAndIsr, sender: Address) -> None:
        super().on_leader_and_isr(news, sender)
        partition = self.get_or_open_partition(news.state.partition)
        if partition.leads and (
            not partition.epochs or partition.epochs[-1][0] < partition.leader_epoch
        ):
            partition.epochs.append((partition.leader_epoch, partition.log.end))

    def truncate_to_leader(self, partition: Partition, leaders: EpochEnd) -> None:
        end, partition.is_reconciled = _truncation_point(partition, leaders)
        if end < partition.log.end:
            super().truncate_to_leader(partition, leaders)
        elif partition.epochs and partition.epochs[-1][1] >= end:
            partition.is_reconciled = False


@mutant("RL-S2", replaces="roles:begin_epoch", code="2C-m6", source="KIP-320, rule 3")
def progress_kept(partition: Partition, state: PartitionState, now: int) -> None:
    """A reelected leader reuses its followers' progress from an earlier epoch, although they may have truncated
    their logs since.
    """
    before = dict(partition.progress)
    _begin_epoch(partition, state, now)
    for broker, progress in before.items():
        partition.progress[broker] = Progress(progress.end, now)


@mutant("RL-S1", replaces="roles:begin_epoch")
def proposal_kept(partition: Partition, state: PartitionState, now: int) -> None:
    """A reelected leader resends an ISR proposal from its earlier epoch, although the proposed follower may no
    longer be in sync.
    """
    before = partition.proposal
    _begin_epoch(partition, state, now)
    partition.proposal = before


@mutant("RL-S1", replaces="roles:begin_epoch")
def begins_at_nothing(partition: Partition, state: PartitionState, now: int) -> None:
    """A new leader does not record ``epoch_start``, so a follower can join the ISR at a stale high watermark,
    without all committed records.
    """
    _begin_epoch(partition, state, now)
    partition.epoch_start = 0


@mutant("RL-L1", replaces="roles:begin_epoch")
def gives_no_time(partition: Partition, state: PartitionState, now: int) -> None:
    """A new leader does not give its followers lag_time to fetch, so it removes them all from the ISR after every
    election.
    """
    _begin_epoch(partition, state, now)
    for broker in partition.progress:
        partition.progress[broker] = Progress()


@mutant("RL-S7", replaces="roles:begin_epoch")
def still_asking(partition: Partition, state: PartitionState, now: int) -> None:
    """A broker keeps its outstanding fetch when a new epoch begins, so it appends records from the previous leader
    even after becoming the leader.
    """
    asked = partition.asked
    _begin_epoch(partition, state, now)
    partition.asked = asked


@mutant("RL-S7")
class GoesBack(Broker):
    """A broker applies the last LeaderAndIsr to arrive instead of the newest, so a delayed duplicate makes a former
    leader lead again.
    """

    def on_leader_and_isr(self, news: LeaderAndIsr, sender: Address) -> None:
        partition = self.get_or_open_partition(news.state.partition)
        if news.state.version < partition.version:
            roles.begin_epoch(partition, news.state, self.monotonic())
            self.fail_waiting_requests(partition)
            self.send_follower_request(partition)
            return
        super().on_leader_and_isr(news, sender)


@mutant("RL-S7")
class LeadsOn(Broker):
    """A leader ignores a LeaderAndIsr that deposes it while produce requests are waiting, and keeps serving
    requests.
    """

    def on_leader_and_isr(self, news: LeaderAndIsr, sender: Address) -> None:
        partition = self.get_or_open_partition(news.state.partition)
        if partition.leads and partition.produces and news.state.leader != self.address:
            return
        super().on_leader_and_isr(news, sender)


@mutant("RL-L1")
class FollowsOn(Broker):
    """A follower keeps fetching from its old leader after a LeaderAndIsr names a new one."""

    def on_leader_and_isr(self, news: LeaderAndIsr, sender: Address) -> None:
        partition = self.get_or_open_partition(news.state.partition)
        if partition.asked >= 0 and not partition.leads and news.state.leader != self.address:
            state = structs.replace(news.state, leader=partition.leader or news.state.leader)
            news = structs.replace(news, state=state)
        super().on_leader_and_isr(news, sender)


@mutant("RL-S7", code="2C-m8", source="KIP-320, rule 2")
class AnswersAnyEpoch(Broker):
    """The leader serves OffsetForEpoch without checking the sender's epoch, so a follower in another epoch may
    truncate at the wrong offset.
    """

    def on_offset_for_epoch(self, request: OffsetForEpoch, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        mine = partition.leader_epoch if partition is not None else request.leader_epoch
        super().on_offset_for_epoch(structs.replace(request, leader_epoch=mine), sender)


@mutant("RL-S7")
class AnswersWithoutLeading(Broker):
    """A broker serves OffsetForEpoch even when it is not the leader."""

    def on_offset_for_epoch(self, request: OffsetForEpoch, sender: Address) -> None:
        partition = self.partitions.get(request.partition)
        if partition is None:
            super().on_offset_for_epoch(request, sender)
            return
        end = _end_offset_for_epoch(partition.epochs, partition.log.end, request.epoch)
        self.send(
            sender, EpochOffset(request.id, request.partition, NONE, end.epoch, end.end_offset)
        )


@mutant("RL-S8", replaces="roles:begin_epoch")
def all_is_committed(partition: Partition, state: PartitionState, now: int) -> None:
    """A new leader sets its high watermark to its log end offset, which exposes uncommitted records to consumers."""
    _begin_epoch(partition, state, now)
    if partition.leads:
        partition.high_watermark = partition.log.end


@mutant("RL-S1")
class SyncsNowAndThen(Broker):
    """Brokers acknowledge records before syncing them, so a power failure on all brokers loses acknowledged
    records.
    """

    def get_or_open_partition(self, name: str) -> Partition:
        partition = super().get_or_open_partition(name)
        partition.log.config = structs.replace(self.config.log, flush_messages=1 << 30)
        return partition


@mutant("RL-L1")
class NeverAsksAgain(Broker):
    """A follower never retries OffsetForEpoch, so it waits forever if the request or the reply is lost."""

    def on_ask(self, timer: Ask) -> None:
        partition = self.partitions[timer.partition]
        if partition.is_reconciled or not partition.epochs:
            super().on_ask(timer)


@mutant("RL-S1")
class KeepsProducersWaiting(Broker):
    """A deposed leader keeps its waiting produce requests and acknowledges them as a follower, although the new
    leader may have other records at those offsets.
    """

    def fail_waiting_requests(self, partition: Partition) -> None:
        partition.fetches = []

    def advance_high_watermark(self, partition: Partition) -> None:
        super().advance_high_watermark(partition)
        if not partition.leads:
            for waiting in [w for w in partition.produces if w.end <= partition.log.end]:
                partition.produces.remove(waiting)
                self.complete_produce(partition, waiting, NONE)

    def on_fetched(self, answer: Fetched, sender: Address) -> None:
        super().on_fetched(answer, sender)
        if (partition := self.partitions.get(answer.partition)) is not None:
            self.advance_high_watermark(partition)


@mutant("RL-L1")
class NeverStartsOver(Broker):
    """A follower whose log ends before the leader's log start offset keeps fetching the deleted records instead of
    restarting its log.
    """

    def restart_at_leader_start(self, partition: Partition, answer: Fetched) -> None:
        pass


@mutant("RL-S1")
class StartsOverAtTheWatermark(Broker):
    """A follower whose log ends before the leader's log start offset restarts at the high watermark, so it joins
    the ISR without the committed records below it.
    """

    def restart_at_leader_start(self, partition: Partition, answer: Fetched) -> None:
        super().restart_at_leader_start(
            partition, structs.replace(answer, log_start=answer.high_watermark)
        )


@mutant("RL-L1")
class StartsOverWithOldEpochs(Broker):
    """A follower keeps its old epoch cache when it restarts its log, so it never finishes reconciling with the
    leader.
    """

    def restart_at_leader_start(self, partition: Partition, answer: Fetched) -> None:
        before = list(partition.epochs)
        super().restart_at_leader_start(partition, answer)
        partition.epochs = before

    def truncate_to_leader(self, partition: Partition, leaders: EpochEnd) -> None:
        before = list(partition.epochs)
        super().truncate_to_leader(partition, leaders)
        truncate_epochs(before, partition.log.end)
        partition.epochs = before


@mutant("RL-S8", replaces="roles:begin_epoch")
def nothing_is_committed(partition: Partition, state: PartitionState, now: int) -> None:
    """A broker resets its high watermark in every new epoch, so committed records are unreadable until the whole
    ISR has fetched again.
    """
    _begin_epoch(partition, state, now)
    partition.high_watermark = partition.log.start
