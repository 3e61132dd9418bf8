"""The checkpoint coordinator: begins, completes and aborts checkpoints, and chooses the one to restore (part 5D2).

Rule: a checkpoint is complete when the store says so, and the store says so when every task's part is in it.

Theory. One checkpoint at a time: a barrier at each source, an acknowledgement from each task, then one object in the
store that makes it complete, at once and for ever. Until that object is there, a crash of anybody leaves rubbish, and
nothing else: the job goes back to the one before. So the coordinator needs no memory of its own. All that it must find
out after a crash is in the store: which one is the newest complete, and which numbers were ever used. A number that is
used again would mix the parts of two cuts.
"""

from __future__ import annotations

from distlab.core import Address
from labs.lab5_streaming.checkpoints import (
    Abort,
    Acknowledge,
    Complete,
    Decline,
    Interval,
    Overdue,
    Trigger,
    complete_key,
    complete_prefix,
    job_prefix,
    number_of,
)
from labs.lab5_streaming.lifecycle import CoordinatorBase


class Coordinator(CoordinatorBase):
    """Of one job."""

    # BEGIN SOLUTION 5D2: declare your state
    number: int
    """Number of the newest checkpoint that was begun."""
    missing: set[Address]
    """Tasks that have not acknowledged it; empty when no checkpoint is under way."""
    are_over: bool
    """Whether all tasks that have acknowledged it had ended."""
    # END SOLUTION

    def on_start(self) -> None:
        super().on_start()
        # BEGIN SOLUTION 5D2: nothing is under way
        self.number, self.missing, self.are_over = 0, set(), False
        # END SOLUTION

    def newest(self) -> int:
        """The checkpoint from which the job goes on; 0 if it has to begin at the beginning."""
        # BEGIN SOLUTION 5D2: the newest complete one
        done = self.store.keys(complete_prefix(self.config.job))
        return max(map(number_of, done), default=0)
        # END SOLUTION

    def job_runs(self) -> None:
        """Every task is at work, and every channel open: from now on there can be checkpoints."""
        # BEGIN SOLUTION 5D2: which number comes next? and when?
        used = map(number_of, self.store.keys(job_prefix(self.config.job)))
        self.number = max([self.number, *used])
        self.set_timer(Interval(), self.config.interval)
        # END SOLUTION

    def job_failed(self) -> None:
        """A task was lost, and the sessions with all others end now. When all are there again, the job starts again."""
        # BEGIN SOLUTION 5D2: what was under way will never be complete
        self.missing = set()
        self.cancel_timer(Interval())
        self.cancel_timer(Overdue(self.number))
        # END SOLUTION

    def on_interval(self, timer: Interval) -> None:
        """Begin the next checkpoint."""
        # BEGIN SOLUTION 5D2: begin one
        self.number += 1
        self.missing, self.are_over = set(self.config.tasks), True
        self.tell(self.config.sources, Trigger(self.number))
        self.set_timer(Overdue(self.number), self.config.timeout)
        # END SOLUTION

    def on_acknowledge(self, said: Acknowledge, sender: Address) -> None:
        """A task's part of a checkpoint is in the store."""
        # BEGIN SOLUTION 5D2: of the one that is under way? was it the last?
        if said.checkpoint != self.number or sender not in self.missing:
            return
        self.missing.remove(sender)
        self.are_over = self.are_over and said.is_over
        if not self.missing:
            self.complete()
        # END SOLUTION

    def on_decline(self, said: Decline, sender: Address) -> None:
        """A task has declined the checkpoint."""
        # BEGIN SOLUTION 5D2: give it up
        self.give_up(said.checkpoint)
        # END SOLUTION

    def on_overdue(self, timer: Overdue) -> None:
        """A checkpoint has taken too long."""
        # BEGIN SOLUTION 5D2: give it up
        self.give_up(timer.checkpoint)
        # END SOLUTION

    # BEGIN SOLUTION 5D2: your helpers
    def complete(self) -> None:
        """Complete a checkpoint: first in the store, then tell all tasks; then delete the one before."""
        config = self.config
        self.cancel_timer(Overdue(self.number))
        self.store.put_if_absent(complete_key(config.job, self.number), b"")
        self.tell(config.tasks, Complete(self.number))
        for key in self.store.keys(job_prefix(config.job)):
            if number_of(key) < self.number:
                self.store.delete(key)
        if not self.are_over:
            self.set_timer(Interval(), config.interval)

    def give_up(self, checkpoint: int) -> None:
        if checkpoint == self.number and self.missing:
            self.missing = set()
            self.cancel_timer(Overdue(checkpoint))
            self.tell(self.config.tasks, Abort(checkpoint))
            self.set_timer(Interval(), self.config.interval)

    # END SOLUTION
