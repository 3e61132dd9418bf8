"""Mutants of agents, of frameworks, and of what schedules a job's tasks."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import structs

from distlab.core import Address
from distlab.grade.mutants import Mutants
from labs.lab3_scheduler import offers as p
from labs.lab3_scheduler.agent import (
    Agent,
    Beat,  # noqa: F401 - the handler's name means it
)
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.framework import Framework
from labs.lab3_scheduler.job_scheduler import MANY, JobScheduler
from labs.lab3_scheduler.scheduling import Resources
from labs.lab3_scheduler.working import RunAttempt

mutant = Mutants("F")

# -- agents -----------------------------------------------------------------------------------------------------------


@mutant("ME-S4", code="m8")
class TellsItOnce(Agent):
    """Says once how an attempt ended, and forgets it. Nobody has heard it."""

    def on_beat(self) -> None:
        super().on_beat()
        over = [name for name, each in self.attempts.items() if each.is_over]
        for name in over:
            del self.attempts[name]
            self.forgotten.add(name)


@mutant("ME-S4")
class LatestNewsFirst(Agent):
    """Reports how things are, not what has happened: that an attempt ended is told before it was told that it runs,
    and then that it runs."""

    def on_beat(self) -> None:
        for attempt in self.attempts.values():
            attempt.news.reverse()
        super().on_beat()

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        super().on_acknowledge(known, framework)


@mutant("ME-S2")
class ObeysAnyMaster(Agent):
    """Obeys whoever speaks: also a master that was replaced, and that nobody has told what it ordered."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        epoch = self.epoch
        super().on_orders(structs.replace(orders, epoch=max(epoch, orders.epoch)), master)


@mutant("ME-S3", kind="cost")
class EndsWithItsMaster(Agent):
    """Ends all that runs when there is a new master: that one has not ordered it."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        if orders.life == self.life and orders.epoch > self.epoch:
            for attempt in self.attempts.values():
                self.cancel_job(RunAttempt(attempt.launch))
            self.attempts = {}
        super().on_orders(orders, master)


@mutant("ME-S2")
class RunsItAgain(Agent):
    """Forgets an attempt when its framework knows how it ended. An order that comes late is a new one."""

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        super().on_acknowledge(known, framework)
        self.forgotten.clear()


@mutant("ME-S2")
class AShortMemory(Agent):
    """Forgets which attempts it has run whenever they are more than 64. An order that comes late is a new one."""

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        if len(self.forgotten) > 64:
            self.forgotten.clear()
        super().on_acknowledge(known, framework)


@mutant("ME-S2")
class TheSameLife(Agent):
    """Keeps no count of its lives. It has died, and the master waits for the reports of the one before."""

    def on_start(self) -> None:
        super().on_start()
        self.life = 1


@mutant("ME-S2")
class OnlyOneMoreLife(Agent):
    """Knows that it has lived before, and not how often: its third life is its second one, and gets what was ordered
    for that."""

    def on_start(self) -> None:
        super().on_start()
        self.life = min(self.life, 2)


@mutant("ME-S3")
class OrdersForTheDead(Agent):
    """Does what it is told, for whichever of its lives it was meant: that one's tasks are known to be lost."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        super().on_orders(structs.replace(orders, life=self.life), master)


@mutant("ME-S5")
class RevokedOnPaper(Agent):
    """Reports that an attempt was revoked, and lets it run."""

    def cancel_job(self, job) -> None:
        """Nothing."""


# -- frameworks -------------------------------------------------------------------------------------------------------


@mutant("ME-L1")
class AcceptsOnce(Framework):
    """Accepts an offer once, and waits. If that was lost, it waits for ever."""

    def speak(self) -> None:
        before = self.attempts
        self.attempts = {name: each for name, each in before.items() if each.is_running}
        super().speak()
        self.attempts = before


