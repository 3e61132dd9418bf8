"""A framework: accepts the part of each offer that its job can use, and retries lost attempts (part 3F).

Theory of operation. An attempt at a task is *starting* until somebody has heard of it, then *running*, then over.
While it is starting, the ``Accept`` that names it is repeated: either the master has launched it, and its agent will
say so, or it has not, and will say ``LOST``. What runs is named in every ``Subscribe``, for the same reason: if its
machine has died, or the master was replaced before it passed the launch on, nobody else would ever tell us. An update
is news once: attempts have names, and what is over is not in the table any more.
"""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Node, Ok, Ticket, Timer
from labs.lab3_scheduler.job_scheduler import JobScheduler
from labs.lab3_scheduler.offers import (
    Accept,
    Acknowledge,
    Belief,
    Decline,
    FrameworkConfig,
    Launch,
    Offer,
    Rescinded,
    RunJob,
    State,
    Subscribe,
    Update,
)


class Speak(Timer, frozen=True):
    """The next ``Subscribe`` is due."""


class Attempt(Struct):
    """One attempt at a task."""

    launch: Launch
    agent: str
    offer: int
    is_running: bool = False
    """Whether its agent has reported it as running."""


class Framework(Node):
    """Runs one job on what it is offered."""

    config: FrameworkConfig
    job: JobScheduler | None
    ticket: Ticket | None
    size: int
    attempts: dict[str, Attempt]
    """Attempts that are not over."""
    count: int
    """Number of attempts so far."""
    newest: dict[str, int]
    """Machine -> number of its newest offer. Older ones were repeated or overtaken, and are ignored."""

    def on_start(self) -> None:
        # BEGIN SOLUTION 3F: nothing to run
        self.job = self.ticket = None
        self.size = self.count = 0
        self.attempts = {}
        self.newest = {}
        # END SOLUTION

    def on_run_job(self, op: RunJob, ticket: Ticket) -> None:
        """Run its tasks; ``finish`` the ticket when all are done."""
        # BEGIN SOLUTION 3F: make a scheduler for them, and be heard of
        self.job, self.ticket, self.size = JobScheduler(op.tasks, op.apart), ticket, len(op.tasks)
        self.speak()
        # END SOLUTION

    def on_speak(self) -> None:
        # BEGIN SOLUTION 3F: say everything again
        self.speak()
        # END SOLUTION

    # BEGIN SOLUTION 3F: your own helpers
    def speak(self) -> None:
        """Send a ``Subscribe``, and repeat the accepted launches that no agent has reported yet."""
        assert self.job is not None
        master = Address(self.config.master)
        running = [
            Belief(name, each.agent) for name, each in self.attempts.items() if each.is_running
        ]
        self.send(master, Subscribe(self.job.wants(), tuple(running)))
        starting: dict[int, list[Attempt]] = {}
        for attempt in self.attempts.values():
            if not attempt.is_running:
                starting.setdefault(attempt.offer, []).append(attempt)
        for offer, group in starting.items():
            launch = tuple(attempt.launch for attempt in group)
            self.send(master, Accept(offer, group[0].agent, launch))
        self.set_timer(Speak(), self.config.heartbeat)

    def over(self, name: str, is_done: bool) -> None:
        """Remove an attempt that is over; finish the operation if it was the last."""
        attempt = self.attempts.pop(name)
        assert self.job is not None
        self.job.ended(attempt.launch.task.name, is_done)
        if self.job.is_over() and self.ticket is not None:
            self.finish(self.ticket, Ok(self.size))
            self.ticket = None

    # END SOLUTION

    def on_offer(self, offer: Offer, master: Address) -> None:
        """Accept the part that the job can use, at once: until then the room is offered to nobody else."""
        # BEGIN SOLUTION 3F: place; accept or decline
        if offer.number <= self.newest.get(offer.agent, 0):
            return
        self.newest[offer.agent] = offer.number
        tasks = self.job.place(offer.agent, offer.room, offer.label) if self.job else []
        if not tasks:
            self.send(master, Decline(offer.number, offer.agent, self.config.refuse))
            return
        launch = []
        for task in tasks:
            self.count += 1
            launch.append(Launch(f"{self.address}/{task.name}/{self.count}", self.address, task))
            self.attempts[launch[-1].id] = Attempt(launch[-1], offer.agent, offer.number)
        self.send(master, Accept(offer.number, offer.agent, tuple(launch)))
        # END SOLUTION

    def on_rescinded(self, rescinded: Rescinded, master: Address) -> None:
        """An offer is void: attempts that were accepted on it will never be launched."""
        # BEGIN SOLUTION 3F: those tasks wait again
        for name, attempt in list(self.attempts.items()):
            if attempt.offer == rescinded.number and not attempt.is_running:
                self.over(name, is_done=False)
        # END SOLUTION

    def on_update(self, update: Update, master: Address) -> None:
        """Acknowledge a state, also a known one: else it is repeated for ever."""
        # BEGIN SOLUTION 3F: acknowledge; then take it in, if the attempt is not over
        if update.state is not State.LOST:
            self.send(Address(update.agent), Acknowledge(update.id, update.state))
        attempt = self.attempts.get(update.id)
        if attempt is not None and update.state is State.RUNNING:
            attempt.is_running = True
        elif attempt is not None:
            self.over(update.id, update.state is State.DONE)
        # END SOLUTION
