"""Correct implementations of part 6E2 that the grader must accept."""

from __future__ import annotations

from distlab.core import MS, Address, Message
from distlab.grade.mutants import Variants
from grading.lab6_coordination.patterns.variants.common import Moment
from labs.lab6_coordination.items import Applied, Done, Leased, Put, Take
from labs.lab6_coordination.work_queue import Again, Queue, RunOut, Worker

variant = Variants("E2")


@variant()
class NewestFirst(Queue):
    """Hands out the item that became ready most recently."""

    def on_take(self, take: Take, worker: Address) -> None:
        self.ready.reverse()
        super().on_take(take, worker)
        self.ready.reverse()


@variant()
class LeasesAMomentLater(Queue):
    """Sends ``Leased`` 15 ms after it grants the lease."""

    held: list[tuple[Address, Message]]

    def send(self, to: Address, message: Message) -> None:
        if not isinstance(message, Leased):
            super().send(to, message)
            return
        self.held = [*getattr(self, "held", ()), (to, message)]
        self.set_timer(Moment(self.random.getrandbits(40)), 15 * MS)

    def on_moment(self, moment: Moment) -> None:
        super().send(*self.held.pop(0))


@variant()
class LeasesWithAMargin(Queue):
    """Waits 40 ms longer than the lease duration before it hands an item out again."""

    def _lease(self, item: str, attempt: int, worker: Address) -> None:
        super()._lease(item, attempt, worker)
        self.set_timer(RunOut(item), self.config.lease + 40 * MS)


@variant()
class KeepsDoneInMemory(Queue):
    """Does not persist ``Done``. After a crash, the item is processed again, and the sink ignores the duplicate."""

    def on_done(self, done: Done, worker: Address) -> None:
        self.attempts[done.item] = None


@variant()
class RemembersIdleWorkers(Queue):
    """Remembers a ``Take`` that arrives while no item is ready, and replies to it when an item arrives."""

    idle: Address | None
    woken: dict[Address, int]

    def on_start(self) -> None:
        self.idle, self.woken = None, {}
        super().on_start()

    def on_take(self, take: Take, worker: Address) -> None:
        if worker in self.woken and self.monotonic() < self.woken[worker] + 10 * MS:
            return  # This Take has crossed the Leased, so the worker is no longer idle.
        self.idle = None if self.ready else worker
        super().on_take(take, worker)

    def on_put(self, put: Put, producer: Address) -> None:
        super().on_put(put, producer)
        if self.ready and (worker := self.idle):
            self.on_take(Take(), worker)
            self.woken[worker] = self.monotonic()


@variant()
class SaysDoneTwice(Worker):
    """Sends ``Done`` twice, in case one copy is lost."""

    def on_applied(self, applied: Applied, sink: Address) -> None:
        super().on_applied(applied, sink)
        self.send(self.config.queue, Done(applied.key))


@variant()
class DropsItsItemForANewOne(Worker):
    """Drops an item whose effect is unacknowledged when a new item arrives. The dropped item's lease then expires."""

    def on_leased(self, leased: Leased, queue: Address) -> None:
        if self.effect is not None:
            self.item, self.effect = None, None
        super().on_leased(leased, queue)


@variant()
class KeysOfItsOwn(Worker):
    """Uses an idempotency key that differs from the item's name but is the same in every attempt."""

    def _key(self, item: str, output: str) -> str:
        return item.encode().hex()


@variant()
class LeasesAsBrieflyAsAllowed(Queue):
    """Hands an item out again after ``config.lease`` minus 20 ms."""

    def set_timer(self, timer, after):
        super().set_timer(timer, after - 20 * MS if after == self.config.lease else after)


@variant()
class PollsRarely(Worker):
    """Sends ``Take`` every 145 ms. With two messages and a sync, it is idle for up to 149 of the allowed 150 ms."""

    def on_again(self) -> None:
        super().on_again()
        if self.item is None:
            self.set_timer(Again(), 145 * MS)
