"""Correct implementations of part 5D that behave differently from the reference solution. The grader must accept
them.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from msgspec import structs

from distlab.core import MS, Address, Timer
from distlab.grade.mutants import Variants
from labs.lab5_streaming.barriers import Alignment, BarrierTask
from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    BadCheckpoint,
    Complete,
    Decline,
    Interval,
    Overdue,
    Snapshot,
    Trigger,
    belongs_in_checkpoint,
    complete_key,
    copy_of,
    job_prefix,
    number_of,
    pack,
    part_key,
    unpack,
)
from labs.lab5_streaming.coordinator import Coordinator
from labs.lab5_streaming.stream import Barrier, Channel, Element
from labs.lab5_streaming.unaligned import UnalignedTask

aligned, coordinating, unaligned = Variants("D1"), Variants("D2"), Variants("D3")


class Later(Timer, frozen=True):
    """The timer that runs a deferred step of a checkpoint."""

    checkpoint: int


@aligned()
class SendsBeforeItStores(BarrierTask):
    """A task that forwards the barrier after taking its snapshot but before storing it."""

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        snapshot = self.snapshot_task()
        self.broadcast(Barrier(checkpoint))
        self.store_task_snapshot(checkpoint, snapshot)


@aligned()
class AcknowledgesTwice(BarrierTask):
    """A task that acknowledges each checkpoint twice."""

    def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
        super().store_task_snapshot(checkpoint, snapshot)
        if self.store.exists(part_key(self.config.job, checkpoint, self.address)):
            self.send(self.config.coordinator, Acknowledge(checkpoint, snapshot.is_over))


@aligned()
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


@aligned()
class CutsALittleLater(BarrierTask):
    """A source that keeps reading for 3 ms after the trigger, and then takes its snapshot and sends the barrier."""

    def on_trigger(self, trigger: Trigger) -> None:
        self.set_timer(Later(trigger.checkpoint), 3 * MS)

    def on_later(self, timer: Later) -> None:
        self.snapshot_and_forward_barrier(timer.checkpoint)


@aligned()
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


@aligned()
class NoBarrierAfterDecline(BarrierTask):
    """A task that does not forward the barrier of a checkpoint that it declines, because the coordinator will abort
    it.
    """

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        self.store_task_snapshot(checkpoint, self.snapshot_task())
        if self.store.exists(part_key(self.config.job, checkpoint, self.address)):
            self.broadcast(Barrier(checkpoint))


@aligned()
class KeepsTimersLatestFirst(BarrierTask):
    """A task whose snapshots list timers and ended inputs in reverse order."""

    def snapshot_task(self) -> Snapshot:
        found = super().snapshot_task()
        return structs.replace(
            found, timers=found.timers[::-1], alarms=found.alarms[::-1], ended=found.ended[::-1]
        )


@aligned()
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


@coordinating()
class CountsByTens(Coordinator):
    """A coordinator that uses the checkpoint IDs 10, 20, 30 and so on."""

    def on_interval(self, timer: Interval) -> None:
        self.checkpoint_id += 9
        super().on_interval(timer)


@coordinating()
class LooksForItsNumber(Coordinator):
    """A coordinator that scans the store for the highest used ID before every checkpoint."""

    def on_interval(self, timer: Interval) -> None:
        used = map(number_of, self.store.keys(job_prefix(self.config.job)))
        self.checkpoint_id = max([self.checkpoint_id, *used])
        super().on_interval(timer)


@coordinating()
class ReservesItsNumber(Coordinator):
    """A coordinator that reserves each ID in the store before using it, and deletes the reservation with the
    checkpoint.
    """

    def on_interval(self, timer: Interval) -> None:
        self.store.put_if_absent(
            f"{job_prefix(self.config.job)}begun/{self.checkpoint_id + 1:08}", b""
        )
        super().on_interval(timer)


@coordinating()
class DeletesALittleLater(Coordinator):
    """A coordinator that lists the tasks in the completion marker, and deletes old checkpoints 5 ms after writing
    it.
    """

    def complete(self) -> None:
        config = self.config
        self.cancel_timer(Overdue(self.checkpoint_id))
        self.store.put_if_absent(
            complete_key(config.job, self.checkpoint_id), " ".join(config.tasks).encode()
        )
        self.send_to_tasks(config.tasks[::-1], Complete(self.checkpoint_id))
        self.set_timer(Later(self.checkpoint_id), 5 * MS)
        if not self.all_finished:
            self.set_timer(Interval(), config.interval)

    def on_later(self, timer: Later) -> None:
        for key in self.store.keys(job_prefix(self.config.job)):
            if number_of(key) < timer.checkpoint:
                self.store.delete(key)


@coordinating()
class BelievesTheStore(Coordinator):
    """A coordinator that checks the store at each Acknowledge, and treats every stored snapshot as acknowledged."""

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        job, number = self.config.job, self.checkpoint_id
        for task in sorted(self.awaiting_acks):
            if self.store.exists(key := part_key(job, number, task)):
                part = unpack(self.store.get(key), job, number, task)
                super().on_acknowledge(Acknowledge(number, part.is_over), task)


@coordinating()
class SweepsAtEachStart(Coordinator):
    """A coordinator that deletes all checkpoints when the job starts, except the restored one and the highest ID."""

    def job_runs(self) -> None:
        super().job_runs()
        keys = self.store.keys(job_prefix(self.config.job))
        needed = (self.find_checkpoint_to_restore(), max(map(number_of, keys), default=0))
        for key in keys:
            if number_of(key) not in needed:
                self.store.delete(key)


@coordinating()
class SaysWhatBecameOfThem(Coordinator):
    """A coordinator that sends Abort when the job fails, and sends Complete for the restored checkpoint after a
    restart.
    """

    def on_disconnect(self, peer: Address) -> None:
        if self.awaiting_acks:
            self.send_to_tasks(
                tuple(sorted(self.connected_task_addresses - {peer})), Abort(self.checkpoint_id)
            )
        super().on_disconnect(peer)

    def job_runs(self) -> None:
        super().job_runs()
        if restored := self.find_checkpoint_to_restore():
            self.send_to_tasks(self.config.tasks, Complete(restored))


@coordinating()
class RestsAfterTheEnd(Coordinator):
    """A coordinator that only deletes old checkpoints if the restored checkpoint shows that all tasks have finished."""

    def job_runs(self) -> None:
        job, number = self.config.job, self.find_checkpoint_to_restore()
        self.all_finished = number > 0 and all(
            unpack(self.store.get(part_key(job, number, task)), job, number, task).is_over
            for task in self.config.tasks
        )
        if self.all_finished:
            self.checkpoint_id = number
            self.complete()
        else:
            super().job_runs()


@unaligned()
class ReportsItsPartTwice(UnalignedTask):
    """A task that acknowledges each checkpoint twice."""

    def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
        super().store_task_snapshot(checkpoint, snapshot)
        self.send(self.config.coordinator, Acknowledge(checkpoint, snapshot.is_over))


@unaligned()
class StoresChannelByChannel(UnalignedTask):
    """A task that sorts in-flight elements by channel, in reverse. Only the order within a channel matters."""

    def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
        inputs, outputs = (
            tuple(sorted(side, key=lambda one: one[0], reverse=True))
            for side in (snapshot.inputs, snapshot.outputs)
        )
        super().store_task_snapshot(
            checkpoint, structs.replace(snapshot, inputs=inputs, outputs=outputs)
        )


@unaligned()
class RecordsWhatItReads(UnalignedTask):
    """A task that records in-flight input as it reads it, and adds a channel's queue when that channel's barrier
    arrives.
    """

    def arrived(self, channel: Channel, element: Element) -> None:
        if not isinstance(element, Barrier):
            BarrierTask.arrived(self, channel, element)
            return
        number = element.checkpoint
        if number > self.alignment.checkpoint:
            self.pending_snapshot, self.in_flight_inputs = self.start_snapshot(number), []
        if self.pending_snapshot is not None and number >= self.alignment.checkpoint:
            self.in_flight_inputs += [
                (channel, one) for one in self.inputs[channel].queue if belongs_in_checkpoint(one)
            ]
            if self.alignment.barrier(channel, number):
                part, self.pending_snapshot = self.pending_snapshot, None
                self.store_task_snapshot(
                    number, structs.replace(part, inputs=tuple(self.in_flight_inputs))
                )

    def handle(self, channel: Channel, element: Element) -> None:
        if (
            self.pending_snapshot is not None
            and channel not in self.alignment.barrier_channels
            and belongs_in_checkpoint(element)
        ):
            self.in_flight_inputs.append((channel, element))
        super().handle(channel, element)


@unaligned()
class FinishesWhatWasGivenUp(UnalignedTask):
    """A task that ignores Abort. This is safe because it blocks no channel, and a late snapshot is never restored."""

    def on_abort(self, abort: Abort) -> None:
        """Do nothing. Recording ends with the checkpoint's last barrier, or with the next checkpoint's first."""


@unaligned()
class DeclinesWhatIsOvertaken(UnalignedTask):
    """A task that declines the checkpoint it is recording when a newer one starts. The older one is already aborted."""

    def receive_barrier(self, channel: Channel, checkpoint: int) -> None:
        if self.pending_snapshot is not None and checkpoint > self.alignment.checkpoint:
            self.send(self.config.coordinator, Decline(self.alignment.checkpoint, "overtaken"))
        super().receive_barrier(channel, checkpoint)


@unaligned()
class SendsTheBarrierInLineToo(UnalignedTask):
    """A task that sends each barrier ahead of its output queue and again at the end. Receivers ignore the duplicate."""

    def start_snapshot(self, checkpoint: int) -> Snapshot:
        found = super().start_snapshot(checkpoint)
        self.broadcast(Barrier(checkpoint))
        return found


@unaligned()
class KeepsItsDraftInTheStore(UnalignedTask):
    """A task that keeps its unfinished snapshot in the store instead of in memory, under the checkpoint's ID."""

    def start_snapshot(self, checkpoint: int) -> Snapshot:
        found = super().start_snapshot(checkpoint)
        try:
            draft = pack(self.config.job, checkpoint, self.address, found)
        except BadCheckpoint:
            return found
        self.store.put_if_absent(self.draft_key(checkpoint), draft)
        return Snapshot()

    def store_task_snapshot(self, checkpoint: int, snapshot: Snapshot) -> None:
        if self.store.exists(key := self.draft_key(checkpoint)):
            draft = unpack(self.store.get(key), self.config.job, checkpoint, self.address)
            snapshot = structs.replace(draft, inputs=snapshot.inputs)
        super().store_task_snapshot(checkpoint, snapshot)

    def draft_key(self, checkpoint: int) -> str:
        return f"{job_prefix(self.config.job)}draft/{checkpoint:08}/{self.address}"


