"""Correct implementations of part 5D2 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS, Address, Message, Timer
from distlab.grade.mutants import Variants
from grading.lab5_streaming.checkpoints.variants.common import Later, React
from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    Complete,
    Decline,
    Interval,
    Overdue,
    complete_key,
    complete_prefix,
    job_prefix,
    number_of,
    part_key,
    unpack,
)
from labs.lab5_streaming.coordinator import Coordinator

variant = Variants("D2")


@variant()
class CountsByTens(Coordinator):
    """A coordinator that uses the checkpoint IDs 10, 20, 30 and so on."""

    def on_interval(self, timer: Interval) -> None:
        self.checkpoint_id += 9
        super().on_interval(timer)


@variant()
class LooksForItsNumber(Coordinator):
    """A coordinator that scans the store for the highest used ID before every checkpoint."""

    def on_interval(self, timer: Interval) -> None:
        used = map(number_of, self.store.keys(job_prefix(self.config.job)))
        self.checkpoint_id = max([self.checkpoint_id, *used])
        super().on_interval(timer)


@variant()
class ReservesItsNumber(Coordinator):
    """A coordinator that reserves each ID in the store before using it, and deletes the reservation with the
    checkpoint.
    """

    def on_interval(self, timer: Interval) -> None:
        self.store.put_if_absent(
            f"{job_prefix(self.config.job)}begun/{self.checkpoint_id + 1:08}", b""
        )
        super().on_interval(timer)


@variant()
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


@variant()
class BelievesTheStore(Coordinator):
    """A coordinator that checks the store at each Acknowledge, and treats every stored snapshot as acknowledged."""

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        job, number = self.config.job, self.checkpoint_id
        for task in sorted(self.awaiting_acks):
            if self.store.exists(key := part_key(job, number, task)):
                part = unpack(self.store.get(key), job, number, task)
                super().on_acknowledge(Acknowledge(number, part.is_over), task)


@variant()
class SweepsAtEachStart(Coordinator):
    """A coordinator that deletes all checkpoints when the job starts, except the restored one and the highest ID."""

    def job_runs(self) -> None:
        super().job_runs()
        keys = self.store.keys(job_prefix(self.config.job))
        needed = (self.find_checkpoint_to_restore(), max(map(number_of, keys), default=0))
        for key in keys:
            if number_of(key) not in needed:
                self.store.delete(key)


@variant()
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


@variant()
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


@variant()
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


@variant()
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


@variant()
class RepeatsItsAborts(Coordinator):
    """A coordinator that answers each late reply with another Abort, and aborts the interrupted checkpoint after a
    restart. It reserves its IDs in the store, so it can delete the snapshots of an aborted checkpoint.
    """

    aborted: set[int]

    def job_runs(self) -> None:
        super().job_runs()
        self.aborted = set()
        if self.checkpoint_id > self.find_checkpoint_to_restore():
            self.send_to_tasks(self.config.tasks, Abort(self.checkpoint_id))

    def on_interval(self, timer: Interval) -> None:
        reservation = f"{job_prefix(self.config.job)}begun/{self.checkpoint_id + 1:08}"
        self.store.put_if_absent(reservation, b"")
        super().on_interval(timer)

    def abort_checkpoint(self, checkpoint: int) -> None:
        super().abort_checkpoint(checkpoint)
        self.aborted.add(checkpoint)
        for task in self.config.tasks:
            self.store.delete(part_key(self.config.job, checkpoint, task))

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        if said.checkpoint in self.aborted:
            self.send(sender, Abort(said.checkpoint))
        super().on_acknowledge(said, sender)

    def on_decline(self, said: Decline, sender: Address) -> None:
        if said.checkpoint in self.aborted:
            self.send(sender, Abort(said.checkpoint))
        super().on_decline(said, sender)


@variant()
class NotifiesAtItsNextInterval(Coordinator):
    """A coordinator with the lecture's periodic timer, which fires first when the job starts and is ignored during a
    checkpoint. It sends Complete only at that timer or after 15 ms, and keeps three completed checkpoints.
    """

    unannounced: int = 0
    """The completed checkpoint of which the tasks have not been notified, or 0."""

    def job_runs(self) -> None:
        super().job_runs()
        self.on_interval(Interval())

    def job_failed(self) -> None:
        super().job_failed()
        self.unannounced = 0

    def on_interval(self, timer: Interval) -> None:
        self.set_timer(Interval(), self.config.interval)
        self.announce()
        if not self.awaiting_acks:
            super().on_interval(timer)

    def complete(self) -> None:
        job = self.config.job
        self.store.put_if_absent(complete_key(job, self.checkpoint_id), b"")
        retained = sorted(map(number_of, self.store.keys(complete_prefix(job))))[-3:]
        for key in self.store.keys(job_prefix(job)):
            if number_of(key) not in retained:
                self.store.delete(key)
        self.unannounced = self.checkpoint_id
        self.set_timer(Later(self.checkpoint_id), 15 * MS)
        if self.all_finished:
            self.cancel_timer(Interval())

    def on_later(self, timer: Later) -> None:
        self.announce()

    def announce(self) -> None:
        if self.unannounced:
            self.send_to_tasks(self.config.tasks, Complete(self.unannounced))
            self.unannounced = 0


class SendOutbox(Timer, frozen=True):
    pass


@variant()
class EmptiesItsOutboxPeriodically(Coordinator):
    """Sends all its messages from a timer that fires every 4 ms."""

    unsent: list[tuple[Address, Message]]

    def on_start(self) -> None:
        self.unsent = []
        self.set_timer(SendOutbox(), 4 * MS)
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        self.unsent.append((to, message))

    def on_send_outbox(self, timer: SendOutbox) -> None:
        self.set_timer(timer, 4 * MS)
        for to, message in self.unsent:
            super().send(to, message)
        self.unsent.clear()

    def job_failed(self) -> None:
        self.unsent.clear()
        super().job_failed()
