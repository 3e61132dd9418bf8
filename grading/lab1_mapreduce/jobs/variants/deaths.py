"""Correct implementations of part 1C that the grader must accept."""

from __future__ import annotations

from collections import Counter

from distlab.core import MS, SECOND, Address, Message, Store, Timer
from distlab.grade.mutants import Variants
from labs.lab1_mapreduce import (
    commit,
    protocol,
    recovery,
)
from labs.lab1_mapreduce.master import AttemptSilent, LastReply, Master, WorkerSilent
from labs.lab1_mapreduce.tasks import Accepted
from labs.lab1_mapreduce.worker import Beat, Poll, Worker

variant = Variants("C")


@variant(replaces="commit:commit")
def puts_what_it_has_written(store: Store, attempt: protocol.Attempt) -> bool:
    """Commits the output with ``put_if_absent`` instead of ``rename``."""
    aside = commit.private_name(attempt)
    if not store.exists(aside):  # the job has finished
        return False
    is_first = store.put_if_absent(protocol.part_key(attempt.job, attempt.task), store.get(aside))
    store.delete(aside)
    return is_first


@variant()
class SavesTwice(Master):
    """Writes each checkpoint twice."""

    def save(self) -> None:
        super().save()
        super().save()


@variant()
class SweepsAtEachStart(Worker):
    """Deletes the leftover files of reduce attempts whenever the worker starts."""

    def on_start(self) -> None:
        for path in self.disk.files():
            if "/reduce-" in path:
                self.disk.delete(path)
        super().on_start()


@variant()
class BeatsWhenItWorks(Worker):
    """Sends heartbeats only while it runs an attempt. An idle worker's requests for work renew its lease."""

    def on_beat(self, _: Beat) -> None:
        if self.config.heartbeat is not None:
            self.set_timer(Beat(), self.config.heartbeat)
            if self.order is not None:
                for master in self.config.masters:
                    self.send(Address(master), protocol.Heartbeat(self.order.attempt))


@variant(replaces="commit:commit")
def leaves_what_came_second(store: Store, attempt: protocol.Attempt) -> bool:
    """Does not delete the private object of an attempt whose commit was rejected."""
    return store.rename(commit.private_name(attempt), protocol.part_key(attempt.job, attempt.task))


class Stop(Timer, frozen=True):
    """A timer that fires when the worker should stop an abandoned attempt."""

    attempt: protocol.Attempt


@variant()
class StopsInGoodTime(Worker):
    """Stops an attempt three quarters of a lease after it receives ``Abandon``."""

    told: set[protocol.Attempt]

    def on_start(self) -> None:
        self.told = set()
        super().on_start()

    def on_abandon(self, abandon: protocol.Abandon, master: Address) -> None:
        if abandon.attempt not in self.told:
            self.told.add(abandon.attempt)
            self.set_timer(Stop(abandon.attempt), 150 * MS)

    def on_stop(self, stop: Stop) -> None:
        super().on_abandon(protocol.Abandon(stop.attempt), Address(stop.attempt.master))


class Sweep(Timer, frozen=True):
    """A timer that fires when the master should check for expired leases."""


@variant()
class SweepsItsLeases(Master):
    """Scans a table of leases four times per lease duration, and so detects dead workers slightly later."""

    signs: dict[Address | protocol.Attempt, int]
    """The time of the last sign of life from each worker and each attempt."""

    def on_start(self) -> None:
        self.signs = {}
        super().on_start()
        self.on_sweep(Sweep())

    def renew_worker_lease(self, worker: Address) -> None:
        self.signs[worker] = self.monotonic()

    def renew_attempt_lease(self, attempt: protocol.Attempt) -> None:
        self.signs[attempt] = self.monotonic()

    def on_sweep(self, sweep: Sweep) -> None:
        if (lease := self.config.lease) is None:
            return
        self.set_timer(sweep, lease // 4)
        for silent in [who for who, at in self.signs.items() if self.monotonic() - at > lease]:
            del self.signs[silent]
            if isinstance(silent, protocol.Attempt):
                self.on_attempt_silent(AttemptSilent(silent))
            else:
                self.on_worker_silent(WorkerSilent(silent))


@variant()
class TakesNoAttemptBack(Master):
    """Sends ``Abandon`` for an attempt whose lease has expired, even if the task has not been reassigned yet."""

    def on_heartbeat(self, beat: protocol.Heartbeat, worker: Address) -> None:
        attempt = beat.attempt
        if attempt is None or attempt.master != self.address or self.is_running(attempt):
            super().on_heartbeat(beat, worker)
        else:
            self.renew_worker_lease(worker)
            self.send(worker, protocol.Abandon(attempt))


@variant(replaces="worker:Worker")
class StopsAsLateAsAllowed(StopsInGoodTime):
    """Stops an attempt a full lease (200 ms) after it receives ``Abandon``, and asks for work 1 s after that."""

    rests_until: int

    def on_start(self) -> None:
        self.rests_until = 0
        super().on_start()

    def on_abandon(self, abandon: protocol.Abandon, master: Address) -> None:
        if abandon.attempt not in self.told:
            self.told.add(abandon.attempt)
            self.set_timer(Stop(abandon.attempt), 200 * MS)

    def on_stop(self, stop: Stop) -> None:
        if self.order is not None and self.order.attempt == stop.attempt:
            self.rests_until = self.monotonic() + SECOND
        super().on_stop(stop)

    def ask(self) -> None:
        if self.monotonic() < self.rests_until:
            self.set_timer(Poll(), self.rests_until - self.monotonic())
        else:
            super().ask()


@variant()
class ReactsAsLateAsAllowed(Master):
    """Uses the limits of MR-S5: it sends ``Abandon`` only after the fourth heartbeat that names an obsolete attempt,
    and believes that an output is lost only after 950 ms of reports, which leaves 50 ms to reassign the task.
    """

    obsolete_beats: Counter[protocol.Attempt]
    first_reported: dict[protocol.Attempt, int]

    def on_start(self) -> None:
        self.obsolete_beats = Counter()
        self.first_reported = {}
        super().on_start()

    def on_output_lost(self, lost: protocol.OutputLost, worker: Address) -> None:
        now = self.monotonic()
        if now - self.first_reported.setdefault(lost.output, now) >= 950 * MS:
            super().on_output_lost(lost, worker)
            return
        self.renew_worker_lease(worker)
        if (table := self.table_of(lost.attempt)) is not None:
            recovery.attempt_died(table, lost.attempt)
        self.send(worker, protocol.Noted(lost.attempt, accepted=False))

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, protocol.Abandon):
            self.obsolete_beats[message.attempt] += 1
            if self.obsolete_beats[message.attempt] < 4:
                return
        super().send(to, message)


