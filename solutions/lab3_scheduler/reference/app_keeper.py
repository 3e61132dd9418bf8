"""The RM restarts an application's dead master, one at a time, a limited number of times (part 3E2).

Theory of operation. Nobody can know that a master is dead: only that it was silent. So it is not declared dead, it is
left to *expire*. Each answer to its heartbeat is a lease. We stop answering, and wait until the last lease must be
over, by our clock: it began later here than there. Then another one may be started, wherever the old one is and
whatever it believes.

An attempt that dies counts; so a master that brings down its machine each time is not tried for ever. One that was
ended for somebody else's sake does not count: it did nothing wrong (YARN-2074).
"""

from __future__ import annotations

from distlab.core import Address, Fail, Node, Ok, Ticket, Timer
from labs.lab3_scheduler.attempts import (
    DECISION,
    TOO_MANY_ATTEMPTS,
    Alive,
    Continue,
    KeeperConfig,
    PreemptMaster,
    RunTasks,
    StartAttempt,
    StopAttempt,
)
from labs.lab3_scheduler.cluster import Task
from labs.lab3_scheduler.scheduling import UNKNOWN_APP


class Watch(Timer, frozen=True):
    """A check of the master's lease is due."""


class AppKeeper(Node):
    """Keeps a master running for one application."""

    config: KeeperConfig
    ticket: Ticket | None
    """The operation to finish; None if no application runs."""
    tasks: tuple[Task, ...]
    attempt: int
    died: int
    """Number of dead attempts that count towards the limit."""
    renewed: int
    """When the attempt was started, or last answered (monotonic clock)."""
    is_heard: bool
    is_preempted: bool

    def on_start(self) -> None:
        # BEGIN SOLUTION 3E2: nothing to run
        self.ticket = None
        self.tasks = ()
        self.attempt = self.died = self.renewed = 0
        self.is_heard = self.is_preempted = False
        # END SOLUTION

    def on_run_tasks(self, op: RunTasks, ticket: Ticket) -> None:
        """Start the application. This node runs one in each incarnation."""
        # BEGIN SOLUTION 3E2: start its first attempt
        self.ticket, self.tasks = ticket, op.tasks
        self.start_another()
        self.on_watch()
        # END SOLUTION

    # BEGIN SOLUTION 3E2: your own helpers
    def start_another(self) -> None:
        """Start the next attempt, on another host than the last one: the host may be broken."""
        self.attempt += 1
        self.renewed = self.monotonic()
        self.is_heard = self.is_preempted = False

    def host(self) -> Address:
        return Address(self.config.hosts[(self.attempt - 1) % len(self.config.hosts)])

    def has_expired(self) -> bool:
        return self.monotonic() - self.renewed >= self.config.lease

    # END SOLUTION

    def on_watch(self) -> None:
        """Repeat the start of a silent attempt, replace an expired one, and give up after too many."""
        # BEGIN SOLUTION 3E2: a master that has decided is never the last one
        if self.ticket is None:
            return
        if self.has_expired():
            self.died += not self.is_preempted
            if self.died >= self.config.most and not self.store.exists(DECISION):
                self.finish(self.ticket, Fail(TOO_MANY_ATTEMPTS))
                self.ticket = None
                return
            self.start_another()
        if not self.is_heard:
            self.send(self.host(), StartAttempt(self.attempt, self.tasks, self.config.workers))
        self.set_timer(Watch(), self.config.heartbeat)
        # END SOLUTION

    def on_alive(self, alive: Alive, master: Address) -> None:
        """Renew the lease, only of the newest attempt."""
        # BEGIN SOLUTION 3E2: through; over; or it goes on
        is_master = alive.attempt == self.attempt and not self.is_preempted
        if self.ticket is None or not is_master or self.has_expired():
            self.send(master, StopAttempt(alive.attempt))
        elif alive.is_through:
            self.finish(self.ticket, Ok(len(self.tasks)))
            self.ticket = None
            self.send(master, StopAttempt(alive.attempt))
        else:
            self.is_heard = True
            self.renewed = self.monotonic()
            self.send(master, Continue(alive.attempt, alive.said))
        # END SOLUTION

    def on_preempt_master(self, op: PreemptMaster, ticket: Ticket) -> None:
        """Preempt the master: its attempt ends without counting as a failure, and another one starts."""
        # BEGIN SOLUTION 3E2: no more answers; the rest is as if it had died
        if self.ticket is None or self.is_preempted or self.has_expired():
            self.finish(ticket, Fail(UNKNOWN_APP))
            return
        self.is_preempted = True
        self.send(self.host(), StopAttempt(self.attempt))
        self.finish(ticket, Ok(self.attempt))
        # END SOLUTION
