"""An agent: runs what it is ordered to, and says what became of it until somebody has heard it (part 3F).

Theory of operation. The agent is the only one who knows what runs, and its report says all of it each time: a master
that has just begun is up to date with the first one. Of each attempt it keeps its *news*, in order: running, then how
it ended. The oldest is reported until the framework has acknowledged it, then the next. So none is lost and none
comes before its turn, whoever dies on the way; and an attempt that is over is forgotten when its framework knows how.
"""

from __future__ import annotations

from msgspec import Struct, field

from distlab.core import Address, Finished, JobOutcome, Node, Timer
from labs.lab3_scheduler.offers import (
    Acknowledge,
    AgentConfig,
    AgentReport,
    Launch,
    Orders,
    Reported,
    State,
)
from labs.lab3_scheduler.working import RunAttempt


class Beat(Timer, frozen=True):
    """The next report is due."""


class Life(Struct, frozen=True):
    """A record on disk for each start of the agent."""

    number: int


class Attempt(Struct):
    """The agent's state of an attempt."""

    launch: Launch
    is_over: bool = False
    news: list[State] = field(default_factory=lambda: [State.RUNNING])
    """States that its framework has not acknowledged, the oldest first."""


class Agent(Node):
    """One machine."""

    config: AgentConfig
    life: int
    epoch: int
    """The newest epoch of the master that we have heard of."""
    number: int
    """Number of the last report."""
    attempts: dict[str, Attempt]
    forgotten: set[str]
    """Ended attempts whose end is acknowledged: they are not run again, however late an order comes."""

    def on_start(self) -> None:
        """Take a new incarnation number, and report it."""
        # BEGIN SOLUTION 3F: a number that was never used before; nothing runs
        self.life = 1 + max((life.number for life in self.disk.recover("lives", Life)), default=0)
        self.disk.append("lives", Life(self.life))
        self.disk.sync("lives", "/")
        self.epoch = self.number = 0
        self.attempts = {}
        self.forgotten = set()
        self.on_beat()
        # END SOLUTION

    def on_beat(self) -> None:
        # BEGIN SOLUTION 3F: say everything
        self.number += 1
        told = [
            Reported(each.launch, each.news[0] if each.news else State.RUNNING, bool(each.news))
            for each in self.attempts.values()
        ]
        report = AgentReport(
            self.life,
            self.epoch,
            self.number,
            self.config.capacity,
            self.config.label,
            tuple(told),
        )
        self.send(Address(self.config.master), report)
        self.set_timer(Beat(), self.config.heartbeat)
        # END SOLUTION

    def on_orders(self, orders: Orders, master: Address) -> None:
        """Run each attempt once. Orders of a master that was replaced mean nothing: the new one does not know
        them."""
        # BEGIN SOLUTION 3F: for this life, and of the newest master; start, and end
        if orders.life != self.life or orders.epoch < self.epoch:
            return
        self.epoch = orders.epoch
        for launch in orders.launch:
            if launch.id not in self.attempts and launch.id not in self.forgotten:
                self.attempts[launch.id] = Attempt(launch)
                self.run_job(RunAttempt(launch))
        for name in orders.revoke:
            attempt = self.attempts.get(name)
            if attempt is not None and not attempt.is_over:
                self.cancel_job(RunAttempt(attempt.launch))
                self.end(attempt, State.REVOKED)
        # END SOLUTION

    def on_run_attempt(self, job: RunAttempt, outcome: JobOutcome) -> None:
        """A task has ended by itself, or was killed by somebody else."""
        # BEGIN SOLUTION 3F: that is news
        how = State.DONE if isinstance(outcome, Finished) else State.FAILED
        self.end(self.attempts[job.launch.id], how)
        # END SOLUTION

    # BEGIN SOLUTION 3F: your own helpers
    def end(self, attempt: Attempt, how: State) -> None:
        attempt.is_over = True
        attempt.news.append(how)

    # END SOLUTION

    def on_acknowledge(self, known: Acknowledge, framework: Address) -> None:
        """The framework has acknowledged a state: report the next one, or forget the attempt."""
        # BEGIN SOLUTION 3F: only if it is the oldest news; acknowledgements come twice, too
        attempt = self.attempts.get(known.id)
        if attempt is not None and attempt.news[:1] == [known.state]:
            attempt.news.pop(0)
            if attempt.is_over and not attempt.news:
                del self.attempts[known.id]
                self.forgotten.add(known.id)
        # END SOLUTION
