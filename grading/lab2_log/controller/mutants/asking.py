"""Mutants of part 2E with bugs in the brokers: ISR proposals, the handling of their replies, and heartbeats."""

from __future__ import annotations

from msgspec import structs

from distlab.core import MS, Address, Ok, Ticket
from distlab.grade.mutants import Mutants
from labs.lab2_log import insync
from labs.lab2_log.brokers import Alive, AlterPartition, PartitionAltered, PartitionState, ShutDown
from labs.lab2_log.membership import SHUTDOWN_MARKER_FILE, InSync, ShutdownMarker
from labs.lab2_log.replicas import Partition, Progress

mutant = Mutants("E")

_wanted_isr = insync.wanted_isr


@mutant("RL-L2", replaces="insync:wanted_isr", kind="cost", code="2E-m18", source="KIP-16")
def counts_records(
    state: PartitionState, progress: dict[str, Progress], needed: int, now: int, lag_time: int
) -> tuple[str, ...]:
    """The leader removes any follower that is more than ten records behind, so a burst empties the ISR of followers
    (replica.lag.max.messages, KIP-16).
    """
    end = max([needed, *(known.leader_end for known in progress.values())])
    wanted = _wanted_isr(state, progress, needed, now, lag_time)
    return tuple(b for b in wanted if b not in progress or progress[b].end >= end - 10)


@mutant("RL-S9", replaces="insync:wanted_isr", code="2E-m13", source="KIP-320, rule 4")
def anybody_comes(
    state: PartitionState, progress: dict[str, Progress], needed: int, now: int, lag_time: int
) -> tuple[str, ...]:
    """The leader proposes any follower that fetches for the ISR, however far behind it is."""
    return _wanted_isr(state, progress, 0, now, lag_time)


@mutant("RL-S9")
class UpToTheWatermark(InSync):
    """The leader proposes a follower that has reached the high watermark but not the start of the epoch. A new
    leader's high watermark may be stale.
    """

    def wanted_isr(self, partition: Partition, state: PartitionState) -> tuple[str, ...]:
        began, partition.epoch_start = partition.epoch_start, 0
        wanted = super().wanted_isr(partition, state)
        partition.epoch_start = began
        return wanted


@mutant("RL-L2", replaces="insync:wanted_isr")
def nobody_goes(
    state: PartitionState, progress: dict[str, Progress], needed: int, now: int, lag_time: int
) -> tuple[str, ...]:
    """The leader never removes a follower from the ISR, so one slow follower blocks all commits."""
    wanted = _wanted_isr(state, progress, needed, now, lag_time)
    return tuple(b for b in state.replicas if b in (*wanted, *state.isr))


@mutant("RL-L1", replaces="insync:wanted_isr")
def nobody_comes(
    state: PartitionState, progress: dict[str, Progress], needed: int, now: int, lag_time: int
) -> tuple[str, ...]:
    """The leader removes followers from the ISR but never adds them back."""
    wanted = _wanted_isr(state, progress, needed, now, lag_time)
    return tuple(b for b in wanted if b in state.isr)


@mutant("RL-S9", replaces="insync:proposal_now", code="2E-m10", source="KIP-497, AsyncIsr.tla")
def changes_its_mind(
    state: PartitionState, proposal: tuple[str, ...] | None, wanted: tuple[str, ...]
) -> tuple[str, ...] | None:
    """The leader replaces a pending ISR proposal with a new one, although the first may already have been granted."""
    return wanted if wanted != state.isr else None


@mutant("RL-S9", replaces="insync:proposal_after", code="2E-m9", source="KIP-497, AsyncIsr.tla")
def any_answer_settles(
    proposal: tuple[str, ...] | None, before: PartitionState, received: PartitionState
) -> tuple[str, ...] | None:
    """The leader drops its pending ISR proposal on any reply, even one without a newer version, although the
    proposal may still be granted.
    """
    return None


@mutant("RL-S10")
class TakesAnyNews(InSync):
    """The leader adopts the ISR of every state that arrives, even one with an older version."""

    def adopt_isr_update(self, partition: Partition, state: PartitionState) -> None:
        super().adopt_isr_update(partition, state)
        assert partition.state is not None
        partition.state = structs.replace(partition.state, isr=state.isr)
        self.isr_changed(partition)


@mutant("RL-L1")
class AsksTheControllerOnce(InSync):
    """The leader never retries AlterPartition, so a lost request blocks ISR changes for the rest of the epoch."""

    def maybe_propose_isr(self, partition: Partition, *, again: bool = False) -> None:
        if partition.proposal is None:
            super().maybe_propose_isr(partition, again=again)


@mutant("RL-S4", source="KIP-966")
class SaysFarewellAtOnce(InSync):
    """The broker writes its clean-shutdown marker at startup, so it reports a clean shutdown after a crash."""

    def consume_shutdown_marker(self) -> int:
        before = super().consume_shutdown_marker()
        self.disk.append(SHUTDOWN_MARKER_FILE, ShutdownMarker(self.life))
        self.disk.sync(SHUTDOWN_MARKER_FILE, "/")
        return before