@unaligned()
class SourceStoresFirst(UnalignedTask):
    """A source that stores its snapshot before it sends its barriers. Both happen in one step, so the cut is the
    same.
    """

    def on_trigger(self, trigger: Trigger) -> None:
        waiting = [
            (to, one)
            for to, end in self.outputs.items()
            for one in end.queue
            if belongs_in_checkpoint(one)
        ]
        self.store_task_snapshot(
            trigger.checkpoint, structs.replace(self.snapshot_task(), outputs=tuple(waiting))
        )
        for channel in reversed(self.outputs):
            self.transmit(channel, Barrier(trigger.checkpoint))


class React(Timer, frozen=True):
    """The timer that handles a deferred Abort or Decline."""

    checkpoint: int


@aligned(replaces="barriers:BarrierTask")
class ReactsAsLateAsAllowed(StoresInTheBackground):
    """A task that takes the allowed 20 ms to acknowledge a checkpoint, and to resume reading after an Abort."""

    def snapshot_and_forward_barrier(self, checkpoint: int) -> None:
        super().snapshot_and_forward_barrier(checkpoint)
        self.set_timer(Later(checkpoint), 20 * MS)

    def on_abort(self, abort: Abort) -> None:
        self.set_timer(React(abort.checkpoint), 20 * MS)

    def on_react(self, timer: React) -> None:
        super().on_abort(Abort(timer.checkpoint))


