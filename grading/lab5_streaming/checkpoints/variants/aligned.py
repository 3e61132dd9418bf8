"""Correct implementations of part 5D1 that the grader must accept."""

from __future__ import annotations

from dataclasses import dataclass, field

from msgspec import structs

from distlab.core import MS
from distlab.grade.mutants import Variants
from grading.lab5_streaming.checkpoints.variants.common import Later, React
from labs.lab5_streaming.barriers import Alignment, BarrierTask
from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    Decline,
    Mode,
    Snapshot,
    Trigger,
    copy_of,
    part_key,
)
from labs.lab5_streaming.eventtime import Alarm
from labs.lab5_streaming.stream import Barrier, Channel, Element

variant = Variants("D1")


@variant()
class SendsBeforeItStores(BarrierTask):
    """A task that forwards the barrier after taking its snapshot but before storing it."""

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        snapshot = self.snapshot_task()
        self.broadcast(Barrier(checkpoint))
        self.store_task_snapshot(checkpoint, snapshot)


@variant()
class AcknowledgesTwice(BarrierTask):
    """A task that acknowledges each checkpoint twice."""

    def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
        super().store_task_snapshot(checkpoint, snapshot)
        if self.store.exists(part_key(self.config.job, checkpoint, self.address)):
            self.send(self.config.coordinator, Acknowledge(checkpoint, snapshot.is_over))


@variant()
class StoresInTheBackground(BarrierTask):
    """A task that copies its state at the barrier, keeps working, and stores the copy 4 ms later."""

    copies: dict[int, Snapshot]

    def open_channels(self) -> None:
        super().open_channels()
        self.copies = {}

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        self.copies[checkpoint] = copy_of(self.snapshot_task())
        self.broadcast(Barrier(checkpoint))
        self.set_timer(Later(checkpoint), 4 * MS)

    def on_later(self, timer: Later) -> None:
        self.store_task_snapshot(timer.checkpoint, self.copies.pop(timer.checkpoint))


@variant()
class CutsALittleLater(BarrierTask):
    """A source that keeps reading for 3 ms after the trigger, and then takes its snapshot and sends the barrier."""

    def on_trigger(self, trigger: Trigger) -> None:
        self.set_timer(Later(trigger.checkpoint), 3 * MS)

    def on_later(self, timer: Later) -> None:
        self.snapshot_and_forward_barrier(timer.checkpoint)


@variant()
class TakesBarriersWhileHeldUp(BarrierTask):
    """A task that handles a barrier at the head of an input queue even while it cannot take a batch."""

    def run(self) -> None:
        super().run()
        for channel in self.readable():
            end = self.inputs[channel]
            if end.queue and isinstance(end.queue[0], Barrier):
                self.handle(channel, end.queue.popleft())
                self.run()
                return


@variant()
class NoBarrierAfterDecline(BarrierTask):
    """A task that does not forward the barrier of a checkpoint that it declines, because the coordinator will abort
    it.
    """

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        self.store_task_snapshot(checkpoint, self.snapshot_task())
        if self.store.exists(part_key(self.config.job, checkpoint, self.address)):
            self.broadcast(Barrier(checkpoint))


@variant()
class KeepsTimersLatestFirst(BarrierTask):
    """A task whose snapshots list timers and ended inputs in reverse order."""

    def snapshot_task(self) -> Snapshot:
        found = super().snapshot_task()
        return structs.replace(
            found, timers=found.timers[::-1], alarms=found.alarms[::-1], ended=found.ended[::-1]
        )


@variant()
@dataclass
class NewestOfEachInput(Alignment):
    """An alignment that remembers each input's latest barrier, and derives the blocked channels from those barriers."""

    newest: dict[Channel, int] = field(default_factory=dict)
    settled: int = 0
    """The highest checkpoint ID that has been aligned or aborted."""

    def barrier(self, channel: Channel, checkpoint: int) -> bool:
        if checkpoint <= self.settled or checkpoint < self.checkpoint:
            return False
        self.checkpoint = self.newest[channel] = checkpoint
        self.barrier_channels = {one for one, number in self.newest.items() if number == checkpoint}
        if len(self.barrier_channels) == self.inputs:
            self.abort(checkpoint)
        return self.settled == checkpoint

    def abort(self, checkpoint: int) -> None:
        self.settled = max(self.settled, checkpoint)
        super().abort(checkpoint)


@variant(replaces="barriers:BarrierTask")
class ReactsAsLateAsAllowed(StoresInTheBackground):
    """A task that takes the allowed 20 ms to acknowledge a checkpoint, and to resume reading after an Abort."""

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        super().snapshot_and_forward_barrier(checkpoint)
        self.set_timer(Later(checkpoint), 20 * MS)

    def on_abort(self, abort: Abort) -> None:
        self.set_timer(React(abort.checkpoint), 20 * MS)

    def on_react(self, timer: React) -> None:
        super().on_abort(Abort(timer.checkpoint))


@variant()
class PausesAfterItsSnapshot(BarrierTask):
    """A task that reads no input for the allowed 20 ms after its last barrier, unless it has finished.

    It also declines a checkpoint that a newer barrier supersedes, as Flink does, and after a restart it wakes only
    when its first processing-time timer is due.
    """

    is_paused: bool = False

    def readable(self) -> list[Channel]:
        return [] if self.is_paused else super().readable()

    def handle(self, channel: Channel, element: Element) -> None:
        current = self.alignment.checkpoint
        is_newer = isinstance(element, Barrier) and element.checkpoint > current
        if is_newer and self.alignment.barrier_channels:
            self.send(self.config.coordinator, Decline(current, "a newer checkpoint has begun"))
        super().handle(channel, element)

    def arrived(self, channel: Channel, element: Element) -> None:
        # The 20 ms count from a barrier's arrival, so it must not wait for an earlier pause.
        if isinstance(element, Barrier):
            self.is_paused = False
        super().arrived(channel, element)

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        super().snapshot_and_forward_barrier(checkpoint)
        self.is_paused = self.config.mode is Mode.ALIGNED and not self.is_over
        self.set_timer(Later(checkpoint), 20 * MS)

    def on_later(self, timer: Later) -> None:
        self.is_paused = False
        self.run()

    def restore_task(self, kept: Snapshot) -> None:
        super().restore_task(kept)
        self.cancel_timer(Alarm())
        self.schedule_alarm_wakeup()


@variant()
@dataclass
class RemembersEachAbort(Alignment):
    """The lecture's alignment, which keeps a set of aborted checkpoints and ends only the alignment that an abort
    names.
    """

    aborted: set[int] = field(default_factory=set)

    def barrier(self, channel: Channel, checkpoint: int) -> bool:
        return checkpoint not in self.aborted and super().barrier(channel, checkpoint)

    def abort(self, checkpoint: int) -> None:
        self.aborted.add(checkpoint)
        if checkpoint == self.checkpoint:
            self.barrier_channels.clear()
