"""Facts of parts 3A and 3E1: containers that were granted, started, reported and given back; lives of nodes and RMs.

Only what crosses a boundary counts: messages, jobs, starts and crashes. No solution's private fields.

A container runs from the start of its job to the first of these: the job ends; its node dies; its node sends a
heartbeat or a registration that does not name it. (A job that its node cancels leaves no other trace.) If the job ends
after such a report, the report was wrong.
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
    """An attempt at a task: one process in one container."""

    event: Event
    """The start of its job."""
    lease: p.Lease
    task: p.Task
    until: int | None = None
    """Time of its end in microseconds; None if it never ended."""
    said: int = 0
    """Id of the report by which its node said that it is over; 0 if the trace has another end."""
    ended: Event | None = None
    """The end of the job, where the trace has it."""

    @property
    def node(self) -> str:
        return self.event.node


class Facts:
    """Facts of one run."""

    def __init__(self, run: Run) -> None:
        self.entries: list[tuple[Entry, p.AppSpec]] = []
        for entry in run.history.of_type(p.RunApp):
            self.entries.append((entry, entry.operation.spec))
        self.attempts: list[Attempt] = []
        self.grants: dict[int, tuple[Event, p.Lease]] = {}
        """Container -> the first ``Allocated`` that grants it, and its lease."""
        self.exits: dict[int, tuple[Event, p.Exit]] = {}
        """Container -> the first ``Allocated`` that says how it ended, and how."""
        self.reported_exits: dict[int, tuple[Event, p.Exit]] = {}
        """Container -> the first ``NodeHeartbeat`` that says how it ended, and how."""
        self.starts: dict[int, Event] = {}
        """Container -> the first ``StartContainer`` that its master sent."""
        self.releases: dict[int, Event] = {}
        """Container -> the first ``Allocate`` that gives it back."""
        self.refused: dict[int, Event] = {}
        """Container -> the first ``StartRefused``."""
        self.newest = 0
        """Newest epoch of an RM that a node has named."""
        self.epochs: list[tuple[Event, int]] = []
        """(event, epoch) where a node names a newer epoch than before."""
        self.lives: list[Event] = []
        """First ``RegisterNode`` of each life of a node, in order."""
        self._walk(run)

    def _walk(self, run: Run) -> None:
        running: dict[str, dict[int, Attempt]] = {}
        jobs: dict[int, Attempt] = {}
        lives: set[tuple[str, int]] = set()
        heard: dict[str, int] = {}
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
                if what.epoch > heard.get(event.node, 0):
                    heard[event.node] = what.epoch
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
        """Whether it was granted by an RM that has been replaced since, and no task was done in it."""
        done = any(
            attempt.lease.container == container
            and attempt.ended is not None
            and isinstance(attempt.ended.what[1], Finished)
            for attempt in self.attempts
        )
        return container >> 40 < self.newest and not done

    def registered(self, node: str, time: int) -> p.RegisterNode | None:
        """The registration of the life that the node had at that time."""
        found = [e.what for e in self.lives if e.node == node and e.time <= time]
        return found[-1] if found else None


def _reported(running: dict[int, Attempt], event: Event, named: Collection[int]) -> None:
    """End the attempts that a node's report does not name.

    A report may be older than its sending: it may have waited for the disk, or for a timer, up to ``MOMENT``.
    An attempt that began meanwhile is named by the next report.
    """
    for job, attempt in list(running.items()):
        if attempt.lease.container in named:
            attempt.until = None
        elif job < event.cause:
            attempt.until = attempt.until or event.time
            if event.time - attempt.event.time >= MOMENT:
                attempt.said = event.id
                del running[job]


facts = once_per_run(Facts)


def total(amounts: Sequence[Resources]) -> Resources:
    return Resources(sum(a.memory for a in amounts), sum(a.vcores for a in amounts))
