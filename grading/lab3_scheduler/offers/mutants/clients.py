"""Mutants of the agent, the framework and the job scheduler."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import structs

from distlab.core import Address, JobOutcome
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

# -- Agents ------------------------------------------------------------------------------------------------------


@mutant("ME-S4", code="m8")
class TellsItOnce(Agent):
    """The agent reports an attempt's end only once and forgets it without waiting for the acknowledgement."""

    def on_beat(self) -> None:
        super().on_beat()
        over = [name for name, each in self.attempts.items() if each.is_over]
        for name in over:
            del self.attempts[name]
            self.forgotten.add(name)


@mutant("ME-S4")
class LatestNewsFirst(Agent):
    """The agent sends status updates newest first, so an attempt's end is reported before RUNNING."""

    def on_beat(self) -> None:
        for attempt in self.attempts.values():
            attempt.unacknowledged.reverse()
        super().on_beat()

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        super().on_acknowledge(known, framework)


@mutant("ME-S4", source="apache/mesos f0be23765")
class RevokesWhatHasEnded(Agent):
    """The agent revokes an attempt that has already ended, so it reports two final states."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        for name in orders.revoke:
            attempt = self.attempts.get(name)
            if attempt is not None and p.State.REVOKED not in attempt.unacknowledged:
                attempt.is_over = False
        super().on_orders(orders, master)


@mutant("ME-S2")
class ObeysAnyMaster(Agent):
    """The agent obeys orders from a replaced master, so it launches tasks that the new master does not know about."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        epoch = self.epoch
        super().on_orders(structs.replace(orders, epoch=max(epoch, orders.epoch)), master)


@mutant("ME-S3", kind="cost")
class EndsWithItsMaster(Agent):
    """The agent kills all its tasks when a new master takes over."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        if orders.life == self.life and orders.epoch > self.epoch:
            for attempt in self.attempts.values():
                self.cancel_job(RunAttempt(attempt.launch))
            self.attempts = {}
        super().on_orders(orders, master)


@mutant("ME-S2")
class RunsItAgain(Agent):
    """The agent forgets an attempt once its end is acknowledged, so a delayed order launches it again."""

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        super().on_acknowledge(known, framework)
        self.forgotten.clear()


@mutant("ME-S2")
class AShortMemory(Agent):
    """The agent forgets its finished attempts whenever there are more than 64, so a delayed order launches one
    again.
    """

    def on_acknowledge(self, known: p.Acknowledge, framework: Address) -> None:
        if len(self.forgotten) > 64:
            self.forgotten.clear()
        super().on_acknowledge(known, framework)


@mutant("ME-S2")
class TheSameLife(Agent):
    """The agent does not count its incarnations, so the master cannot tell that it has restarted."""

    def on_start(self) -> None:
        super().on_start()
        self.life = 1


@mutant("ME-S2")
class OnlyOneMoreLife(Agent):
    """The agent's incarnation number never exceeds 2, so after a second restart it accepts orders for its previous
    incarnation.
    """

    def on_start(self) -> None:
        super().on_start()
        self.life = min(self.life, 2)


@mutant("ME-S3")
class OrdersForTheDead(Agent):
    """The agent obeys orders for an earlier incarnation, so it launches tasks that have been reported as LOST."""

    def on_orders(self, orders: p.Orders, master: Address) -> None:
        super().on_orders(structs.replace(orders, life=self.life), master)


@mutant("ME-S1")
class RevokedOnPaper(Agent):
    """The agent reports an attempt as revoked without killing its process."""

    def cancel_job(self, job) -> None:
        """Nothing."""

    def on_run_attempt(self, job: RunAttempt, outcome: JobOutcome) -> None:
        attempt = self.attempts.get(job.launch.id)
        if attempt is not None and not attempt.is_over:
            super().on_run_attempt(job, outcome)


# -- Frameworks --------------------------------------------------------------------------------------------------


@mutant("ME-L1")
class AcceptsOnce(Framework):
    """The framework sends each Accept only once, so it waits forever if that message is lost."""

    def send_heartbeat(self) -> None:
        before = self.attempts
        self.attempts = {name: each for name, each in before.items() if each.is_running}
        super().send_heartbeat()
        self.attempts = before


@mutant("ME-C1")
class AcceptsForEver(Framework):
    """After any task has failed, the framework keeps resending Accept for tasks that are already running."""

    is_worried: bool

    def on_start(self) -> None:
        super().on_start()
        self.is_worried = False

    def end_attempt(self, name: str, is_done: bool) -> None:
        self.is_worried = self.is_worried or not is_done
        super().end_attempt(name, is_done)

    def send_heartbeat(self) -> None:
        super().send_heartbeat()
        for attempt in self.attempts.values() if self.is_worried else ():
            if attempt.is_running:
                accept = p.Accept(attempt.offer, attempt.agent, (attempt.launch,))
                self.send(Address(self.config.master), accept)


@mutant("ME-L1")
class BelievesInSilence(Framework):
    """The framework does not list its running attempts in Subscribe, so the master can never report them as LOST."""

    def send(self, to: Address, message: object) -> None:
        if isinstance(message, p.Subscribe):
            message = structs.replace(message, running=())
        super().send(to, message)  # type: ignore[arg-type]


@mutant("ME-L1")
class SubscribesOnce(Framework):
    """The framework sends Subscribe only when its contents change, so a new master never learns of it."""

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
    """The framework holds on to an offer that it cannot use instead of declining it."""

    def send(self, to: Address, message: object) -> None:
        if not isinstance(message, p.Decline) or self.job is None or not self.job.wants():
            super().send(to, message)  # type: ignore[arg-type]


@mutant("ME-L1", kind="safety")
class LostIsDone(Framework):
    """The framework treats a failed or lost attempt as a completed task."""

    def on_update(self, update: p.Update, master: Address) -> None:
        is_over = update.state not in (p.State.RUNNING, p.State.DONE)
        super().on_update(update, master)
        if is_over and self.job is not None and self.ticket is not None:
            self.job.waiting.clear()


@mutant("ME-S4", kind="cost")
class KnowsItAlready(Framework):
    """The framework does not acknowledge duplicate updates, so the agent repeats one forever if the first
    acknowledgement is lost.
    """

    def on_update(self, update: p.Update, master: Address) -> None:
        attempt = self.attempts.get(update.id)
        is_old = attempt is None or (attempt.is_running and update.state is p.State.RUNNING)
        if not is_old or update.state is p.State.LOST:
            super().on_update(update, master)


# -- The job scheduler -------------------------------------------------------------------------------------------


@mutant("ME-C2", kind="safety")
class MemoryAlone(JobScheduler):
    """The job scheduler checks memory but not vcores, so it chooses more tasks than the offer can hold."""

    def place(self, node: str, room: Resources, label: str, most: int = MANY) -> list[Task]:
        return super().place(node, structs.replace(room, vcores=1 << 20), label, most)


@mutant("ME-C2", kind="safety")
class SaysItInTheAsk(JobScheduler):
    """The job scheduler ignores ``apart``, so it puts several of the job's tasks on one machine."""

    def __init__(self, tasks: Sequence[Task], apart: bool = False) -> None:
        super().__init__(tasks, False)


@mutant("ME-L1", kind="safety")
class ForgetsTheLost(JobScheduler):
    """The job scheduler treats a task as done whenever its attempt ends, even if the attempt failed."""

    def ended(self, name: str, is_done: bool) -> None:
        super().ended(name, True)


@mutant("ME-C2")
class FirstThatFits(JobScheduler):
    """The job scheduler takes tasks in list order and ignores priority, data locality and size."""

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