@coordinating()
class ActsAsLateAsAllowed(Coordinator):
    """A coordinator that adds the allowed 20 ms to the interval, to the timeout and to its reaction to a Decline."""

    declined: int

    def on_start(self) -> None:
        self.declined = 0
        super().on_start()

    def set_timer(self, timer: Timer, after: int) -> None:
        super().set_timer(
            timer, after + 20 * MS if isinstance(timer, Interval | Overdue) else after
        )

    def on_decline(self, said: Decline, sender: Address) -> None:
        if said.checkpoint > self.declined:
            self.declined = said.checkpoint
            self.set_timer(React(said.checkpoint), 20 * MS)

    def on_react(self, timer: React) -> None:
        self.abort_checkpoint(timer.checkpoint)


@coordinating()
class StartsAsOftenAsAllowed(Coordinator):
    """A coordinator that measures the interval from the start of the previous checkpoint, the limit of CP-C1."""

    started_at: int | None

    def on_start(self) -> None:
        self.started_at = None
        super().on_start()

    def job_runs(self) -> None:
        self.started_at = None
        super().job_runs()

    def on_interval(self, timer: Interval) -> None:
        self.started_at = self.monotonic()
        super().on_interval(timer)

    def set_timer(self, timer: Timer, after: int) -> None:
        if isinstance(timer, Interval) and self.started_at is not None:
            after = max(0, self.started_at + after - self.monotonic())
        super().set_timer(timer, after)