@mutant("ME-C1")
class AcceptsForEver(Framework):
    """Once something of it was lost, it accepts its offers again with each heartbeat, as long as their tasks run."""

    is_worried: bool

    def on_start(self) -> None:
        super().on_start()
        self.is_worried = False

    def over(self, name: str, is_done: bool) -> None:
        self.is_worried = self.is_worried or not is_done
        super().over(name, is_done)

    def speak(self) -> None:
        super().speak()
        for attempt in self.attempts.values() if self.is_worried else ():
            if attempt.is_running:
                accept = p.Accept(attempt.offer, attempt.agent, (attempt.launch,))
                self.send(Address(self.config.master), accept)


@mutant("ME-L1")
class BelievesInSilence(Framework):
    """Does not say what it takes for running, and so nobody can tell it that it is lost."""

    def send(self, to: Address, message: object) -> None:
        if isinstance(message, p.Subscribe):
            message = structs.replace(message, running=())
        super().send(to, message)  # type: ignore[arg-type]


@mutant("ME-L1")
class SubscribesOnce(Framework):
    """Says what has changed, and nothing that it has said before. The master it has said that to is dead."""

    last: p.Subscribe | None

    def on_start(self) -> None:
        super().on_start()
        self.last = None

    def send(self, to: Address, message: object) -> None:
        if isinstance(message, p.Subscribe):
            if message == self.last:
                return
            self.last = message
        super().send(to, message)  # type: ignore[arg-type]


@mutant("ME-C1")
class KeepsOffers(Framework):
    """Says nothing to an offer that is of no use now: it may be later."""

    def send(self, to: Address, message: object) -> None:
        if not isinstance(message, p.Decline) or self.job is None or not self.job.wants():
            super().send(to, message)  # type: ignore[arg-type]


@mutant("ME-L1", kind="safety")
class LostIsDone(Framework):
    """An attempt is over, so its task is done."""

    def on_update(self, update: p.Update, master: Address) -> None:
        is_over = update.state not in (p.State.RUNNING, p.State.DONE)
        super().on_update(update, master)
        if is_over and self.job is not None and self.ticket is not None:
            self.job.waiting.clear()


@mutant("ME-S4", kind="cost")
class KnowsItAlready(Framework):
    """Acknowledges what is news, and nothing that it knows already: the acknowledgement before was lost."""

    def on_update(self, update: p.Update, master: Address) -> None:
        attempt = self.attempts.get(update.id)
        is_old = attempt is None or (attempt.is_running and update.state is p.State.RUNNING)
        if not is_old or update.state is p.State.LOST:
            super().on_update(update, master)


# -- what schedules the tasks ------------------------------------------------------------------------------------------


@mutant("ME-C2", kind="safety")
class MemoryAlone(JobScheduler):
    """Takes tasks as long as there is memory. Processors are shared, it thinks, and the master refuses it all."""

    def place(self, node: str, room: Resources, label: str, most: int = MANY) -> list[Task]:
        return super().place(node, structs.replace(room, vcores=1 << 20), label, most)


@mutant("ME-C2", kind="safety")
class SaysItInTheAsk(JobScheduler):
    """Leaves it to the cluster to keep its tasks apart. No ask says that."""

    def __init__(self, tasks: Sequence[Task], apart: bool = False) -> None:
        super().__init__(tasks, False)


@mutant("ME-L1", kind="safety")
class ForgetsTheLost(JobScheduler):
    """Strikes a task off when its attempt is over, however it ended."""

    def ended(self, name: str, is_done: bool) -> None:
        super().ended(name, True)


@mutant("ME-C2")
class FirstThatFits(JobScheduler):
    """Takes tasks as they stand: neither the urgent nor the large have a place when their turn comes."""

    def place(self, node: str, room: Resources, label: str, most: int = MANY) -> list[Task]:
        before = dict(self.waiting)
        placed: list = []
        for name, task in before.items():
            if len(placed) < most and task.capability.fits(room):
                self.waiting = {name: task}
                found = super().place(node, room, label, 1)
                placed += found
                room = room.minus(task.capability) if found else room
        gone = {task.name for task in placed}
        self.waiting = {name: task for name, task in before.items() if name not in gone}
        return placed


_N, _F, _J = "agent:Agent", "framework:Framework", "job_scheduler:JobScheduler"
