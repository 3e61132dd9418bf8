"""Extracts the history of containers, node incarnations and RM epochs from a trace of part 3A or 3E1.

The analysis uses only observable events (messages, jobs, starts and crashes), and never a solution's private
fields.

A container counts as running from the start of its job until the job ends, its node crashes, or its node sends a
heartbeat or registration that omits it. The last case is needed because a canceled job leaves no event in the
trace. If the job ends after the node has omitted it, the node's report was wrong.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec import Struct

from distlab.check import Entry
from distlab.core import Finished
from distlab.grade.facts import once_per_run
from distlab.grade.lab import Run
from distlab.grade.unit_tests import MOMENT
from distlab.trace import Event, Kind
from labs.lab3_scheduler import cluster as p
from labs.lab3_scheduler.containers import RunContainer
from labs.lab3_scheduler.scheduling import Resources


class Attempt(Struct):
    """One execution of a task, which is one process in one container."""

    event: Event
    """The event in which the container's job started."""
    lease: p.Lease
    task: p.Task
    until: int | None = None
    """The time at which the attempt ended, in microseconds, or None if it never ended."""
    said: int = 0
    """The event ID of the node's report that ended the attempt, or 0 if the attempt did not end with a report."""
    ended: Event | None = None
    """The event in which the container's job ended, if the trace contains one."""

    @property
    def node(self) -> str:
        return self.event.node


class Facts:
    """The containers, node incarnations and RM epochs of one run."""

    def __init__(self, run: Run) -> None:
        self.entries: list[tuple[Entry, p.AppSpec]] = []
        for entry in run.history.of_type(p.RunApp):
            self.entries.append((entry, entry.operation.spec))
        self.attempts: list[Attempt] = []
        self.grants: dict[int, tuple[Event, p.Lease]] = {}
        """Maps each container to the first ``Allocated`` message that grants it, and to its lease."""
        self.exits: dict[int, tuple[Event, p.Exit]] = {}
        """Maps each container to the first ``Allocated`` message that reports its exit, and to its exit status."""
        self.reported_exits: dict[int, tuple[Event, p.Exit]] = {}
        """Maps each container to the first ``NodeHeartbeat`` that reports its exit, and to its exit status."""
        self.starts: dict[int, Event] = {}
        """Maps each container to the first ``StartContainer`` message that its AM sent."""
        self.releases: dict[int, Event] = {}
        """Maps each container to the first ``Allocate`` message that releases it."""
        self.refused: dict[int, Event] = {}
        """Maps each container to the first ``StartRefused`` message for it."""
        self.newest = 0
        """The highest RM epoch that appears in any node's heartbeat or registration."""
        self.epochs: list[tuple[Event, int]] = []
        """An (event, epoch) pair for each message in which a node uses a higher epoch than before."""
        self.lives: list[Event] = []
        """The first ``RegisterNode`` message of each node incarnation, in chronological order."""
        self._walk(run)

    def _walk(self, run: Run) -> None:
        running: dict[str, dict[int, Attempt]] = {}
        jobs: dict[int, Attempt] = {}
        lives: set[tuple[str, int]] = set()
        node_epochs: dict[str, int] = {}
        for event in run.trace.of(Kind.JOB, Kind.JOB_END, Kind.CRASH, Kind.STOP, Kind.SEND):
            what = event.what
            if event.kind == Kind.JOB:
                if isinstance(what, RunContainer):
                    attempt = Attempt(event, what.lease, what.task)
                    self.attempts.append(attempt)
                    jobs[event.id] = running.setdefault(event.node, {})[event.id] = attempt
            elif event.kind == Kind.JOB_END:
                if event.cause in jobs:
                    jobs[event.cause].ended = event
                    if running[event.node].pop(event.cause, None) is not None:
                        jobs[event.cause].until = event.time
            elif event.kind in (Kind.CRASH, Kind.STOP):
                for attempt in running.pop(event.node, {}).values():
                    attempt.until = event.time
            elif isinstance(what, p.NodeHeartbeat | p.RegisterNode):
                if what.epoch > node_epochs.get(event.node, 0):
                    node_epochs[event.node] = what.epoch
                    self.epochs.append((event, what.epoch))
                    self.newest = max(self.newest, what.epoch)
                if isinstance(what, p.RegisterNode):
                    named = {signed.lease.container for signed in what.running}
                    if (event.node, what.life) not in lives:
                        lives.add((event.node, what.life))
                        self.lives.append(event)
                else:
                    named = set(what.running)
                    for completed in what.completed:
                        self.reported_exits.setdefault(completed.container, (event, completed.exit))
                _reported(running.get(event.node, {}), event, named)
            elif isinstance(what, p.Allocated):
                for signed in what.grants:
                    self.grants.setdefault(signed.lease.container, (event, signed.lease))
                for completed in what.completed:
                    self.exits.setdefault(completed.container, (event, completed.exit))
            elif isinstance(what, p.StartContainer):
                self.starts.setdefault(what.lease.lease.container, event)
            elif isinstance(what, p.StartRefused):
                self.refused.setdefault(what.container, event)
            elif isinstance(what, p.Allocate):
                for container in what.releases:
                    self.releases.setdefault(container, event)

    def was_left_behind(self, container: int) -> bool:
        """Return whether the container was granted by a replaced RM and no task completed in it."""
        done = any(
            attempt.lease.container == container
            and attempt.ended is not None
            and isinstance(attempt.ended.what[1], Finished)
            for attempt in self.attempts
        )
        return container >> 40 < self.newest and not done

    def registered(self, node: str, time: int) -> p.RegisterNode | None:
        """Return the registration message of the node's incarnation at ``time``."""
        found = [e.what for e in self.lives if e.node == node and e.time <= time]
        return found[-1] if found else None


def _reported(running: dict[int, Attempt], event: Event, named: Collection[int]) -> None:
    """Mark the attempts that a node's heartbeat or registration omits as ended.

    A node may build a report up to ``MOMENT`` before sending it, for example while it waits for the disk or a
    timer. An attempt that starts in between is missing from that report, but appears in the next one.
    """
    for job, attempt in list(running.items()):
        if attempt.lease.container in named:
            attempt.until = None
        elif job < (event.cause or event.id):  # a live trace lacks the timers
            attempt.until = attempt.until or event.time
            if event.time - attempt.event.time >= MOMENT:
                attempt.said = event.id
                del running[job]


facts = once_per_run(Facts)


def total(amounts: Sequence[Resources]) -> Resources:
    return Resources(sum(a.memory for a in amounts), sum(a.vcores for a in amounts))
