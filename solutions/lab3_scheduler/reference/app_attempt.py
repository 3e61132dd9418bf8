"""The master of an application that was not its first one, and may not be its last (part 3E2).

Theory of operation. It begins with a question: who of the workers runs what? What runs goes on, what is done is done.
Only who does not answer for a while is not waited for.

It may have been replaced, and nobody can tell it in time: it was cut off, or stood still. So it *acts* only while it
has a lease. To act is to have something started, or to commit. The lease counts from the moment at which it said what
was answered, not from when the answer came.

A lease alone is not enough where harm is for ever: between the look at the clock and the write there is always a
moment. So a commit is one object, put where none is: the *decision* which outputs count. Whoever finds a decision,
his own or that of a master before him, carries it out: copying the same outputs once more changes nothing.
(MAPREDUCE-4832 tells what happened without.)
"""

from __future__ import annotations

from msgspec import Struct

from distlab.core import Address, Node, Timer
from labs.lab3_scheduler.attempts import (
    DECISION,
    Alive,
    AttemptConfig,
    Continue,
    Decision,
    Look,
    Output,
    Seen,
    StartAttempt,
    StopAttempt,
    result_key,
)
from labs.lab3_scheduler.cluster import Task


class Beat(Timer, frozen=True):
    """A heartbeat is due, and a look at each worker."""


class View(Struct):
    """The master's state of a worker."""

    number: int = 0
    """Number of the last ``Look``."""
    asked: tuple[Task, ...] = ()
    """Tasks that it was to start."""
    is_answered: bool = True
    heard: int = 0
    """When it last answered; before that, when this attempt began."""
    running: tuple[str, ...] = ()
    has_spoken: bool = False


class AppAttempt(Node):
    """A host for masters; it runs the newest one that was started on it."""

    config: AttemptConfig
    attempt: int
    """Number of the attempt; 0: none was started."""
    tasks: dict[str, Task]
    lease: int
    """End of the lease: the attempt may act until then (monotonic clock)."""
    workers: dict[str, View]
    outputs: dict[str, Output]
    """Name of a finished task -> its output."""
    is_through: bool

    def on_start(self) -> None:
        # BEGIN SOLUTION 3E2: nobody's master
        self.attempt = 0
        # END SOLUTION

    def on_start_attempt(self, start: StartAttempt, rm: Address) -> None:
        """Become the master, unless the attempt is older than the current one."""
        # BEGIN SOLUTION 3E2: nothing is known; there is no lease yet
        if start.attempt <= self.attempt:
            return
        self.attempt = start.attempt
        self.tasks = {task.name: task for task in start.tasks}
        self.lease = 0
        self.outputs = {}
        # A duplicate StartAttempt can start the same attempt again after a restart. Numbers start at the
        # current time, so that a Seen for the previous incarnation matches no Look of this one.
        now = self.monotonic()
        self.workers = {name: View(number=now, heard=now) for name in start.workers}
        self.is_through = False
        self.on_beat()
        # END SOLUTION

    def on_beat(self) -> None:
        """Send a heartbeat, ask each worker for its tasks, and give it new ones."""
        # BEGIN SOLUTION 3E2: looking is always allowed, acting is not
        alive = Alive(self.attempt, self.monotonic(), self.is_through)
        self.send(Address(self.config.rm), alive)
        self.set_timer(Beat(), self.config.heartbeat)
        if self.may_act():
            self.commit()
        for name, view in self.workers.items():
            if view.is_answered:
                view.number += 1
                view.asked = self.next_for(view)
                view.is_answered = False
            if not view.asked or self.may_act():
                self.send(Address(name), Look(self.attempt, view.number, view.asked))
        # END SOLUTION

    def on_continue(self, word: Continue, rm: Address) -> None:
        """Extend the lease."""
        # BEGIN SOLUTION 3E2: from the moment at which we spoke
        if word.attempt == self.attempt:
            self.lease = max(self.lease, word.said + self.config.lease)
        # END SOLUTION

    def on_stop_attempt(self, word: StopAttempt, rm: Address) -> None:
        """The attempt is over."""
        # BEGIN SOLUTION 3E2: be silent
        if word.attempt == self.attempt:
            self.lease = 0
            self.cancel_timer(Beat())
        # END SOLUTION

    def on_seen(self, seen: Seen, worker: Address) -> None:
        """A worker's report of its tasks."""
        # BEGIN SOLUTION 3E2: remember it, if it answers the last question
        if seen.attempt != self.attempt or seen.number != self.workers[worker].number:
            return
        view = self.workers[worker]
        view.running, view.asked = seen.running, ()
        view.is_answered = view.has_spoken = True
        view.heard = self.monotonic()
        for output in seen.done:
            self.outputs.setdefault(output.task, output)
        # END SOLUTION

    # BEGIN SOLUTION 3E2: your own helpers
    def may_act(self) -> bool:
        return self.monotonic() < self.lease

    def is_silent(self, view: View) -> bool:
        return self.monotonic() - view.heard >= self.config.patience

    def next_for(self, view: View) -> tuple[Task, ...]:
        """Tasks that no worker runs or has done; none, while a worker's state is not known."""
        others = self.workers.values()
        if not self.may_act() or any(not (v.has_spoken or self.is_silent(v)) for v in others):
            return ()
        taken = set(self.outputs)
        for other in others:
            if not self.is_silent(other):
                taken.update(other.running, (task.name for task in other.asked))
        waiting = [task for name, task in self.tasks.items() if name not in taken]
        return tuple(waiting[: max(0, self.config.slots - len(view.running))])

    def commit(self) -> None:
        """Write the decision once all tasks are done, unless there is one; then publish its results."""
        if not self.store.exists(DECISION) and self.outputs.keys() >= self.tasks.keys():
            decision = Decision(tuple(self.outputs[name] for name in self.tasks))
            self.store.put_if_absent(DECISION, decision.to_bytes())
        if self.store.exists(DECISION) and not self.is_through:
            for output in Decision.from_bytes(self.store.get(DECISION)).outputs:
                self.store.put_if_absent(result_key(output.task), self.store.get(output.key))
            self.is_through = True

    # END SOLUTION