@mutant("RL-L4")
class TellsTheFirst(InSync):
    """The broker sends only to the first controller in its list, which may not be the active one."""

    def send_to_controllers(self, message: Alive | AlterPartition) -> None:
        self.send(Address(self.config.controllers[0]), message)


@mutant("RL-L1")
class TakesOfficeByTheWay(InSync):
    """The broker adopts a newer epoch's state from PartitionAltered without changing its role. It then ignores the
    matching LeaderAndIsr and never follows the new leader.
    """

    def on_partition_altered(self, answer: PartitionAltered, sender: Address) -> None:
        partition = self.partitions.get(answer.state.partition)
        if partition is not None and partition.leads:
            self.adopt_isr_update(partition, answer.state)


@mutant("RL-S4", source="KIP-966")
class LingersOn(InSync):
    """The broker keeps running after writing its clean-shutdown marker, so it reports a clean shutdown after a
    later crash.
    """

    def on_shut_down(self, _: ShutDown, ticket: Ticket) -> None:
        self.finish(ticket, Ok())
        self.disk.append(SHUTDOWN_MARKER_FILE, ShutdownMarker(self.life))
        self.disk.sync(SHUTDOWN_MARKER_FILE, "/")


@mutant("RL-S4", source="KIP-966")
class KeepsItsFarewell(InSync):
    """The broker does not delete its clean-shutdown marker at startup, so it reports a clean shutdown after every
    later crash.
    """

    def consume_shutdown_marker(self) -> int:
        found = (
            self.disk.recover(SHUTDOWN_MARKER_FILE, ShutdownMarker)
            if self.disk.exists(SHUTDOWN_MARKER_FILE)
            else []
        )
        return found[-1].life if found else 0


@mutant("RL-L4", source="KIP-966")
class LeavesWithoutAWord(InSync):
    """The broker writes no clean-shutdown marker, so the last in-sync replica cannot be elected after a clean
    shutdown.
    """

    def on_shut_down(self, _: ShutDown, ticket: Ticket) -> None:
        self.finish(ticket, Ok())
        self.stop("asked to shut down")


@mutant("RL-S4")
class FarewellInMemory(InSync):
    """The broker does not sync its clean-shutdown marker, so a power failure makes a clean shutdown look like a
    crash.
    """

    def on_shut_down(self, _: ShutDown, ticket: Ticket) -> None:
        self.finish(ticket, Ok())
        self.disk.append(SHUTDOWN_MARKER_FILE, ShutdownMarker(self.life))
        self.stop("asked to shut down")


@mutant("RL-L1", fails_with="KeyError")
class KnowsWhatItAsked(InSync):
    """The broker crashes on a late PartitionAltered for a partition that it has not yet loaded after a restart."""

    def on_partition_altered(self, answer: PartitionAltered, sender: Address) -> None:
        if self.partitions[answer.state.partition].leads:
            super().on_partition_altered(answer, sender)


@mutant("RL-L1")
class TakesTheIsrInSilence(InSync):
    """The leader does not call ``isr_changed`` when it adopts a new ISR, so nothing is committed until the next
    fetch or produce request.
    """

    def adopt_isr_update(self, partition: Partition, state: PartitionState) -> None:
        known = partition.state
        assert known is not None
        partition.proposal = insync.proposal_after(partition.proposal, known, state)
        if state.version > known.version:
            partition.state = state


@mutant("RL-L2")
class DefaultLagTime(InSync):
    """The leader removes a follower from the ISR after the default of 300 ms instead of the configured lag_time."""

    def wanted_isr(self, partition: Partition, state: PartitionState) -> tuple[str, ...]:
        config = self.config
        self.config = structs.replace(config, lag_time=300 * MS)
        wanted = super().wanted_isr(partition, state)
        self.config = config
        return wanted


@mutant("RL-L2")
class DoublesTheLagTime(InSync):
    """The leader waits twice the configured lag_time before it proposes to remove a follower."""

    def wanted_isr(self, partition: Partition, state: PartitionState) -> tuple[str, ...]:
        config = self.config
        self.config = structs.replace(config, lag_time=2 * config.lag_time)
        wanted = super().wanted_isr(partition, state)
        self.config = config
        return wanted


@mutant("RL-L2")
class ShortensTheLagTime(InSync):
    """The leader proposes to remove a follower 60 ms before lag_time has passed."""

    def wanted_isr(self, partition: Partition, state: PartitionState) -> tuple[str, ...]:
        config = self.config
        self.config = structs.replace(config, lag_time=config.lag_time - 60 * MS)
        wanted = super().wanted_isr(partition, state)
        self.config = config
        return wanted