class Flush(Timer, frozen=True):
    """A timer that fires when the master should send its batch of acknowledgements."""


@variant()
class RepliesFromTimers(Master):
    """Holds a request for which it has no task, and replies as soon as a report or an expired lease frees one. Only
    every fourth copy of the request gets ``Idle``. Acknowledgements leave in batches, up to 15 ms late.
    """

    held: Counter[Address]
    """For each worker whose request is held, the number of copies that have arrived."""
    batch: list[tuple[Address, Message]]

    def on_start(self) -> None:
        self.held, self.batch = Counter(), []
        super().on_start()

    def send(self, to: Address, message: Message) -> None:
        if isinstance(message, protocol.Noted):
            if not self.batch:
                self.set_timer(Flush(), 15 * MS)
            self.batch.append((to, message))
        elif isinstance(message, protocol.Idle) and self.held[to] < 3:
            self.held[to] += 1
        else:
            self.held.pop(to, None)
            super().send(to, message)

    def on_flush(self, _: Flush) -> None:
        for to, message in self.batch:
            super().send(to, message)
        self.batch = []
        self.serve_held_requests()

    def on_worker_silent(self, timer: WorkerSilent) -> None:
        self.held.pop(timer.worker, None)
        super().on_worker_silent(timer)
        self.serve_held_requests()

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        super().on_attempt_silent(timer)
        self.serve_held_requests()

    def serve_held_requests(self) -> None:
        for worker in list(self.held):
            request = self.last_replies[worker].request
            if (order := self.order_for(worker, request)) is not None:
                self.last_replies[worker] = LastReply(request, order)
                self.send(worker, order)


@variant()
class InfersLosses(Master):
    """Treats a restarted worker as dead, and replaces the running reducers when a map output is lost. It also looks
    in the store for the output of a silent attempt.
    """

    def on_ask(self, ask: protocol.Ask, worker: Address) -> None:
        last = self.last_replies.get(worker)
        if last is not None and ask.request[0] > last.request[0]:
            self.on_worker_silent(WorkerSilent(worker))
        super().on_ask(ask, worker)

    def save(self) -> None:
        super().save()
        for table in self.tables.values():
            if not table.all_maps_completed:
                for task in table.reduces:
                    task.running.clear()

    def on_attempt_silent(self, timer: AttemptSilent) -> None:
        attempt = timer.attempt
        is_reducing = attempt.phase == "reduce" and self.is_running(attempt)
        if is_reducing and commit.is_committed(self.store, attempt):
            worker = self.tables[attempt.job].task(attempt).running[attempt].worker
            self.record_completion(Accepted(attempt, worker), ())
        super().on_attempt_silent(timer)


@variant()
class AvoidsNeedlessWork(Worker):
    """Reports a reduce task as soon as its output is in the store, and deletes a rejected map output. Its heartbeats
    name an attempt only to that attempt's master, but until the report is acknowledged. It leaves ``Gone`` to the
    fetch timeout.
    """

    def on_beat(self, beat: Beat) -> None:
        if self.config.heartbeat is None:
            return
        self.set_timer(beat, self.config.heartbeat)
        named = {attempt.master: attempt for attempt in self.reports}
        if self.order is not None:
            attempt = self.order.attempt
            named[attempt.master] = attempt
            if attempt.phase == "reduce" and commit.is_committed(self.store, attempt):
                if self.job is not None:
                    self.cancel_job(self.job)
                self.report(protocol.ReduceDone(attempt))
        for master in self.config.masters:
            self.send(Address(master), protocol.Heartbeat(named.get(master)))

    def on_noted(self, noted: protocol.Noted, master: Address) -> None:
        if noted.attempt in self.reports and not noted.accepted:
            for path in self.disk.files(f"{noted.attempt.path}/"):
                self.disk.delete(path)
        super().on_noted(noted, master)

    def on_gone(self, gone: protocol.Gone, holder: Address) -> None:
        """Keep requesting the output."""
